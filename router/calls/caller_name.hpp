/// Who makes a call, as far as that is proven.
#pragma once

#include "actors/base/containers.hpp"
#include "router/calls/call.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// The attachment with the name of the person or program that has begun the request, from its
/// key or token. It is in all calls that follow from the request, and clients cannot set it.
inline constexpr auto caller_attachment = std::string_view{"caller"};

/// Notes who begins a request. Removes what a client may have claimed.
/// @param name Empty: nobody has proven anything.
inline void set_caller(attachments& to, const std::string& name) {
  to.erase(std::string{caller_attachment});
  if (!name.empty())
    to.emplace(caller_attachment, name);
}

/// The key of a call, apart from the equal keys that other callers may choose.
[[nodiscard]] inline std::string
key_of_caller(const std::string& key, const std::string& name) {
  return key.empty() || name.empty() ? key : name + '\n' + key;
}

/// The service that calls, or else whoever has begun the request. Empty: unknown.
[[nodiscard]] inline std::string_view caller_of(const invocation& x) {
  if (!x.from.empty())
    return x.from;
  const auto* found = find_or_null(x.attachments, caller_attachment);
  return found == nullptr ? std::string_view{} : *found;
}

} // namespace troupe::router
