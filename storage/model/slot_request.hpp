/// Requests and replies for migrating hash slots from a source shard to a target shard. The
/// coordinator sends them to each shard's master (leader). A format *level* is a shard's data
/// format version. An *export* reads the slots' data from the source, page by page.
/// Every request may be repeated, also at another master: a master keeps no state for an export,
/// and each request says where to continue. docs/internals/formats/shard.md describes the bytes.
#pragma once

#include "storage/model/record_view.hpp"
#include "storage/model/row_census.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Asks whether the shard can take part in a move. It raises its format level if it must.
struct prepare_move {
  /// The level that the source's rows need; 0 means the first level that supports moves. Masters of
  /// earlier versions can read only requests with 0.
  std::uint32_t format = 0;

  friend bool operator==(const prepare_move&, const prepare_move&) = default;
};

enum class export_kind : std::uint8_t {
  rows = 1,    ///< The stored rows from `export_cursor::row` on.
  changes = 2, ///< The row changes of the applied records after `export_cursor::after`.
  clients = 3, ///< The clients' deduplication state, from `export_cursor::client` on.
};

/// How far the data of slots has been read.
struct export_cursor {
  lsn after{}; ///< A log index. No page may show an older state.
  row_place row{};
  client_id client{};

  friend bool operator==(const export_cursor&, const export_cursor&) = default;
};

/// Asks the source for a page of data.
struct slot_export {
  export_kind what = export_kind::rows;
  slot_range slots{};
  export_cursor from{};
  std::uint64_t bytes_max = 0; ///< A single row, record or client may be larger.

  /// The level that the target is known to have; 0 as in `prepare_move`. A source with a higher
  /// one refuses, because the target might not understand its rows.
  std::uint32_t target_format = 0;

  friend bool operator==(const slot_export&, const slot_export&) = default;
};

/// Asks the target for a census of the rows that it has stored. See `slot_reply::offers_census`.
struct slot_census {
  row_span rows{};

  friend bool operator==(const slot_census&, const slot_census&) = default;
};

/// The most `receive` steps that a master has appended and not applied yet.
inline constexpr auto move_pages_max = std::size_t{32};

/// A `slot_move_record` is a step of the move, which the master logs, applies and then answers.
using slot_request
  = std::variant<prepare_move, slot_export, slot_move_record, slot_census>;

enum class slot_status : std::uint8_t {
  done = 1,
  refused = 2,    ///< The request contradicts the shard's log.
  old_format = 3, ///< Not all replicas, or not the target, are known to have the level.
  overtaken = 4,  ///< The master no longer has the changes after the cursor.
  incomplete = 5, ///< A census contradicts the page that the source has read.
};

struct slot_reply {
  slot_status status = slot_status::done;
  /// Where an export continues. Otherwise `after` is the last applied record.
  export_cursor next{};
  bool more = false; ///< The export has further pages.
  /// For a `slot_move_record`: an upper bound of the row versions in its slots. Else see `format`.
  std::uint64_t version_max = 0;
  slot_move_record page{}; ///< The exported data, without the numbers of move and page.

  /// After `prepare_move`: the latest level that the master supports. Of an export that is
  /// refused with `old_format`: the level that the target needs. 0 from earlier versions, which
  /// read no reply with a further field.
  [[nodiscard]] std::uint32_t format() const {
    return static_cast<std::uint32_t>(version_max);
  }

  /// After the step `receive`: whether the master can read a `slot_census`, and takes a page before
  /// it has applied the previous one. Release 0.4 does neither.
  [[nodiscard]] bool offers_census() const { return more; }

  /// After a `slot_census`: its `row_census::digest`.
  [[nodiscard]] std::uint64_t digest() const { return version_max; }

  friend bool operator==(const slot_reply&, const slot_reply&) = default;
};

/// Returns the rows that a `page` claims to have, if the export of `slots` continued at `from`.
[[nodiscard]] row_span
span_of(const slot_reply& page, const slot_range& slots, const row_place& from);

/// Decoding fails with ec::malformed.
[[nodiscard]] std::string encode(const slot_request& x);
[[nodiscard]] expected<slot_request> decode_slot_request(std::string_view bytes);
[[nodiscard]] std::string encode(const slot_reply& x);
[[nodiscard]] expected<slot_reply> decode_slot_reply(std::string_view bytes);

/// Returns about the number of bytes that the value takes in a page.
[[nodiscard]] std::size_t page_bytes_of(const effect_view& x);
[[nodiscard]] std::size_t page_bytes_of(const moved_client& x);
[[nodiscard]] std::size_t page_bytes_of(const std::vector<effect>& x);

} // namespace troupe::storage
