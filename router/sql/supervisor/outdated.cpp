// A restore brings back a record that is older than the servers. Its master, holders and tasks
// may all be wrong, so no server is changed until the servers have shown who their master is.

#include "router/sql/supervisor/decisions.hpp"
#include "router/sql/supervisor/domains.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// A restarted server has forgotten its epoch, and must not get a former server_id again.
constexpr auto unseen_epochs = std::uint64_t{100};

bool is_newcomer(const member& x) {
  return x.task == member_task::install || x.task == member_task::copy;
}

bool acts_as_master(const member_info* x) {
  return x != nullptr && !x->is_read_only && !x->master;
}

bool follows_stranger(const record& group, const member_info& x) {
  return x.master && std::ranges::count(group.members, *x.master, &member::address) == 0;
}

/// Returns the epoch in which the server has got its role. None: it does not answer, or its
/// server_id is foreign.
std::optional<std::uint64_t> epoch_at(const observed_group& in, member_id id) {
  const auto* x = in.info_of(id);
  if (x == nullptr)
    return std::nullopt;
  return epoch_in(
    x->server_id, in.record->domain != 0 ? in.record->domain : x->domain, id);
}

/// Whether the server has all transactions in `record::committed`. If it lacks some, it runs with
/// old data. Its replication settings are then old too, and do not show that the record is wrong.
bool has_all_committed(const record& group, const member_info& x) {
  return std::ranges::all_of(
    group.committed, [&x](const auto& each) { return x.received.covers(each.second); });
}

/// A master that has been replaced may still look like one. But it waits for slaves, and none
/// confirms to it.
bool can_commit(const observed_group& in, const member& x) {
  const auto* info = in.info_of(x.id);
  if (!acts_as_master(info))
    return false;
  if (!info->waits_for_slaves) // Or it has left the group, and has other options.
    return epoch_at(in, x.id).has_value();
  return std::ranges::any_of(in.record->members, [&](const member& y) {
    const auto* slave = in.info_of(y.id);
    return slave != nullptr && slave->master == x.address && slave->is_connected
           && slave->confirms;
  });
}

} // namespace

bool is_contradicted(const observed_group& in) {
  const auto& r = *in.record;
  const auto* master = in.find(r.master != 0 ? r.master : r.former);
  const auto is_open = master != nullptr && master->info && !master->info->is_read_only;
  return std::ranges::any_of(r.members, [&](const member& x) {
    const auto* info = in.info_of(x.id);
    if (info == nullptr || is_newcomer(x))
      return false;
    if (epoch_at(in, x.id) > r.epoch)
      return true;
    if (x.id == r.master)
      return r.former == 0 && info->is_read_only && info->master.has_value()
             && has_all_committed(r, *info);
    return !is_open && x.id != r.former && x.task == member_task::none
           && acts_as_master(info);
  });
}

bool awaits_first_checks(const observed_group& in, time_point now) {
  return now - in.leads_since < in.rules.silent_max
         && std::ranges::any_of(in.record->members, [&](const member& x) {
              const auto* server = in.find(x.id);
              return (in.record->is_outdated || !is_newcomer(x)) && !in.is_down(x.id, now)
                     && (server == nullptr || !server->info);
            });
}

bool trusts_record(const observed_group& in, time_point now) {
  return !in.record->is_outdated && !awaits_first_checks(in, now) && !is_contradicted(in);
}

void find_master(const observed_group& in, record& next, time_point now) {
  auto committing = server_ids{};
  auto roots = server_ids{}; // They follow nobody, as the last master does.
  auto is_complete = true;
  auto found = std::string{};
  for (const auto& x : next.members) {
    const auto* info = in.info_of(x.id);
    is_complete = is_complete && info != nullptr && !follows_stranger(next, *info);
    found += to_string(x.address);
    if (info == nullptr) {
      found += " does not answer. ";
      continue;
    }
    found
      += fmt::format(" follows {}. ", info->master ? to_string(*info->master) : "nobody");
    if (can_commit(in, x))
      committing.insert(x.id);
    if (!info->master)
      roots.insert(x.id);
  }
  if (committing.size() == 1)
    return take_master(in, next, *committing.begin(), false);
  if (is_complete && roots.size() == 1)
    return take_master(in, next, *roots.begin(), false);
  if (next.what != record::state::lost && now - in.phase_since < in.rules.silent_max)
    return;
  next.what = record::state::lost;
  next.failure = fmt::format(
    "the record of the group may be older than its servers, and they do not show who has the "
    "newest writes. {}Start what is missing, and use 'sql add' for a master that is no member. "
    "Or give up the writes that SERVER lacks: sql switchover {} SERVER --accept-loss",
    found, in.group);
}

void take_master(
  const observed_group& in, record& next, member_id id, bool accepts_loss) {
  const auto& master = *in.info_of(id);
  const auto source = master.master.value_or(next.find(id)->address);
  next.holders = {id};
  for (auto& x : next.members) {
    const auto* info = in.info_of(x.id);
    next.epoch = std::max(next.epoch, epoch_at(in, x.id).value_or(0));
    // The master's options may still let a crash drop what only such a slave has.
    // After that crash, the master refuses the slave for having more.
    if (
      info == nullptr ? !accepts_loss
                      : info->master == source && info->confirms
                          && (master.is_read_only || info->obstacle == obstacle::none))
      next.holders.insert(x.id);
    const auto may_be_in_use
      = info == nullptr ? in.find(x.id) == nullptr || !in.find(x.id)->is_refused
                        : !info->is_read_only
                            || (info->master != source && follows_stranger(next, *info));
    if (info == nullptr && (is_newcomer(x) || x.task == member_task::ask_copy))
      x.task = member_task::ask_copy;
    else
      x.task = x.id != id && may_be_in_use ? member_task::ask_restart : member_task::none;
    x.why
      = x.task == member_task::none ? "" : with_rejoin_advice("its role is not known");
    x.was_master = false;
  }
  next.epoch += unseen_epochs;
  next.master = id;
  next.former = next.wanted = 0;
  next.what = record::state::serving;
  next.failure.clear();
  next.committed.clear();
  next.is_outdated = false;
  next.is_alone = !master.waits_for_slaves;
  if (!acts_as_master(&master))
    begin_switch(in, next, member_task::none);
}

} // namespace troupe::sql
