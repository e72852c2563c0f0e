#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

constexpr auto heartbeat_interval = duration{std::chrono::seconds{1}};

// A master counts a slave that has left until it sends something to it.
constexpr auto stranger_after = duration{std::chrono::seconds{10}};

} // namespace

// -- heartbeats

/// Without a slave, a heartbeat would wait, and so would the copy that makes a new slave.
void supervisor::beat_next(output& out, time_point now) {
  const auto& r = *record_;
  const auto* info = info_of(r.master);
  if (
    next_ || r.what != sql::record::state::serving || info == nullptr
    || info->is_read_only || (info->waits_for_slaves && !has_confirming_slave(r)))
    return;
  auto& master = servers_[r.master];
  if (master.is_beating || now < master.beat_at)
    return;
  master.is_beating = true;
  master.beat_at = now + heartbeat_interval;
  if (!master.unproven_since)
    master.unproven_since = now;
  out.heartbeat = r.master;
}

supervisor::output
supervisor::beaten(sql_server_id id, const error& failure, time_point now) {
  auto& x = servers_[id];
  x.is_beating = false;
  x.beat_failure = failure ? sentence_of(failure) : std::string{};
  if (!failure)
    x.unproven_since.reset();
  return tick(now);
}

// -- commits that do not wait

/// Notes after a check whether the master may have acknowledged commits that no holder has.
void supervisor::watch_confirmations(sql_server_id id, time_point now) {
  if (!is_in_charge() || record_->is_outdated)
    return;
  const auto& r = *record_;
  auto& x = servers_[id];
  const auto& info = *x.info;
  const auto before = std::exchange(x.unconfirmed_commits, info.unconfirmed_commits);
  if (is_confirming(r, id))
    if (auto& open = servers_[r.master].unconfirmed; open && info.received.covers(*open))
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

// -- commits that wait

/// Compares the facts of a check with those of the check before.
void supervisor::watch_commits(
  sql_server_id id, const member_info& info, time_point now) {
  auto& x = servers_[id];
  const auto has_stalled = x.info && x.info->waiting_commits > 0
                           && info.waiting_commits > 0
                           && info.confirmed_commits == x.info->confirmed_commits;
  if (!has_stalled)
    x.stalled_since.reset();
  else if (!x.stalled_since)
    x.stalled_since = x.checked_at;

  // A slave with a full disk or a silent network says that it is connected.
  const auto* master = record_ ? info_of(record_->master) : nullptr;
  const auto has_moved = !x.info || x.info->read_up_to != info.read_up_to;
  const auto has_all = master != nullptr && info.received.covers(master->applied);
  if (!info.is_connected || has_moved || has_all || awaits_disk_of_master(info))
    x.behind_since.reset();
  else if (master != nullptr && !x.behind_since)
    x.behind_since = now;
  x.receives_nothing = x.behind_since && now - *x.behind_since >= rules_.silent_max;
}

/// MariaDB shows the GTID of a commit that waits for room in the binlog, but cannot send it.
/// A slave is not to blame for that gap if no commit waits for slaves and no slave has more.
bool supervisor::awaits_disk_of_master(const member_info& slave) const {
  if (!record_ || !is_short_of_disk(record_->master))
    return false;
  const auto* master = info_of(record_->master);
  if (master == nullptr || !master->waits_for_slaves || master->waiting_commits > 0)
    return false;
  return std::ranges::all_of(record_->holders, [&](sql_server_id id) {
    const auto* other = info_of(id);
    return id == record_->master || other == nullptr
           || slave.received.covers(other->received);
  });
}

/// A slave confirms a transaction once, when it arrives. If that confirmation is lost with
/// its connection, or if the slave did not confirm at that time, the commit waits for good.
/// Later commits cannot help, because they wait behind it.
std::optional<server_command>
supervisor::order_for_stalled(const sql::record& x, time_point now) const {
  const auto& master = *find(x.master);
  if (!master.stalled_since || now < master.acknowledge_at)
    return std::nullopt;
  for (const auto id : x.holders) {
    if (!is_confirming(x, id))
      continue;
    const auto& slave = *info_of(id);
    if (slave.received.covers(master.info->applied) && !slave.read_up_to.file.empty())
      return server_command{
        .to = x.master, .what = order_kind::acknowledge, .up_to = slave.read_up_to};
  }
  return std::nullopt;
}

std::optional<sql::commit_wait> supervisor::commit_wait(time_point now) const {
  if (!is_in_charge() || record_->what != sql::record::state::serving)
    return std::nullopt;
  const auto* master = find(record_->master);
  if (master == nullptr)
    return std::nullopt;
  const auto since
    = std::min(master->unproven_since.value_or(now), master->stalled_since.value_or(now));
  if (now - since < rules_.silent_max)
    return std::nullopt;
  auto result = sql::commit_wait{now - since, {}};
  if (master->stalled_since)
    result.why = rules_.alone_after > duration{0}
                   ? "no slave confirms them; start a slave, or wait for sql.alone_after"
                   : "no slave confirms them; start a slave";
  else if (is_short_of_disk(record_->master))
    result.why = "its disk is almost full; delete files there, or enlarge it";
  else if (!master->beat_failure.empty())
    result.why = "the write of a check fails: " + master->beat_failure;
  else
    result.why = "a lock or its disk holds them up; see SHOW PROCESSLIST there";
  return result;
}

} // namespace troupe::sql
