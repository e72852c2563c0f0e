#include "router/front/routes/server_health.hpp"

namespace troupe::router::front {

void server_health::resume(const server_health& former) {
  up_ = former.up_;
  down_since_ = former.down_since_;
  fails_ = former.fails_;
  first_fail_ = former.first_fail_;
  if (!up_ && !is_probed_)
    trial_at_ = down_since_ + fail_timeout_;
}

bool server_health::go_up() {
  up_ = true;
  trial_at_ = time_point::max();
  fails_ = 0;
  probes_in_row_ = 0;
  return true;
}

bool server_health::go_down(time_point now) {
  up_ = false;
  down_since_ = now;
  trial_at_ = is_probed_ ? time_point::max() : now + fail_timeout_;
  probes_in_row_ = 0;
  return true;
}

bool server_health::answered(time_point asked) {
  return !up_ && asked >= down_since_ && go_up();
}

bool server_health::failed(time_point now) {
  if (max_fails_ == 0)
    return false;
  if (!up_) {
    if (!is_probed_)
      trial_at_ = now + fail_timeout_;
    return false;
  }
  if (fails_ == 0 || now - first_fail_ > fail_timeout_) {
    fails_ = 0;
    first_fail_ = now;
  }
  return ++fails_ >= max_fails_ && go_down(now);
}

bool server_health::probed(bool passed, time_point now) {
  if (passed == up_) {
    probes_in_row_ = 0;
    return false;
  }
  if (++probes_in_row_ < (up_ ? probe_fails_ : probe_passes_))
    return false;
  return up_ ? go_down(now) : go_up();
}

} // namespace troupe::router::front
