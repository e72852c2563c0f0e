#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

using enum order_kind;

// A service manager may start a crashed server by itself.
constexpr auto start_after = duration{1s};

constexpr auto restart_after = duration{3s};

bool contains(const std::optional<server_ids>& x, sql_server_id id) {
  return x && x->contains(id);
}

} // namespace

void supervisor::order_next(const member& x, output& out, time_point now) {
  const auto found = servers_.find(x.id);
  if (found == servers_.end())
    return;
  auto& server = found->second;
  if (!server.is_controlled || server.busy)
    return;
  auto order = now >= server.order_at ? order_for(x, now) : std::nullopt;
  if (!order && now >= server.order_at && server.is_fresh && !next_)
    server.failure.clear(); // An order that has failed is not needed any more.
  if (!order && (!server.is_fresh || now >= server.check_at))
    order = server_command{.to = x.id};
  if (!order)
    return;
  server.busy = order->what;
  server.asked_at = now;
  if (order->what == acknowledge)
    server.acknowledge_at = now + rules_.silent_max;
  if (order->what == conform)
    server.conform_at = now + rules_.silent_max;
  if (order->what == conform || order->what == open)
    order->wrong_settings = server.info->wrong_settings;
  if (order->what == check && x.id == record_->master)
    note_positions();
  if (order->what == adopt)
    server.to_adopt.clear();
  if (order->what == open || order->what == admit) {
    admitted_.reset(); // Not known until the order has ended.
    admitting_ = order->slaves;
  }
  out.orders.push_back(std::move(*order));
}

/// None: nothing has to change.
std::optional<server_command>
supervisor::order_for(const member& x, time_point now) const {
  // What is being written may forbid what the present record allows.
  const auto may_wait = x.task == sql_task::restart || x.task == sql_task::copy
                        || x.task == sql_task::install;
  const auto takes_part = record_->former != 0 && x.task != sql_task::install
                          && (x.id == record_->former || record_->holders.contains(x.id));
  if (
    next_ || info_of(x.id) == nullptr || (may_wait && !takes_part) || !trusts_record(now))
    return std::nullopt;
  if (must_take_domain(x))
    return server_command{.to = x.id, .what = take_domain};
  if (record_->former != 0)
    return order_for_switch(x, now);
  if (record_->what != sql::record::state::serving)
    return std::nullopt;
  if (
    auto order = x.id == record_->master ? order_for_master(x, now) : order_for_slave(x))
    return order;
  if (
    !info_of(x.id)->conforms && x.task == sql_task::none && now >= find(x.id)->conform_at)
    return server_command{.to = x.id, .what = conform};
  return std::nullopt;
}

/// That ends connections, so a master does it only before it opens. While a master is
/// chosen, a node may need its connection to replay a relay log.
bool supervisor::must_take_domain(const member& x) const {
  const auto& info = *info_of(x.id);
  return !is_mysql() && record_->domain != 0 && info.domain != record_->domain
         && info.is_read_only && record_->master != 0 && x.task == sql_task::none;
}

std::optional<server_command>
supervisor::order_for_switch(const member& x, time_point now) const {
  const auto& r = *record_;
  const auto& info = *info_of(x.id);
  if (r.master == x.id) {
    auto slaves = r.holders;
    slaves.erase(x.id);
    if (info.is_read_only || info.waits_for_slaves == r.is_alone)
      return server_command{
        .to = x.id, .what = open, .slaves = slaves, .flag = !r.is_alone};
    return std::nullopt;
  }
  if (r.master != 0)
    return std::nullopt;
  const auto* former = info_of(r.former);
  const auto is_planned = r.find(r.former)->task == sql_task::none;
  if (x.id == r.former && is_planned && must_close_former()) {
    // An earlier count misses transactions that began before the ports knew of the switch.
    const auto is_idle
      = info.transactions == 0 && find(x.id)->checked_at >= phase_since_ + count_interval;
    if (!info.is_read_only && !is_idle && now - phase_since_ < rules_.drain_max)
      return std::nullopt;
    return server_command{.to = x.id, .what = close, .ends_clients = true};
  }
  if (!r.holders.contains(x.id) || !info.receives)
    return std::nullopt;
  // In a planned switch, the next master first gets all that the old one has.
  const auto* next = info_of(r.wanted);
  const auto waits
    = is_planned
      && (former == nullptr || must_close_former()
          || (next != nullptr && !next->received.covers(former->applied)));
  return waits ? std::nullopt : std::optional{server_command{.to = x.id, .what = seal}};
}

