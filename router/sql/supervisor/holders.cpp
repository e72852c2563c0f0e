#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// A slave that comes back sooner stays a holder.
constexpr auto drop_after = duration{5s};

// A switch that has failed is not repeated at once.
constexpr auto disk_pause = duration{10s};

} // namespace

/// There is a master. Keeps the others, and `holders`, up to date.
void supervisor::serve(sql::record& next, time_point now) const {
  const auto* master = info_of(next.master);
  if (const auto* x = find(next.master); x != nullptr && x->unconfirmed)
    if (next.holders.insert(next.master).second)
      return;
  if (is_down(next.master, now) || (master != nullptr && master->is_read_only))
    return replace_master(next, now);
  if (master == nullptr)
    return;
  next.what = sql::record::state::serving;
  next.failure.clear();
  next.runs_events = master->runs_events;
  if (next.domain == 0 && is_own_domain(master->domain))
    next.domain = master->domain; // A supervisor of a release drops it from the record.
  judge_slaves(next);
  if (!add_holders(next))
    drop_holders(next, now);
  std::erase_if(next.members, [&](const member& x) {
    const auto* info = info_of(x.id);
    return x.task == sql_task::leave && !next.holders.contains(x.id)
           && is_locked_out(x.id)
           && (info != nullptr ? !info->master : is_long_gone(x.id, now));
  });
  if (next.wanted == next.master)
    reopen_master(next);
  else
    leave_full_disk(next, now);
}

/// Begins a planned switch to the present master. Only a holder can be chosen, and a restart
/// of a holder must not cut its binlog.
void supervisor::reopen_master(sql::record& next) const {
  const auto& master = *find(next.master);
  if (master.cuts_log != false || master.job)
    return;
  next.holders.insert(next.master);
  const auto stays_alone = next.is_alone && next.holders.size() == 1;
  begin_switch(next, sql_task::none);
  next.is_alone = stays_alone;
}

/// A master without room for its binlog accepts no writes. Another one takes over before
/// that, if it has clearly more.
void supervisor::leave_full_disk(sql::record& next, time_point now) const {
  if (!is_short_of_disk(next.master) || now - phase_since_ < disk_pause)
    return;
  const auto found = std::ranges::find_if(next.holders, [&](sql_server_id id) {
    return is_confirming(next, id)
           && find(id)->disk_free_bytes.value_or(0) >= 2 * rules_.disk_free_min;
  });
  if (found == next.holders.end())
    return;
  next.wanted = *found;
  begin_switch(next, sql_task::none);
}

void supervisor::judge_slaves(sql::record& next) const {
  for (auto& x : next.members) {
    const auto* info = info_of(x.id);
    if (x.id == next.master || x.task != sql_task::none || info == nullptr)
      continue;
    judge_own_writes(x);
    if (
      x.task != sql_task::none || info->obstacle == sql::obstacle::none
      || info->master != next.find(next.master)->address)
      continue;
    // The next check of the master tells whether a copy would erase writes of its own.
    if (info->obstacle == sql::obstacle::purged && !may_follow(x.id))
      continue;
    x.why = info->failure;
    x.task
      = info->obstacle == sql::obstacle::purged ? sql_task::copy : sql_task::ask_copy;
    if (info->obstacle == sql::obstacle::diverged)
      x.why = with_rejoin_advice(
        "it has writes of its own, up to " + to_string(info->applied));
    if (info->obstacle == sql::obstacle::broken)
      x.why = with_rejoin_advice("it cannot replicate: " + x.why);
  }
}

// -- who has all acknowledged writes

bool supervisor::is_attached(const sql::record& x, sql_server_id id) const {
  const auto* info = info_of(id);
  const auto* master = x.find(x.master);
  return info != nullptr && master != nullptr && info->master == master->address
         && info->receives && info->applies;
}

/// A MySQL slave with writes of its own goes on, but must not become a master or be copied.
bool supervisor::is_confirming(const sql::record& x, sql_server_id id) const {
  const auto* member = x.find(id);
  if (
    member == nullptr || member->task == sql_task::ask_copy
    || member->task == sql_task::copy)
    return false;
  return x.holders.contains(id) && is_attached(x, id) && info_of(id)->is_connected
         && info_of(id)->confirms && !find(id)->receives_nothing;
}

bool supervisor::has_confirming_slave(const sql::record& x) const {
  return std::ranges::any_of(
    x.holders, [&](sql_server_id id) { return is_confirming(x, id); });
}

/// It confirms nothing until it is told to.
bool supervisor::is_silent_slave(sql_server_id id) const {
  const auto* info = info_of(id);
  return info != nullptr && !(info->receives && info->confirms);
}

/// A holder that has to follow again loses what it has received but not applied, and one
/// that becomes a copy loses all.
bool supervisor::needs_master_as_holder(const sql::record& x) const {
  return std::ranges::any_of(x.holders, [&](sql_server_id id) {
    const auto* member = x.find(id);
    if (id == x.master || member == nullptr)
      return false;
    return member->task == sql_task::copy
           || (member->task == sql_task::none && info_of(id) != nullptr && !is_attached(x, id));
  });
}

