/// The replicated record of a waiting room's queue. Each visitor gets a number, which maps to a
/// *place*. A place is *called* when its turn comes, and then has a *pass* to the site for a time.
///
/// The record is also a schedule: `advance` depends on nothing else, and two steps equal one. So
/// each load balancer (*front*) computes "now serving" for itself, even while nobody can write.
/// Times are *room times*: they count from the creation of the record (`room_machine`).
#pragma once

#include "actors/base/sip_hash.hpp"
#include "actors/base/time.hpp"
#include "router/front/routes/room_rule.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

/// The settings of a room (`room_rule`) that determine the schedule.
struct room_terms {
  duration interval{};          ///< The time between two admissions.
  std::uint64_t active_max = 0; ///< The most passes at one time. 0: no limit.
  duration stay{};              ///< How long a pass is valid.

  friend bool operator==(const room_terms&, const room_terms&) = default;
};

[[nodiscard]] room_terms terms_of(const room_rule& x);

/// The passes of the places after the previous batch, up to `last`, end together.
struct room_batch {
  std::uint64_t last = 0;
  duration ends{};

  friend bool operator==(const room_batch&, const room_batch&) = default;
};

/// A lottery: the places from `first` to `last` were shuffled when the room opened.
struct room_draw {
  std::uint64_t first = 0;
  std::uint64_t last = 0;

  friend bool operator==(const room_draw&, const room_draw&) = default;
};

/// The record. Invariant: expired <= serving <= issued; `batches` cover (expired, serving].
struct room_line {
  static constexpr std::size_t batches_max = 160;
  static constexpr std::size_t draws_max = 16;

  /// Limits `unseen` and `revoked` together. Further passes count for their whole stay.
  static constexpr std::size_t absent_max = 10'000;

  std::string secret{}; ///< Random. The room's signing key derives from it.
  room_terms terms{};
  duration at{};        ///< The room time that this record describes.
  wall_point written{}; ///< By the clock of the last writer.

  std::uint64_t issued = 0;  ///< The last number given out.
  std::uint64_t serving = 0; ///< The last place called.
  std::uint64_t expired = 0; ///< The last place whose pass has ended.
  /// The earliest time at which the rate allows the next call.
  duration due = -std::chrono::seconds{1};
  std::vector<room_batch> batches{};

  bool is_closed = false; ///< The opening time is still ahead, so nobody is called.
  std::optional<wall_point> opened{}; ///< The last `room_rule::opens` that has come.
  std::vector<room_draw> draws{};

  // Called places, in ascending order. Only a room with `active_max` adds to them.
  /// Places whose visitors have not come back since their turn.
  std::vector<std::uint64_t> unseen{};
  /// Places whose passes were revoked. All precede those in `unseen`.
  std::vector<std::uint64_t> revoked{};

  [[nodiscard]] std::uint64_t waiting() const { return issued - serving; }
  [[nodiscard]] std::uint64_t active() const {
    return serving - expired - revoked.size();
  }
  [[nodiscard]] bool is_full() const {
    return terms.active_max != 0 && active() >= terms.active_max;
  }
  [[nodiscard]] bool is_moving() const { return !is_closed && waiting() > 0; }

  /// Calls the places whose turn comes until `time`, and ends passes. Cost: O(places called).
  void advance(duration time);

  /// Whether the room is yet to open. The first node whose clock says so opens it for all.
  [[nodiscard]] bool is_early(const room_rule& rule, wall_point wall) const;

  /// Whether `follow` would change nothing of importance.
  [[nodiscard]] bool follows(const room_rule& rule, wall_point wall) const;

  /// Takes over the terms of `rule`, and closes or opens the room.
  void follow(const room_rule& rule, wall_point wall);

  /// Gives out `count` numbers, and returns the first.
  std::uint64_t issue(std::uint64_t count);

  /// Whether visitors are waiting for passes that `unseen` places up to `last` hold.
  [[nodiscard]] bool can_revoke(std::uint64_t last) const;

  /// Revokes one such pass for each waiting visitor. `advance` cannot do this, because a front with
  /// a stale record does not know which visitors have come back.
  void revoke(std::uint64_t last);

  /// Returns the place of `number` after the draws. `key` is the room's key, which seeds them.
  [[nodiscard]] std::uint64_t place_of(std::uint64_t number, const sip_key& key) const;

  /// Returns the room time at which a pass expires. @pre expired < place <= serving.
  [[nodiscard]] duration end_of_pass(std::uint64_t place) const;

  /// Returns the minimum wait, unless terms change or passes are revoked. @pre place > serving.
  [[nodiscard]] double seconds_until(std::uint64_t place) const;

  friend bool operator==(const room_line&, const room_line&) = default;
};

/// Serializes the record; see docs/internals/formats/room.md.
[[nodiscard]] std::string encode_line(const room_line& x);

/// Returns nothing for a record that breaks the invariant, or has values out of range.
[[nodiscard]] std::optional<room_line> decode_line(const std::string& bytes);

} // namespace troupe::router::front
