// A MariaDB master refuses a slave that has writes which the master lacks. MySQL accepts
// it, and a crashed MySQL master commits all that is in its binlog. So the supervisor
// compares the sets of GTIDs itself.

#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

/// Before each check of the master. A later position of a slave may be ahead of that check.
void supervisor::note_positions() {
  if (!is_mysql())
    return;
  for (auto& [id, x] : servers_) {
    const auto* info = info_of(id);
    x.had = info != nullptr ? std::optional{info->applied} : std::nullopt;
  }
}

void supervisor::compare_positions(const member_info& master) {
  for (auto& [_, x] : servers_)
    if (const auto had = std::exchange(x.had, std::nullopt))
      x.has_own_writes = !master.applied.covers(*had);
}

/// @pre the facts of the server and of the master are known.
void supervisor::judge_own_writes(member& x) const {
  if (!find(x.id)->has_own_writes) {
    x.was_master = x.was_master && !may_follow(x.id);
  } else if (x.was_master) {
    x.task = sql_task::copy;
    x.why = "it has commits that were never acknowledged, so it gets a copy";
  } else {
    x.task = sql_task::ask_copy;
    x.why = with_rejoin_advice("it has writes of its own");
  }
}

/// @pre its facts are known.
bool supervisor::may_follow(sql_server_id id) const {
  const auto* master = find(record_->master);
  return !is_mysql()
         || (master != nullptr && master->info && master->info->applied.covers(info_of(id)->applied));
}

/// An administrator has written at a holder just before the failover, and another holder has
/// received more from the master. Returns whether that is so.
/// @pre all holders are sealed, and `all` is what they have together.
bool supervisor::report_conflict(sql::record& next, const position& all) const {
  if (std::ranges::any_of(next.holders, [&](sql_server_id id) {
        return info_of(id)->received.covers(all);
      }))
    return false;
  next.what = sql::record::state::lost;
  next.failure = "each server lacks writes that another one has. ";
  for (const auto id : next.holders)
    next.failure
      += fmt::format("{} has {}. ", name_of(next, id), to_string(info_of(id)->received));
  next.failure += fmt::format(
    "Choose one, and accept the loss: sql switchover {} SERVER --accept-loss", group_);
  return true;
}

} // namespace troupe::sql
