#include "router/calls/host_data_actor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

data_client::callback with_reply(rows_answered done) {
  return [done = std::move(done)](data_outcome x) {
    if (x.status == data_status::done)
      done(
        data_reply{*x.shard, std::move(x.reply), x.at, {*x.shard, x.shows()}, x.version});
    else
      done(error_of(x));
  };
}

} // namespace

void host_data::read(data_read_request x, rows_answered done) {
  collect();
  client_.read(std::move(x), with_reply(std::move(done)));
}

void host_data::write(data_write_request x, rows_answered done) {
  collect();
  client_.write(std::move(x), with_reply(std::move(done)));
}

// What is posted runs after the messages that wait already.
void host_data::collect() {
  if (std::exchange(collecting_, true))
    return;
  client_.collect();
  runtime_.post([this] {
    collecting_ = false;
    client_.flush();
    plan_tick();
  });
}

// Timers cannot be cancelled, so one that an earlier one has replaced does nothing.
void host_data::plan_tick() {
  const auto when = client_.wake_at();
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
