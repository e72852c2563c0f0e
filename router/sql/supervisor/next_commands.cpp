#include "actors/base/containers.hpp"
#include "router/sql/supervisor/decisions.hpp"

#include <algorithm>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

using enum command_kind;

// A service manager may start a crashed server by itself.
constexpr auto start_after = duration{1s};

constexpr auto restart_after = duration{3s};

// Without it, only administrators may create triggers and functions while the binlog is on.
constexpr auto trusts_creators = "log_bin_trust_function_creators";

bool contains(const std::optional<server_ids>& x, member_id id) {
  return x && x->contains(id);
}

/// That ends connections, so a master does it only before it opens. While a master is
/// chosen, a node may need its connection to replay a relay log.
bool must_take_domain(const observed_group& in, const member& x) {
  const auto& info = *in.info_of(x.id);
  return !in.is_mysql() && in.record->domain != 0 && info.domain != in.record->domain
         && info.is_read_only && in.record->master != 0 && x.task == member_task::none;
}

/// The slaves that the master lets connect. Those that are no holders must not confirm.
server_ids admissible(const observed_group& in, const record& x, time_point now) {
  auto result = server_ids{};
  const auto kept = kept_holders(in, x, now);
  for (const auto& member : x.members)
    if (
      member.id != x.master && member.task == member_task::none
      && (kept.contains(member.id)
          || (!x.holders.contains(member.id) && in.is_silent_slave(member.id))))
      result.insert(member.id);
  return result;
}

std::optional<server_command>
command_for_switch(const observed_group& in, const member& x, time_point now) {
  const auto& r = *in.record;
  const auto& info = *in.info_of(x.id);
  if (r.master == x.id && !in.has_old_data(x.id)) {
    auto slaves = r.holders;
    slaves.erase(x.id);
    if (info.is_read_only || info.waits_for_slaves == r.is_alone)
      return server_command{
        .to = x.id, .what = open, .slaves = slaves, .flag = !r.is_alone};
    return std::nullopt;
  }
  if (r.master != 0)
    return std::nullopt;
  const auto* former = in.info_of(r.former);
  const auto is_planned = r.find(r.former)->task == member_task::none;
  if (x.id == r.former && is_planned && must_close_former(in)) {
    // An earlier count misses transactions that began before the ports knew of the switch.
    const auto is_idle = info.transactions == 0
                         && in.find(x.id)->checked_at >= in.phase_since + count_interval;
    if (!info.is_read_only && !is_idle && now - in.phase_since < in.rules.drain_max)
      return std::nullopt;
    return server_command{.to = x.id, .what = close, .ends_clients = true};
  }
  if (!r.holders.contains(x.id) || !info.receives)
    return std::nullopt;
  // In a planned switch, the next master first gets all that the old one has.
  const auto* next = in.info_of(r.wanted);
  const auto waits
    = is_planned
      && (former == nullptr || must_close_former(in)
          || (next != nullptr && !next->received.covers(former->applied)));
  return waits ? std::nullopt : std::optional{server_command{.to = x.id, .what = seal}};
}

/// A slave confirms a transaction once, when it arrives. If that confirmation is lost with
/// its connection, or if the slave did not confirm at that time, the commit waits for good.
/// Later commits cannot help, because they wait behind it.
std::optional<server_command>
command_for_stalled(const observed_group& in, const record& x, time_point now) {
  const auto& master = *in.find(x.master);
  if (!master.stalled_since || now < master.acknowledge_at)
    return std::nullopt;
  for (const auto id : x.holders) {
    if (!in.is_confirming(x, id))
      continue;
    const auto& slave = *in.info_of(id);
    if (slave.received.covers(master.info->applied) && !slave.read_up_to.file.empty())
      return server_command{
        .to = x.master, .what = command_kind::acknowledge, .up_to = slave.read_up_to};
  }
  return std::nullopt;
}

