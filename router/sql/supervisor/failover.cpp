#include "actors/base/text.hpp"
#include "router/sql/supervisor/decisions.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// A planned switch is given up if the next master has not caught up this long after the
// wait for transactions.
constexpr auto catch_up_max = duration{4s};

using state = record::state;

bool is_missing(const observed_group& in, member_id id, time_point now) {
  const auto* x = in.find(id);
  return in.is_down(id, now) || (x != nullptr && x->cannot_replay);
}

/// Whether the position of a server is final: it receives nothing more, and nothing that it
/// has received is only in its relay log from before a restart.
bool is_sealed(const observed_group& in, member_id id) {
  const auto* x = in.info_of(id);
  return x != nullptr && x->is_read_only && !x->receives
         && (x->applies || !x->master || in.find(id)->is_replayed);
}

/// The server that has applied everything. 0: none has, yet.
member_id
best_candidate(const observed_group& in, const record& next, const position& all) {
  const auto is_able = [&](member_id id) {
    return next.holders.contains(id) && is_sealed(in, id)
           && in.info_of(id)->applied.covers(all);
  };
  if (is_able(next.wanted))
    return next.wanted;
  const auto found
    = std::ranges::find_if(next.holders, [&](auto id) { return is_able(id); });
  // The one that an operator wants may need a moment.
  const auto* wanted = in.info_of(next.wanted);
  const auto waits = wanted != nullptr && wanted->received.covers(all);
  return found == next.holders.end() || waits ? 0 : *found;
}

/// The former master has never ended, so it has all that it has acknowledged. If that is not
/// true any more, it is closed, and the holders decide again.
void give_back(record& next) {
  next.master = std::exchange(next.former, 0);
  next.wanted = 0;
  next.what = state::serving;
  next.failure.clear();
  next.holders.insert(next.master);
  auto& master = *next.find(next.master);
  master.task = member_task::none;
  master.was_master = false;
  master.why.clear();
}

std::string what_it_has(const record& x, member_id id, const position& has) {
  return fmt::format(
    "{} has {}. ", x.name_of(id), has.empty() ? "no GTID" : to_string(has));
}

/// Says what is missing, and what an operator can do.
void report_missing(const observed_group& in, record& next, const server_ids& missing) {
  auto text = join(missing, ", ", [&](member_id id) {
    return next.name_of(id) + (in.is_short_of_disk(id) ? " (its disk is full)" : "");
  });
  text += missing.size() == 1 ? " does not answer" : " do not answer";
  if (next.what == state::lost && next.failure.starts_with(text))
    return; // The rest may be less complete now.
  text += ", and may have writes that no other server has. ";
  for (const auto& x : next.members)
    if (const auto* known = in.find(x.id);
        known != nullptr && known->info && !missing.contains(x.id))
      text += what_it_has(next, x.id, known->info->received);
  auto newest = next.newest;
  newest.add(in.newest);
  next.what = state::lost;
  if (!newest.empty())
    text += "The newest acknowledged write that was seen is " + to_string(newest) + ". ";
  next.failure = text + "Start what is missing, or accept the loss: sql switchover "
                 + in.group + " SERVER --accept-loss";
}

/// @pre each of `set_back` has old data.
void report_old_data(const observed_group& in, record& next, const server_ids& set_back) {
  auto text = std::string{};
  for (const auto id : set_back)
    text += fmt::format(
      "{} has lost data: it had {}, and perhaps writes that no other server has. ",
      next.name_of(id), to_string(next.committed.at(id)));
  for (const auto& x : next.members) {
    const auto* known = in.find(x.id);
    text += known != nullptr && known->info
              ? what_it_has(next, x.id, known->info->received)
              : to_string(x.address) + " does not answer. ";
  }
  next.what = state::lost;
  next.wanted = 0; // Or a planned switch would begin anew by closing the former master.
  next.failure = fmt::format(
    "{}Start the servers with the data that they had, or accept the loss: sql switchover {} "
    "SERVER --accept-loss",
    text, in.group);
}

/// An administrator has written at a holder just before the failover, and another holder has
/// received more from the master. Returns whether that is so.
/// @pre all holders are sealed, and `all` is what they have together.
bool report_conflict(const observed_group& in, record& next, const position& all) {
  if (std::ranges::any_of(
        next.holders, [&](member_id id) { return in.info_of(id)->received.covers(all); }))
    return false;
  next.what = record::state::lost;
  next.wanted = 0;
  next.failure = "each server lacks writes that another one has. ";
  for (const auto id : next.holders)
    next.failure += what_it_has(next, id, in.info_of(id)->received);
  next.failure += fmt::format(
    "Choose one, and accept the loss: sql switchover {} SERVER --accept-loss", in.group);
  return true;
}

} // namespace

