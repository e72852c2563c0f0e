/// Validates the deadlines and attachments (name-value metadata) of external clients' RPCs. Each
/// client-facing port must do so, because nodes and services trust the reserved attachments.
#pragma once

#include "actors/base/containers.hpp"
#include "router/calls/call.hpp"

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::router {

inline constexpr std::size_t attachments_max = 32;
inline constexpr std::size_t attachment_name_bytes_max = 64;
/// Limits all names and values together. They are copied into each further call and message.
inline constexpr std::size_t attachments_bytes_max = 8'192;

/// The attachment with the address of a client of the load balancer.
inline constexpr auto client_address_attachment = std::string_view{"client_address"};

/// Whether only nodes may set this attachment: `caller`, `job-run`, `client_address`, names with
/// a blank (for internal use), and those that begin with `troupe-` or `troupe.`.
[[nodiscard]] bool is_reserved_attachment(std::string_view name);

/// Fails with ec::invalid_argument for invalid or reserved names and for values that are not UTF-8,
/// and with ec::too_large beyond the limits above.
[[nodiscard]] error check_outside_attachments(const attachments& x);

/// Adds an attachment. Fails with ec::invalid_argument if `to` has one of this name.
[[nodiscard]] error
add_attachment(attachments& to, std::string_view name, std::string_view value);

/// Reads `tenant=acme,lane=gray`. A part without `=` continues the value before it.
/// Fails with ec::invalid_argument. Does not check the names.
[[nodiscard]] expected<attachments> parse_attachments(std::string_view text);

/// Fails with ec::invalid_argument unless the time is above zero.
[[nodiscard]] error check_outside_deadline(duration x);

/// Reads a deadline in milliseconds. Fails with ec::invalid_argument.
/// @param what Where the client has written it, for the message.
[[nodiscard]] expected<duration>
parse_deadline_ms(std::string_view text, std::string_view what);

/// The attachment with the name of the person or program that has begun the request, from its
/// key or token. It is in all calls that follow from the request, and clients cannot set it.
inline constexpr auto caller_attachment = std::string_view{"caller"};

/// Sets `caller_attachment`, replacing any client's claim. An empty `name` (anonymous) erases it.
inline void set_caller(attachments& to, const std::string& name) {
  to.erase(std::string{caller_attachment});
  if (!name.empty())
    to.emplace(caller_attachment, name);
}

/// Prefixes an idempotency key with the caller's name, so that callers' keys cannot collide.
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
