/// Reads an RDB file (a Redis snapshot) for an import, key by key, up to its checksum.
///
///     auto file = rdb_file_reader{source, limits};
///     while (const auto* key = file.next_key())
///       file.read_value(sink);
///     if (file.failure()) ...
///
/// The version in the header does not matter: each value is judged by its type.
/// Does no I/O. Memory is bounded by `rdb_limits`.
/// Source: Redis 7.4, rdb.c (rdbLoadRioWithLoadingCtx).
#pragma once

#include "router/redis/rdb/format.hpp"
#include "router/redis/rdb/input.hpp"
#include "router/redis/rdb/value_item.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

namespace troupe::router::redis {

/// Ends each message that refuses an append-only file, or a part of one.
inline constexpr auto aof_remedy
  = "; let a Redis with 'appendonly yes' load the whole AOF, and import the file that "
    "'redis-cli --rdb dump.rdb' gets from that Redis";

struct rdb_key {
  std::uint32_t database = 0;
  std::string name;
  std::uint64_t expire_at_ms = 0; ///< 0: never.
  std::uint64_t offset = 0;       ///< Where the key begins in the file.
  /// The entry is no key, but a library of Redis functions. Its value is always refused.
  bool is_library = false;

  /// For messages: `the key "a" of database 0`.
  [[nodiscard]] std::string description() const;
};

class rdb_file_reader {
public:
  rdb_file_reader(byte_source from, const rdb_limits& limits)
      : in_{std::move(from), limits} {}

  /// Returns the next key; null at the end, or after a failure. Skips a value that was not read.
  /// The next call overwrites the returned key.
  [[nodiscard]] const rdb_key* next_key();

  /// Passes the elements of the last key's value to `each`. Check `refusal` and `failure` then.
  void read_value(const item_sink& each);

  /// Why troupe cannot store the value that was read last. Empty if it can.
  [[nodiscard]] const std::string& refusal() const { return in_.refusal(); }

  /// ec::malformed, with the offset and the key, or with what kind of file it is instead.
  /// ec::cancelled if a sink has returned false.
  [[nodiscard]] error failure() const;

  [[nodiscard]] std::uint64_t offset() const { return in_.offset(); }

  /// The checksum of the content; known at the end, even if the file has none.
  [[nodiscard]] std::uint64_t checksum() const { return checksum_; }

  /// The database that is selected in the commands that follow, if a master has sent the file.
  [[nodiscard]] std::uint32_t stream_database() const { return stream_database_; }

private:
  void read_header();
  void read_auxiliary();
  void read_library();
  void read_end();
  /// Returns false if the code begins a key.
  bool read_other(rdb_code code);

  rdb_input in_;
  int version_ = 0; // 0: the header is not read yet.
  rdb_dialect dialect_ = rdb_dialect::redis;
  bool has_ended_ = false;
  bool is_in_key_ = false;
  std::optional<rdb_code> unread_type_;
  rdb_key key_;
  std::uint64_t checksum_ = 0;
  std::uint32_t stream_database_ = 0;
};

} // namespace troupe::router::redis
