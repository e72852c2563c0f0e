#include "apps/lab/cores/replication_host.hpp"

#include "actors/base/assert.hpp"
#include "apps/lab/cores/append_evaluator.hpp"
#include "apps/lab/cores/replication_clients.hpp"
#include "apps/lab/cores/replication_members.hpp"
#include "apps/lab/cores/wall_time.hpp"
#include "apps/lab/plan/log_damage.hpp"
#include "storage/replica/direct_reads.hpp"
#include "storage/replica/reply_rows.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/store/short_scans.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

namespace {

const append_evaluator commands;

constexpr auto node_directory = "node";
constexpr auto log_directory = "node/log";

replica_config config_of(const identity& who, const replication_options& options) {
  auto result = replica_config{};
  result.who = who;
  result.incarnation = incarnation{0};
  result.format_after = 500ms;
  // Longer than most syncs and shorter than some, so that groups end in both ways.
  result.group_delay_max = options.one_by_one ? 0ms : options.tiny_batches ? 20ms : 2ms;
  result.spare_delay_max = 5 * result.group_delay_max;
  if (options.tiny_batches) {
    result.batch_bytes = 300;
    result.credit_bytes = 600;
    result.tail_bytes = 1'000;
    result.move_tail_bytes = 20'000;
    result.spare_tail_bytes = 200;
    result.apply_bytes_max = 400;
    result.apply_growth_bytes = 60;
    result.unapplied_bytes_max = 800;
    result.row_bytes_max = 250;
    result.dedup.replies = {.client_bytes_max = 80, .bytes_max = 500};
  }
  if (options.short_limits) {
    result.disk_stall = 300ms;
    result.uncommitted_bytes_max = 1'000;
    result.waiting_count_max = 4;
    result.reading_bytes_max = 100;
    result.dedup.reply_count_max = replication_clients::session_writes_max + 1;
    // Each master deletes expired rows as a client of its own.
    const auto master_count = options.has_fault(fault_kind::members)
                                ? replication_members::host_count_max
                                : options.replica_count;
    const auto partner_count = options.has_fault(fault_kind::move_slots) ? 1U : 0U;
    result.dedup.client_count_max
      = 2 * options.client_count + master_count + partner_count + 1;
  }
  if (options.one_by_one)
    result.batch_bytes = result.credit_bytes = 1;
  return result;
}

/// Whether a committed write behind `after` has this reply.
bool is_reply_behind(lsn after, const replica_state& s, std::string_view reply) {
  for (auto i = after.next(); i <= s.commit; i = i.next())
    if (const auto write = write_in(**s.log.find(i)); write && reply_in(*write) == reply)
      return true;
  return false;
}

} // namespace

replication_host::replication_host(
  environment in, identity who, node_id node, const replication_options& options)
    : in_{std::move(in)}, self_{config_of(who, options)}, node_{node}, options_{options},
      name_{"n" + to_string(who.replica)} {
  if (options.tiny_batches)
    log_config_ = {.segment_bytes = 4096, .frame_bytes = 512};
  else
    log_config_ = {.segment_bytes = 32768, .frame_bytes = 8192};
  boot();
}

// Each boot of the machine begins at a random time, because no code may rely on it.
void replication_host::boot() {
  set_clock(time_point{in_.random->between(duration{0}, duration{100h})}, clock_rate_);
}

void replication_host::set_clock(time_point local, double rate) {
  clock_set_ = in_.events->now();
  clock_base_ = local;
  clock_rate_ = rate;
  if (core_) // The wake time of the core is now another true time.
    plan_wake(std::exchange(wake_at_, time_point::max()));
}

void replication_host::set_clock_rate(double rate) { set_clock(local_now(), rate); }

void replication_host::jump_clock(duration by) {
  set_clock(local_now() + by, clock_rate_);
}

time_point replication_host::local_now() const {
  const auto elapsed = static_cast<double>((in_.events->now() - clock_set_).count());
  return clock_base_ + duration{static_cast<duration::rep>(elapsed * clock_rate_)};
}

time_point replication_host::true_time_of(time_point local) const {
  const auto elapsed = static_cast<double>((local - clock_base_).count());
  const auto result = static_cast<duration::rep>(std::ceil(elapsed / clock_rate_)) + 1;
  return std::max(in_.events->now(), clock_set_ + duration{result});
}

