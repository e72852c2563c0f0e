#include "apps/lab/cores/replication_host.hpp"

#include "actors/base/assert.hpp"
#include "apps/lab/cores/append_evaluator.hpp"
#include "apps/lab/cores/replication_clients.hpp"
#include "apps/lab/cores/replication_members.hpp"
#include "apps/lab/plan/flip_log_bit.hpp"
#include "storage/replica/direct_reads.hpp"
#include "storage/replica/reply_rows.hpp"
#include "storage/replica/slave_reads.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>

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
  const auto query
    = [&](const row_view& rows) { return storage::read_rows(core_->state(), x, rows); };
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

} // namespace troupe::lab
