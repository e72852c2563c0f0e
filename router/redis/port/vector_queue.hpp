/// A FIFO queue in a vector, for the pending replies of a Redis connection. It reuses its memory,
/// whereas `std::deque` allocates a block for every few large elements.
/// Cost: amortised O(1). Each change invalidates references.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

namespace troupe::router::redis {

/// @param KeptCountMax An empty queue keeps memory for at most so many elements.
template <class T, std::size_t KeptCountMax>
class vector_queue {
public:
  [[nodiscard]] bool empty() const { return all_.empty(); }
  [[nodiscard]] std::size_t size() const { return all_.size() - first_; }
  [[nodiscard]] auto begin() const {
    return all_.begin() + static_cast<std::ptrdiff_t>(first_);
  }
  [[nodiscard]] auto end() const { return all_.end(); }
  [[nodiscard]] T& operator[](std::size_t i) { return all_[first_ + i]; }
  [[nodiscard]] T& front() { return all_[first_]; }
  [[nodiscard]] T& back() { return all_.back(); }

  T& emplace_back() {
    if (all_.size() == all_.capacity() && first_ > all_.size() / 2) {
      all_.erase(all_.begin(), begin());
      first_ = 0;
    }
    return all_.emplace_back();
  }

  void pop_front() {
    if (size() == 1)
      return clear();
    // Frees what the element owns. An assignment would keep the memory of strings.
    [[maybe_unused]] const auto dropped = std::move(all_[first_++]);
  }

  void clear() {
    all_.clear();
    first_ = 0;
    if (all_.capacity() > KeptCountMax)
      all_.shrink_to_fit();
  }

private:
  std::vector<T> all_;
  std::size_t first_ = 0; // Those before it have left the queue.
};

} // namespace troupe::router::redis