void replication_host::note(std::string_view kind, std::string_view payload) {
  in_.trace->add(in_.events->now().time_since_epoch(), name_, kind, payload);
}

// "from detail role epoch commit end": the event, and the state of the core after it.
void replication_host::note(const cause& why) {
  const auto& s = core_->state();
  payload_.clear();
  const auto add = [this](std::uint64_t x) {
    auto text = std::array<char, 24>{};
    payload_.append(text.data(), std::to_chars(text.begin(), text.end(), x).ptr);
    payload_ += ' ';
  };
  add(why.from.value());
  add(why.detail);
  payload_.append(to_string(s.role())) += ' ';
  add(s.at.value());
  add(s.commit.value());
  add(s.log.end().seq.value());
  payload_.pop_back();
  note(why.what, payload_);
}

void replication_host::later(duration delay, std::function<void()> what) {
  at(in_.events->now() + delay, std::move(what));
}

void replication_host::at(time_point when, std::function<void()> what) {
  in_.events->at(when, [this, life = life_, what = std::move(what)] {
    if (life != life_)
      return;
    if (paused_until_ > in_.events->now())
      at(paused_until_, what);
    else
      what();
  });
}

void replication_host::create(std::optional<founding> with) {
  founding_ = std::move(with);
  TROUPE_ASSERT(!disk_.make_directory(node_directory));
  TROUPE_ASSERT(!disk_.sync_directory(""));
  const auto log = node_log::open(disk_, log_directory, log_config_);
  TROUPE_ASSERT(log);
  auto failure = create_replica(disk_, *log, node_directory, node_, self_.who, founding_);
  TROUPE_ASSERT(!failure);
}

