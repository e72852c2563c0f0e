/// Internal workaround for C++ name hiding. A user's class inherits members such as `now` and `key`
/// from troupe, which hide the user's free functions of those names. So the members forward calls
/// with other arguments to the free functions, which they find by argument-dependent lookup (ADL).
#pragma once

#include <utility>

namespace { // NOLINT(cert-dcl59-cpp,google-build-namespaces)

/// A tag that makes ADL search the unnamed namespace. As a template argument it also keeps the
/// linker from merging instances of two files, which may call different functions.
struct troupe_this_file;

} // namespace

/// Wraps an argument so that ADL also searches the global namespace, and the namespace of `File`.
template <class File, class T>
struct troupe_global_argument {
  T&& value;

  operator T&&() const { return std::forward<T>(value); }
};

/// Defines `has_NAME` (whether a free NAME takes the arguments) and `call_NAME` (calls it).
#define TROUPE_FIND_HIDDEN(NAME)                                                         \
  void NAME();                                                                           \
  template <class... Ts>                                                                 \
  concept takes_##NAME = requires(Ts && ... xs) {                                        \
    NAME(std::forward<Ts>(xs)...);                                                       \
  };                                                                                     \
  template <class File, class First, class... Rest>                                      \
  concept has_##NAME = (takes_##NAME<First, Rest...>)                                    \
                       || (takes_##NAME<troupe_global_argument<File, First>, Rest...>);  \
  template <class File, class First, class... Rest>                                      \
  decltype(auto) call_##NAME(First&& x, Rest&&... rest) {                                \
    if constexpr (takes_##NAME<First, Rest...>)                                          \
      return NAME(std::forward<First>(x), std::forward<Rest>(rest)...);                  \
    else                                                                                 \
      return NAME(                                                                       \
        troupe_global_argument<File, First>{std::forward<First>(x)},                     \
        std::forward<Rest>(rest)...);                                                    \
  }

namespace troupe::detail::hidden {

TROUPE_FIND_HIDDEN(erase)
TROUPE_FIND_HIDDEN(key)
TROUPE_FIND_HIDDEN(now)
TROUPE_FIND_HIDDEN(random)
TROUPE_FIND_HIDDEN(sleep)

} // namespace troupe::detail::hidden

#undef TROUPE_FIND_HIDDEN
