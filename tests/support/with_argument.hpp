/// Lets `spawn` start a function that has no arguments. CAF 0.17.6 then dereferences a null
/// pointer, at which the assertions of libstdc++ and UBSan end the process. So write
/// `spawn(with_argument(f), caf::unit)` instead of `spawn(f)`.
#pragma once

#include <functional>
#include <type_traits>
#include <utility>

#include <caf/unit.hpp>

namespace troupe::test {

// CAF reads the actor's type from the signature, so the lambda cannot be generic.
template <class Function, class Result, class... Self>
auto with_argument(
  Function function, std::type_identity<std::function<Result(Self...)>>) {
  return
    [function = std::move(function)](Self... self, const caf::unit_t&) mutable -> Result {
      return function(self...);
    };
}

/// Returns `function` with a further parameter, `caf::unit_t`, which it ignores.
template <class Function>
auto with_argument(Function function) {
  using signature = std::type_identity<decltype(std::function{function})>;
  return with_argument(std::move(function), signature{});
}

} // namespace troupe::test
