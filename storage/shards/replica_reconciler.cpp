#include "storage/shards/replica_reconciler.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

replica_reconciler::replica_reconciler(
  const node_id& self, const std::vector<replica_entry>& known)
    : self_{self} {
  for (const auto& x : known) {
    if (x.stage == replica_stage::removed)
      removed_.insert({x.shard, x.replica});
    else if (x.stage == replica_stage::creating)
      unfinished_.insert({x.shard, x.replica});
  }
}

void replica_reconciler::placed(placement x, std::uint64_t version) {
  auto& to = shards_[x.shard];
  if (to.with && version <= to.wanted.version)
    return;
  to.with = std::move(x.with);
  to.wanted = {std::move(x.members), version};
}

void replica_reconciler::heard(const shard_role_entry& x) {
  auto& master = shards_[x.shard].master;
  const auto is_later
    = !master || position{x.at, x.as_of} > position{master->at, master->as_of};
  if (is_later && !x.members.empty())
    master = x;
}

void replica_reconciler::opened(const log_key& which, bool damaged) {
  auto& here = shards_[which.shard].here;
  if (!here || here->replica != which.replica)
    here = local{which.replica, damaged, {}};
  here->damaged = damaged;
  unfinished_.erase(which);
}

void replica_reconciler::reached(const log_key& which, const position& end) {
  auto& here = shards_[which.shard].here;
  if (here && here->replica == which.replica)
    here->end = end;
}

void replica_reconciler::removed(const log_key& which) {
  removed_.insert(which);
  unfinished_.erase(which);
  auto& here = shards_[which.shard].here;
  if (here && here->replica == which.replica)
    here.reset();
}

/// Returns the latest member that this node should have; null if it should have none.
const member* replica_reconciler::own(const shard_info& x) const {
  const member* result = nullptr;
  for (const auto& each : x.wanted.members)
    if (each.node == self_)
      result = &each;
  return result;
}

bool replica_reconciler::must_go(const shard_info& x) const {
  if (!x.with || x.wanted.find(x.here->replica) != nullptr)
    return false;
  if (!x.master)
    return false;
  const auto* successor = own(x);
  if (
    x.here->damaged && successor != nullptr && successor->replica > x.here->replica
    && std::ranges::count(x.master->members, successor->replica, &member::replica) > 0)
    return true;
  return was_removed(x.here->replica, x.here->end, *x.master);
}

/// Returns a replica that the node began to create and that nobody wants any more.
std::optional<log_key> replica_reconciler::abandoned() const {
  for (const auto& x : unfinished_) {
    const auto found = shards_.find(x.shard);
    if (
      found != shards_.end() && found->second.with
      && found->second.wanted.find(x.replica) == nullptr)
      return x;
  }
  return std::nullopt;
}

std::optional<replica_reconciler::step> replica_reconciler::next() const {
  if (const auto found = abandoned())
    return removal{*found};
  for (const auto& [shard, x] : shards_) {
    if (x.here) {
      if (must_go(x))
        return removal{{shard, x.here->replica}};
      continue;
    }
    const auto* wanted = own(x);
    if (wanted == nullptr || removed_.contains({shard, wanted->replica}))
      continue;
    const auto is_founder = x.with->config.find(wanted->replica) != nullptr;
    return creation{{shard, wanted->replica}, is_founder ? x.with : std::nullopt};
  }
  return std::nullopt;
}

std::optional<replica_id> replica_reconciler::missing(shard_id shard) const {
  const auto found = shards_.find(shard);
  if (found == shards_.end() || found->second.here)
    return std::nullopt;
  const auto* wanted = own(found->second);
  return wanted != nullptr && removed_.contains({shard, wanted->replica})
           ? std::optional{wanted->replica}
           : std::nullopt;
}

const wanted_members* replica_reconciler::wanted(shard_id shard) const {
  const auto found = shards_.find(shard);
  return found == shards_.end() || !found->second.with ? nullptr : &found->second.wanted;
}

} // namespace troupe::storage
