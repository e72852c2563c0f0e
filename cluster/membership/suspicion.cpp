#include "cluster/membership/suspicion.hpp"

#include <chrono>
#include <cmath>

namespace troupe::cluster {

duration
suspicion_timeout(unsigned confirmed, unsigned expected, duration min, duration max) {
  using std::chrono::duration_cast, std::chrono::milliseconds;
  if (expected == 0)
    return min;
  auto share = std::log(confirmed + 1.0) / std::log(expected + 1.0);
  auto span = static_cast<double>(duration_cast<milliseconds>(max - min).count());
  // Rounded, because the last bits of log() differ between machines, and simulations must
  // give the same result on all.
  auto gained = milliseconds{std::llround(share * span)};
  return std::max<duration>(min, max - gained);
}

suspicion::suspicion(const node_id& accuser, const limits& within, time_point now)
    : limits_{within}, start_{now}, accusers_{accuser} {}

bool suspicion::confirm(const node_id& accuser) {
  if (accusers_.size() > limits_.expected)
    return false;
  return accusers_.insert(accuser).second;
}

void suspicion::defer(duration lost) {
  start_ += lost;
  if (silent_since_)
    *silent_since_ += lost;
}

void suspicion::hasten(time_point silent_since) {
  silent_since_ = std::min(silent_since, silent_since_.value_or(silent_since));
}

time_point suspicion::deadline() const {
  auto confirmed = static_cast<unsigned>(accusers_.size() - 1);
  const auto usual
    = start_ + suspicion_timeout(confirmed, limits_.expected, limits_.min, limits_.max);
  if (!silent_since_ || confirmed < limits_.expected)
    return usual;
  return std::min(usual, *silent_since_ + limits_.min / 2);
}

} // namespace troupe::cluster
