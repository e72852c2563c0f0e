/// Paginated listing of a shard's rows (key-value pairs) by key prefix, over a range of hash slots.
/// The master (Raft's leader) keeps no state for a scan: each request says where to continue, by
/// slot and key. So a scan survives a failover, and a migration of slots to another shard.
///
/// A scan travels as the `command` of a read, whose slot is the first one of the range. A
/// master of a version without scans answers it as an unknown command.
/// docs/internals/formats/shard.md describes the bytes.
///
/// Cost: one seek for each slot and head (see `heads_only`), one step for each other matching row.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// Walks through the rows of a view, for scans that jump from slot to slot.
/// All functions may wait for the disk, and throw `unreadable_row`.
class row_iterator : public noncopyable {
public:
  virtual ~row_iterator() = default;

  /// Goes to the first row of `in` whose key is not less than `from`. Returns false if there
  /// is none before `end`. An empty `end` is behind all keys.
  [[nodiscard]] virtual bool
  seek(slot_space in, std::string_view from, std::string_view end)
    = 0;

  /// Returns false if no row follows before the `end` of the last `seek`.
  [[nodiscard]] virtual bool next() = 0;

  /// @pre the last `seek` or `next` has returned true.
  [[nodiscard]] virtual std::string_view key() const = 0;
  [[nodiscard]] virtual row value(bool with_bytes) const = 0;
};

/// Returns the least key greater than all that begin with `prefix`; empty if there is none.
[[nodiscard]] std::string key_behind(std::string_view prefix);

/// What one request reads at most, whatever it asks for.
inline constexpr auto scan_rows_max = std::uint32_t{1'000};
inline constexpr auto scan_bytes_max = std::uint32_t{1} << 20;
inline constexpr auto scan_slots_max = std::uint16_t{1'024};
/// The most rows that one request examines, including those that it does not return.
inline constexpr auto scan_steps_max = std::size_t{4'096};

/// A scan's cursor, or a row's address. Ordered by slot, and then by the bytes of the key.
struct scan_place {
  slot in;
  std::string key{};

  friend auto operator<=>(const scan_place&, const scan_place&) = default;
};

/// The request for one page. Send it with `to_command`, and parse the reply with `decode_page`.
struct row_scan {
  storage::space space = storage::space::app; ///< Key namespace; not `fields`.
  slot last{slot_count - 1};                  ///< The last slot of the range, inclusive.
  std::string prefix{};
  std::string from{}; ///< The least key in the first slot.

  /// Returns only *heads*: keys that consist of the prefix, a size (u32, big-endian), and that
  /// many bytes. All longer keys that begin with a head are skipped in one step.
  bool heads_only = false;
  bool without_bytes = false; ///< Omits the values.
  bool with_expired = false;
  std::optional<std::uint8_t> type{}; ///< Returns only rows of this type.

  std::uint32_t count_max = scan_rows_max; ///< At least 1.
  /// Limit of keys and values. One row may be larger.
  std::uint32_t bytes_max = scan_bytes_max;

  friend bool operator==(const row_scan&, const row_scan&) = default;
};

struct scanned_row {
  scan_place at;
  row value;

  friend bool operator==(const scanned_row&, const scanned_row&) = default;
};

/// The result of one request. May have fewer rows than were wanted, or none, although more follow.
struct row_page {
  std::vector<scanned_row> rows;  ///< Ascending.
  std::optional<scan_place> next; ///< Where to continue. None: the range has ended.
  bool full = false;              ///< A row follows for which the page had no room.

  friend bool operator==(const row_page&, const row_page&) = default;
};

/// A change in the master's memory that its store (the database on disk) may still lack.
struct unstored_row {
  scan_place at;
  std::optional<row> value; ///< None: the row is deleted.
};

/// A scan that a master has prepared, so that another thread can read the store for it.
struct scan_job {
  row_scan what;
  slot first;
  std::uint64_t wall_ms = 0;            ///< The Unix time by which expiry is judged.
  scan_place end{};                     ///< The page ends before it, at the latest.
  std::vector<unstored_row> unstored{}; ///< Ascending; all before `end`.
};

[[nodiscard]] command to_command(const row_scan& x);

/// Whether `x` encodes a scan. No other command begins with a zero byte.
[[nodiscard]] inline bool is_scan(const command& x) { return x.bytes.starts_with('\0'); }

/// Returns none if the bytes are malformed, or ask for something that this version lacks.
[[nodiscard]] std::optional<row_scan> decode_scan(const command& x);

/// Returns the head that `key` is, or begins with; empty if there is none.
[[nodiscard]] std::string_view head_of(std::string_view key, std::size_t prefix_bytes);

/// Returns the least key that `x` may find in the slot `in`.
[[nodiscard]] const std::string& first_key(const scan_job& x, slot in);

/// Merges the rows of `stored` with the changes that it lacks. May wait for the disk.
[[nodiscard]] row_page read_page(const scan_job& x, const row_view& stored);

[[nodiscard]] std::string encode(const row_page& x);

/// Fails with ec::wrong_state if the master does not know scans, and with ec::malformed.
[[nodiscard]] expected<row_page> decode_page(std::string_view reply);

} // namespace troupe::storage
