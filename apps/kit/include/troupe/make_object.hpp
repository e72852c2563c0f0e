/// Internal: builds the factories with which a node creates a user's service and actor objects.
#pragma once

#include <concepts>
#include <functional>
#include <memory>
#include <tuple>
#include <type_traits>
#include <utility>

#include <troupe/service.hpp>

namespace troupe::detail {

using object_maker = std::function<std::unique_ptr<service>()>;

/// Tells overloads whether their first argument is a constructor argument rather than `Options`.
template <class T, class Options>
concept other_than = !std::same_as<std::remove_cvref_t<T>, Options>;

/// Returns a function that creates an `Object`, any number of times and in any thread. It keeps
/// the arguments, and the constructor gets them as constants.
template <class Object, class... Arguments>
[[nodiscard]] object_maker maker_of(Arguments&&... arguments) {
  if constexpr (std::is_abstract_v<Object>) {
    // Unlike a static_assert, the error for this line names the method.
    [[maybe_unused]] Object each_rpc_needs_a_method_that_overrides_it;
    return {};
  } else if constexpr (!std::is_constructible_v<
                         Object, const std::decay_t<Arguments>&...>) {
    static_assert(
      never<Object, Arguments...>,
      "troupe: the class has no public constructor for the arguments of serve or spawn, or a member lacks its {*this}. The arguments are constants; pass std::ref(x) or a std::shared_ptr for what is changed");
    return {};
  } else {
    return [kept = std::make_shared<const std::tuple<std::decay_t<Arguments>...>>(
              std::forward<Arguments>(arguments)...)] {
      return std::apply(
        [](const auto&... xs) { return std::make_unique<Object>(xs...); }, *kept);
    };
  }
}

} // namespace troupe::detail