/// In a planned switch. A former supervisor may have made it read-only, and no more.
/// @pre its facts are known.
bool supervisor::must_close_former() const {
  const auto& former = *find(record_->former);
  return !former.info->is_read_only
         || (record_->wanted != 0 && !former.has_ended_clients && !former.has_refused_close);
}

std::optional<server_command>
supervisor::order_for_master(const member& x, time_point now) const {
  const auto& r = *record_;
  const auto& info = *info_of(x.id);
  const auto waits = !r.is_alone || has_confirming_slave(r);
  if (info.waits_for_slaves != waits)
    return server_command{.to = x.id, .what = waits ? wait_for_slaves : go_alone};
  // It waits again only after that has been switched off and on.
  if (info.has_given_up && info.conforms && r.holders.contains(x.id))
    return server_command{.to = x.id, .what = go_alone};
  const auto wanted = admissible(r, now);
  const auto kept = kept_holders(r, now);
  const auto has_newcomer = std::ranges::any_of(wanted, [&](sql_server_id id) {
    return !r.holders.contains(id) && !contains(admitted_, id);
  });
  // They could confirm writes, and are about to lose their part in the choice of masters.
  const auto has_intruder
    = kept != r.holders
      && (!admitted_ || std::ranges::any_of(*admitted_, [&](sql_server_id id) {
           return !kept.contains(id) && !is_silent_slave(id);
         }));
  const auto has_leaver = std::ranges::any_of(r.members, [&](const member& y) {
    return y.task == sql_task::leave && !r.holders.contains(y.id) && !is_locked_out(y.id);
  });
  if ((has_newcomer || has_intruder || has_leaver) && admitted_ != wanted)
    return server_command{.to = x.id, .what = admit, .slaves = wanted};
  return order_for_stalled(r, now);
}

std::optional<server_command> supervisor::order_for_slave(const member& x) const {
  const auto& r = *record_;
  const auto& info = *info_of(x.id);
  if (x.task == sql_task::leave && !r.holders.contains(x.id) && info.master)
    return server_command{.to = x.id, .what = dismiss};
  if (info.runs_events)
    return server_command{.to = x.id, .what = stop_events};
  if (x.task != sql_task::none)
    return std::nullopt;
  if (!info.is_read_only)
    return server_command{.to = x.id, .what = close};
  if (const auto& changed = find(x.id)->to_adopt; !changed.empty())
    return server_command{.to = x.id, .what = adopt, .globals = changed};
  auto to_follow = server_command{.to = x.id, .what = follow, .master = r.master};
  to_follow.flag = r.holders.contains(x.id);
  to_follow.ends_clients = info.waits_for_slaves;
  const auto attached = is_attached(r, x.id);
  if (r.holders.contains(x.id)) {
    // It loses what it has received but not applied, so the master must have it for good.
    if (!attached && r.holders.contains(r.master) && find(r.master)->cuts_log == false)
      return to_follow;
    if (attached && !info.confirms)
      return server_command{.to = x.id, .what = confirm};
    return std::nullopt;
  }
  if (info.receives && info.confirms)
    return server_command{.to = x.id, .what = seal};
  if (!attached && contains(admitted_, x.id) && may_follow(x.id))
    return to_follow;
  return std::nullopt;
}

// -- jobs

