/// The signed cookie of a waiting room (docs/internals/formats/room.md).
#pragma once

#include "actors/base/sip_hash.hpp"
#include "actors/base/time.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// A ticket until the visitor's turn, and then a pass.
struct room_ticket {
  std::uint64_t number = 0;  ///< A pass has the place after the draws.
  duration ends{};           ///< When a pass ends, in room time. 0 in a ticket.
  std::uint64_t session = 0; ///< From `session_mark`.

  [[nodiscard]] bool is_pass() const { return ends != duration{0}; }
  friend bool operator==(const room_ticket&, const room_ticket&) = default;
};

/// `of_cluster` is not stored, so those who can read the record cannot sign.
[[nodiscard]] sip_key room_key(const sip_key& of_cluster, std::string_view secret);

[[nodiscard]] std::string signed_ticket(const room_ticket& x, const sip_key& key);

/// Returns nothing unless `key` has signed the text.
[[nodiscard]] std::optional<room_ticket>
read_ticket(std::string_view text, const sip_key& key);

/// Stands for the value of a session cookie. 0 if the value is empty.
[[nodiscard]] std::uint64_t session_mark(std::string_view value, const sip_key& key);

/// Asks that the pass of a place may serve a session.
struct room_claim {
  std::uint64_t request = 0;
  std::string row; ///< The key of the row that lists the sessions of this pass.
  std::uint64_t session = 0;
  std::uint32_t sessions_max = 0;
  duration time_left{}; ///< The remaining life of the pass.
};

/// Returns the content of the claim's row with its session, or nothing if the row is full.
[[nodiscard]] std::optional<std::string> with_claim(std::string row, const room_claim& x);

// Which session a request names, for the binding of a pass.

/// Joins the values of all cookies with this name. Servers differ in which of them they use, so
/// with only the first, a copy of a pass could show the bound session and then use its own.
/// Empty if there is none, or if `name` is empty.
[[nodiscard]] std::string session_of(const request_head& x, std::string_view name);

} // namespace troupe::router::front
