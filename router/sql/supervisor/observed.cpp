#include "router/sql/supervisor/observed.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// After a failure.
constexpr auto command_pause = duration{100ms};
constexpr auto job_pause = duration{5s};

// While a master is chosen, clients wait.
constexpr auto hurried_interval = duration{20ms};

// A master counts a slave that has left until it sends something to it.
constexpr auto stranger_after = duration{std::chrono::seconds{10}};

// A slave that confirms writes receives each one much sooner.
constexpr auto lone_after = duration{10s};

// For so long, a server that only refuses the login does not count as down.
constexpr auto repair_time_max = duration{10s};

void note_outage(std::optional<time_point>& since, bool is_out, time_point now) {
  since = is_out ? std::optional{since.value_or(now)} : std::nullopt;
}

} // namespace

// -- events

void observed_group::forget_servers(time_point now) {
  admitted.reset();
  masterless_since.reset();
  committed_.clear();
  has_taken_charge = false;
  had_slave_at = phase_since = leads_since = now;
  for (auto& [_, x] : servers) {
    auto fresh = observed_server{};
    fresh.answered_at = fresh.confirmed_at = now;
    // The connections and jobs themselves have not ended.
    fresh.is_connected = x.is_connected;
    fresh.connected_in = catalog_operations;
    fresh.busy = x.busy;
    fresh.job = x.job;
    fresh.job_domain = x.job_domain;
    fresh.job_source = x.job_source;
    fresh.is_beating = x.is_beating;
    x = std::move(fresh);
  }
}

void observed_group::note_record_read(sql::record x, time_point now) {
  const auto is_first = !record || record->epoch != x.epoch;
  record = std::move(x);
  newest.add(record->newest);
  forget_committed();
  if (is_first) {
    phase_since = now;
    for (auto& [_, each] : servers)
      each.forget_writes();
  }
  if (record->supervisor == self) {
    for (auto& [_, each] : servers)
      each.is_controlled |= each.is_connected && each.connected_in < catalog_operations;
  }
  begin_waiting(now);
}

void observed_group::note_record_written(time_point now) {
  const auto before = std::exchange(record, std::exchange(pending, std::nullopt));
  forget_committed();
  if (before->what != record->what || before->master != record->master) {
    phase_since = had_slave_at = now;
    for (auto& [_, x] : servers) {
      x.has_refused_close = x.has_ended_clients = false;
      x.unproven_since.reset();
    }
  }
  if (before->master != record->master) {
    admitted.reset();
    for (auto& [_, x] : servers)
      x.forget_writes();
    if (record->master == 0)
      servers[before->master].check_at = now + count_interval;
    else
      servers[record->master].to_adopt.clear();
  }
  for (auto& [id, x] : servers) {
    x.is_controlled |= x.is_connected && x.connected_in < catalog_operations;
    if (record->holders.contains(id) && !before->holders.contains(id))
      x.confirmed_at = now; // It has not had the time to begin.
    if (before->domain != record->domain)
      x.cuts_log.reset(); // So its options are written again.
  }
  begin_waiting(now);
}

/// Starts each server's deadline when this supervisor takes charge, because it does not connect
/// before that. Otherwise it would replace a healthy master whose slaves have answered sooner.
void observed_group::begin_waiting(time_point now) {
  if (!is_in_charge())
    return;
  const auto is_first = !std::exchange(has_taken_charge, true);
  if (is_first)
    had_slave_at = leads_since = now;
  for (const auto& each : record->members)
    if (auto& x = servers[each.id]; is_first || x.answered_at == time_point{})
      x.answered_at = x.confirmed_at = now;
}

void observed_group::note_connected(member_id id, time_point now) {
  auto& x = servers[id];
  x.is_connected = true;
  x.is_controlled = x.is_refused = x.is_fresh = x.is_beating = false;
  x.is_replayed = x.cannot_replay = false;
  x.forget_writes();
  x.accounts.forget_table();
  x.connected_in = catalog_operations;
  x.answered_at = x.check_at = now;
  x.info.reset();
  x.busy.reset();
  x.failure.clear();
}

