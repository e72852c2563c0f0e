/// Reads and writes the payload of Redis' DUMP and RESTORE: `type value version:u16 crc64`. A value
/// is passed as *items*: its elements, fields or stream entries, one at a time.
/// Source: Redis 7.0, cluster.c (createDumpPayload, verifyDumpPayload) and rdb.c.
#pragma once

#include "router/redis/rdb/format.hpp"
#include "router/redis/rdb/input.hpp"
#include "router/redis/rdb/packed.hpp"
#include "router/redis/rdb/value_item.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

inline constexpr auto dump_footer_bytes = std::size_t{10};

/// Whether the checksum is right. Any version is accepted, because the type decides.
[[nodiscard]] bool is_dump(std::string_view bytes);

/// Passes the items of the value to `each`. Fails with ec::malformed, with ec::too_large and the
/// reason if troupe cannot store the value, or with ec::cancelled if `each` has returned false.
/// @pre `is_dump(bytes)`
[[nodiscard]] error
read_dump(std::string_view bytes, const rdb_limits& limits, const item_sink& each);

/// Writes the oldest encoding that keeps all of a value, so that most versions of Redis restore
/// it. Only streams need Redis 7.
class dump_writer {
public:
  /// Appends an item. All items must be those of one value, in their order.
  void add(const value_item& x);

  /// Returns the payload. Call it once, after at least one `add`.
  [[nodiscard]] std::string finish();

  // Instead of `finish`, for a caller that writes a value in parts: its code, its count unless it
  // is a string, and its body. The body of a stream ends before the number of its groups.
  [[nodiscard]] static rdb_code code_of(value_type x);
  [[nodiscard]] std::uint64_t count() const { return count_; }
  [[nodiscard]] std::size_t body_bytes() const { return body_.size(); }
  [[nodiscard]] std::string take_body() { return std::exchange(body_, {}); }

private:
  struct delivery {
    stream_id id{};
    std::uint64_t time_ms = 0;
    std::uint64_t count = 0;
  };

  void add_entry(const value_item& x);
  void add_history(const value_item& x);
  void end_node();
  void end_consumer();
  void end_group();

  value_type type_ = value_type::unknown;
  std::string body_;
  std::uint64_t count_ = 0; // The number of the elements, or of the nodes of a stream.

  // The state of a stream.
  std::uint64_t entry_count_ = 0;
  stream_id first_id_{};
  stream_id node_id_{};
  std::vector<std::string> node_names_;
  listpack_writer node_;
  std::int64_t node_size_ = 0;
  std::string groups_;
  std::uint64_t group_count_ = 0;
  std::vector<delivery> deliveries_; // The pending entries of the last group.
  std::string consumers_;
  std::uint64_t consumer_count_ = 0;
  std::string owned_ids_; // The pending ids of the last consumer.
};

} // namespace troupe::router::redis
