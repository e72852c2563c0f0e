/// The memory that the buffers of all stores of a node share. Thread-safe.
///
/// The applier has stores flushed in the background before it matters. The budget is for the time
/// when the disk does not keep up: a store then waits for a flush before it takes more.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace troupe::storage {

class buffer_budget {
public:
  explicit buffer_budget(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_; }

  /// The part of one store.
  class share {
  public:
    explicit share(std::shared_ptr<buffer_budget> of) : of_{std::move(of)} {
      ++of_->share_count_;
    }
    share(const share&) = delete;
    share& operator=(const share&) = delete;
    ~share() {
      set(0);
      --of_->share_count_;
    }

    void set(std::size_t bytes) { of_->used_bytes_ += bytes - bytes_.exchange(bytes); }

    /// Whether the store must be flushed before it takes more. A quarter of the budget is left
    /// to stores with few changes, because flushing these would free little.
    [[nodiscard]] bool is_exceeded() const {
      const auto quarter = of_->bytes_max_ / 4;
      return of_->used_bytes_ >= 3 * quarter && bytes_ >= quarter / of_->share_count_;
    }

  private:
    std::shared_ptr<buffer_budget> of_;
    std::atomic<std::size_t> bytes_ = 0;
  };

private:
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_bytes_ = 0;
  std::atomic<std::size_t> share_count_ = 0;
};

} // namespace troupe::storage
