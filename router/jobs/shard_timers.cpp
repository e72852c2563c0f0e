// The part of the actor of jobs that performs the output of `router::timer_queue`.
#include "actors/base/containers.hpp"
#include "router/entities/entity_rows.hpp"
#include "router/jobs/jobs_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::jobs {

namespace {

// Longer than a move of a slot.
constexpr auto timer_request_time = duration{std::chrono::seconds{10}};

} // namespace

void jobs_state::find_timers(
  shard_id shard, const std::vector<storage::outbox_row>& rows) {
  auto& queue = shards_.at(shard).timers;
  for (const auto& x : rows)
    if (x.key.starts_with(router::timer_mark))
      queue.found(x.in, x.key);
}

jobs_state::timer_reporter jobs_state::report_to_timers(shard_id shard) {
  return
    [this, shard, mastership = shards_.at(shard).mastership](const timer_event& what) {
      auto* found = find_or_null(shards_, shard);
      if (found == nullptr || found->mastership != mastership)
        return;
      perform(shard, what(found->timers, now()));
      plan_tick();
    };
}

void jobs_state::perform(shard_id shard, router::timer_queue::output out) {
  for (auto& x : out.writes)
    fire_timers(shard, std::move(x));
  for (const auto& x : out.scans)
    read_timers(shard, x);
}

void jobs_state::read_timers(shard_id shard, const router::timer_queue::scan& x) {
  auto asked = router::data_read_request{};
  asked.in = x.in;
  asked.what = storage::to_command(x.what);
  asked.time_left = timer_request_time;
  rows_.read(
    std::move(asked), [report = report_to_timers(shard),
                       in = x.in](const expected<router::data_reply>& reply) {
      const auto page = reply ? storage::decode_page(reply->reply)
                              : expected<storage::row_page>{reply.error()};
      report([&](router::timer_queue& queue, moment at) {
        return page ? queue.scanned(in, *page, at.now, at.wall)
                    : queue.failed(in, at.now, at.wall);
      });
    });
}

void jobs_state::fire_timers(shard_id shard, router::timer_queue::write x) {
  auto asked = router::data_write_request{};
  asked.in = x.in;
  asked.what = std::move(x.what);
  asked.mode = storage::ack_mode::quorum; // The queue forgets what this write has done.
  asked.time_left = timer_request_time;
  rows_.write(
    std::move(asked),
    [this, report = report_to_timers(shard), in = x.in,
     all_due_ms = std::move(x.due_ms)](const expected<router::data_reply>& reply) {
      report([&](router::timer_queue& queue, moment at) {
        if (!reply)
          return queue.failed(in, at.now, at.wall);
        if (reply->reply != router::write_done)
          return queue.refused(in, at.now, at.wall);
        const auto wall_ms = storage::to_wall_ms(at.wall);
        for (const auto due_ms : all_due_ms)
          metrics_->timer_lateness.record(
            std::chrono::milliseconds{wall_ms - std::min(due_ms, wall_ms)});
        return queue.written(in, at.now, at.wall);
      });
    });
}

} // namespace troupe::jobs