void observed_group::note_lost(
  member_id id, bool is_refused, std::string why, time_point now) {
  auto& x = servers[id];
  if (x.answered_at == time_point{})
    x.answered_at = now;
  x.is_connected = x.is_controlled = x.is_fresh = x.is_beating = false;
  x.is_refused = is_refused;
  x.failure = std::move(why);
  x.info.reset();
  x.busy.reset();
}

void observed_group::note_check(member_id id, member_info info, time_point now) {
  auto& x = servers[id];
  x.busy.reset();
  x.answered_at = now;
  const auto hurries
    = record && record->former != 0 && record->what != sql::record::state::lost;
  x.check_at = now + (hurries ? hurried_interval : rules.check_interval);
  if (hurries && id == record->former && !info.is_read_only)
    x.check_at = now + count_interval;
  watch_commits(id, info, now);
  pass_on_globals(id, info);
  if (record && id == record->master) {
    compare_positions(info);
    watch_lone_writes(info, now);
  }
  x.checked_at = x.asked_at;
  x.info = std::move(info);
  x.is_fresh = true;
  if (x.is_controlled && record && is_confirming(*record, id)) {
    x.confirmed_at = had_slave_at = now;
    newest.add(x.info->received);
  }
  watch_confirmations(id, now);
  note_committed(id);
  if (!x.info->wrong_settings.empty()) {
    x.wrong_settings = x.info->wrong_settings;
    x.wrong_at = now;
  }
  if (!x.start && x.info->receives)
    x.start = x.info->received;
}

void observed_group::note_audit(member_id id, const server_audit& audit, time_point now) {
  const auto* member = record ? record->find(id) : nullptr;
  // Other servers get their accounts with their data, or may belong to somebody else.
  if (
    member == nullptr || record->is_outdated
    || (member->task != member_task::none && member->task != member_task::restart))
    return;
  auto& x = servers[id];
  x.accounts.audited(audit, now);
  if (audit.is_denied && x.accounts.damaged_at() > now - repair_time_max)
    x.answered_at = now;
  if (id == record->master && record->former == 0)
    x.unlogged = audit.unlogged;
}

void observed_group::note_command_start(const server_command& x, time_point now) {
  using enum command_kind;
  auto& server = servers[x.to];
  server.busy = x.what;
  server.asked_at = now;
  if (x.what == acknowledge)
    server.acknowledge_at = now + rules.silent_max;
  if (x.what == conform)
    server.conform_at = now + rules.silent_max;
  if (x.what == check && x.to == record->master)
    note_positions();
  if (x.what == adopt)
    server.to_adopt.clear();
  if (x.what == open || x.what == admit) {
    admitted.reset(); // Not known until the command has ended.
    admitting = x.slaves;
  }
}

void observed_group::note_command_end(
  member_id id, const error& failure, time_point now) {
  auto& x = servers[id];
  const auto what = std::exchange(x.busy, std::nullopt);
  x.is_fresh = false;
  x.answered_at = x.check_at = now;
  x.failure = failure ? sentence_of(failure) : std::string{};
  x.command_at = failure ? now + command_pause : now;
  if (what == command_kind::follow)
    x.start.reset();
  if (what == command_kind::close)
    (failure ? x.has_refused_close : x.has_ended_clients) = true;
  if (what == command_kind::admit || what == command_kind::open) {
    admitted = failure ? std::nullopt : std::exchange(admitting, std::nullopt);
    x.must_admit = x.must_admit && failure;
    x.admitted_at = now;
  }
  if (what == command_kind::repair) {
    x.accounts.ended(account_watch::step::repair, x.failure, now);
    x.must_admit = true;
  }
}

