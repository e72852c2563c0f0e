#include "router/grpc/entities/turn_window.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::router::grpc {

namespace {

// Long enough for a garbage collection, and a tenth of the default deadline.
constexpr auto begin_wait_max = duration{std::chrono::milliseconds{100}};

constexpr auto closed_window_max = duration{std::chrono::seconds{30}};

constexpr auto window_min = std::size_t{2}; // One chain runs while the next arrives.
// Quick methods open the window fully, and slow ones may follow them.
constexpr auto window_max = std::size_t{256};
constexpr auto window_bytes_max = std::size_t{16} << 20U;

} // namespace

bool turn_window::has_room() const {
  return chains_.size() < limit_ && bytes_ < window_bytes_max;
}

void turn_window::sent(std::uint32_t id, std::size_t bytes, time_point now) {
  chains_.push_back({id, bytes, chains_.size() + 1, now});
  bytes_ += bytes;
}

void turn_window::begun(std::uint32_t id, time_point now) {
  for (; !chains_.empty() && chains_.front().id <= id; chains_.pop_front()) {
    bytes_ -= chains_.front().bytes;
    adapt(chains_.front(), now - chains_.front().sent_at);
  }
}

void turn_window::adapt(const chain& x, duration waited) {
  // A closed window shows the round trip, which may have become longer.
  if (limit_ > window_min || x.place > window_min)
    open_at_ = x.sent_at;
  if (x.sent_at - open_at_ >= closed_window_max) {
    open_at_ = x.sent_at;
    round_trip_ = waited;
  }
  round_trip_ = std::min(round_trip_, waited);
  const auto queued = waited - round_trip_;
  if (queued > begin_wait_max) {
    const auto fitting = static_cast<duration::rep>(x.place) * begin_wait_max / queued;
    limit_ = std::clamp(static_cast<std::size_t>(fitting), window_min, limit_);
  } else if (queued < begin_wait_max / 2 && 2 * x.place > limit_) {
    limit_ = std::min(limit_ + 1, window_max);
  }
}

} // namespace troupe::router::grpc
