/// Checks the attachments and deadlines that clients outside of the cluster send with a call.
/// Each entrance must do so: nodes and services trust the reserved attachments.
#pragma once

#include "actors/base/error.hpp"
#include "router/calls/call.hpp"

#include <cstddef>
#include <string_view>

namespace troupe::router {

inline constexpr std::size_t attachments_max = 32;
inline constexpr std::size_t attachment_name_bytes_max = 64;
/// Of all names and values together. They are copied into each further call and message.
inline constexpr std::size_t attachments_bytes_max = 8'192;

/// The attachment with the address of a client of the load balancer.
inline constexpr auto client_address_attachment = std::string_view{"client_address"};

/// Whether only nodes may set this attachment: `caller`, `job-run`, `client_address`, names with
/// a blank, such as the marks of entities, and those that begin with `troupe-` or `troupe.`.
[[nodiscard]] bool is_reserved_attachment(std::string_view name);

/// Fails with ec::invalid_argument, or with ec::too_large beyond the limits above.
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

} // namespace troupe::router
