/// Makes records of writes that share blocks of memory.
///
/// A replica keeps thousands of records until its store has them. Allocating and freeing each
/// by itself would miss the cache every time. A block is freed with its last record.
///
/// Not thread-safe, but any thread may use the records.
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <memory>
#include <span>

namespace troupe::storage {

class record_buffer {
public:
  /// A record keeps at most so many bytes of others alive.
  static constexpr std::size_t block_bytes_max = std::size_t{16} << 10;

  /// Encodes a write.
  [[nodiscard]] record_ptr add(const position& at, const write_record& x);

  /// Copies an encoded write. `rest_bytes` is the size of the records that will follow.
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
