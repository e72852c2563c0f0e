/// An adaptive limit on the chains (runs of turns of one entity) that a worker has got on its
/// stream, but has not begun.
///
/// A chain leaves the window when it begins, not when it ends. So any number of methods can await
/// something, while methods that hold the worker's thread keep further chains at the node. The
/// limit follows from how long chains wait for their beginning, less the shortest such time, which
/// is the round trip. Does no I/O. Not thread-safe. Cost: O(1) for each chain.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

namespace troupe::router::grpc {

class turn_window {
public:
  [[nodiscard]] bool has_room() const;

  /// @pre `id` is greater than all earlier ones.
  void sent(std::uint32_t id, std::size_t bytes, time_point now);

  /// The worker has begun all chains up to this id.
  void begun(std::uint32_t id, time_point now);

  [[nodiscard]] bool has_begun(std::uint32_t id) const {
    return chains_.empty() || id < chains_.front().id;
  }

  /// When the oldest chain in the window was sent.
  [[nodiscard]] std::optional<time_point> waiting_since() const {
    return chains_.empty() ? std::nullopt : std::optional{chains_.front().sent_at};
  }

  [[nodiscard]] std::size_t limit() const { return limit_; }

private:
  struct chain {
    std::uint32_t id = 0;
    std::size_t bytes = 0;
    std::size_t place = 0; // In the window when it was sent, from 1.
    time_point sent_at;
  };

  void adapt(const chain& x, duration waited);

  std::deque<chain> chains_;
  std::size_t bytes_ = 0;
  std::size_t limit_ = 8;
  duration round_trip_ = duration::max();
  time_point open_at_; // When the limit was last above its minimum.
};

} // namespace troupe::router::grpc
