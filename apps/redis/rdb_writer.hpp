/// For `troupe redis export`: reads the keys of a database from the copy of a shard, and writes
/// them to an RDB file of Redis 7.0. Values of any size need only bounded memory.
#pragma once

#include "apps/redis/data_file.hpp"
#include "router/redis/rdb/dump_payload.hpp"
#include "router/redis/values/live_rows.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::apps::redis {

/// The keys of one database that lie in one hash slot.
struct stored_database {
  const storage::row_view* stored = nullptr; ///< The shard's key-value rows.
  slot in;
  std::uint32_t id = 0;      ///< The database's cluster-wide id, not its SELECT number.
  std::uint64_t time_ms = 0; ///< Keys that have expired by then are absent.

  /// Returns a reader. It caches all that it reads, so take a new one for each part of a value.
  [[nodiscard]] router::redis::live_rows rows() const {
    return {*stored, in, time_ms, {}, {.id = id}};
  }

  using key_visitor = std::function<error(std::string_view, const storage::row_ref&)>;

  /// Passes the keys that a client would see to `each`, until that returns an error.
  [[nodiscard]] error for_each_key(const key_visitor& each) const;
};

class rdb_writer {
public:
  /// `file` is empty, and must outlive this object.
  explicit rdb_writer(data_file& file) : file_{&file} {}

  /// Appends a key and its value to the database `number` of the file.
  [[nodiscard]] error add(
    std::uint32_t number, const stored_database& from, std::string_view key,
    const storage::row_ref& value);

  /// Completes the file after the last `add`. Rereads it to compute the checksum.
  [[nodiscard]] error finish();

private:
  void put_code(router::redis::rdb_code x) { buffer_ += static_cast<char>(x); }
  void put_value(const storage::row_ref& value);
  void put_element(const router::redis::value_item& x);
  void end_elements();
  void put_group_item(const router::redis::value_item& x);
  void put_deliveries(std::string_view group_name);
  void flush();
  void flush_if_full();

  data_file* file_;
  std::string buffer_ = "REDIS0010";
  error failure_;
  std::optional<std::uint32_t> selected_;

  // The state of the present value.
  const stored_database* from_ = nullptr;
  std::string_view key_;
  router::redis::dump_writer elements_;
  std::optional<std::uint64_t> count_offset_; // Where the file has room for their count.
};

} // namespace troupe::apps::redis
