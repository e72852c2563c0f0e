#include "storage/shards/log_writer_actor.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

constexpr auto segment_retry = duration{std::chrono::milliseconds{250}};

/// Reusing an old segment needs no space. The disk is measured in any case: the log has just
/// begun its last prepared segment, and must learn of a full disk before that one ends.
bool has_room_for_segment(const do_segments& x, time_point now) {
  return x.room == nullptr || x.room->has_room_for(*x.files, x.segment_bytes, now)
         || !x.what.make || !x.what.remove.empty() || !x.what.keep.empty();
}

} // namespace

segment_maker_actor::behavior_type make_segment_maker(
  segment_maker_actor::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  return {[self, context](const do_segments& x) {
    if (!has_room_for_segment(x, context->clock->now())) {
      // The job is done without a result, so the log asks again.
      context->clock->schedule(
        caf::actor_cast<caf::strong_actor_ptr>(x.to), segment_retry,
        caf::make_message(segments_done{}));
      return;
    }
    if (auto why = perform(*x.files, x.directory, x.what, x.segment_bytes)) {
      context->log.error("a file for the log cannot be made", "why", why);
      self->quit(std::move(why));
      return;
    }
    self->send(x.to, segments_done{x.what});
  }};
}

log_writer_metrics::log_writer_metrics(metrics_registry& registry)
    : rounds{registry.make_counter(
      "troupe_storage_log_rounds_total",
      "Rounds of the log writer. Each writes the records of all shards with one sync.")},
      syncs{registry.make_counter("troupe_storage_log_syncs_total", "Syncs of the log.")},
      sync_time{registry.make_histogram(
        "troupe_storage_log_sync_seconds",
        "Time until a round's records were durable.")} {}

namespace {

/// While it lives, the log writer may be blocked by a disk that hangs.
class wait_for_disk {
public:
  wait_for_disk(disk_room* room, time_point now)
      : room_{
        room != nullptr && room->log_waits_since() == time_point::max() ? room
                                                                        : nullptr} {
    if (room_ != nullptr)
      room_->log_waits_since(now);
  }
  wait_for_disk(const wait_for_disk&) = delete;
  wait_for_disk& operator=(const wait_for_disk&) = delete;
  ~wait_for_disk() {
    if (room_ != nullptr)
      room_->log_waits_since(std::nullopt);
  }

private:
  disk_room* room_; // Null within another wait.
};

} // namespace

void log_writer_state::start(
  log_writer_environment environment, const log_writer_config& config) {
  in_ = std::move(environment);
  config_ = config;
  metrics_.emplace(*in_.context->metrics);
  settle(sync());
}

void log_writer_state::on(serve_log& x) {
  auto added
    = logs_.try_emplace(x.shard, entry{std::move(x.files), std::move(x.owner)}).second;
  TROUPE_ASSERT(added);
}

// Its records stay in the log. If it failed by a bug, the next start of the node needs them.
void log_writer_state::on(const forget_replica& x) {
  logs_.erase(x.shard);
  std::erase_if(waiting_, [&x](const log_job& job) { return job.shard == x.shard; });
}

void log_writer_state::on(const remove_here& x) {
  const auto waiting = wait_for_disk{in_.room, in_.context->clock->now()};
  const auto same = logs_.find(x.who.shard);
  TROUPE_ASSERT(
    same == logs_.end() || same->second.files->key().replica != x.who.replica);
  auto why = remove_replica(*in_.files, in_.log, in_.shards_directory, x.who);
  self_->send(x.to, replica_removed{x.who, std::move(why)});
}

void log_writer_state::on(const list_records& x) {
  const auto found = logs_.find(x.shard);
  if (found == logs_.end())
    return;
  const auto& files = *found->second.files;
  auto all = files.records().stretches();
  std::erase_if(
    all, [&files](const stretch& each) { return each.last > files.durable(); });
  self_->send(x.to, records_listed{files.key(), std::move(all)});
}

void log_writer_state::on(const check_record& x) {
  const auto found = logs_.find(x.shard);
  if (found == logs_.end() || found->second.files->records().find(x.seq) == nullptr)
    return;
  const auto records = found->second.files->read(x.seq, 1);
  if (!records && records.error() == ec::not_found) {
    round(); // The log begins behind the damage now.
  } else if (!records) {
    auto why = fail(ec::corrupt, sentence_of(records.error()));
    in_.context->log.error(
      "damage was found in the log", "shard", x.shard, "why", render(why));
    self_->send_exit(found->second.owner, std::move(why));
  }
}

void log_writer_state::on(log_job& x) {
  if (!logs_.contains(x.shard))
    return;
  // The message arrives behind all that are in the mailbox now, so their jobs belong to
  // this round.
  if (waiting_.empty())
    self_->send(self_, atom::round_v);
  waiting_.push_back(std::move(x));
}

void log_writer_state::on(const create_here& x) {
  const auto waiting = wait_for_disk{in_.room, in_.context->clock->now()};
  auto made = create_without_rows(
    *in_.files, in_.log, in_.shards_directory, x.node, x.who, x.with);
  if (made)
    self_->send(x.to, replica_created{x.who, std::move(*made), {}});
  else
    self_->send(x.to, replica_created{x.who, {}, std::move(made.error())});
}

void log_writer_state::on(const segments_done& x) { settle(in_.log->finish(x.what)); }