/// A slave becomes a holder before it confirms anything. Returns whether that is so.
bool supervisor::add_holders(sql::record& next) const {
  const auto before = next.holders;
  // A restart must not take from it what the other one loses.
  if (needs_master_as_holder(next) && find(next.master)->cuts_log == false)
    next.holders.insert(next.master);
  const auto& newest = info_of(next.master)->applied;
  for (const auto& x : next.members) {
    if (
      x.id == next.master || next.holders.contains(x.id) || x.task != sql_task::none
      || info_of(x.id) == nullptr)
      continue;
    const auto& info = *info_of(x.id);
    // The master has accepted its position: they have the same history. But a master does
    // not check domains or UUIDs that it lacks.
    const auto& start = find(x.id)->start;
    const auto is_accepted
      = info.received == newest
        || (start && info.received != *start && newest.covers(*start));
    if (
      is_attached(next, x.id) && info.is_connected && is_accepted
      && info.received.covers(newest) && find(x.id)->cuts_log == false)
      next.holders.insert(x.id);
  }
  return next.holders != before;
}

/// Holders that are not needed any more would delay the choice of a master if they were
/// missing.
void supervisor::drop_holders(sql::record& next, time_point now) const {
  // A MySQL master keeps all writes, and as a holder it is asked before the next is chosen.
  if (is_mysql() && record_->holders.contains(next.master))
    std::erase_if(next.holders, [&](sql_server_id id) {
      const auto* member = next.find(id);
      return member != nullptr && member->task == sql_task::copy;
    });
  const auto kept = kept_holders(next, now);
  if (kept != next.holders && may_keep_only(next, kept)) {
    next.holders = kept;
    next.is_alone = false;
  } else if (next.is_alone) { // The master has everything.
    std::erase_if(next.holders, [&](sql_server_id id) {
      return id != next.master && is_long_gone(id, now);
    });
  } else if (wants_alone(next, now) && find(next.master)->cuts_log == false) {
    next.holders = {next.master};
    next.is_alone = true;
  }
}

bool supervisor::is_long_gone(sql_server_id id, time_point now) const {
  const auto* x = find(id);
  return x == nullptr || (!x->is_connected && now - x->answered_at >= drop_after);
}

server_ids supervisor::kept_holders(const sql::record& x, time_point now) const {
  if (!has_confirming_slave(x))
    return x.holders;
  auto result = server_ids{};
  for (const auto id : x.holders) {
    const auto* member = x.find(id);
    if (
      id != x.master && member != nullptr && member->task == sql_task::none
      && (is_confirming(x, id) || now - find(id)->confirmed_at < drop_after))
      result.insert(id);
  }
  return result;
}

/// Whether the servers in `kept` have all that is acknowledged, and will have it.
bool supervisor::may_keep_only(const sql::record& x, const server_ids& kept) const {
  const auto& master = *info_of(x.master);
  const auto changes = std::ranges::any_of(servers_, [](const auto& each) {
    return each.second.busy && each.second.busy != order_kind::check;
  });
  const auto is_unsure = master.has_given_up || find(x.master)->unconfirmed
                         || find(x.master)->stranger_since;
  if (!master.waits_for_slaves || is_unsure || !admitted_ || changes)
    return false;
  const auto nobody_else_confirms = std::ranges::all_of(
    *admitted_, [&](auto id) { return kept.contains(id) || is_silent_slave(id); });
  return nobody_else_confirms && std::ranges::any_of(kept, [&](sql_server_id id) {
           return is_confirming(x, id) && info_of(id)->received.covers(master.applied);
         });
}

/// The slaves that the master lets connect. Those that are no holders must not confirm.
server_ids supervisor::admissible(const sql::record& x, time_point now) const {
  auto result = server_ids{};
  const auto kept = kept_holders(x, now);
  for (const auto& member : x.members)
    if (
      member.id != x.master && member.task == sql_task::none
      && (kept.contains(member.id)
          || (!x.holders.contains(member.id) && is_silent_slave(member.id))))
      result.insert(member.id);
  return result;
}

/// A slave that leaves without this could go on confirming writes as a stranger.
bool supervisor::is_locked_out(sql_server_id id) const {
  return admitted_ && !admitted_->contains(id);
}

/// Whether the master should accept writes without a slave.
bool supervisor::wants_alone(const sql::record& x, time_point now) const {
  if (x.is_alone)
    return !has_confirming_slave(x);
  const auto has_slaves = std::ranges::any_of(x.members, [&](const member& each) {
    return each.id != x.master && each.task != sql_task::leave;
  });
  return !has_slaves
         || (rules_.alone_after > duration{0} && now - had_slave_at_ >= rules_.alone_after && !has_confirming_slave(x));
}

} // namespace troupe::sql
