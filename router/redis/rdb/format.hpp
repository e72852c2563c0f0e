/// The type codes, encodings and checksum of RDB snapshots, up to Redis 8.8 and Valkey 9.1.
/// Source: rdb.h of Redis 7.4 and of Valkey, and the files in tests/data/rdb.
#pragma once

#include "router/redis/values/stream_id.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// The codes from 22 to 243 have other meanings in Valkey than in Redis.
enum class rdb_dialect : std::uint8_t { redis, valkey };

/// A DUMP payload shows its dialect only by its version.
inline constexpr auto first_valkey_version = 80U;

/// The first byte of an entry of a file, or of a DUMP payload.
enum class rdb_code : std::uint8_t {
  string = 0,
  list = 1,
  set = 2,
  sorted_set_with_texts = 3, ///< Scores are stored as text.
  hash = 4,
  sorted_set = 5,
  early_module = 6,
  module_value = 7,
  hash_zipmap = 9,
  list_ziplist = 10,
  set_intset = 11,
  sorted_set_ziplist = 12,
  hash_ziplist = 13,
  list_quicklist = 14,
  stream_1 = 15,
  hash_listpack = 16,
  sorted_set_listpack = 17,
  list_quicklist_2 = 18,
  stream_2 = 19,
  set_listpack = 20,
  stream_3 = 21,
  early_expiring_hash = 22,
  early_expiring_hash_listpack = 23,
  expiring_hash = 24,
  expiring_hash_listpack = 25,
  stream_4 = 26,
  stream_5 = 27,
  array = 28,

  valkey_expiring_hash = 22,

  // Only in files.
  key_metadata = 243, ///< In Valkey: an import of slots is under way.
  slot_sizes = 244,
  function_library = 245,
  early_function = 246,
  module_data = 247,
  idle_time = 248,
  frequency = 249,
  auxiliary = 250,
  database_sizes = 251,
  expiry_ms = 252,
  expiry_seconds = 253,
  select_database = 254,
  end = 255,
};

// The flags of an entry of a stream.
inline constexpr auto entry_is_deleted = std::int64_t{1};
inline constexpr auto entry_has_same_fields = std::int64_t{2};

// -- writing numbers and strings

void put_rdb_length(std::string& out, std::uint64_t x);  ///< Appends RDB's varint.
void put_rdb_text(std::string& out, std::string_view x); ///< Appends length and bytes.

/// Appends a stream entry's id as two RDB lengths.
void put_rdb_id(std::string& out, stream_id x);
/// Appends a stream entry's id as 16 big-endian bytes.
void put_raw_id(std::string& out, stream_id x);

/// CRC-64 with the polynomial of Jones, reflected. To checksum data in pieces, pass the result
/// of the previous piece as `seed`.
[[nodiscard]] std::uint64_t rdb_checksum(std::string_view bytes, std::uint64_t seed = 0);

} // namespace troupe::router::redis