std::optional<server_command>
command_for_master(const observed_group& in, const member& x, time_point now) {
  const auto& r = *in.record;
  const auto& info = *in.info_of(x.id);
  const auto waits = !r.is_alone || in.has_confirming_slave(r);
  if (info.waits_for_slaves != waits)
    return server_command{.to = x.id, .what = waits ? wait_for_slaves : go_alone};
  // It waits again only after that has been switched off and on.
  if (info.has_given_up && info.conforms && r.holders.contains(x.id))
    return server_command{.to = x.id, .what = go_alone};
  const auto wanted = admissible(in, r, now);
  const auto kept = kept_holders(in, r, now);
  const auto has_newcomer = std::ranges::any_of(wanted, [&](member_id id) {
    return !r.holders.contains(id) && !contains(in.admitted, id);
  });
  // They could confirm writes, and are about to lose their part in the choice of masters.
  const auto has_intruder
    = kept != r.holders
      && (!in.admitted || std::ranges::any_of(*in.admitted, [&](member_id id) {
           return !kept.contains(id) && !in.is_silent_slave(id);
         }));
  const auto has_leaver = std::ranges::any_of(r.members, [&](const member& y) {
    return y.task == member_task::leave && !r.holders.contains(y.id)
           && !in.is_locked_out(y.id);
  });
  const auto& server = *in.find(x.id);
  const auto lacks_account
    = now - server.admitted_at >= audit_interval
      && std::ranges::any_of(wanted, [&](member_id id) {
           return in.is_attached(r, id) && in.info_of(id)->is_denied;
         });
  if (
    server.must_admit || lacks_account
    || ((has_newcomer || has_intruder || has_leaver) && in.admitted != wanted))
    return server_command{.to = x.id, .what = admit, .slaves = wanted};
  return command_for_stalled(in, r, now);
}

std::optional<server_command>
command_for_slave(const observed_group& in, const member& x) {
  const auto& r = *in.record;
  const auto& info = *in.info_of(x.id);
  if (x.task == member_task::leave && !r.holders.contains(x.id) && info.master)
    return server_command{.to = x.id, .what = dismiss};
  if (info.runs_events)
    return server_command{.to = x.id, .what = stop_events};
  if (x.task != member_task::none)
    return std::nullopt;
  if (!info.is_read_only)
    return server_command{.to = x.id, .what = close};
  if (const auto& changed = in.find(x.id)->to_adopt; !changed.empty())
    return server_command{.to = x.id, .what = adopt, .globals = changed};
  auto to_follow = server_command{.to = x.id, .what = follow, .master = r.master};
  to_follow.flag = r.holders.contains(x.id);
  to_follow.ends_clients = info.waits_for_slaves;
  const auto attached = in.is_attached(r, x.id);
  if (r.holders.contains(x.id)) {
    // It loses what it has received but not applied, so the master must have it for good.
    if (!attached && r.holders.contains(r.master) && in.find(r.master)->cuts_log == false)
      return to_follow;
    if (attached && !info.confirms)
      return server_command{.to = x.id, .what = confirm};
    return std::nullopt;
  }
  if (info.receives && info.confirms)
    return server_command{.to = x.id, .what = seal};
  if (!attached && contains(in.admitted, x.id) && in.may_follow(x.id))
    return to_follow;
  return std::nullopt;
}

/// Before there is a master, it may still turn out to be the only one that has everything.
/// Then clients wait for a slave that confirms their writes. A start beside it, on the same
/// machine, would delay that.
bool may_restart_former(const observed_group& in, member_id id, time_point now) {
  const auto& r = *in.record;
  const auto is_other_slave = [&](member_id x) { return x != r.master && x != id; };
  return r.master != 0 && r.master != id
         && (std::ranges::none_of(r.holders, is_other_slave) || in.has_confirming_slave(r) || now - in.phase_since >= restart_after);
}

/// Rather a slave, because a copy costs the server time. MySQL gives one copy at a time.
member_id donor_for(const observed_group& in, member_id id) {
  const auto& r = *in.record;
  const auto is_free = [&in](member_id donor) {
    return !in.is_mysql() || std::ranges::none_of(in.servers, [donor](const auto& x) {
      return x.second.job && x.second.job_source == donor;
    });
  };
  for (const auto& x : r.members)
    if (x.id != id && in.is_confirming(r, x.id) && is_free(x.id))
      return x.id;
  return in.info_of(r.master) != nullptr && is_free(r.master) ? r.master : 0;
}

std::optional<job>
job_for_accounts(const observed_server& x, member_id id, time_point now) {
  using step = account_watch::step;
  const auto due = x.is_refused ? step::none : x.accounts.due(now);
  if (due == step::use_socket || (due == step::repair && !x.info))
    return job{id, server_job_kind::repair_account};

  return std::nullopt;
}

} // namespace

