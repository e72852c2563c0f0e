#include "storage/shards/log_writer_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/turn_end.hpp"
#include "storage/log/stretch_read.hpp"
#include "storage/shards/log_io.hpp"
#include "storage/shards/log_round.hpp"
#include "storage/shards/round_pacer.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::storage {

class log_rounds : public noncopyable {
public:
  using pointer = log_writer_actor::stateful_pointer<log_writer_state>;

  log_rounds(pointer self, log_writer_environment in, const log_writer_config& config)
      : self_{self}, in_{std::move(in)}, config_{config}, metrics_{*in_.context->metrics},
        worker_{spawn_worker(log_waiter::worker)}, reader_{
                                                     spawn_worker(log_waiter::reader)} {}
  ~log_rounds();

  void start();

  void on(serve_log& x);
  void on(log_job& x);
  void on(const create_here& x);
  void on(const forget_replica& x);
  void on(const remove_here& x);
  void on(const list_records& x);
  void on(const check_record& x);
  void on(const segments_done& x);
  void on(const log_work_done& x);
  void begin_round();
  void tick();

private:
  using work = std::function<error()>;
  using sequel = std::function<void(const error&)>;

  // Who has the log.
  [[nodiscard]] log_worker_actor spawn_worker(log_waiter who);
  void choose_io();
  void when_free(std::function<void()> use_log);
  void lend(work what, sequel then);
  void go_on();

  // Rounds.
  void plan_round();
  void send_round();
  void read_beside_round(log_task& x);
  void sync();
  void written(const error& result);
  void synced(const error& why);
  void answer();
  void report_damage();
  void mark_if_due();
  void state_all();

  /// Ends the actor if `why` is an error.
  void settle(const error& why);
  [[nodiscard]] std::shared_ptr<served_log> find(shard_id shard) const;
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }
  [[nodiscard]] log_work_listener listener() const {
    return caf::actor_cast<log_work_listener>(self_);
  }

  pointer self_;
  log_writer_environment in_;
  log_writer_config config_;
  log_writer_metrics metrics_;
  log_worker_actor worker_;
  log_worker_actor reader_;
  std::shared_ptr<log_io> io_; // Null off the loops: the worker makes all writes.
  std::map<shard_id, std::shared_ptr<served_log>> logs_;

  bool is_busy_ = false; // The worker has the log, or a write is under way.
  std::deque<std::function<void()>> log_users_; // They wait for the log.
  std::vector<log_task> waiting_;
  bool wants_round_ = false; // Also without a job.
  bool is_round_sent_ = false;
  bool awaits_idle_ = false; // A message will end the wait of the next round.
  std::uint64_t round_count_ = 0;
  round_pacer pacer_{config_.round_wait_max};
  bool is_in_round_ = false;
  std::shared_ptr<log_round> round_ = std::make_shared<log_round>();
  std::optional<time_point> sync_began_;

  std::uint64_t marked_ = 0;
  time_point mark_at_ = time_point::min();
  std::shared_ptr<std::atomic<bool>> is_marking_ = std::make_shared<std::atomic<bool>>();

  bool armed_ = false; // The timer runs.
  bool idle_ = true;   // There was no round since the last tick.
};

// -- start and end

log_worker_actor log_rounds::spawn_worker(log_waiter who) {
  auto& system = self_->system();
  auto result
    = in_.threads
        ? system.spawn<caf::detached>(make_log_worker, in_.context, in_.room, who)
        : system.spawn(make_log_worker, in_.context, in_.room, who);
  self_->monitor(result);
  return result;
}

void log_rounds::start() {
  self_->set_down_handler([this](const caf::down_msg& x) {
    settle(fail(ec::system, "its worker has ended: " + render(actors::ours(x.reason))));
  });
  auto io = log_io::on_this_loop([this](error result) {
    caf::anon_send(
      listener(),
      log_work_done{[this](const error& why) { written(why); }, std::move(result)});
  });
  if (!io)
    return settle(io.error());
  io_ = std::move(*io);
  if (io_)
    choose_io();
  when_free([this] { sync(); });
}

void log_rounds::choose_io() {
  const auto tell = [this](const error& why) {
    if (why)
      in_.context->log.info("the log is written by a thread", "why", sentence_of(why));
    else
      in_.context->log.info("the log is written through io_uring");
  };
  if (!config_.uses_ring)
    return tell(fail(ec::wrong_state, "storage.log_io says so"));
  if (auto why = io_->open_ring())
    return tell(why);
  lend(
    [log = in_.log] {
      return log->bypass_cache() ? error{}
                                 : fail(ec::system, "the file system lacks O_DIRECT");
    },
    tell);
}

// A write may be under way, and to close a file may block.
log_rounds::~log_rounds() {
  if (io_)
    io_->leave_loop();
  caf::anon_send(reader_, log_work{[] { return error{}; }});
  caf::anon_send(worker_, log_work{[io = io_, log = in_.log, logs = std::move(logs_)] {
                   if (io)
                     io->close();
                   return error{};
                 }});
}

void log_rounds::settle(const error& why) {
  if (!why)
    return;
  is_busy_ = true; // For ever.
  in_.context->log.error("the log cannot be written", "why", why);
  self_->quit(why);
}

// -- who has the log

void log_rounds::when_free(std::function<void()> use_log) {
  log_users_.push_back(std::move(use_log));
  go_on();
}

void log_rounds::lend(work what, sequel then) {
  is_busy_ = true;
  auto take_back = [this, then = std::move(then)](const error& why) {
    is_busy_ = false;
    then(why);
  };
  self_->send(worker_, log_work{std::move(what), std::move(take_back), listener()});
}

void log_rounds::on(const log_work_done& x) {
  if (x.then)
    x.then(x.why);
  else
    settle(x.why);
  go_on();
}

