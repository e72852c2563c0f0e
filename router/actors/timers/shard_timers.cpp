#include "router/actors/timers/shard_timers.hpp"

#include "actors/base/marks.hpp"
#include "router/data/messages.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

// Longer than a move of a slot.
constexpr auto timer_request_time = duration{std::chrono::seconds{10}};

} // namespace

std::function<void(const shard_timers::event&)> shard_timers::reporter() {
  return [weak = weak_from_this()](const event& what) {
    if (const auto self = weak.lock()) {
      self->perform(what(self->queue_, self->with_.now()));
      self->with_.changed();
    } else {
      mark<"timers: an answer comes for an earlier mastership">();
    }
  };
}

void shard_timers::perform(timer_queue::output out) {
  for (auto& x : out.writes)
    fire(std::move(x));
  for (const auto& x : out.scans)
    read(x);
}

void shard_timers::read(const timer_queue::scan& x) {
  auto asked = data_read_request{};
  asked.in = x.in;
  asked.what = storage::to_command(x.what);
  asked.time_left = timer_request_time;
  with_.rows.read(
    std::move(asked),
    [report = reporter(), in = x.in](const expected<data_reply>& reply) {
      const auto page = reply ? storage::decode_page(reply->reply)
                              : expected<storage::row_page>{reply.error()};
      report([&](timer_queue& queue, moment at) {
        return page && !buggify<"timers: a page cannot be read">()
                 ? queue.scanned(in, *page, at.now, at.wall)
                 : queue.failed(in, at.now, at.wall);
      });
    });
}

void shard_timers::fire(timer_queue::write x) {
  if (buggify<"timers: a timer has changed since it was read">())
    x.what.when.back().what = storage::has_version{0};
  auto asked = data_write_request{};
  asked.in = x.in;
  asked.what = std::move(x.what);
  asked.mode = storage::ack_mode::quorum; // The queue forgets what this write has done.
  asked.time_left = buggify<"timers: a firing times out">() ? std::chrono::milliseconds{1}
                                                            : timer_request_time;
  if (buggify<"timers: a firing is not executed">())
    asked.time_left = {};
  with_.rows.write(
    std::move(asked),
    [this, report = reporter(), in = x.in,
     all_due_ms = std::move(x.due_ms)](const expected<data_reply>& reply) {
      report([&](timer_queue& queue, moment at) {
        if (!reply) {
          mark<"timers: a firing is in doubt">();
          return queue.failed(in, at.now, at.wall);
        }
        if (reply->reply != write_done) {
          mark<"timers: a firing is refused">();
          return queue.refused(in, at.now, at.wall);
        }
        const auto wall_ms = storage::to_wall_ms(at.wall);
        for (const auto due_ms : all_due_ms)
          with_.lateness.record(
            std::chrono::milliseconds{wall_ms - std::min(due_ms, wall_ms)});
        return queue.written(in, at.now, at.wall);
      });
    });
}

} // namespace troupe::router
