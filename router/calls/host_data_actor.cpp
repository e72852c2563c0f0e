#include "router/calls/host_data_actor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

void host_data::read(data_read_request x, rows_answered done) {
  collect();
  asking_ = true;
  client_.read(std::move(x), with_reply(std::move(done)));
  asking_ = false;
}

void host_data::write(data_write_request x, rows_answered done) {
  collect();
  asking_ = true;
  client_.write(std::move(x), with_reply(std::move(done)));
  asking_ = false;
}

data_client::callback host_data::with_reply(rows_answered done) {
  return [this, done = std::move(done)](data_outcome x) {
    if (x.status == data_status::done)
      done(
        data_reply{*x.shard, std::move(x.reply), x.at, {*x.shard, x.shows()}, x.version});
    else if (asking_)
      runtime_.post([done, why = error_of(x)] { done(why); });
    else
      done(error_of(x));
  };
}

// What is posted runs after the messages that wait already.
void host_data::collect() {
  if (std::exchange(collecting_, true))
    return;
  runtime_.post([this] {
    collecting_ = false;
    plan_tick();
  });
}

// Timers cannot be cancelled, so one that an earlier one has replaced does nothing.
void host_data::plan_tick() {
  const auto when = client_.calls_count() == 0
                      ? time_point::max()
                      : runtime_.now() + std::chrono::milliseconds{5};
  if (when >= tick_at_)
    return;
  tick_at_ = when;
  runtime_.after(std::max(when - runtime_.now(), duration::zero()), [this, when] {
    if (when != tick_at_)
      return;
    tick_at_ = time_point::max();
    client_.tick();
    plan_tick();
  });
}

} // namespace troupe::router
