// A restore brings back a record that is older than the servers. Its master, holders and tasks
// may all be wrong, so no server is changed until the servers have shown who their master is.

#include "router/sql/supervisor/domains.hpp"
#include "router/sql/supervisor/supervisor.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A restarted server has forgotten its epoch, and must not get a former server_id again.
constexpr auto unseen_epochs = std::uint64_t{100};

bool is_newcomer(const member& x) {
  return x.task == sql_task::install || x.task == sql_task::copy;
}

bool acts_as_master(const member_info* x) {
  return x != nullptr && !x->is_read_only && !x->master;
}

bool follows_stranger(const record& group, const member_info& x) {
  return x.master && std::ranges::count(group.members, *x.master, &member::address) == 0;
}

} // namespace

/// In which the server has got its role. None: it does not answer, or its server_id is foreign.
std::optional<std::uint64_t> supervisor::epoch_at(sql_server_id id) const {
  const auto* x = info_of(id);
  if (x == nullptr)
    return std::nullopt;
  return epoch_in(x->server_id, record_->domain != 0 ? record_->domain : x->domain, id);
}

/// Whether a server has a role that no supervisor with this record can have given to it.
bool supervisor::is_contradicted() const {
  const auto& r = *record_;
  const auto* master = find(r.master != 0 ? r.master : r.former);
  const auto is_open = master != nullptr && master->info && !master->info->is_read_only;
  return std::ranges::any_of(r.members, [&](const member& x) {
    const auto* info = info_of(x.id);
    if (info == nullptr || is_newcomer(x))
      return false;
    if (epoch_at(x.id) > r.epoch)
      return true;
    if (x.id == r.master)
      return r.former == 0 && info->is_read_only && info->master.has_value();
    return !is_open && x.id != r.former && x.task == sql_task::none
           && acts_as_master(info);
  });
}

/// A new supervisor hears all servers before it acts.
bool supervisor::awaits_first_checks(time_point now) const {
  return now - leads_since_ < rules_.silent_max
         && std::ranges::any_of(record_->members, [&](const member& x) {
              const auto* server = find(x.id);
              return (record_->is_outdated || !is_newcomer(x)) && !is_down(x.id, now)
                     && (server == nullptr || !server->info);
            });
}

bool supervisor::trusts_record(time_point now) const {
  return !record_->is_outdated && !awaits_first_checks(now) && !is_contradicted();
}

/// A master that has been replaced may still look like one. But it waits for slaves, and none
/// confirms to it.
bool supervisor::can_commit(const member& x) const {
  const auto* info = info_of(x.id);
  if (!acts_as_master(info))
    return false;
  if (!info->waits_for_slaves) // Or it has left the group, and has other options.
    return epoch_at(x.id).has_value();
  return std::ranges::any_of(record_->members, [&](const member& y) {
    const auto* slave = info_of(y.id);
    return slave != nullptr && slave->master == x.address && slave->is_connected
           && slave->confirms;
  });
}

void supervisor::find_master(sql::record& next, time_point now) const {
  auto committing = server_ids{};
  auto roots = server_ids{}; // They follow nobody, as the last master does.
  auto is_complete = true;
  auto found = std::string{};
  for (const auto& x : next.members) {
    const auto* info = info_of(x.id);
    is_complete = is_complete && info != nullptr && !follows_stranger(next, *info);
    found += to_string(x.address);
    if (info == nullptr) {
      found += " does not answer. ";
      continue;
    }
    found
      += fmt::format(" follows {}. ", info->master ? to_string(*info->master) : "nobody");
    if (can_commit(x))
      committing.insert(x.id);
    if (!info->master)
      roots.insert(x.id);
  }
  if (committing.size() == 1)
    return take_master(next, *committing.begin(), false);
  if (is_complete && roots.size() == 1)
    return take_master(next, *roots.begin(), false);
  if (next.what != sql::record::state::lost && now - phase_since_ < rules_.silent_max)
    return;
  next.what = sql::record::state::lost;
  next.failure = fmt::format(
    "the record of the group may be older than its servers, and they do not show who has the "
    "newest writes. {}Start what is missing, and use 'sql add' for a master that is no member. "
    "Or give up the writes that SERVER lacks: sql switchover {} SERVER --accept-loss",
    found, group_);
}

/// Replaces all that the record says about roles. It orders no copy, so nothing is erased.
void supervisor::take_master(
  sql::record& next, sql_server_id id, bool accepts_loss) const {
  const auto& master = *info_of(id);
  const auto source = master.master.value_or(next.find(id)->address);
  next.holders = {id};
  for (auto& x : next.members) {
    const auto* info = info_of(x.id);
    next.epoch = std::max(next.epoch, epoch_at(x.id).value_or(0));
    // The master's options may still let a crash drop what only such a slave has.
    // After that crash, the master refuses the slave for having more.
    if (
      info == nullptr
        ? !accepts_loss
        : info->master == source && info->confirms
            && (master.is_read_only || info->obstacle == sql::obstacle::none))
      next.holders.insert(x.id);
    const auto may_be_in_use
      = info == nullptr ? find(x.id) == nullptr || !find(x.id)->is_refused
                        : !info->is_read_only
                            || (info->master != source && follows_stranger(next, *info));
    if (info == nullptr && (is_newcomer(x) || x.task == sql_task::ask_copy))
      x.task = sql_task::ask_copy;
    else
      x.task = x.id != id && may_be_in_use ? sql_task::ask_restart : sql_task::none;
    x.why = x.task == sql_task::none ? "" : with_rejoin_advice("its role is not known");
    x.was_master = false;
  }
  next.epoch += unseen_epochs;
  next.master = id;
  next.former = next.wanted = 0;
  next.what = sql::record::state::serving;
  next.failure.clear();
  next.is_outdated = false;
  next.is_alone = !master.waits_for_slaves;
  if (!acts_as_master(&master))
    begin_switch(next, sql_task::none);
}

} // namespace troupe::sql
