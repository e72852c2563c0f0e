/// Encodes and decodes the records of a shard's Raft log, in the binary form that both the disk and
/// the messages between replicas use. docs/internals/formats/record.md describes it.
/// A record is encoded once, when it is made, and keeps its bytes. A replica that receives it
/// checks them, and writes the same bytes to its log.
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <limits>
#include <memory>
#include <span>
#include <string>
#include <vector>

namespace troupe::storage {

/// Larger sequence numbers are refused, so that sums with them do not overflow.
inline constexpr auto lsn_limit = lsn{std::numeric_limits<std::uint64_t>::max() >> 1};

[[nodiscard]] byte_buffer encode(const position& at, const record_payload& payload);

/// Encodes a write into memory of the caller.
/// @pre `out` has `encoded_size(x)` bytes.
void encode_into(std::span<std::byte> out, const position& at, const write_record& x);
[[nodiscard]] std::size_t encoded_size(const write_record& x);

[[nodiscard]] inline byte_view encoded(const record& x) { return x.bytes; }

/// Returns the size of the record that begins with `header`. It is not checked: if the
/// header is damaged, it may be any number, also one below `record_header_bytes`.
/// @pre `header` has `record_header_bytes`.
[[nodiscard]] std::size_t record_bytes(byte_view header);

/// Returns the record at the beginning of `bytes`, which may be longer. Fails with
/// `ec::corrupt` if it is damaged, and with `ec::version_mismatch` if a later version of this
/// program has written it.
[[nodiscard]] expected<record_ptr> decode_record(byte_view bytes);

/// Convert a step of a hash-slot migration without the record header, for a request to the shard's
/// leader. Decoding returns false if the bytes are malformed.
[[nodiscard]] std::string encode_body(const slot_move_record& x);
[[nodiscard]] bool decode_body(byte_view bytes, slot_move_record& out);

/// Appends the bytes of the records.
void append_records(byte_buffer& out, std::span<const record_ptr> records);

/// Decodes records that follow each other without gaps. Fails as `decode_record` does, also
/// if `bytes` ends with a part of a record.
[[nodiscard]] expected<std::vector<record_ptr>> decode_records(byte_view bytes);

/// An arena that allocates write records in shared blocks. A block is freed with its last record. A
/// replica keeps thousands of records until they are applied, and allocating and freeing each by
/// itself would miss the cache every time. Not thread-safe, but any thread may use the records.
class record_buffer {
public:
  /// The size limit of a shared block, and so of the other memory that one record keeps alive.
  static constexpr std::size_t block_bytes_max = std::size_t{16} << 10;

  /// Encodes a write.
  [[nodiscard]] record_ptr add(const position& at, const write_record& x);

  /// Copies an encoded write. `rest_bytes`, the size of the records to follow, sizes a new block.
  /// @pre `encoded` is a valid record of a write at `at`.
  [[nodiscard]] record_ptr
  add(const position& at, byte_view encoded, std::size_t rest_bytes);

private:
  class block;

  [[nodiscard]] std::shared_ptr<block>
  block_for(std::size_t bytes, std::size_t rest_bytes);

  std::shared_ptr<block> current_;
};

} // namespace troupe::storage