void replace_master(const observed_group& in, record& next, time_point now) {
  auto missing = server_ids{};
  auto is_known = true;
  for (const auto id : next.holders) {
    if (is_missing(in, id, now))
      missing.insert(id);
    else if (in.info_of(id) == nullptr)
      is_known = false;
  }
  // Not only holders: an operator may want a server that lacks writes.
  const auto reaches_any = std::ranges::any_of(
    next.members, [&in](const member& x) { return in.info_of(x.id) != nullptr; });
  if (!reaches_any || next.holders.empty())
    return; // Perhaps it is this node that is isolated.
  if (!missing.empty())
    return report_missing(in, next, missing);
  if (!is_known)
    return;
  next.wanted = 0;
  begin_switch(in, next, task_of_lost_master(in, next));
}

member_task task_of_lost_master(const observed_group& in, const record& x) {
  // A restart has closed it, and MariaDB has dropped what nobody had confirmed.
  if (const auto* info = in.info_of(x.master); info != nullptr && info->is_read_only)
    return member_task::none;
  return in.rules.rejoins ? member_task::restart : member_task::ask_restart;
}

void begin_switch(const observed_group& in, record& next, member_task of_former) {
  ++next.epoch;
  next.what = state::switching;
  next.failure.clear();
  next.former = std::exchange(next.master, 0);
  next.is_alone = false;
  if (auto* former = next.find(next.former)) {
    former->task = of_former;
    // With wrong settings, it may have acknowledged writes that only it has.
    const auto* server = in.find(former->id);
    const auto was_right = server == nullptr || server->wrong_at < server->checked_at;
    former->was_master = in.is_mysql() && was_right
                         && (in.rules.rejoins || of_former == member_task::ask_restart);
    former->why = of_former == member_task::ask_restart
                    ? with_rejoin_advice("it was the master before")
                    : std::string{};
  }
}

bool must_close_former(const observed_group& in) {
  const auto& former = *in.find(in.record->former);
  return !former.info->is_read_only
         || (in.record->wanted != 0 && !former.has_ended_clients && !former.has_refused_close);
}

void choose_master(const observed_group& in, record& next, time_point now) {
  auto* former = next.find(next.former);
  const auto* old = in.info_of(next.former);
  const auto is_open = old != nullptr && !old->is_read_only;
  const auto is_planned = former->task == member_task::none;
  const auto fails
    = is_planned && old != nullptr
      && (now - in.phase_since >= in.rules.drain_max + catch_up_max || in.find(next.former)->has_refused_close);
  // Commits that wait for room on the disk never end.
  const auto is_stuck = is_open && fails && in.is_short_of_disk(next.former);
  if (is_planned && (is_stuck || in.is_down(next.former, now))) {
    former->task = in.rules.rejoins ? member_task::restart : member_task::ask_restart;
    return;
  }
  auto missing = server_ids{};
  auto is_ready = !is_planned || (old != nullptr && !must_close_former(in));
  auto set_back = server_ids{};
  auto all = position{};
  for (const auto id : next.holders) {
    if (in.has_old_data(id))
      set_back.insert(id);
    if (is_missing(in, id, now))
      missing.insert(id);
    else if (!is_sealed(in, id))
      is_ready = false;
    else
      all.add(in.info_of(id)->received);
  }
  const auto has_returned = !is_planned && next.holders.contains(next.former);
  if (is_open && (fails || !missing.empty() || has_returned || !set_back.empty()))
    return give_back(next);
  if (fails) // It is closed, and may have been restarted. Any holder will do.
    next.wanted = 0;
  if (!missing.empty())
    return report_missing(in, next, missing);
  if (is_ready && !set_back.empty()) // Until then, a relay log may have the rest.
    return report_old_data(in, next, set_back);
  next.what = state::switching;
  next.failure.clear();
  if (!is_ready || report_conflict(in, next, all))
    return;
  next.master = best_candidate(in, next, all);
  if (auto* chosen = next.find(next.master)) {
    chosen->task = member_task::none;
    chosen->was_master = false;
    next.newest = all;
    next.committed = {{next.master, all}}; // The others may drop some of it.
  }
}

void finish_switch(const observed_group& in, record& next, time_point now) {
  if (in.is_down(next.master, now) && next.find(next.master)->task == member_task::none)
    return report_missing(in, next, {next.master});
  const auto* info = in.info_of(next.master);
  // A server of a former group answers before its installation has restarted it.
  if (info == nullptr || next.find(next.master)->task == member_task::install)
    return;
  if (in.has_old_data(next.master))
    return report_old_data(in, next, {next.master});
  next.failure.clear();
  next.what = state::switching;
  if (info->is_read_only || info->waits_for_slaves == next.is_alone)
    return;
  next.what = state::serving;
  next.former = next.wanted = 0;
  // The others stay holders, and so confirm from the start.
  next.holders.insert(next.master);
}

} // namespace troupe::sql
