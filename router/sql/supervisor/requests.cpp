#include "router/sql/supervisor/newcomers.hpp"
#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto requests_max = std::size_t{100};

using state = record::state;

error refuse(std::string why) { return fail(ec::wrong_state, std::move(why)); }

} // namespace

supervisor::output supervisor::ask(group_change x, time_point now) {
  auto out = output{};
  if (!leads_)
    out.answers.push_back({x.ticket, refuse("another node supervises the servers"), {}});
  else if (requests_.size() >= requests_max)
    out.answers.push_back({x.ticket, fail(ec::busy, "too many requests"), {}});
  else
    requests_.push_back(std::move(x));
  decide(out, now);
  return out;
}

error supervisor::apply(const group_change& x, sql::record& next) const {
  using enum group_change::kind;
  if (next.is_outdated && x.what != add && !x.accepts_loss)
    return refuse("the master of the group is not known yet; see 'sql status'");
  if (x.what == switchover)
    return x.accepts_loss ? accept_loss(x, next) : switch_to(x, next);
  if (x.what == domain)
    return change_domain(x, next);
  auto* member = next.find(x.what == add ? x.member.id : x.server);
  if (x.what == add) {
    if (auto why = check_not_member(x.member, group_, next))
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
  const auto name = to_string(member->address);
  if (member->id == next.master || next.former != 0)
    return refuse(
      next.former != 0 ? "the group is choosing a master; try again later"
                       : name + " is the master; use 'sql switchover' first");
  if (x.what == remove) {
    member->task = sql_task::leave;
    return {};
  }
  if (member->task == sql_task::none && is_attached(next, member->id))
    return refuse(name + " follows the master already");
  member->was_master = member->was_master && member->task == sql_task::ask_restart;
  if (member->task == sql_task::ask_restart)
    member->task = sql_task::restart;
  else if (member->task == sql_task::ask_copy)
    member->task = sql_task::copy;
  else
    return refuse(name + " rejoins by itself; see 'sql status'");
  member->why.clear();
  return {};
}

error supervisor::switch_to(const group_change& x, sql::record& next) const {
  if (next.what == state::lost)
    return refuse(next.failure);
  if (next.former != 0)
    return refuse("the group is choosing a master already");
  if (x.server != 0 && next.find(x.server) == nullptr)
    return fail(ec::not_found, "no such server in the group");
  if (x.server == next.master)
    return refuse(name_of(next, x.server) + " is the master already");
  auto chosen = x.server;
  if (chosen == 0) {
    const auto best = std::ranges::find_if(
      next.holders, [&](sql_server_id id) { return is_confirming(next, id); });
    chosen = best == next.holders.end() ? 0 : *best;
  }
  if (chosen == 0 || !is_confirming(next, chosen))
    return refuse(
      chosen == 0
        ? "no slave is ready to become the master; see 'sql status'"
        : name_of(next, chosen) + " is not ready to become the master; see 'sql status'");
  next.wanted = chosen;
  begin_switch(next, sql_task::none);
  return {};
}

/// A session keeps the domain with which it has begun. So the master takes the steps of a
/// planned switch, which ends all sessions, and is chosen again.
error supervisor::change_domain(const group_change& x, sql::record& next) const {
  if (is_mysql())
    return refuse("MySQL has no domains: the GTIDs of its servers differ anyway");
  if (next.what == state::lost)
    return refuse(next.failure);
  const auto* master = find(next.master);
  if (next.former != 0 || master == nullptr || !master->info)
    return refuse("the group has no master at the moment; try again later");
  if (next.domain == x.domain && master->info->domain == x.domain)
    return refuse(
      fmt::format("{} has a domain of its own already: {}", group_, x.domain));
  next.domain = x.domain;
  next.wanted = next.master; // See `reopen_master`.
  return {};
}

/// Goes on with the servers that are there.
error supervisor::accept_loss(const group_change& x, sql::record& next) const {
  if (next.what != state::lost)
    return refuse("nothing is missing; leave out --accept-loss");
  const auto* info = info_of(x.server);
  if (x.server == 0 || next.find(x.server) == nullptr)
    return fail(ec::not_found, "name the server that becomes the master");
  if (info == nullptr)
    return refuse(name_of(next, x.server) + " does not answer");
  if (next.is_outdated) {
    take_master(next, x.server, true);
    return {};
  }
  if (const auto task = next.find(x.server)->task;
      is_mysql() && (task == sql_task::copy || task == sql_task::leave))
    return refuse(name_of(next, x.server) + " may have only a part of its copy");
  auto present = server_ids{x.server};
  for (const auto id : next.holders) {
    const auto* other = info_of(id);
    if (
      other != nullptr && !find(id)->cannot_replay
      && (other->received.covers(info->received) || info->received.covers(other->received)))
      present.insert(id);
  }
  if (next.former == 0)
    begin_switch(next, task_of_lost_master(next));
  else if (const auto lost = std::exchange(next.master, 0); lost != 0) {
    next.find(lost)->task = sql_task::restart;
    ++next.epoch;
    next.former = lost;
  }
  for (auto& member : next.members)
    member.was_master = false; // It may have acknowledged writes that nobody else has.
  next.holders = present;
  next.wanted = x.server;
  next.what = state::switching;
  next.failure.clear();
  return {};
}

supervisor::answer supervisor::answer_for_domain(const group_change& x) const {
  const auto* master = find(record_->master);
  if (master != nullptr && master->info && master->info->domain == x.domain)
    return {x.ticket, {}, fmt::format("{} has the domain {}", group_, x.domain)};
  return {
    x.ticket,
    refuse("the master has not become read-only, so it keeps its domain. Long "
           "transactions are a frequent cause; try again"),
    {}};
}

/// Tells operators how their switches have ended.
void supervisor::answer_switches(output& out) {
  if ((record_->former != 0 || record_->wanted != 0) && record_->what != state::lost)
    return;
  for (const auto& x : std::exchange(switches_, {})) {
    const auto name = name_of(*record_, record_->master);
    if (record_->what == state::lost)
      out.answers.push_back({x.ticket, refuse(record_->failure), {}});
    else if (x.what == group_change::kind::domain)
      out.answers.push_back(answer_for_domain(x));
    else if (record_->master != x.former && x.server != 0 && x.server != record_->master)
      out.answers.push_back(
        {x.ticket,
         refuse(
           name + " is the master, because " + name_of(*record_, x.server)
           + " did not have all writes"),
         {}});
    else if (record_->master == x.former && x.server != x.former)
      out.answers.push_back(
        {x.ticket,
         refuse(
           name
           + " is still the master: it has not become read-only, or the other server "
             "has not caught up. Long transactions are a frequent cause"),
         {}});
    else
      out.answers.push_back({x.ticket, {}, name + " is the master"});
  }
}

} // namespace troupe::sql