void supervisor::job_next(const member& x, output& out, time_point now) {
  auto& server = servers_[x.id];
  if (server.job || server.finished)
    return;
  const auto job = job_for(x, now);
  // What has failed is not needed any more: somebody has started the server, for example.
  if (
    !job && x.task == sql_task::none && info_of(x.id) != nullptr && !server.busy
    && !next_)
    server.job_failure.clear();
  if (job && now >= server.job_at) {
    server.job = job->what;
    server.job_domain = record_->domain;
    server.job_source = job->from;
    out.jobs.push_back(*job);
  }
}

std::optional<sql::job> supervisor::job_for(const member& x, time_point now) const {
  using enum sql_job_kind;
  const auto& r = *record_;
  const auto& server = *find(x.id);
  const auto must_start = server.is_refused && now - server.answered_at >= start_after;
  // The record is from before the first server got its account, and it still has none.
  if (
    r.is_outdated && r.what == sql::record::state::lost && x.task == sql_task::install
    && !server.is_connected && !server.is_refused)
    return sql::job{x.id, install};
  if (!trusts_record(now))
    return must_start && r.is_outdated ? std::optional{sql::job{x.id, start}}
                                       : std::nullopt;
  if (server.unconfirmed && server.cuts_log != false) // Also if it has crashed meanwhile.
    return sql::job{x.id, keep_log};
  const auto is_served = r.former == 0 && r.what == sql::record::state::serving;
  if (x.task == sql_task::install && (is_served || x.id == r.master))
    return sql::job{x.id, install};
  const auto is_holder = r.holders.contains(x.id);
  if (x.task == sql_task::copy && is_served) {
    // What only it has confirmed must not be replaced. MySQL erases its data first, and must
    // not be chosen then.
    const auto from = is_holder && (is_mysql() || !r.holders.contains(r.master))
                        ? sql_server_id{}
                        : donor_for(x.id);
    return from == 0 ? std::nullopt : std::optional{sql::job{x.id, copy, from}};
  }
  if (x.task == sql_task::restart && may_restart_former(x.id, now))
    return sql::job{x.id, restart};
  // Without a holder, no master can be chosen, whatever else the holder waits for.
  const auto is_needed = is_holder && (x.task == sql_task::restart || !is_served);
  if (x.task != sql_task::none && !is_needed)
    return std::nullopt;
  if (must_start)
    return sql::job{x.id, start};
  const auto* info = info_of(x.id);
  if (info == nullptr || server.busy || next_)
    return std::nullopt;
  if (r.former != 0)
    return r.master == 0 && is_holder && info->master && !info->applies && !info->receives
               && !server.is_replayed
             ? std::optional{sql::job{x.id, replay}}
             : std::nullopt;
  // While the master is a holder, it must keep all that it has acknowledged.
  const auto cuts = x.id == r.master && !is_holder && !r.is_alone && !wants_alone(r, now)
                    && !needs_master_as_holder(r) && r.wanted != r.master;
  if (is_served && server.cuts_log != cuts)
    return sql::job{x.id, cuts ? cut_log : keep_log};
  return std::nullopt;
}

/// Before there is a master, it may still turn out to be the only one that has everything.
/// Then clients wait for a slave that confirms their writes. A start beside it, on the same
/// machine, would delay that.
bool supervisor::may_restart_former(sql_server_id id, time_point now) const {
  const auto& r = *record_;
  const auto is_other_slave = [&](sql_server_id x) { return x != r.master && x != id; };
  return r.master != 0 && r.master != id
         && (std::ranges::none_of(r.holders, is_other_slave) || has_confirming_slave(r) || now - phase_since_ >= restart_after);
}

/// Rather a slave, because a copy costs the server time. MySQL gives one copy at a time.
sql_server_id supervisor::donor_for(sql_server_id id) const {
  const auto& r = *record_;
  const auto is_free = [this](sql_server_id donor) {
    return !is_mysql() || std::ranges::none_of(servers_, [donor](const auto& x) {
      return x.second.job && x.second.job_source == donor;
    });
  };
  for (const auto& x : r.members)
    if (x.id != id && is_confirming(r, x.id) && is_free(x.id))
      return x.id;
  return info_of(r.master) != nullptr && is_free(r.master) ? r.master : 0;
}

} // namespace troupe::sql