void log_rounds::go_on() {
  while (!is_busy_ && !log_users_.empty()) {
    const auto use_log = std::move(log_users_.front());
    log_users_.pop_front();
    use_log();
  }
  plan_round();
}

// Without loops, as in simulations, nothing is busy that a round could wait for.
void log_rounds::plan_round() {
  if (is_busy_ || is_round_sent_)
    return;
  const auto timeout = io_ && !wants_round_ ? pacer_.timeout(now()) : duration{0};
  if (timeout == duration{0})
    return send_round();
  if (std::exchange(awaits_idle_, true))
    return;
  auto then = [this, count = round_count_](const error&) {
    if (count != round_count_) // That round has begun.
      return;
    awaits_idle_ = false;
    if (!is_round_sent_) // This message was sent at the end of a turn already.
      begin_round();
  };
  actors::send_when_idle(
    caf::actor_cast<caf::strong_actor_ptr>(self_),
    caf::make_message(log_work_done{then, {}}), timeout);
}

// All replicas that have work in this turn of the loop, or in this wave of the loops, join the round.
void log_rounds::send_round() {
  if (
    !is_busy_ && (wants_round_ || !waiting_.empty())
    && !std::exchange(is_round_sent_, true))
    actors::send_after_wave(
      caf::actor_cast<caf::strong_actor_ptr>(self_), caf::make_message(atom::round_v));
}

log_writer_state::log_writer_state() = default;
log_writer_state::~log_writer_state() = default;

log_writer_actor::behavior_type make_log_writer(
  log_writer_actor::stateful_pointer<log_writer_state> self,
  log_writer_environment environment, const log_writer_config& config) {
  actors::install_defaults(self, environment.context);
  self->state.rounds = std::make_unique<log_rounds>(self, std::move(environment), config);
  auto* state = self->state.rounds.get();
  state->start();
  // CAF tries the handlers in this order, so the frequent ones come first.
  return {
    [state](log_job& x) { state->on(x); },
    [state](const log_work_done& x) { state->on(x); },
    [state](serve_log& x) { state->on(x); },
    [state](const create_here& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](const remove_here& x) { state->on(x); },
    [state](const list_records& x) { state->on(x); },
    [state](const check_record& x) { state->on(x); },
    [state](const segments_done& x) { state->on(x); },
    [state](atom::round) { state->begin_round(); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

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
    const auto end = now();
    metrics_.sync_time.record(end - *begin);
    if (in_.room != nullptr)
      in_.room->times().ended(disk_work::sync, *begin, end);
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
    in_.alarm->records_may_be_lost();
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

// -- what the log writer is asked to do outside of rounds: for replicas, the scrubber and segments

std::shared_ptr<served_log> log_rounds::find(shard_id shard) const {
  return find_or(logs_, shard);
}

void log_rounds::on(serve_log& x) {
  auto log
    = std::make_shared<served_log>(served_log{std::move(x.files), std::move(x.owner)});
  const auto added = logs_.try_emplace(x.shard, std::move(log)).second;
  TROUPE_ASSERT(added);
}

// Its records stay in the log. If it failed by a bug, the next start of the node needs them.
void log_rounds::on(const forget_replica& x) {
  if (const auto log = find(x.shard))
    log->is_forgotten = true;
  logs_.erase(x.shard);
  std::erase_if(waiting_, [](const log_task& each) { return each.log->is_forgotten; });
}

void log_rounds::on(const create_here& x) {
  when_free([this, x] {
    const auto made = std::make_shared<opened_replica>();
    lend(
      [files = in_.files, log = in_.log, directory = in_.shards_directory, x, made] {
        auto result = create_without_rows(*files, log, directory, x.node, x.who, x.with);
        if (!result)
          return std::move(result.error());
        *made = std::move(*result);
        return error{};
      },
      [this, x, made](const error& why) {
        self_->send(x.to, replica_created{x.who, std::move(*made), why});
      });
  });
}

void log_rounds::on(const remove_here& x) {
  const auto same = find(x.who.shard);
  TROUPE_ASSERT(!same || same->files->key().replica != x.who.replica);
  when_free([this, x] {
    lend(
      [files = in_.files, log = in_.log, directory = in_.shards_directory, who = x.who] {
        return remove_replica(*files, log, directory, who);
      },
      [this, x](const error& why) {
        self_->send(x.to, replica_removed{x.who, why});
      });
  });
}

void log_rounds::on(const list_records& x) {
  when_free([this, x] {
    const auto log = find(x.shard);
    if (!log)
      return;
    const auto& files = *log->files;
    auto all = files.records().stretches();
    std::erase_if(
      all, [&files](const stretch& each) { return each.last > files.durable(); });
    self_->send(x.to, records_listed{files.key(), std::move(all)});
  });
}

void log_rounds::on(const check_record& x) {
  when_free([this, x] {
    const auto log = find(x.shard);
    if (!log || log->files->records().find(x.seq) == nullptr)
      return;
    lend(
      [files = log->files, seq = x.seq] {
        const auto records = files->read(seq, 1);
        return records ? error{} : records.error();
      },
      [this, log, shard = x.shard](const error& why) {
        if (why == ec::not_found) {
          wants_round_ = true; // The log begins behind the damage now.
        } else if (why) {
          auto damage = fail(ec::corrupt, sentence_of(why));
          in_.context->log.error(
            "damage was found in the log", "shard", shard, "why", render(damage));
          self_->send_exit(log->owner, std::move(damage));
        }
      });
  });
}

void log_rounds::on(const segments_done& x) {
  when_free([this, x] {
    lend(
      [log = in_.log, job = x.what] { return log->finish(job); },
      [this](const error& why) { settle(why); });
  });
}

} // namespace troupe::storage
