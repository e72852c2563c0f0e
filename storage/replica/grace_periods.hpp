/// Defers freeing memory that other threads read without a lock, such as cached rows, like RCU.
///
/// A reader keeps a `read_section` while it uses pointers to such memory. The owner first makes
/// the memory unreachable, and then retires it. It is freed after a grace period: when all
/// sections have ended that had begun before. Nobody ever waits.
///
/// Cost: one atomic exchange for a section, and O(reading threads) for a grace period.
/// Source: Fraser, "Practical lock-freedom" (2004), section 5.2.3, "epoch-based reclamation".
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

namespace troupe::storage {

/// A reader's scope guard. Must end on the thread that has begun it. Sections may be nested.
class read_section : public noncopyable {
public:
  read_section();
  ~read_section();
};

/// Memory that waits for a grace period. Not thread-safe. Its destructor frees everything.
class retired_memory {
public:
  /// Retires `x`, of size `bytes`, for a later `collect`. @pre no new section can reach `x`.
  template <class T, class Deleter>
  void add(std::unique_ptr<T, Deleter> x, std::size_t bytes) {
    fresh_.emplace_back(x.release(), [](void* p) { Deleter{}(static_cast<T*>(p)); });
    fresh_bytes_ += bytes;
  }

  /// Frees what no section can use any more.
  void collect();

  [[nodiscard]] bool empty() const { return fresh_.empty() && waiting_.empty(); }
  [[nodiscard]] std::size_t bytes() const { return fresh_bytes_ + waiting_bytes_; }

private:
  using item = std::unique_ptr<void, void (*)(void*)>;

  void free_waiting();

  std::vector<item> fresh_;   // Their grace period has not begun.
  std::vector<item> waiting_; // For the end of `period_`.
  std::size_t fresh_bytes_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t period_ = 0;
};

} // namespace troupe::storage
