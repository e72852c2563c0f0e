/// Lists the keys of the *spread* database, the Redis database 0 whose keys lie in all slots, by
/// scans of the masters (`storage/model/row_scan.hpp`).
///
/// The scan divides the slots into *parts* that one request can cover, and skips other databases.
/// Repeat `requests`, `take`, and `move_in_order` or `take_all`. Does no I/O; not thread-safe.
#pragma once

#include "router/redis/databases/shard_client.hpp"
#include "storage/model/row_scan.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace troupe::router::redis {

struct spread_key {
  storage::scan_place at;
  std::uint8_t type = 0;
  bool expires = false;
};

class spread_scan {
public:
  /// Lists the keys that begin with `prefix`, in the order of `slots`.
  spread_scan(std::span<const storage::slot_range> slots, std::string prefix);

  /// Begins at this place.
  /// @pre the slots ascend, and nothing was asked yet.
  void skip_to(const storage::scan_place& from);

  /// Returns requests for up to `part_count` parts, so that each has `key_count` keys at hand.
  [[nodiscard]] std::vector<shard_request>
  requests(std::size_t part_count, std::size_t key_count);

  /// Takes the replies to the last requests.
  [[nodiscard]] error take(const std::vector<std::string>& replies);

  /// Appends keys in their order, until `out` has `count` or a request is needed.
  void move_in_order(std::vector<spread_key>& out, std::size_t count);

  /// Returns all keys at hand.
  [[nodiscard]] std::vector<spread_key> take_all();

  /// Where the keys begin that were not returned in order. None: there are no more.
  [[nodiscard]] std::optional<storage::scan_place> next() const;

private:
  struct part {
    std::optional<storage::scan_place> from; // None: it has ended.
    slot last;
    std::deque<spread_key> keys{};
    bool is_asked = false;
  };

  void drop_ended();

  std::string prefix_;
  std::deque<part> parts_;
};

// -- the cursors of SCAN

// A cursor has a slot and 39 bits of a hash of the next key, the *mark*. So it is below 2^53,
// which JavaScript can hold. The node that has made it remembers the key for some time. Any other
// node looks for a key with that mark in the slot, and begins the slot again if there is none.
//
// Not thread-safe.

[[nodiscard]] std::uint64_t spread_cursor_of(const storage::scan_place& x);

/// Returns none if no slot has such a cursor.
[[nodiscard]] std::optional<slot> slot_of_cursor(std::uint64_t cursor);

class spread_cursors {
public:
  /// Returns the cursor. Forgets the oldest ones if necessary.
  std::uint64_t remember(const storage::scan_place& x);

  /// Returns none if the key must be looked for.
  /// @pre the cursor has a slot.
  [[nodiscard]] std::optional<storage::scan_place> find(std::uint64_t cursor) const;

private:
  std::map<std::uint64_t, std::string> keys_;
  std::deque<std::uint64_t> by_age_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::router::redis
