/// A Redis value of any type and size as a sequence of items, so that it need not fit into memory.
/// Readers of RDB and walks through stored values produce items. Writers of DUMP payloads,
/// digests and builders of stored values take them.
/// A string is one item. A stream is its entries in ascending order, then its history, and then
/// each group, followed by each of its consumers with the pending entries of that consumer.
#pragma once

#include "router/redis/values/row_types.hpp"
#include "router/redis/values/stream_id.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// The numbers are sent between nodes. The comments name the members that an item uses.
enum class item_kind : std::uint8_t {
  text = 1, ///< `name`: a whole string.
  element,  ///< `name`: of a list.
  member,   ///< `name`: of a set.
  field,    ///< `name`, `value`: of a hash.
  scored,   ///< `name`, `score`: of a sorted set.
  entry,    ///< `id`, `fields`: of a stream, as are all kinds below.
  history, ///< `id`: the last one; `deleted_id`: the highest; `count`: entries ever added.
  group, ///< `name`; `id`: the last delivered; `count`: entries read, or `unknown_count`.
  consumer, ///< `name`: the group; `value`: the consumer; `time_ms`: when it was seen.
  pending, ///< A consumer's names; `id`; `time_ms` of the last delivery; `count` of deliveries.
};

inline constexpr auto unknown_count = ~std::uint64_t{0};

struct value_item {
  item_kind kind = item_kind::text;
  std::string_view name{};
  std::string_view value{};
  double score = 0;
  stream_id id{};
  stream_id deleted_id{};
  std::uint64_t time_ms = 0;
  std::uint64_t count = 0;
  std::span<const std::string_view> fields{}; ///< Names and values in turn.

  /// The size of all its texts.
  [[nodiscard]] std::size_t bytes() const;
};

/// Returns whether to continue. The texts of an item are valid only during the call.
using item_sink = std::function<bool(const value_item&)>;

[[nodiscard]] value_type value_type_of(item_kind x);

/// Serializes an item and appends it to `piece`, a batch of items that an import of Redis data
/// sends (docs/internals/formats/import.md).
void put_item(std::string& piece, const value_item& x);

/// Passes the items of a piece to `each`; their `name` and `value` point into the piece. Returns
/// false if the piece is malformed, or if `each` has returned false.
[[nodiscard]] bool read_items(std::string_view piece, const item_sink& each);

/// A checksum to compare values, whatever their encodings: the sum of the digests of their parts.
///
/// It leaves out what Redis does not keep equal on its own replicas: consumers without pending
/// entries, the times and counts of deliveries, and the cached count of a HyperLogLog.
struct value_digest {
  /// Counts the items so far, which is the index of a list's next element.
  std::uint64_t count = 0;
  std::uint64_t sum = 0;

  void add(const value_item& x);

  friend bool operator==(const value_digest&, const value_digest&) = default;
};

} // namespace troupe::router::redis