void observed_group::note_heartbeat_end(member_id id, const error& failure) {
  auto& x = servers[id];
  x.is_beating = false;
  x.beat_failure = failure ? sentence_of(failure) : std::string{};
  if (!failure) {
    x.unproven_since.reset();
    x.before_good_beat = std::exchange(x.before_beat, std::nullopt);
  }
}

void observed_group::note_job_end(
  const sql::job& job, const error& failure, time_point now) {
  auto& x = servers[job.to];
  x.job.reset();
  if (job.what == server_job_kind::check_login) // A dead or older node cannot tell.
    return x.accounts.ended(
      account_watch::step::check_login,
      failure == ec::unauthorized ? sentence_of(failure) : "", now);
  if (job.what == server_job_kind::repair_account)
    return x.accounts.ended(
      account_watch::step::use_socket,
      failure == ec::invalid_argument ? "its node cannot restore it; upgrade the node"
      : failure                       ? sentence_of(failure)
                                      : "",
      now);
  if (job.what == server_job_kind::copy)
    x.forget_writes();
  x.job_failure = failure ? sentence_of(failure) : std::string{};
  x.job_at = failure ? now + job_pause : now;
  using enum server_job_kind;
  if (job.what == replay)
    x.cannot_replay = !!failure;
  if (!failure) {
    if (job.what == install)
      x.finished = member_task::install;
    if (job.what == restart)
      x.finished = member_task::restart;
    if (job.what == copy)
      x.finished = member_task::copy;
    if (job.what == replay)
      x.is_replayed = true;
    if (job.what != start && job.what != replay)
      x.cuts_log = job.what == cut_log || job.what == restart;
    if (record && record->domain != x.job_domain)
      x.cuts_log.reset();
    x.is_fresh = false;
    x.check_at = now;
    if (
      job.what == install || job.what == start || job.what == restart
      || job.what == copy) {
      x.is_refused = false; // It is up, and will be connected soon.
      x.answered_at = now;
    }
  }
}

void observed_group::watch_outages(time_point now) {
  for (const auto& x : record->members)
    note_outage(servers[x.id].out_since, is_out(x), now);
  note_outage(masterless_since, lacks_master(), now);
}

// -- conclusions from checks

/// Only changes are passed on. If slaves got all values of the master, no change of the
/// options could be made by restarting one server after the other.
void observed_group::pass_on_globals(member_id id, const member_info& info) {
  const auto& before = servers[id].info;
  if (!is_in_charge() || id != record->master || !before)
    return;
  for (const auto& [name, value] : differing_globals(before->globals, info.globals))
    for (const auto& x : record->members)
      if (x.id != id)
        servers[x.id].to_adopt[name] = value;
}

/// A MariaDB master refuses a slave that has writes which the master lacks. MySQL accepts
/// it, and a crashed MySQL master commits all that is in its binlog. So the supervisor
/// compares the sets of GTIDs itself. It notes those of the slaves before each check of the
/// master, because a later position of a slave may be ahead of that check.
void observed_group::note_positions() {
  if (!is_mysql())
    return;
  for (auto& [id, x] : servers) {
    const auto* info = info_of(id);
    x.had = info != nullptr ? std::optional{info->applied} : std::nullopt;
  }
}

void observed_group::compare_positions(const member_info& master) {
  for (auto& [_, x] : servers)
    if (const auto had = std::exchange(x.had, std::nullopt))
      x.has_own_writes = !master.applied.covers(*had);
}

/// Finds transactions that replication passes over, such as those from `SET gtid_purged`. Slaves
/// that are down or receive nothing have alerts of their own.
void observed_group::watch_lone_writes(const member_info& master, time_point now) {
  auto& x = servers[record->master];
  const auto is_shared
    = !x.unshared || std::ranges::any_of(servers, [&](const auto& each) {
        const auto& info = each.second.info;
        return each.first != record->master && info && info->received.covers(*x.unshared);
      });
  if (is_shared) {
    x.unshared = master.applied;
    x.has_lone_writes = false;
  }
  // The commit of a large transaction waits while the slaves receive it.
  if (
    is_shared || x.stalled_since || !has_confirming_slave(*record)
    || is_short_of_disk(record->master))
    x.unshared_since = now;
  x.has_lone_writes = x.has_lone_writes || now - x.unshared_since >= lone_after;
}