std::optional<server_command>
command_for(const observed_group& in, const member& x, time_point now) {
  // What is being written may forbid what the present record allows.
  const auto may_wait = x.task == member_task::restart || x.task == member_task::copy
                        || x.task == member_task::install;
  const auto takes_part
    = in.record->former != 0 && x.task != member_task::install
      && (x.id == in.record->former || in.record->holders.contains(x.id));
  if (
    in.pending || in.info_of(x.id) == nullptr || (may_wait && !takes_part)
    || !trusts_record(in, now))
    return std::nullopt;
  const auto& server = *in.find(x.id);
  if (server.accounts.due(now) == account_watch::step::repair && !server.job)
    return server_command{.to = x.id, .what = repair};
  if (must_take_domain(in, x))
    return server_command{.to = x.id, .what = take_domain};
  if (in.record->former != 0)
    return command_for_switch(in, x, now);
  if (in.record->what != record::state::serving)
    return std::nullopt;
  if (
    auto found = x.id == in.record->master ? command_for_master(in, x, now)
                                           : command_for_slave(in, x))
    return found;
  if (
    !in.info_of(x.id)->conforms && x.task == member_task::none && now >= server.conform_at
    && server.job != server_job_kind::repair_account)
    return server_command{.to = x.id, .what = conform};
  // The options have it too, but a server of an earlier release may not have been restarted.
  if (
    x.task == member_task::none
    && is_same_setting(find_or(server.info->globals, std::string{trusts_creators}), "0"))
    return server_command{.to = x.id, .what = adopt, .globals = {{trusts_creators, "1"}}};
  return std::nullopt;
}

std::optional<job> job_for(const observed_group& in, const member& x, time_point now) {
  using enum server_job_kind;
  const auto& r = *in.record;
  const auto& server = *in.find(x.id);
  const auto must_start = server.is_refused && now - server.answered_at >= start_after;
  // The record is from before the first server got its account, and it still has none.
  if (
    r.is_outdated && r.what == record::state::lost && x.task == member_task::install
    && !server.is_connected && !server.is_refused)
    return job{x.id, install};
  if (!trusts_record(in, now))
    return must_start && r.is_outdated ? std::optional{job{x.id, start}} : std::nullopt;
  if (server.unconfirmed && server.cuts_log != false) // Also if it has crashed meanwhile.
    return job{x.id, keep_log};
  const auto is_served = r.former == 0 && r.what == record::state::serving;
  if (x.task == member_task::install && (is_served || x.id == r.master))
    return job{x.id, install};
  const auto is_holder = r.holders.contains(x.id);
  if (x.task == member_task::copy && is_served) {
    // What only it has confirmed must not be replaced. MySQL erases its data first, and must
    // not be chosen then.
    const auto from = is_holder && (in.is_mysql() || !r.holders.contains(r.master))
                        ? member_id{}
                        : donor_for(in, x.id);
    return from == 0 ? std::nullopt : std::optional{job{x.id, copy, from}};
  }
  if (x.task == member_task::restart && may_restart_former(in, x.id, now))
    return job{x.id, restart};
  // Without a holder, no master can be chosen, whatever else the holder waits for.
  const auto is_needed = is_holder && (x.task == member_task::restart || !is_served);
  if (x.task != member_task::none && !is_needed)
    return std::nullopt;
  if (must_start)
    return job{x.id, start};
  if (const auto found = job_for_accounts(server, x.id, now))
    return found;
  const auto* info = in.info_of(x.id);
  if (info == nullptr || server.busy || in.pending)
    return std::nullopt;
  if (r.former != 0)
    return r.master == 0 && is_holder && info->master && !info->applies && !info->receives
               && !server.is_replayed
             ? std::optional{job{x.id, replay}}
             : std::nullopt;
  // While the master is a holder, it must keep all that it has acknowledged.
  const auto cuts = x.id == r.master && !is_holder && !r.is_alone
                    && !wants_alone(in, r, now) && !needs_master_as_holder(in, r)
                    && r.wanted != r.master;
  if (is_served && server.cuts_log != cuts)
    return job{x.id, cuts ? cut_log : keep_log};
  if (is_served && server.accounts.due(now) == account_watch::step::check_login)
    return job{x.id, check_login};
  return std::nullopt;
}

} // namespace troupe::sql
