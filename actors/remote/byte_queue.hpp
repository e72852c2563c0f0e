/// A FIFO of bytes for network I/O: push whole buffers, take any number of bytes. Not thread-safe.
/// Pushing does not copy. Taking does not copy if it removes exactly one whole buffer.
#pragma once

#include "actors/base/bytes.hpp"

#include <cstddef>
#include <deque>
#include <span>

namespace troupe::actors {

class byte_queue {
public:
  void push(byte_buffer bytes);

  /// Appends the content of `other`, which is empty afterwards.
  void splice(byte_queue& other);

  /// Removes and returns the first `count_max` bytes, or all if there are fewer.
  [[nodiscard]] byte_buffer take(std::size_t count_max);

  /// Points `views` to the first bytes, one view per buffer, and returns the number of
  /// views used. They are valid until the queue changes.
  [[nodiscard]] std::size_t peek(std::span<byte_view> views) const;

  /// Removes the first `count` bytes.
  /// @pre `count` <= size().
  void drop(std::size_t count);

  void clear();

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

private:
  std::deque<byte_buffer> buffers_; // Contains no empty buffers.
  std::size_t offset_ = 0;          // Bytes of the first buffer that were removed.
  std::size_t size_ = 0;
};

} // namespace troupe::actors
