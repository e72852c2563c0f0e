#include "router/sql/supervisor/decisions.hpp"
#include "router/sql/supervisor/newcomers.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using state = record::state;

error refuse(std::string why) { return fail(ec::wrong_state, std::move(why)); }

error switch_to(const observed_group& in, const group_change& x, record& next) {
  if (next.what == state::lost)
    return refuse(next.failure);
  if (next.former != 0)
    return refuse("the group is choosing a master already");
  if (x.server != 0 && next.find(x.server) == nullptr)
    return fail(ec::not_found, "no such server in the group");
  if (x.server == next.master)
    return refuse(next.name_of(x.server) + " is the master already");
  auto chosen = x.server;
  if (chosen == 0) {
    const auto best = std::ranges::find_if(
      next.holders, [&](member_id id) { return in.is_confirming(next, id); });
    chosen = best == next.holders.end() ? 0 : *best;
  }
  if (chosen == 0 || !in.is_confirming(next, chosen))
    return refuse(
      chosen == 0
        ? "no slave is ready to become the master; see 'sql status'"
        : next.name_of(chosen) + " is not ready to become the master; see 'sql status'");
  next.wanted = chosen;
  begin_switch(in, next, member_task::none);
  return {};
}

/// A session keeps the domain with which it has begun. So the master takes the steps of a
/// planned switch, which ends all sessions, and is chosen again.
error change_domain(const observed_group& in, const group_change& x, record& next) {
  if (in.is_mysql())
    return refuse("MySQL has no domains: the GTIDs of its servers differ anyway");
  if (next.what == state::lost)
    return refuse(next.failure);
  const auto* master = in.find(next.master);
  if (next.former != 0 || master == nullptr || !master->info)
    return refuse("the group has no master at the moment; try again later");
  if (next.domain == x.domain && master->info->domain == x.domain)
    return refuse(
      fmt::format("{} has a domain of its own already: {}", in.group, x.domain));
  next.domain = x.domain;
  next.wanted = next.master; // See `reopen_master`.
  return {};
}

/// Goes on with the servers that are there.
error accept_loss(const observed_group& in, const group_change& x, record& next) {
  if (next.what != state::lost)
    return refuse("nothing is missing; leave out --accept-loss");
  const auto* info = in.info_of(x.server);
  if (x.server == 0 || next.find(x.server) == nullptr)
    return fail(ec::not_found, "name the server that becomes the master");
  if (info == nullptr)
    return refuse(next.name_of(x.server) + " does not answer");
  if (next.is_outdated) {
    take_master(in, next, x.server, true);
    return {};
  }
  if (const auto task = next.find(x.server)->task;
      in.is_mysql() && (task == member_task::copy || task == member_task::leave))
    return refuse(next.name_of(x.server) + " may have only a part of its copy");
  auto present = server_ids{x.server};
  for (const auto id : next.holders) {
    const auto* other = in.info_of(id);
    if (
      other != nullptr && !in.find(id)->cannot_replay
      && (other->received.covers(info->received) || info->received.covers(other->received)))
      present.insert(id);
  }
  if (next.former == 0)
    begin_switch(in, next, task_of_lost_master(in, next));
  else if (const auto lost = std::exchange(next.master, 0); lost != 0) {
    next.find(lost)->task = member_task::restart;
    ++next.epoch;
    if (x.server != next.former || info->is_read_only) // Else it gets its role back.
      next.former = lost;
  }
  for (auto& member : next.members)
    member.was_master = false; // It may have acknowledged writes that nobody else has.
  next.holders = present;
  next.committed.clear();
  next.wanted = x.server;
  next.what = state::switching;
  next.failure.clear();
  return {};
}

change_answer answer_for_domain(const observed_group& in, const group_change& x) {
  const auto* master = in.find(in.record->master);
  if (master != nullptr && master->info && master->info->domain == x.domain)
    return {x.ticket, {}, fmt::format("{} has the domain {}", in.group, x.domain)};
  return {
    x.ticket,
    refuse("the master has not become read-only, so it keeps its domain. Long "
           "transactions are a frequent cause; try again"),
    {}};
}

} // namespace

error apply_change(const observed_group& in, const group_change& x, record& next) {
  using enum group_change::kind;
  if (next.is_outdated && x.what != add && !x.accepts_loss)
    return refuse("the master of the group is not known yet; see 'sql status'");
  if (x.what == switchover)
    return x.accepts_loss ? accept_loss(in, x, next) : switch_to(in, x, next);
  if (x.what == domain)
    return change_domain(in, x, next);
  auto* member = next.find(x.what == add ? x.member.id : x.server);
  if (x.what == add) {
    if (auto why = check_not_member(x.member, in.group, next))
      return why;
    if (auto why = check_dialect(x.member, next.dialect))
      return why;
    if (member != nullptr) // Two requests at once have got the same server_id.
      return refuse(to_string(member->address) + " has just been added; try again");
    next.members.push_back(x.member);
    return {};
  }
  if (member == nullptr)
    return fail(ec::not_found, "no such server in the group");
  if (
    x.what == rejoin && member->task == member_task::none && !member->unlogged.empty()) {
    member->unlogged.clear();
    return {};
  }
  if (next.what == state::lost && next.former != 0)
    return refuse(next.failure);
  const auto name = to_string(member->address);
  if (member->id == next.master || next.former != 0)
    return refuse(
      next.former != 0 ? "the group is choosing a master; try again later"
                       : name + " is the master; use 'sql switchover' first");
  if (x.what == remove) {
    member->task = member_task::leave;
    return {};
  }
  if (member->task == member_task::none && in.is_attached(next, member->id))
    return refuse(name + " follows the master already");
  member->was_master = member->was_master && member->task == member_task::ask_restart;
  if (member->task == member_task::ask_restart)
    member->task = member_task::restart;
  else if (member->task == member_task::ask_copy)
    member->task = member_task::copy;
  else
    return refuse(name + " rejoins by itself; see 'sql status'");
  member->why.clear();
  return {};
}

change_answer answer_for_switch(const observed_group& in, const group_change& x) {
  if (in.record->what == state::lost)
    return {x.ticket, refuse(in.record->failure)};
  if (x.what == group_change::kind::domain)
    return answer_for_domain(in, x);
  const auto name = in.record->name_of(in.record->master);
  if (in.record->master != x.former && x.server != 0 && x.server != in.record->master)
    return {
      x.ticket, refuse(
                  name + " is the master, because " + in.record->name_of(x.server)
                  + " did not have all writes")};
  if (in.record->master == x.former && x.server != x.former)
    return {
      x.ticket,
      refuse(
        name
        + " is still the master: it has not become read-only, or the other server "
          "has not caught up. Long transactions are a frequent cause")};
  return {x.ticket, {}, name + " is the master"};
}

} // namespace troupe::sql
