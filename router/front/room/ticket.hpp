/// Signs and verifies the cookie of a waiting room, which queues a site's visitors at the load
/// balancer. Format: docs/internals/formats/room.md.
#pragma once

#include "actors/base/sip_hash.hpp"
#include "actors/base/time.hpp"
#include "router/http/head.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::front {

/// The cookie's content: a *ticket* while the visitor waits, then a *pass* that grants access.
struct room_ticket {
  std::uint64_t number = 0;  ///< The queue number. A pass has it after any lottery.
  duration ends{};           ///< Expiry, since the room's creation. 0 in a ticket.
  std::uint64_t session = 0; ///< From `session_mark`.

  [[nodiscard]] bool is_pass() const { return ends != duration{0}; }
  friend bool operator==(const room_ticket&, const room_ticket&) = default;
};

/// Derives the signing key. `of_cluster` is not stored, so reading storage is not enough to sign.
[[nodiscard]] sip_key room_key(const sip_key& of_cluster, std::string_view secret);

[[nodiscard]] std::string signed_ticket(const room_ticket& x, const sip_key& key);

/// Returns nothing unless `key` has signed the text.
[[nodiscard]] std::optional<room_ticket>
read_ticket(std::string_view text, const sip_key& key);

/// Returns a keyed hash of the value of a session cookie, or 0 if the value is empty.
[[nodiscard]] std::uint64_t session_mark(std::string_view value, const sip_key& key);

/// A request to bind a pass to a session of the site, which limits the sharing of passes.
struct room_claim {
  std::uint64_t request = 0; ///< The id of the HTTP request that waits for the result.
  std::string row;           ///< The key of the row that lists the sessions of this pass.
  std::uint64_t session = 0; ///< From `session_mark`.
  std::uint32_t sessions_max = 0; ///< The most sessions that one pass may have.
  duration time_left{};           ///< The remaining life of the pass.
};

/// Adds the claim's session to the stored list `row`. Returns the new list, or nothing if full.
[[nodiscard]] std::optional<std::string> with_claim(std::string row, const room_claim& x);

// Returns the request's session: the joined values of all cookies called `name`. Servers differ in
// which one they use, so with only the first, a copied pass could show the bound session and then
// use its own. Empty if there is no such cookie, or if `name` is empty.
[[nodiscard]] std::string session_of(const request_head& x, std::string_view name);

} // namespace troupe::router::front
