/// A member hides all free functions with its name. So the members of services and entities pass
/// calls with other arguments on to the app's functions, which they find by argument-dependent
/// lookup. Not for apps.
#pragma once

#include <utility>

namespace { // NOLINT(cert-dcl59-cpp,google-build-namespaces)

/// Leads the lookup into the unnamed namespace. As an argument of a template it also keeps the
/// linker from merging instances of two files, which may call different functions.
struct troupe_this_file;

} // namespace

/// Leads the lookup into the global namespace, and into that of `File`.
template <class File, class T>
struct troupe_global_argument {
  T&& value;

  operator T&&() const { return std::forward<T>(value); }
};

/// Defines the concept `has_NAME`, and `call_NAME`, which needs it.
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