std::vector<record_ptr> replication_host::records_after(lsn last) const {
  auto result = std::vector<record_ptr>{};
  while (last < files_->records().end().seq) {
    auto some = files_->read(last.next(), 10'000);
    TROUPE_ASSERT(some && !some->empty());
    result.insert(result.end(), some->begin(), some->end());
    last = result.back()->at.seq;
  }
  return result;
}

recovered replication_host::recover() {
  auto result = recovered{};
  if (stores_.empty()) // The first start, or the store was lost.
    stores_[store_number_] = std::make_shared<memory_store>();
  auto log = node_log::open(disk_, log_directory, log_config_);
  TROUPE_ASSERT(log);
  log_ = std::move(*log);
  // As in a node, placement asks for the replica at each start. Lost files must not be
  // made anew.
  static_cast<void>(
    create_replica(disk_, log_, node_directory, node_, self_.who, founding_));
  auto opened = replica_files::open(disk_, log_, node_directory, self_.who);
  if (!opened) {
    result.damage = render(opened.error());
    return result;
  }
  files_ = std::move(*opened);
  store_number_ = files_->store();
  std::erase_if(stores_, [&](const auto& x) { return x.first != store_number_; });
  if (stores_.empty())
    throw property_violated{"the log names a store that does not exist"};
  auto applied = store().load();
  result.applied = std::move(*applied);
  result.hard = files_->durable_hard();
  result.history = files_->records().history();
  result.durable = files_->durable();
  auto records = records_after(files_->records().base().seq);
  in_.checker->started(id(), files_->records().base(), records, result.hard);
  std::erase_if(
    records, [&](const record_ptr& x) { return x->at.seq <= result.applied.at.seq; });
  result.tail = std::move(records);
  return result;
}

void replication_host::start() {
  TROUPE_ASSERT(!core_ && !gone_);
  ++life_;
  self_.incarnation = self_.incarnation.next();
  // Three versions, so that the level rises twice. Nodes that join have the latest one.
  const auto starts = self_.incarnation.value();
  if (options_.updates)
    self_.format_max
      = founding_ && starts < 3 ? static_cast<std::uint32_t>(starts) : newest_format;
  self_.seed = (*in_.random)();
  self_.long_ratio = self_.seed % 3 == 0 ? 0.05 : 0;
  self_.effects_at_once_max = 1;
  note("start", to_string(self_.incarnation));
  auto found = recover();
  if (found.damage && !damaged_)
    throw property_violated{"a crash was taken for damage: " + *found.damage};
  core_ = std::make_unique<replica>(self_, rows_, &commands);
  if (
    self_.seed % 4
    == 0) // In these lives, some requests take so long that a master rests.
    core_->watch_time([random = random_source{self_.seed},
                       limit = self_.turn_max](time_point since) mutable {
      // How often a script asks its `time_budget` depends on the real clock.
      return since != time_point{} && random.chance(0.05) ? limit : duration{0};
    });
  handle({"recovered"}, [found = std::move(found)](replica& core, time_point now) {
    return core.start(found, now);
  });
  if (options_.expiring_ratio > 0)
    expire_rows();
}

void replication_host::crash(crash_kind how) {
  if (!core_)
    return;
  note(how == crash_kind::power ? "power_loss" : "crash");
  ++crash_count_;
  ++life_;
  in_.checker->stopped(id(), files_ ? std::optional{files_->durable()} : std::nullopt);
  reader_.withdraw();
  core_.reset();
  files_.reset();
  log_.reset();
  held_.clear();
  saving_ = front_saved_ = syncing_ = sync_again_ = owes_sync_ = false;
  cut_ = 0;
  wake_at_ = time_point::max();
  paused_until_ = {};
  for (auto& [number, rows] : stores_)
    rows->crash();
  fail_after_removal_.reset();
  disk_.recover();
  if (how == crash_kind::power) {
    disk_.power_loss(*in_.random);
    boot();
  }
}

void replication_host::pause(duration length) {
  if (!core_)
    return;
  paused_until_ = std::max(paused_until_, in_.events->now() + length);
}

void replication_host::slow_disk(duration latency, time_point until) {
  slow_sync_ = latency;
  slow_until_ = until;
}

void replication_host::slow_apply(duration latency, time_point until) {
  slow_apply_ = latency;
  slow_apply_until_ = until;
}

void replication_host::fail_disk_after(std::uint64_t changes, crash_kind how) {
  disk_.fail_after(changes);
  when_disk_fails_ = how;
}

void replication_host::fail_disk_after_removal(std::uint64_t changes, crash_kind how) {
  fail_after_removal_ = changes;
  when_disk_fails_ = how;
}

void replication_host::heal() {
  hiccups_ = shortens_log_ = false;
  short_scans_left_ = 0;
  slow_until_ = slow_apply_until_ = {};
  fail_after_removal_.reset();
  disk_.recover();
  set_clock_rate(1.0);
}

bool replication_host::flip_a_bit(random_source& random) {
  TROUPE_ASSERT(!core_);
  const auto flipped = flip_log_bit(disk_, log_directory, random).has_value();
  damaged_ = damaged_ || flipped;
  return flipped;
}

void replication_host::lose_files() {
  TROUPE_ASSERT(!core_);
  damaged_ = true;
  const auto lost = in_.random->chance(0.5) ? replica_directory(node_directory, self_.who)
                                            : std::string{log_directory};
  TROUPE_ASSERT(!disk_.remove(lost));
  TROUPE_ASSERT(!disk_.sync_directory(node_directory));
  stores_.clear();
}

void replication_host::wipe() {
  TROUPE_ASSERT(!core_);
  damaged_ = true;
  disk_.wipe();
  stores_.clear();
  // The node finds no replica, and does not create one.
  gone_ = true;
}

void replication_host::retire() {
  crash(crash_kind::process);
  note("removed");
  disk_.wipe();
  stores_.clear();
  gone_ = true;
}

std::optional<direct_reply> replication_host::read_directly(const read_request& x) {
  const auto query = [&](const row_view& rows) {
    return storage::read_rows(core_->state(), x, rows, local_now());
  };
  auto batch = read_batch{local_now(), actors::wall_trust{}};
  auto rows = direct_rows{batch, {&reader_, x.in}, x.terms()};
  if (!rows.is_open())
    return read_here(core_->state(), x.in, x.terms(), query, local_now());
  auto reply = query(rows);
  const auto shown = reply ? rows.finish() : std::nullopt;
  if (!shown)
    return std::nullopt;
  return direct_reply{std::move(*reply), *shown};
}

bool replication_host::read_now(const read_request& x) {
  auto found = core_ ? read_directly(x) : std::nullopt;
  if (!found)
    return false;
  in_.checker->asked(id(), x.from);
  in_.answer({x.from, answer_status::ok, std::move(found->reply), found->at, {}});
  return true;
}

void replication_host::handle(const cause& why, event what) {
  if (!core_)
    return;
  if (paused_until_ > in_.events->now()) {
    at(paused_until_, [this, why, what = std::move(what)] { handle(why, what); });
    return;
  }
  const auto commit = core_->state().commit;
  auto out = what(*core_, local_now());
  for (const auto& notes : out.notes)
    if (!is_reply_behind(commit, core_->state(), notes))
      throw property_violated{"notes: they are passed on without their commit"};
  reader_.publish(core_->state(), actors::wall_trust{}, nullptr);
  in_.checker->handled(*core_, out);
  in_.slots->handled(self_.who.shard, out);
  delays_.handled(core_->state(), local_now(), out.wake_at);
  note(why);
  plan_wake(out.wake_at);
  held_.push_back(std::move(out));
  pump();
  in_.after_event();
}

void replication_host::plan_wake(time_point local) {
  if (local == time_point::max() || local >= wake_at_)
    return;
  wake_at_ = local;
  at(true_time_of(local), [this, local] {
    if (wake_at_ != local)
      return;
    wake_at_ = time_point::max();
    handle({"tick"}, [](replica& core, time_point now) {
      auto out = core.tick(now);
      if (out.wake_at < now && out.messages.empty())
        throw property_violated{
          "timers: a replica wants another tick at once, without end"};
      return out;
    });
  });
}

bool replication_host::holds_lease() const {
  return core_ && !core_->state().quarantined
         && storage::holds_lease(*core_, local_now());
}

// Performs a replica's output on the simulated disk, store and network.

duration replication_host::sync_latency() {
  if (in_.events->now() < slow_until_)
    return slow_sync_;
  if (hiccups_ && in_.random->chance(0.05))
    return in_.random->between(duration{2ms}, duration{500ms});
  return in_.random->between(duration{100us}, duration{2ms});
}

duration replication_host::apply_latency() {
  const auto slow = in_.events->now() < slow_apply_until_;
  return in_.random->between(duration{50us}, slow ? slow_apply_ : duration{3ms});
}

bool replication_host::survives(const error& failure) {
  if (!failure)
    return true;
  note("disk_failed");
  crash(when_disk_fails_);
  in_.died(*this, when_disk_fails_);
  return false;
}

void replication_host::pump() {
  while (!held_.empty() && !saving_) {
    if (held_.front().hard && !front_saved_) {
      saving_ = true;
      later(sync_latency(), [this] {
        saving_ = false;
        front_saved_ = true;
        files_->save(*held_.front().hard);
        if (sync_log())
          pump();
      });
      return;
    }
    auto out = std::move(held_.front());
    held_.pop_front();
    front_saved_ = false;
    perform(std::move(out));
  }
}

void replication_host::begin_removal() {
  if (const auto changes = std::exchange(fail_after_removal_, std::nullopt))
    disk_.fail_after(*changes);
}

bool replication_host::release_log(lsn last) {
  begin_removal();
  files_->release(last);
  return sync_log();
}

// A real node creates and removes segments on another thread, so these jobs are sometimes late.
bool replication_host::sync_log() {
  if (!survives(log_->clean()) || !survives(log_->sync()))
    return false;
  if (!log_->take_shortened().empty())
    later({}, [this] {
      handle({"released"}, [this](replica& core, time_point now) {
        return core.released_to(files_->records().base().seq, now);
      });
    });
  return in_.random->chance(0.5) || survives(log_->finish_jobs());
}

bool replication_host::cut_log(lsn last) {
  begin_removal();
  const auto cut = records_after(last);
  if (!survives(files_->truncate_after(last)))
    return false;
  const auto lost = files_->lost();
  if (!lost)
    throw property_violated{"lost+found cannot be read: " + render(lost.error())};
  replication_checker::cut_off(cut, *lost);
  return true;
}

bool replication_host::change_log(const replica_output& out) {
  cut_ = out.cut;
  if (out.truncate_after && !cut_log(*out.truncate_after))
    return false;
  if (!out.append.empty()) {
    files_->append(out.append);
    // Sometimes writes without a sync, so that a crash can leave unsynced changes.
    if (in_.random->chance(0.5) && !survives(log_->write()))
      return false;
  }
  if (out.install && !install_copy(*out.install))
    return false;
  owes_sync_ = owes_sync_ || out.truncate_after || !out.append.empty();
  if (out.append_may_wait) {
    in_.count("writes gathered");
    return true;
  }
  return !std::exchange(owes_sync_, false) || begin_sync();
}

void replication_host::perform(replica_output out) {
  if (!change_log(out))
    return;
  for (auto& m : out.messages) {
    TROUPE_ASSERT(files_);
    in_.checker->sent(
      m, files_->durable_hard(), files_->durable(), core_->state().quarantined);
    in_.send(std::move(m));
  }
  for (auto& asked : out.reads) {
    later(sync_latency(), [this, asked] {
      auto records = files_->read(asked.first, asked.bytes_max);
      handle(
        {"log_read"}, [asked, records = records ? *records : std::vector<record_ptr>{}](
                        replica& core, time_point now) {
          return core.log_was_read(asked, records, now);
        });
    });
  }
  if (out.fetch)
    fetch_copy(out.fetch->from);
  if (!out.loads.empty())
    perform_loads(std::move(out.loads));
  for (auto& asked : out.cold_reads)
    perform_read(std::move(asked));
  for (const auto& job : out.jobs)
    perform_job(job);
  if (out.apply)
    perform_apply(std::move(*out.apply));
  if (out.reads_taken) // A pause may lie between the read and its confirmation.
    later(in_.random->between(duration{0}, duration{1ms}), [this] {
      handle({"reads_taken"}, [](replica& core, time_point now) {
        return core.confirm_reads(now);
      });
    });
  for (const auto& x : out.answers)
    in_.answer(x);
  for (const auto& x : out.told) {
    if (std::holds_alternative<was_quarantined>(x) && !damaged_)
      throw property_violated{
        "quarantined for no reason: " + std::get<was_quarantined>(x).why};
  }
  // A node deletes records that slaves still need when the log is too large.
  auto release = out.release;
  if (shortens_log_ && in_.random->chance(0.5))
    release = std::max(release, out.release_if_full);
  if (release)
    static_cast<void>(release_log(*release));
}

// The data may be durable long before the core knows, or the core is told late. In
// between, the log may be cut, or the power fail.
bool replication_host::begin_sync() {
  if (syncing_) {
    sync_again_ = true;
    return true;
  }
  syncing_ = true;
  auto done = in_.random->chance(0.5);
  if (done && !sync_log())
    return false;
  later(sync_latency(), [this, done, cut = cut_, end = files_->records().end().seq] {
    if (done || sync_log())
      finish_sync(cut, end);
  });
  return true;
}

void replication_host::finish_sync(std::uint64_t cut, lsn end) {
  syncing_ = false;
  if (std::exchange(sync_again_, false)) {
    if (!begin_sync())
      return;
  } else { // An idle log states what it contains.
    later(options_.timing.beat, [this] {
      if (syncing_ || !files_)
        return;
      log_->state_all();
      static_cast<void>(sync_log());
    });
  }
  handle({"synced", {}, end.value()}, [=](replica& core, time_point now) {
    return core.synced_to(cut, end, now);
  });
}

std::optional<row>
replication_host::partly_cold_rows::get(slot_space in, std::string_view key) const {
  return host_->stores_.at(host_->store_number_)->get(in, key);
}

memory_read
replication_host::partly_cold_rows::try_get(slot_space in, std::string_view key) const {
  if (host_->in_.random->chance(0.2))
    return {.is_cold = true};
  return {false, get(in, key)};
}

void replication_host::partly_cold_rows::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  host_->stores_.at(host_->store_number_)->scan(in, from, visit);
}

