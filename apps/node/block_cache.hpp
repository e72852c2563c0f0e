/// Keeps the small blocks of memory that a thread has freed last, for its next allocations.
///
/// mimalloc hands out all other free blocks of a page before one that was just freed. In a large
/// heap these have left the processor's cache, so each temporary string would wait for memory.
///
/// Not thread-safe. It keeps at most `blocks_max` of each size, about 120 KiB in all.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <new>

namespace troupe::apps {

class block_cache {
public:
  /// Has room for a full page of a list, with its key.
  static constexpr auto block_bytes_max = std::size_t{1'280};
  static constexpr auto blocks_max = std::uint8_t{16};

  /// Returns the size to allocate. These are the sizes of mimalloc, so nothing is wasted:
  /// multiples of 16 up to 128, and then four for each doubling.
  [[nodiscard]] static constexpr std::size_t rounded(std::size_t bytes) {
    if (bytes > block_bytes_max)
      return bytes;
    if (bytes <= step_min)
      return step_min;
    const auto step = bytes <= 8 * step_min ? step_min : std::bit_floor(bytes - 1) / 4;
    return (bytes + step - 1) & ~(step - 1);
  }

  /// Returns null if it has no block of this size.
  /// @pre `bytes` is a result of `rounded`.
  [[nodiscard]] void* take(std::size_t bytes) {
    if (bytes > block_bytes_max)
      return nullptr;
    auto* result = first_[bytes / step_min];
    if (result != nullptr) {
      first_[bytes / step_min] = result->next;
      --counts_[bytes / step_min];
    }
    return result;
  }

  /// Returns false if the caller must free the block.
  /// @param bytes at most the size of the block
  [[nodiscard]] bool keep(void* block, std::size_t bytes) {
    const auto i = bytes / step_min;
    if (bytes > block_bytes_max || i == 0 || counts_[i] == blocks_max)
      return false;
    first_[i] = new (block) free_block{first_[i]};
    ++counts_[i];
    return true;
  }

  /// Passes all blocks to `release`, and keeps none from now on.
  template <class Release>
  void close(Release release) {
    for (auto bytes = step_min; bytes <= block_bytes_max; bytes += step_min)
      while (auto* block = take(bytes))
        release(block);
    counts_.fill(blocks_max);
  }

private:
  struct free_block {
    free_block* next;
  };

  static constexpr auto step_min = std::size_t{16};
  static constexpr auto size_count = block_bytes_max / step_min + 1;

  std::array<free_block*, size_count> first_{};
  std::array<std::uint8_t, size_count> counts_{};
};

} // namespace troupe::apps
