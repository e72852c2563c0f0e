/// The memory that the entities of all services on a node share. Thread-safe.
///
/// Each service evicts only its own entities, in its own actor. One that finds the memory full does
/// so at once, and notes when its victims were last used. Services with older entities then give
/// up those, an eighth of the memory at a time. So the node approximates one LRU cache.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

namespace troupe::router {

class entity_memory : public noncopyable {
public:
  explicit entity_memory(std::size_t bytes_max) : bytes_max_{bytes_max} {}

  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_; }

  /// One service's use of the memory. Not thread-safe.
  class share : public noncopyable {
  public:
    explicit share(std::shared_ptr<entity_memory> of) : of_{std::move(of)} {
      ++of_->share_count_;
    }
    ~share() {
      replace(bytes_, 0);
      --of_->share_count_;
    }

    [[nodiscard]] std::size_t bytes() const { return bytes_; }

    /// Reports that an entity has changed its size.
    void replace(std::size_t old_bytes, std::size_t new_bytes) {
      if (old_bytes == new_bytes)
        return; // The usual case writes nothing that other threads read.
      bytes_ += new_bytes - old_bytes;
      of_->used_bytes_ += new_bytes - old_bytes;
    }

    /// Whether the service must evict entities. One that has very few keeps them.
    [[nodiscard]] bool is_exceeded() const {
      return of_->used_bytes_ > of_->bytes_max_
             && bytes_ > of_->bytes_max_ / 8 / of_->share_count_;
    }

    /// Reports that `is_exceeded` has cost an entity that was last used at `used`.
    void evicted(time_point used) {
      // After a race, the next eviction corrects the time.
      if (used > of_->evicted_until_.load())
        of_->evicted_until_ = used;
    }

    /// Whether an entity that was last used at `used` should make room for newer ones.
    [[nodiscard]] bool is_displaced(time_point used) const {
      return used < of_->evicted_until_.load()
             && of_->used_bytes_ > of_->bytes_max_ - of_->bytes_max_ / 8;
    }

  private:
    std::shared_ptr<entity_memory> of_;
    std::size_t bytes_ = 0;
  };

private:
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_bytes_ = 0;
  std::atomic<std::size_t> share_count_ = 0;
  std::atomic<time_point> evicted_until_ = time_point::min();
};

} // namespace troupe::router
