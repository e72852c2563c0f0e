// The rounds of the log writer, and what it does between them.

#include "storage/shards/log_rounds_actor.hpp"

#include "storage/log/stretch_read.hpp"

#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

// -- rounds

void log_rounds::on(log_job& x) {
  auto log = find(x.shard);
  if (!log)
    return;
  pacer_.arrived(x.save ? 0 : x.append.size());
  waiting_.push_back({std::move(log), std::move(x)});
  go_on();
}

void log_rounds::begin_round() {
  is_round_sent_ = false;
  if (is_busy_)
    return;
  metrics_.rounds.add();
  ++round_count_;
  awaits_idle_ = false;
  pacer_.round_began(now());
  wants_round_ = false;
  is_in_round_ = true;
  round_->tasks.swap(waiting_);
  const auto may_lose = round_->may_lose_records();
  for (auto& x : round_->tasks) {
    if (may_lose)
      ++x.log->removal_count;
    else if (!x.job.reads.empty() && !x.is_repeated)
      read_beside_round(x);
  }
  auto* clock = in_.context->clock;
  if (!round_->is_quick(*in_.log)) {
    lend(
      [round = round_, log = in_.log, clock] {
        return round->change(*log, clock->wall_time());
      },
      [this](const error& why) { why ? settle(why) : sync(); });
  } else if (auto why = round_->change(*in_.log, {})) {
    settle(why);
  } else {
    sync();
  }
  go_on();
}

/// Gives those reads of a job to the reader that need only records which are on disk. If one fails,
/// or the log loses records meanwhile, a later round repeats it, and so deals with damage.
void log_rounds::read_beside_round(log_task& x) {
  std::erase_if(x.job.reads, [&](const log_read& asked) {
    const auto key = x.log->files->key();
    auto plan = in_.log->plan_read(key, asked.first, asked.bytes_max);
    if (plan.empty())
      return false;
    const auto found = std::make_shared<log_was_read>(log_was_read{asked, {}});
    auto read = [files = in_.files, directory = in_.log->directory(), key,
                 plan = std::move(plan), asked, found] {
      auto records
        = read_stretches(*files, directory, key, plan, asked.first, asked.bytes_max);
      if (!records)
        return std::move(records.error());
      found->records = std::move(*records);
      return error{};
    };
    auto then
      = [this, log = x.log, count = x.log->removal_count, found](const error& why) {
          if (log->is_forgotten)
            return;
          if (!why && log->removal_count == count)
            return self_->send(log->owner, std::move(*found));
          auto again = log_task{.log = log, .job = {}, .is_repeated = true};
          again.job.reads = {found->asked};
          pacer_.arrived(0);
          waiting_.push_back(std::move(again));
        };
    self_->send(reader_, log_work{std::move(read), std::move(then), listener()});
    return true;
  });
}

void log_rounds::sync() {
  if (in_.log->synced())
    return synced({});
  sync_began_ = now();
  const auto blocks = in_.log->begin_sync();
  if (!blocks) {
    lend(
      [log = in_.log] { return log->sync(); }, [this](const error& why) { synced(why); });
    return;
  }
  is_busy_ = true;
  if (in_.room != nullptr)
    in_.room->log_waits_since(log_waiter::round, sync_began_);
  if (io_)
    return io_->start(*blocks);
  self_->send(
    worker_, log_work{
               [log = in_.log, x = *blocks] { return x.perform(); },
               [this](const error& why) { written(why); }, listener()});
}

void log_rounds::written(const error& result) {
  is_busy_ = false;
  if (in_.room != nullptr)
    in_.room->log_waits_since(log_waiter::round, std::nullopt);
  synced(in_.log->end_sync(result));
}

void log_rounds::synced(const error& why) {
  if (why)
    return settle(why);
  if (const auto begin = std::exchange(sync_began_, std::nullopt)) {
    metrics_.syncs.add();
    metrics_.sync_time.record(now() - *begin);
  }
  if (auto job = in_.log->next_job())
    self_->send(
      in_.maker,
      do_segments{
        in_.files, in_.log->directory(), std::move(*job), in_.log->config().segment_bytes,
        caf::actor_cast<segment_listener>(self_), in_.room});
  if (!std::exchange(is_in_round_, false))
    return;
  pacer_.round_ended(now());
  report_damage();
  answer();
  round_->tasks.clear();
  mark_if_due();
  idle_ = false;
  if (!std::exchange(armed_, true))
    in_.context->clock->after(self_, config_.state_after, caf::tick_atom_v);
}

void log_rounds::answer() {
  for (auto& x : round_->tasks)
    if (!x.log->is_forgotten)
      for (auto& each : x.was_read)
        self_->send(x.log->owner, std::move(each));
  for (const auto& x : round_->tasks) {
    auto& log = *x.log;
    if (log.is_forgotten)
      continue;
    if (x.job.save)
      self_->send(log.owner, log_saved{});
    if (x.job.install)
      self_->send(log.owner, log_installed{});
    if (std::exchange(log.changed, false))
      self_->send(log.owner, log_synced{log.cut, log.files->durable()});
  }
  for (const auto& key : in_.log->take_shortened())
    if (const auto log = find(key.shard)) {
      ++log->removal_count;
      self_->send(log->owner, log_released{log->files->records().base().seq});
    }
}

void log_rounds::report_damage() {
  for (auto& x : round_->tasks)
    if (x.damage)
      self_->send_exit(x.log->owner, std::move(x.damage));
  for (auto& [key, damage] : in_.log->take_unreadable())
    if (const auto log = find(key.shard))
      self_->send_exit(log->owner, std::move(damage));
  for (const auto& [key, why] : in_.log->take_harmless())
    in_.context->log.warn(
      "damage was found in the log, in records that the database has; the log begins behind them",
      "shard", key.shard, "why", render(why));
  if (in_.alarm && round_->may_lose_records())
    self_->send(
      worker_, log_work{
                 [alarm = in_.alarm] {
                   alarm->look_for_lost_records();
                   return error{};
                 },
                 {},
                 listener()});
}

// -- between rounds

// The mark is written after the answers, and only now and then. No round waits for it.
void log_rounds::mark_if_due() {
  const auto number = in_.log->markable();
  if (number == marked_ || now() < mark_at_ || is_marking_->exchange(true))
    return;
  marked_ = number;
  mark_at_ = now() + config_.mark_interval;
  auto mark = [log = in_.log, number, is_marking = is_marking_] {
    auto why = log->mark(number);
    *is_marking = false;
    return why;
  };
  self_->send(worker_, log_work{std::move(mark), {}, listener()});
}

void log_rounds::tick() {
  when_free([this] { state_all(); });
}

void log_rounds::state_all() {
  armed_ = false;
  mark_if_due();
  in_.log->state_all();
  if (std::exchange(idle_, true))
    return sync();
  // The next round syncs it, or else the next tick.
  armed_ = true;
  in_.context->clock->after(self_, config_.state_after, caf::tick_atom_v);
}

} // namespace troupe::storage
