// Puts a `block_cache` for each thread before `malloc`. Arrays and overaligned types bypass it.
#include "apps/node/block_cache.hpp"

#include <cstddef>
#include <cstdlib>
#include <new>

#include <malloc.h>

namespace {

using troupe::apps::block_cache;

// These have no destructors, so the destructors of other variables of a thread may use them.
constinit thread_local auto freed_blocks = block_cache{};
constinit thread_local auto closes_at_exit = false;

struct cache_closer {
  ~cache_closer() {
    freed_blocks.close([](void* x) { std::free(x); });
  }
};

[[gnu::noinline]] void close_at_exit() {
  closes_at_exit = true;
  thread_local const auto closer = cache_closer{};
}

void* allocate(std::size_t bytes) {
  const auto size = block_cache::rounded(bytes);
  auto* result = freed_blocks.take(size);
  return result != nullptr ? result : std::malloc(size);
}

void release(void* block, std::size_t bytes) {
  if (!closes_at_exit)
    close_at_exit();
  if (block != nullptr && !freed_blocks.keep(block, bytes))
    std::free(block);
}

} // namespace

void* operator new(std::size_t bytes) {
  auto* result = allocate(bytes);
  if (result == nullptr) // As with the operator of mimalloc, which cannot throw.
    std::abort();
  return result;
}

void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
  return allocate(bytes);
}

void operator delete(void* block) noexcept { release(block, malloc_usable_size(block)); }

void operator delete(void* block, std::size_t bytes) noexcept {
  release(block, block_cache::rounded(bytes));
}
