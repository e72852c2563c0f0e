#include "apps/node/block_cache.hpp"

#include <array>
#include <cstddef>
#include <set>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {

namespace {

using cached_block = std::array<void*, 2>;

TEST_CASE("block_cache: sizes are rounded up to those of the allocator") {
  auto sizes = std::set<std::size_t>{};
  for (auto bytes = std::size_t{0}; bytes <= block_cache::block_bytes_max; ++bytes) {
    const auto size = block_cache::rounded(bytes);
    REQUIRE(size >= bytes);
    REQUIRE(block_cache::rounded(size) == size);
    sizes.insert(size);
  }
  CHECK(sizes == std::set<std::size_t>{16,  32,  48,  64,  80,  96,    112,
                                       128, 160, 192, 224, 256, 320,   384,
                                       448, 512, 640, 768, 896, 1'024, 1'280});
  CHECK(block_cache::rounded(1'281) == 1'281);
}

TEST_CASE("block_cache: the block that was freed last is used first, for its size") {
  auto cache = block_cache{};
  auto blocks = std::array<cached_block, 2>{};
  REQUIRE(cache.keep(&blocks.front(), 32));
  REQUIRE(cache.keep(&blocks.back(), 47));
  CHECK(cache.take(48) == nullptr);
  CHECK(cache.take(32) == &blocks.back());
  CHECK(cache.take(32) == &blocks.front());
  CHECK(cache.take(32) == nullptr);
}

TEST_CASE("block_cache: it keeps few blocks, and none that is too small or too large") {
  auto cache = block_cache{};
  auto blocks = std::vector<cached_block>(block_cache::blocks_max + 1);
  CHECK_FALSE(cache.keep(&blocks.back(), 8));
  CHECK_FALSE(cache.keep(&blocks.back(), block_cache::block_bytes_max + 1));
  for (auto& x : blocks)
    CHECK(cache.keep(&x, 16) == (&x != &blocks.back()));
  REQUIRE(cache.take(16) != nullptr);
  CHECK(cache.keep(&blocks.back(), 16));
}

TEST_CASE("block_cache: closing releases all blocks, and later ones are not kept") {
  auto cache = block_cache{};
  auto blocks = std::array<cached_block, 2>{};
  REQUIRE(cache.keep(&blocks.front(), 16));
  REQUIRE(cache.keep(&blocks.back(), block_cache::block_bytes_max));
  auto released = std::vector<void*>{};
  cache.close([&](void* x) { released.push_back(x); });
  CHECK(released == std::vector<void*>{&blocks.front(), &blocks.back()});
  CHECK_FALSE(cache.keep(&blocks.front(), 16));
  CHECK(cache.take(16) == nullptr);
}

} // namespace

} // namespace troupe::apps
