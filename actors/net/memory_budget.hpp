/// Limits the memory that the requests and replies of all clients of a node take together.
///
/// Each connection reports what it holds through a `memory_holder`. As the sum grows:
///
/// 1. Above a quarter of the budget, memory is *tight*. Connections take one large request at
///    a time, and those whose peers have stopped reading are closed, the largest first.
/// 2. Above five eighths it is *full*. Connections take no requests, and are closed until it
///    is not full any more: first those that do not read, then the largest.
///
/// The rest is for replies that are under way by then, and for the slack of the allocator.
///
/// Thread-safe. Cost: a report takes a mutex only if it crosses a multiple of 4 KiB.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <utility>

namespace troupe::actors {

class memory_holder;

class memory_budget {
public:
  /// A peer has stopped reading if its output has not moved for so many calls of `sweep`.
  static constexpr unsigned stalled_sweeps = 8;

  explicit memory_budget(std::size_t bytes) : bytes_{bytes} {}

  [[nodiscard]] bool is_tight() const { return held_ + expected_ > bytes_ / 4; }
  [[nodiscard]] bool is_full() const { return held_ > full_bytes(); }

  /// Closes connections that have stopped reading, if memory is tight. Call it periodically.
  void sweep();

  /// Return the whole budget, the bytes in use, and how many connections were told to close.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  [[nodiscard]] std::size_t held_bytes() const { return held_; }
  [[nodiscard]] std::uint64_t closed_count() const { return closed_count_; }

private:
  friend class memory_holder;

  [[nodiscard]] std::size_t full_bytes() const { return bytes_ / 8 * 5; }
  void change(memory_holder& x, std::size_t held, std::size_t expected);
  void close_down_to(std::size_t bytes, bool only_stalled);

  const std::size_t bytes_;

  std::mutex mutex_; // Guards changes of all below.
  std::atomic<std::size_t> held_ = 0;
  std::atomic<std::size_t> expected_ = 0;
  std::atomic<std::uint64_t> closed_count_ = 0;
  std::size_t closing_ = 0; // The part of `held_` whose holders were told to close.
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, memory_holder*> holders_; // Those that hold something.
};

/// Reports one connection's memory use to the budget. One thread at a time may use it.
class memory_holder : public noncopyable {
public:
  /// Reported sizes are rounded down to a multiple of this.
  static constexpr std::size_t grain_bytes = std::size_t{4} << 10;

  /// The budget calls `close` to evict the connection: at most once, on any thread, under its lock.
  /// So `close` must only post the closing to the connection's event loop.
  /// @pre `budget` outlives the holder.
  memory_holder(memory_budget& budget, std::function<void()> close)
      : budget_{budget}, close_{std::move(close)} {}
  ~memory_holder() { set(0, 0); }

  /// Reports the bytes in use, and an estimate of the replies to come. `expected` can make memory
  /// tight, but never full.
  void set(std::size_t held, std::size_t expected) {
    held -= held % grain_bytes;
    expected -= expected % grain_bytes;
    if (held != held_ || expected != expected_)
      budget_.change(*this, held, expected);
  }

  /// Reports whether output is blocked because the peer has not read it yet.
  void set_blocked(bool x) { is_blocked_.store(x, std::memory_order_relaxed); }

  /// Reports that the peer has read some output, which restarts the count for `stalled_sweeps`.
  void moved() { still_sweeps_.store(0, std::memory_order_relaxed); }

private:
  friend class memory_budget;

  memory_budget& budget_;
  std::function<void()> close_;
  std::atomic<bool> is_blocked_ = false;
  std::atomic<unsigned> still_sweeps_ = 0;

  // Changed under the mutex of the budget.
  std::size_t held_ = 0;
  std::size_t expected_ = 0;
  std::uint64_t number_ = 0;
  bool is_closing_ = false;
};

} // namespace troupe::actors
