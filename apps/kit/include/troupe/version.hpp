/// Groups and versions: two labels with which variants of one service run side by side.
///
///     troupe::app{"hello"}.serve<greeter>({.version = "2"});
///     hello::Greeter::client greeter_{*this, {.version = "2"}};
///
/// A call reaches only providers (nodes that offer the service) of exactly its group and version.
/// All groups and versions of an entity (a persistent service object) share its state.
#pragma once

#include <algorithm>
#include <cstddef>
#include <stdexcept>
#include <string>

#include <troupe/braced.hpp>

namespace troupe {

/// Which providers a client calls. Each text has at most 64 letters, digits, '.', '_' and '-'.
/// An empty text is a group or version like any other.
struct client_options {
  detail::braced<std::string> group{};   ///< The group that the providers must have.
  detail::braced<std::string> version{}; ///< The version that the providers must have.
};

namespace detail {

/// Returns `x`. Throws std::invalid_argument if its group or version is invalid.
inline const client_options& checked(const client_options& x) {
  constexpr auto size_max = std::size_t{64};
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
           || c == '.' || c == '_' || c == '-';
  };
  for (const auto* text : {&x.group, &x.version})
    if (text->size() > size_max || !std::ranges::all_of(*text, is_allowed))
      throw std::invalid_argument{
        "'" + *text + "' cannot be the " + (text == &x.group ? "group" : "version")
        + " of a service; use at most 64 letters, digits, '.', '_' and '-'"};
  return x;
}

/// `group/interface:version`, without the parts that are empty.
[[nodiscard]] inline std::string
full_name(const std::string& interface_name, const client_options& x) {
  auto text = x.group.empty() ? interface_name : x.group + '/' + interface_name;
  if (!x.version.empty())
    text.append(1, ':').append(x.version);
  return text;
}

/// A service that is served with a group or a version.
struct served_name {
  std::string interface_name; ///< Such as "hello.Greeter".
  std::string full;           ///< The result of `full_name`.
};

/// The name of the service that the thread is creating. Null if it has no group and no version.
inline thread_local const served_name* name_in_creation = nullptr;

} // namespace detail

} // namespace troupe