/// Notes a position that this holder will still have after a crash.
///
/// For a master, that is its position before the last successful heartbeat. Its current position
/// also includes commits that wait for a slave or for the disk, and a crash may drop those.
///
/// For a slave, it is the applied position, even if that is lower than the one noted before. A
/// slave with old data replicates again only after the master has become a holder in its place.
void observed_group::note_committed(member_id id) {
  if (!is_in_charge() || record->former != 0 || !record->keeps_data(id))
    return;
  const auto& x = servers[id];
  const auto may_drop = !is_mysql() && x.cuts_log == true; // Also committed writes.
  if (id == record->master && !may_drop && !x.info->is_read_only && x.before_good_beat)
    committed_[id] = *x.before_good_beat;
  else if (is_confirming(*record, id) && x.info->is_read_only)
    committed_[id] = x.info->applied;
}

/// Forgets what a server has committed when it stops being a holder or is to get a copy, and
/// forgets it for all servers when the master changes. After that, a server may rightly have less.
void observed_group::forget_committed() {
  const auto is_switched
    = std::exchange(committed_epoch_, record->epoch) != record->epoch;
  std::erase_if(committed_, [&](const auto& x) {
    return is_switched || !record->keeps_data(x.first);
  });
}

/// Notes after a check whether the master may have acknowledged commits that no holder has.
void observed_group::watch_confirmations(member_id id, time_point now) {
  if (!is_in_charge() || record->is_outdated)
    return;
  const auto& r = *record;
  auto& x = servers[id];
  const auto& info = *x.info;
  const auto before = std::exchange(x.unconfirmed_commits, info.unconfirmed_commits);
  if (is_confirming(r, id))
    if (auto& open = servers[r.master].unconfirmed; open && info.received.covers(*open))
      open.reset();
  const auto is_master = id == r.master && r.former == 0 && !info.is_read_only;
  const auto known = std::ranges::count_if(
    r.members, [&](const member& y) { return y.id != id && !is_silent_slave(y.id); });
  if (!is_master || std::cmp_less_equal(info.confirming_slaves, known))
    x.stranger_since.reset();
  else if (!x.stranger_since)
    x.stranger_since = now;
  if (!is_master || r.is_alone)
    return;
  const auto has_counted
    = info.unconfirmed_commits > 0 && info.unconfirmed_commits != before;
  // The count of a first check may be from a time when the master was alone.
  const auto is_certain = (has_counted && before) || info.has_given_up
                          || (!info.waits_for_slaves && !r.holders.contains(id))
                          || now - x.stranger_since.value_or(now) >= stranger_after;
  if (is_certain || has_counted)
    x.unconfirmed = info.applied;
  if (is_certain || (x.unconfirmed && x.unconfirmed_at))
    x.unconfirmed_at = now;
}

/// Compares the state of a check with those of the check before.
void observed_group::watch_commits(
  member_id id, const member_info& info, time_point now) {
  auto& x = servers[id];
  const auto has_stalled = x.info && x.info->waiting_commits > 0
                           && info.waiting_commits > 0
                           && info.confirmed_commits == x.info->confirmed_commits;
  if (!has_stalled)
    x.stalled_since.reset();
  else if (!x.stalled_since)
    x.stalled_since = x.checked_at;

  // A slave with a full disk or a silent network says that it is connected.
  const auto* master = record ? info_of(record->master) : nullptr;
  const auto has_moved = !x.info || x.info->read_up_to != info.read_up_to;
  const auto has_all = master != nullptr && info.received.covers(master->applied);
  if (!info.is_connected || has_moved || has_all || awaits_disk_of_master(info))
    x.behind_since.reset();
  else if (master != nullptr && !x.behind_since)
    x.behind_since = now;
  x.receives_nothing = x.behind_since && now - *x.behind_since >= rules.silent_max;
}

