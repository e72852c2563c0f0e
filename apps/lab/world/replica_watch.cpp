#include "apps/lab/world/replica_watch.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>

namespace troupe::lab {

using namespace storage;

namespace {

/// The whole log as it is on disk.
/// @param opened What the replica has read when it was opened.
std::vector<record_ptr>
records_in(const replica_files& log, const std::vector<record_ptr>& opened) {
  constexpr auto read_bytes = std::size_t{1} << 20;
  auto result = std::vector<record_ptr>{};
  for (auto next = log.records().base().seq.next(); next <= log.records().end().seq;) {
    auto some = log.read(next, read_bytes);
    // A log refuses reads once a write has failed, perhaps one of another replica.
    if (
      !some && some.error() == ec::system && !opened.empty()
      && opened.front()->at.seq == next)
      some = opened;
    if (!some || some->empty())
      return result; // The checker finds that durable records are missing.
    result.insert(result.end(), some->begin(), some->end());
    next = result.back()->at.seq.next();
  }
  return result;
}

std::string state_words(const replica_state& s) {
  return std::string{s.quarantined ? "quarantined " : ""}
         + std::string{to_string(s.role())} + " of epoch " + to_string(s.at) + ", log "
         + to_string(s.log.base()) + " to " + to_string(s.log.end()) + ", durable "
         + to_string(s.durable) + ", commit " + to_string(s.commit) + ", applied "
         + to_string(s.applied);
}

} // namespace

// -- the groups

template <class Check>
void group_checks::check(shard_id shard, Check check) {
  try {
    check(groups_[shard]);
  } catch (const property_violated& broken) {
    violated_(std::string{broken.what()} + " (shard " + to_string(shard) + ")");
  }
}

void group_checks::acknowledged(shard_id shard, position at) {
  check(shard, [&](const replication_checker& x) { x.acknowledged(at); });
}

void group_checks::damaged(const std::string& node, bool is_visible) {
  for (const auto& x : hosted_[node])
    groups_[x.first].damaged(x.second, is_visible);
}

void group_checks::check_leases(shard_id shard) {
  auto holders = std::size_t{0};
  for (const auto* watch : watches_) {
    const auto* found = find_or_null(watch->replicas_, shard);
    if (
      found != nullptr && !found->core->state().quarantined
      && holds_lease(*found->core, watch->clock_->now()))
      ++holders;
  }
  check(shard, [&](const replication_checker&) { replication_checker::leases(holders); });
}

std::size_t group_checks::election_count() const {
  auto result = std::size_t{0};
  for (const auto& [shard, group] : groups_)
    result += group.election_count();
  return result;
}

std::size_t group_checks::truncation_count() const {
  auto result = std::size_t{0};
  for (const auto& [shard, group] : groups_)
    result += group.truncation_count();
  return result;
}

const replica_watch* group_checks::master_of(shard_id shard) const {
  auto newest = epoch{0};
  const replica_watch* result = nullptr;
  for (const auto* watch : watches_) {
    const auto* found = find_or_null(watch->replicas_, shard);
    if (found == nullptr)
      continue;
    const auto& s = found->core->state();
    if (s.master && s.at >= newest) {
      newest = s.at;
      result = watch;
    }
  }
  return result;
}

std::optional<epoch> group_checks::epoch_of(shard_id shard) const {
  const auto* master = master_of(shard);
  return master != nullptr ? std::optional{master->replicas_.at(shard).core->state().at}
                           : std::nullopt;
}

std::set<shard_id> group_checks::shards() const {
  auto result = std::set<shard_id>{};
  for (const auto& [shard, group] : groups_)
    result.insert(shard);
  return result;
}

std::string group_checks::describe() const {
  auto result = std::string{};
  for (auto shard : shards())
    for (const auto* watch : watches_)
      if (auto found = watch->replicas_.find(shard); found != watch->replicas_.end())
        result += "\n  shard " + to_string(shard) + " at " + watch->node() + ": "
                  + state_words(found->second.core->state());
  return result;
}

bool group_checks::converged() const {
  return std::ranges::all_of(shards(), [this](shard_id shard) {
    auto end = std::optional<position>{};
    for (const auto* watch : watches_) {
      const auto* found = find_or_null(watch->replicas_, shard);
      if (found == nullptr)
        continue;
      const auto& s = found->core->state();
      if (s.quarantined || s.applied != s.log.end().seq || (end && *end != s.log.end()))
        return false;
      end = s.log.end();
    }
    return end.has_value();
  });
}

void group_checks::compare_sessions() const {
  auto tables = std::map<std::pair<shard_id, lsn>, const storage::dedup_table*>{};
  for (const auto* watch : watches_)
    for (const auto& [shard, x] : watch->replicas_) {
      const auto& s = x.core->state();
      if (s.quarantined)
        continue;
      if (*tables.try_emplace({shard, s.applying}, &s.dedup).first->second != s.dedup)
        return violated_(
          "dedup: replicas remember different requests after the same records (shard "
          + to_string(shard) + ")");
    }
}

std::size_t group_checks::session_count_max() const {
  auto result = std::size_t{0};
  for (const auto* watch : watches_)
    for (const auto& [shard, x] : watch->replicas_)
      if (!x.core->state().quarantined)
        result = std::max(result, x.core->state().dedup.client_count());
  return result;
}

// -- one life

replica_watch::replica_watch(
  group_checks& groups, std::string node, const actors::node_clock& clock,
  life_gate_ptr gate, event_hook trace)
    : groups_{&groups}, node_{std::move(node)}, clock_{&clock}, gate_{std::move(gate)},
      trace_{std::move(trace)} {
  groups_->watches_.push_back(this);
}

replica_watch::~replica_watch() { std::erase(groups_->watches_, this); }

void replica_watch::started(const replica& core, const opened_replica& found) {
  if (!gate_->alive)
    return;
  const auto shard = core.state().self.who.shard;
  replicas_[shard] = {&core, found.files, found.rows.get()};
  groups_->hosted_[node_].emplace(shard, core.state().id());
  trace_("replica", "starts, shard " + to_string(shard));
  if (!found.files)
    return;
  const auto& files = *found.files;
  groups_->check(shard, [&](replication_checker& x) {
    x.started(
      core.state().id(), files.records().base(), records_in(files, found.found.tail),
      files.durable_hard());
  });
}

void replica_watch::handled(const replica& core, const replica_output& out) {
  if (!gate_->alive)
    return;
  const auto& s = core.state();
  const auto shard = s.self.who.shard;
  trace_(
    "replica", to_string(shard) + " " + std::string{to_string(s.role())} + " "
                 + to_string(s.at) + " " + to_string(s.log.end()) + " "
                 + to_string(s.commit));
  groups_->check(shard, [&](replication_checker& x) {
    x.handled(core, out);
    groups_->slots_.handled(shard, out);
    groups_->moved_rows_.handled(shard, out);
    groups_->replayed_.handled(shard, out);
    groups_->executed_.saw_time(to_wall_ms(clock_->wall_time()));
    if (out.apply)
      groups_->executed_.applied(shard, *out.apply, s.dedup);
    if (groups_->receipts_)
      groups_->receipts_->handled(shard, s.commit, out);
    if (out.install)
      x.installing(s.id(), out.install->at);
  });
  groups_->check_leases(shard);
}

void replica_watch::sending(const replica& core, const message& m) {
  if (!gate_->alive)
    return;
  const auto shard = core.state().self.who.shard;
  const auto& files = replicas_.at(shard).files;
  if (!files)
    return;
  groups_->check(shard, [&](replication_checker& x) {
    x.sent(m, files->durable_hard(), files->durable(), core.state().quarantined);
  });
}

void replica_watch::store_replaced(const replica& core, const store& rows) {
  if (!gate_->alive)
    return;
  const auto shard = core.state().self.who.shard;
  replicas_.at(shard).rows = &rows;
  trace_("replica", "has a copy of another one, shard " + to_string(shard));
  groups_->check(shard, [&](replication_checker& x) { x.installed(core.state().id()); });
}

void replica_watch::ended(const replica& core) {
  const auto found = replicas_.find(core.state().self.who.shard);
  if (found == replicas_.end() || found->second.core != &core)
    return;
  if (found->second.files)
    groups_->check(found->first, [&](replication_checker& x) {
      // The log may be cut on disk, and not yet report that. The core already counts only
      // the rest as durable.
      x.stopped(
        core.state().id(),
        std::min(found->second.files->durable(), core.state().durable));
    });
  replicas_.erase(found);
}

void replica_watch::applied(const store& which, position at, std::uint64_t digest) {
  for (const auto& [shard, x] : replicas_)
    if (x.rows == &which)
      groups_->check(shard, [&, core = x.core](replication_checker& checker) {
        checker.applied(core->state().id(), at, digest);
      });
}

void replica_watch::killed() {
  while (!replicas_.empty())
    ended(*replicas_.begin()->second.core);
  std::erase(groups_->watches_, this);
}

std::size_t replica_watch::mastership_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(
    replicas_, [](const auto& x) { return x.second.core->state().master.has_value(); }));
}

} // namespace troupe::lab
