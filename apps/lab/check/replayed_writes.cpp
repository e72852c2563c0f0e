#include "apps/lab/check/replayed_writes.hpp"

#include "apps/lab/check/replication_checker.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/replica/lost_writes.hpp"

#include <algorithm>

namespace troupe::lab {

namespace {

bool changes_redis_keys(const storage::write_view& x) {
  auto result = false;
  for (const auto& e : x.effects)
    result
      = result || e.space == storage::space::keys
        || (e.space == storage::space::fields && e.key != storage::removal_mark().key);
  return result;
}

} // namespace

void replayed_writes_checker::handled(
  shard_id shard, const storage::replica_output& out) {
  auto& known = shards_[shard];
  for (const auto& x : out.append)
    if (const auto write = storage::write_in(*x); write && x->at.seq > known.applied)
      known.appended[write->request].insert(x->at);
  if (!out.apply)
    return;
  for (const auto& x : out.apply->records) {
    if (x->at.seq <= known.applied)
      continue;
    known.applied = x->at.seq;
    if (const auto write = storage::write_in(*x))
      commit(known, x->at, *write);
  }
}

// A retry may follow other writes. Only the reply behind it shows that a write was a replay.
void replayed_writes_checker::commit(
  known_shard& to, const storage::position& at, const storage::write_view& x) {
  auto lost_at = lsn{0};
  if (const auto found = to.appended.extract(x.request))
    for (const auto& each : found.mapped())
      if (each.at < at.at)
        lost_at = std::max(lost_at, each.seq);
  auto& last = to.slots[x.in];
  if (x.reply == storage::replay_written && last.is_outdated)
    throw property_violated{
      "replay: " + to_string(at) + " replays lost records, although slot "
      + to_string(x.in) + " has changed since their loss"};
  if (changes_redis_keys(x))
    last = {at.seq, lost_at > lsn{0} && last.at >= lost_at};
}

} // namespace troupe::lab
