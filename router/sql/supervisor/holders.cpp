#include "router/sql/supervisor/decisions.hpp"
#include "router/sql/supervisor/domains.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// A slave that comes back sooner stays a holder.
constexpr auto drop_after = duration{5s};

// A switch that has failed is not repeated at once.
constexpr auto disk_pause = duration{10s};

/// Begins a planned switch to the present master. Only a holder can be chosen, and a restart
/// of a holder must not cut its binlog.
void reopen_master(const observed_group& in, record& next) {
  const auto& master = *in.find(next.master);
  if (master.cuts_log != false || master.job)
    return;
  next.holders.insert(next.master);
  const auto stays_alone = next.is_alone && next.holders.size() == 1;
  begin_switch(in, next, member_task::none);
  next.is_alone = stays_alone;
}

/// A master without room for its binlog accepts no writes. Another one takes over before
/// that, if it has clearly more.
void leave_full_disk(const observed_group& in, record& next, time_point now) {
  if (!in.is_short_of_disk(next.master) || now - in.phase_since < disk_pause)
    return;
  const auto found = std::ranges::find_if(next.holders, [&](member_id id) {
    return in.is_confirming(next, id)
           && in.find(id)->disk_free_bytes.value_or(0) >= 2 * in.rules.disk_free_min;
  });
  if (found == next.holders.end())
    return;
  next.wanted = *found;
  begin_switch(in, next, member_task::none);
}

/// A commit that waited for a slave during a crash is still in the binlog. A GTID that is in no
/// binlog stands for older data, such as that of a dump.
bool has_only_late_commits(const observed_group& in, const member& x) {
  return x.was_master && x.unlogged.empty()
         && in.info_of(in.record->master)->applied.covers(in.info_of(x.id)->purged);
}

/// @pre the state of the server and of the master are known.
void judge_own_writes(const observed_group& in, member& x) {
  if (!in.find(x.id)->has_own_writes) {
    x.was_master = x.was_master && !in.may_follow(x.id);
  } else if (has_only_late_commits(in, x)) {
    x.task = member_task::copy;
    x.why = "it has commits that were never acknowledged, so it gets a copy";
  } else {
    x.task = member_task::ask_copy;
    x.why = with_rejoin_advice("it has writes of its own");
  }
}

void judge_slaves(const observed_group& in, record& next) {
  for (auto& x : next.members) {
    const auto* info = in.info_of(x.id);
    if (x.id == next.master || x.task != member_task::none || info == nullptr)
      continue;
    judge_own_writes(in, x);
    if (
      x.task != member_task::none || info->obstacle == obstacle::none
      || info->master != next.find(next.master)->address)
      continue;
    // The next check of the master tells whether a copy would erase writes of its own.
    if (info->obstacle == obstacle::purged && !in.may_follow(x.id))
      continue;
    x.why = info->failure;
    x.task = info->obstacle == obstacle::purged && x.unlogged.empty()
               ? member_task::copy
               : member_task::ask_copy;
    if (info->obstacle == obstacle::diverged)
      x.why = with_rejoin_advice(
        "it has writes of its own, up to " + to_string(info->applied));
    if (info->obstacle == obstacle::broken)
      x.why = with_rejoin_advice("it cannot replicate: " + x.why);
  }
}

bool is_long_gone(const observed_group& in, member_id id, time_point now) {
  const auto* x = in.find(id);
  return x == nullptr || (!x->is_connected && now - x->answered_at >= drop_after);
}

/// Whether the servers in `kept` have all that is acknowledged, and will have it.
bool may_keep_only(const observed_group& in, const record& x, const server_ids& kept) {
  const auto& master = *in.info_of(x.master);
  const auto changes = std::ranges::any_of(in.servers, [](const auto& each) {
    return each.second.busy && each.second.busy != command_kind::check;
  });
  const auto is_unsure = master.has_given_up || in.find(x.master)->unconfirmed
                         || in.find(x.master)->stranger_since;
  if (!master.waits_for_slaves || is_unsure || !in.admitted || changes)
    return false;
  const auto nobody_else_confirms = std::ranges::all_of(
    *in.admitted, [&](auto id) { return kept.contains(id) || in.is_silent_slave(id); });
  return nobody_else_confirms && std::ranges::any_of(kept, [&](member_id id) {
           return in.is_confirming(x, id)
                  && in.info_of(id)->received.covers(master.applied);
         });
}