/// MariaDB shows the GTID of a commit that waits for room in the binlog, but cannot send it.
/// A slave is not to blame for that gap if no commit waits for slaves and no slave has more.
bool observed_group::awaits_disk_of_master(const member_info& slave) const {
  if (!record || !is_short_of_disk(record->master))
    return false;
  const auto* master = info_of(record->master);
  if (master == nullptr || !master->waits_for_slaves || master->waiting_commits > 0)
    return false;
  return std::ranges::all_of(record->holders, [&](member_id id) {
    const auto* other = info_of(id);
    return id == record->master || other == nullptr
           || slave.received.covers(other->received);
  });
}

/// The state alone does not tell: it stays `serving` if no server answers at all.
bool observed_group::lacks_master() const {
  const auto* member = record->find(record->master);
  if (member != nullptr && member->task == member_task::install)
    return is_out(*member);
  return record->what != sql::record::state::serving || member == nullptr
         || !find(member->id)->is_connected;
}

bool observed_group::is_out(const member& x) const {
  const auto& server = *find(x.id);
  if (x.task == member_task::none || x.task == member_task::restart)
    return !server.is_connected;
  // These take as long as the data need, so only a failure counts.
  return (x.task == member_task::install || x.task == member_task::copy)
         && !server.job_failure.empty();
}

// -- queries

const observed_server* observed_group::find(member_id id) const {
  return find_or_null(servers, id);
}

sql::record observed_group::current_record() const {
  auto result = *record;
  for (const auto& [id, has] : committed_)
    result.committed[id] = has;
  return result;
}

const member_info* observed_group::info_of(member_id id) const {
  const auto* x = find(id);
  return x != nullptr && x->is_controlled && x->is_fresh ? &*x->info : nullptr;
}

bool observed_group::is_down(member_id id, time_point now) const {
  const auto* x = find(id);
  return x != nullptr && !x->is_connected
         && (x->is_refused || now - x->answered_at >= rules.silent_max);
}

bool observed_group::is_short_of_disk(member_id id) const {
  const auto* x = find(id);
  return x != nullptr && x->disk_free_bytes && *x->disk_free_bytes < rules.disk_free_min;
}

bool observed_group::has_old_data(member_id id) const {
  const auto* info = info_of(id);
  const auto* had = find_or_null(record->committed, id);
  // Old data need a restart, which leaves the server read-only. A writable server is not checked:
  // with a replication filter, becoming the master lowers its position although nothing is lost.
  return info != nullptr && had != nullptr && info->is_read_only
         && !info->received.covers(*had);
}

bool observed_group::is_attached(const sql::record& x, member_id id) const {
  const auto* info = info_of(id);
  const auto* master = x.find(x.master);
  return info != nullptr && master != nullptr && info->master == master->address
         && info->receives && info->applies;
}

bool observed_group::is_confirming(const sql::record& x, member_id id) const {
  const auto* member = x.find(id);
  if (
    member == nullptr || member->task == member_task::ask_copy
    || member->task == member_task::copy)
    return false;
  return x.holders.contains(id) && is_attached(x, id) && info_of(id)->is_connected
         && info_of(id)->confirms && !find(id)->receives_nothing;
}

bool observed_group::has_confirming_slave(const sql::record& x) const {
  return std::ranges::any_of(
    x.holders, [&](member_id id) { return is_confirming(x, id); });
}

bool observed_group::is_silent_slave(member_id id) const {
  const auto* info = info_of(id);
  return info != nullptr && !(info->receives && info->confirms);
}

bool observed_group::is_locked_out(member_id id) const {
  return admitted && !admitted->contains(id);
}

bool observed_group::may_follow(member_id id) const {
  const auto* master = find(record->master);
  return !is_mysql()
         || (master != nullptr && master->info && master->info->applied.covers(info_of(id)->applied));
}

} // namespace troupe::sql