void log_writer_state::round() {
  const auto waiting = wait_for_disk{in_.room, in_.context->clock->now()};
  metrics_->rounds.add();
  const auto jobs = std::exchange(waiting_, {});
  auto why = error{};
  for (auto i = jobs.begin(); i != jobs.end() && !why; ++i) {
    auto& log = logs_.at(i->shard);
    why = change(log, *i);
    if (why == ec::corrupt) // Its old records. The other replicas continue.
      self_->send_exit(log.owner, std::exchange(why, {}));
  }
  if (!why)
    why = in_.log->clean();
  for (auto& [key, damage] : in_.log->take_unreadable())
    if (const auto log = logs_.find(key.shard); log != logs_.end())
      self_->send_exit(log->second.owner, std::move(damage));
  if (!why)
    why = sync();
  if (why)
    return settle(why);
  answer(jobs);
  report_damage(jobs);
  mark_if_due();
  idle_ = false;
  if (!std::exchange(armed_, true))
    in_.context->clock->after(self_, config_.state_after, caf::tick_atom_v);
}

error log_writer_state::change(entry& log, const log_job& job) {
  log.cut = job.cut;
  if (job.save)
    log.files->save(*job.save);
  if (job.show_behind)
    if (auto why = log.files->save_diverged(*job.show_behind, wall_time()))
      return why;
  if (job.truncate_after) {
    if (auto why = log.files->truncate_after(*job.truncate_after, wall_time()))
      return why;
    log.changed = true;
  }
  if (!job.append.empty()) {
    log.files->append(job.append);
    log.changed = true;
  }
  if (job.install) {
    const auto& [what, store] = *job.install;
    if (auto why = log.files->install(store, what.at, what.common, wall_time()))
      return why;
    log.changed = false; // The replica has given up what it wrote before.
  }
  if (auto why = serve_reads(log, job))
    return why;
  if (job.release)
    log.files->release(*job.release);
  if (job.release_if_full)
    log.files->release_if_full(*job.release_if_full);
  return {};
}

error log_writer_state::serve_reads(entry& log, const log_job& job) {
  for (const auto& asked : job.reads) {
    auto records = log.files->read(asked.first, asked.bytes_max);
    if (records)
      self_->send(log.owner, log_was_read{asked, std::move(*records)});
    else if (records.error() == ec::not_found)
      self_->send(log.owner, log_was_read{asked, {}});
    else
      return std::move(records.error());
  }
  return {};
}

error log_writer_state::sync() {
  const auto waiting = wait_for_disk{in_.room, in_.context->clock->now()};
  if (!in_.log->synced()) {
    const auto begin = in_.context->clock->now();
    if (auto why = in_.log->sync())
      return why;
    metrics_->syncs.add();
    metrics_->sync_time.record(in_.context->clock->now() - begin);
  }
  if (auto job = in_.log->next_job())
    self_->send(
      in_.maker,
      do_segments{
        in_.files, in_.log->directory(), std::move(*job), in_.log->config().segment_bytes,
        caf::actor_cast<segment_listener>(self_), in_.room});
  return {};
}

void log_writer_state::answer(const std::vector<log_job>& jobs) {
  for (const auto& job : jobs) {
    auto& log = logs_.at(job.shard);
    if (job.save)
      self_->send(log.owner, log_saved{});
    if (job.install)
      self_->send(log.owner, log_installed{});
    if (std::exchange(log.changed, false))
      self_->send(log.owner, log_synced{log.cut, log.files->durable()});
  }
  for (const auto& key : in_.log->take_shortened())
    if (const auto log = logs_.find(key.shard); log != logs_.end())
      self_->send(
        log->second.owner, log_released{log->second.files->records().base().seq});
}

void log_writer_state::report_damage(const std::vector<log_job>& jobs) {
  for (const auto& [key, why] : in_.log->take_harmless())
    in_.context->log.warn(
      "damage was found in the log, in records that the database has; the log begins behind them",
      "shard", key.shard, "why", render(why));
  const auto may_lose
    = [](const log_job& x) { return x.truncate_after || x.show_behind || x.install; };
  if (in_.alarm && std::ranges::any_of(jobs, may_lose))
    in_.alarm->look_for_lost_records();
}

// The mark is written after the answers, and only now and then, so that it delays no write.
void log_writer_state::mark_if_due() {
  const auto waiting = wait_for_disk{in_.room, in_.context->clock->now()};
  const auto now = in_.context->clock->now();
  if (now < mark_at_)
    return;
  mark_at_ = now + config_.mark_interval;
  settle(in_.log->mark_synced());
}

void log_writer_state::tick() {
  armed_ = false;
  mark_if_due();
  in_.log->state_all();
  if (std::exchange(idle_, true))
    return settle(sync());
  // The next round syncs it, or else the next tick.
  armed_ = true;
  in_.context->clock->after(self_, config_.state_after, caf::tick_atom_v);
}

void log_writer_state::settle(const error& why) {
  if (!why)
    return;
  in_.context->log.error("the log cannot be written", "why", why);
  self_->quit(why);
}

log_writer_actor::behavior_type make_log_writer(
  log_writer_actor::stateful_pointer<log_writer_state> self,
  log_writer_environment environment, const log_writer_config& config) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment), config);
  return {
    [state](serve_log& x) { state->on(x); },
    [state](log_job& x) { state->on(x); },
    [state](const create_here& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](const remove_here& x) { state->on(x); },
    [state](const list_records& x) { state->on(x); },
    [state](const check_record& x) { state->on(x); },
    [state](const segments_done& x) { state->on(x); },
    [state](atom::round) { state->round(); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::storage
