/// Memory for direct writes, which must begin at a multiple of the size of a block.
#pragma once

#include "actors/base/disk.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

namespace troupe::actors {

class aligned_blocks {
public:
  /// Larger writes are made in pieces.
  static constexpr std::size_t bytes_max = std::size_t{2} << 20U;

  /// Returns a copy of `bytes`, which is valid until the next call.
  /// @pre they are whole blocks, and at most `bytes_max`.
  [[nodiscard]] byte_view copy_of(byte_view bytes) {
    blocks_.resize(std::max(blocks_.size(), bytes.size() / disk_block_bytes));
    auto* to = reinterpret_cast<std::byte*>(blocks_.data());
    std::copy_n(bytes.data(), bytes.size(), to);
    return {to, bytes.size()};
  }

private:
  struct alignas(disk_block_bytes) block {
    std::array<std::byte, disk_block_bytes> bytes;
  };

  std::vector<block> blocks_;
};

} // namespace troupe::actors
