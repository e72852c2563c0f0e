/// Lists the keys of the *spread* database, the Redis database 0 whose keys lie in all hash slots,
/// for SCAN and KEYS. It asks the shards' masters for pages of rows (`storage/model/row_scan.hpp`).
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
  storage::scan_place at; ///< The slot and the key's name.
  std::uint8_t type = 0;  ///< The stored row type; `value_type_of` gives the Redis type.
  bool expires = false;   ///< The key has a time to live.
};

class spread_scan {
public:
  /// Lists the keys that begin with `prefix`, in the order of `slots`.
  spread_scan(std::span<const storage::slot_range> slots, std::string prefix);

  /// Skips all keys before `from`.
  /// @pre the slots ascend, and nothing was asked yet.
  void skip_to(const storage::scan_place& from);

  /// Returns requests for up to `part_count` parts, which fill each one's buffer to `key_count`
  /// keys.
  [[nodiscard]] std::vector<shard_request>
  requests(std::size_t part_count, std::size_t key_count);

  /// Buffers the keys in the replies to the last `requests`. Pass the replies in the same order.
  [[nodiscard]] error take(const std::vector<std::string>& replies);

  /// Appends keys in their order, until `out` has `count` or a request is needed.
  void move_in_order(std::vector<spread_key>& out, std::size_t count);

  /// Removes and returns all buffered keys, even if earlier parts are unfinished.
  [[nodiscard]] std::vector<spread_key> take_all();

  /// The position of the first key that was not returned yet. None: the scan has ended.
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

[[nodiscard]] std::uint64_t spread_cursor_of(const storage::scan_place& x);

/// Returns the slot in a cursor; none if it is out of range.
[[nodiscard]] std::optional<slot> slot_of_cursor(std::uint64_t cursor);

/// A bounded cache from cursors to their keys. Not thread-safe.
class spread_cursors {
public:
  /// Caches `x`, and returns its cursor. Forgets the oldest ones if necessary.
  std::uint64_t remember(const storage::scan_place& x);

  /// Returns where the cursor continues. None if it is not cached: search the slot for the mark.
  /// @pre the cursor has a slot.
  [[nodiscard]] std::optional<storage::scan_place> find(std::uint64_t cursor) const;

private:
  std::map<std::uint64_t, std::string> keys_;
  std::deque<std::uint64_t> by_age_;
  std::size_t bytes_ = 0;
};

} // namespace troupe::router::redis