/// A slave becomes a holder before it confirms anything. Returns whether that is so.
bool add_holders(const observed_group& in, record& next) {
  const auto before = next.holders;
  // A restart must not take from it what the other one loses.
  if (needs_master_as_holder(in, next) && in.find(next.master)->cuts_log == false)
    next.holders.insert(next.master);
  const auto& newest = in.info_of(next.master)->applied;
  for (const auto& x : next.members) {
    if (
      x.id == next.master || next.holders.contains(x.id) || x.task != member_task::none
      || in.info_of(x.id) == nullptr)
      continue;
    const auto& info = *in.info_of(x.id);
    // The master has accepted its position: they have the same history. But a master does
    // not check domains or UUIDs that it lacks.
    const auto& start = in.find(x.id)->start;
    const auto is_accepted
      = info.received == newest
        || (start && info.received != *start && newest.covers(*start));
    if (
      in.is_attached(next, x.id) && info.is_connected && is_accepted
      && info.received.covers(newest) && in.find(x.id)->cuts_log == false)
      next.holders.insert(x.id);
  }
  return next.holders != before;
}

/// Holders that are not needed any more would delay the choice of a master if they were
/// missing.
void drop_holders(const observed_group& in, record& next, time_point now) {
  // A MySQL master keeps all writes, and as a holder it is asked before the next is chosen.
  if (in.is_mysql() && in.record->holders.contains(next.master))
    std::erase_if(next.holders, [&](member_id id) {
      const auto* member = next.find(id);
      return member != nullptr && member->task == member_task::copy;
    });
  const auto kept = kept_holders(in, next, now);
  if (kept != next.holders && may_keep_only(in, next, kept)) {
    next.holders = kept;
    next.is_alone = false;
  } else if (next.is_alone) { // The master has everything.
    std::erase_if(next.holders, [&](member_id id) {
      return id != next.master && is_long_gone(in, id, now);
    });
  } else if (wants_alone(in, next, now) && in.find(next.master)->cuts_log == false) {
    next.holders = {next.master};
    next.is_alone = true;
  }
}

} // namespace

void keep_serving(const observed_group& in, record& next, time_point now) {
  const auto* master = in.info_of(next.master);
  if (const auto* x = in.find(next.master); x != nullptr && x->unconfirmed)
    if (next.holders.insert(next.master).second)
      return;
  if (in.is_down(next.master, now) || (master != nullptr && master->is_read_only))
    return replace_master(in, next, now);
  if (master == nullptr)
    return;
  next.what = record::state::serving;
  next.failure.clear();
  next.runs_events = master->runs_events;
  if (next.domain == 0 && is_own_domain(master->domain))
    next.domain = master->domain; // A supervisor of a release drops it from the record.
  if (auto& mark = next.find(next.master)->unlogged; mark.empty())
    mark = in.find(next.master)->unlogged;
  judge_slaves(in, next);
  if (!add_holders(in, next))
    drop_holders(in, next, now);
  std::erase_if(next.members, [&](const member& x) {
    const auto* info = in.info_of(x.id);
    return x.task == member_task::leave && !next.holders.contains(x.id)
           && in.is_locked_out(x.id)
           && (info != nullptr ? !info->master : is_long_gone(in, x.id, now));
  });
  if (next.wanted == next.master)
    reopen_master(in, next);
  else
    leave_full_disk(in, next, now);
}

server_ids kept_holders(const observed_group& in, const record& x, time_point now) {
  if (!in.has_confirming_slave(x))
    return x.holders;
  auto result = server_ids{};
  for (const auto id : x.holders) {
    const auto* member = x.find(id);
    if (
      id != x.master && member != nullptr && member->task == member_task::none
      && (in.is_confirming(x, id) || now - in.find(id)->confirmed_at < drop_after))
      result.insert(id);
  }
  return result;
}

bool needs_master_as_holder(const observed_group& in, const record& x) {
  return std::ranges::any_of(x.holders, [&](member_id id) {
    const auto* member = x.find(id);
    if (id == x.master || member == nullptr)
      return false;
    return member->task == member_task::copy
           || (member->task == member_task::none && in.info_of(id) != nullptr && !in.is_attached(x, id));
  });
}

bool wants_alone(const observed_group& in, const record& x, time_point now) {
  if (x.is_alone)
    return !in.has_confirming_slave(x);
  const auto has_slaves = std::ranges::any_of(x.members, [&](const member& each) {
    return each.id != x.master && each.task != member_task::leave;
  });
  return !has_slaves
         || (in.rules.alone_after > duration{0} && now - in.had_slave_at >= in.rules.alone_after && !in.has_confirming_slave(x));
}

} // namespace troupe::sql
