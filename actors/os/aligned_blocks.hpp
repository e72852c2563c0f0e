/// A reusable buffer for O_DIRECT writes, whose memory must be aligned to the disk's block size.
#pragma once

#include "actors/base/disk.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <vector>

namespace troupe::actors {

class aligned_blocks {
public:
  /// The most bytes of one copy. Callers split larger writes.
  static constexpr std::size_t bytes_max = std::size_t{2} << 20U;

  /// Returns an aligned copy of `bytes`, which is valid until the next call.
  /// @pre the size of `bytes` is a multiple of `disk_block_bytes`, and at most `bytes_max`.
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
