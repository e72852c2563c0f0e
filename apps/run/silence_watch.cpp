#include "apps/run/silence_watch.hpp"

#include <algorithm>

namespace troupe::apps {

void silence_watch::saw(server_sign x, time_point now) {
  if (x == server_sign::absent || x == server_sign::answered)
    has_answered_ = x == server_sign::answered;
  if (x != server_sign::silent || !has_answered_) {
    silence_ = {};
    silent_at_.reset();
    return;
  }
  silence_ += std::min(now - silent_at_.value_or(now), step_max);
  silent_at_ = now;
}

} // namespace troupe::apps