// The rows may be read long before the core gets them.
void replication_host::perform_loads(std::vector<row_load> asked) {
  later(sync_latency(), [this, asked = std::move(asked)] {
    auto found = std::vector<finished_load>{};
    for (const auto& x : asked)
      found.push_back({x, store().get_many(x.rows, in_.random->chance(0.2) ? 1 : 1'000)});
    later(sync_latency(), [this, found = std::move(found)] {
      handle(
        {"loaded", {}, found.front().asked.number},
        [found](replica& core, time_point now) { return core.rows_loaded(found, now); });
    });
  });
}

void replication_host::perform_read(cold_read asked) {
  auto rows = std::shared_ptr<const row_view>{store().snapshot()};
  if (asked.exported && short_scans_left_ > 0 && in_.random->chance(0.2)) {
    --short_scans_left_;
    in_.count("short scans");
    rows = std::make_shared<short_scans>(rows, in_.random->below(3));
  }
  later(sync_latency(), [this, rows, asked = std::move(asked)] {
    in_.answer(read_as_of(asked, core_->state().commands, *rows));
  });
}

// Some jobs outlast their mastership, or a move of their slot.
void replication_host::perform_job(const std::shared_ptr<const long_job>& job) {
  auto result = run_long_job(*job, *core_->state().commands, *store().snapshot(), {});
  const auto longest = duration{in_.random->chance(0.05) ? 1'500ms : 30ms};
  later(in_.random->between(duration{0}, longest), [this, job, result] {
    handle({"job_ended"}, [job, result](replica& core, time_point now) {
      return core.job_ended(*job, result, now);
    });
  });
}

void replication_host::perform_apply(apply_batch batch) {
  later(apply_latency(), [this, batch = std::move(batch)] {
    TROUPE_ASSERT(!store().apply(batch));
    in_.checker->applied(id(), batch.last(), store().digest());
    auto flush = in_.random->chance(0.1);
    if (flush)
      static_cast<void>(*store().flush());
    const auto seq = batch.last().seq;
    handle({"applied", {}, seq.value()}, [seq](replica& core, time_point now) {
      return core.applied_to(seq, now);
    });
    if (flush && core_)
      handle({"flushed", {}, seq.value()}, [seq](replica& core, time_point now) {
        return core.flushed_to(seq, now);
      });
  });
}

// The source may fail, or be a master that was deposed long ago.
void replication_host::fetch_copy(replica_id from) {
  later(in_.random->between(duration{1ms}, duration{200ms}), [this, from] {
    const auto& source = in_.host_of(from);
    const auto next = store_number_.next();
    if (!source.healthy() || in_.random->chance(0.1)) {
      handle({"no_copy", from}, [](replica& core, time_point now) {
        return core.checkpoint_failed(now);
      });
      return;
    }
    stores_[next] = source.stores_.at(source.store_number_)->clone();
    const auto offer = checkpoint_offer{stores_[next]->load()->at, source.state().at};
    later(in_.random->between(duration{1ms}, duration{500ms}), [this, from, offer] {
      handle(
        {"copied", from, offer.at.seq.value()}, [offer](replica& core, time_point now) {
          return core.checkpoint_arrived(offer, now);
        });
    });
  });
}

bool replication_host::install_copy(const checkpoint_install& what) {
  in_.checker->installing(id(), what.at);
  begin_removal();
  const auto cut = records_after(what.common);
  const auto next = store_number_.next();
  if (!survives(files_->install(next, what.at, what.common)))
    return false;
  const auto lost = files_->lost();
  if (!lost)
    throw property_violated{"lost+found cannot be read: " + render(lost.error())};
  replication_checker::cut_off(cut, *lost);
  if (!sync_log())
    return false;
  later(sync_latency(), [this, next] {
    store_number_ = next;
    handle({"installed"}, [this](replica& core, time_point now) {
      in_.checker->installed(id());
      return core.checkpoint_installed(*store().load(), now);
    });
  });
  return true;
}

// As in a node, every replica looks for them, and only the master deletes them. Writes
// may come in between.
void replication_host::expire_rows() {
  later(in_.random->between(duration{50ms}, duration{150ms}), [this] {
    const auto wall_ms = draw_wall_ms(in_.events->now(), *in_.random);
    if (store().next_expiry_ms() <= wall_ms)
      later(
        apply_latency(),
        [this, wall_ms, found = *store().find_expired(wall_ms, 3)]() mutable {
          found.wall_ms = wall_ms;
          handle({"rows_expired"}, [found](replica& core, time_point now) {
            return core.rows_expired(found, now);
          });
        });
    expire_rows();
  });
}

} // namespace troupe::lab
