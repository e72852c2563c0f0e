// What the registry tells of shards, and what it is told of this node's replicas. Part of
// `shards_state`.
#include "storage/catalog/placement_wire.hpp"
#include "storage/shards/shards_actor.hpp"

#include <utility>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// For answers of the registry on this node.
constexpr auto registry_deadline = 10s;

// Clients cannot find a master that the registry does not know.
constexpr auto tell_again_after = 1s;

} // namespace

// -- what it says

std::uint64_t shards_state::on(const registry::push& x) {
  for (const auto& change : *x.changes) {
    const auto& entry = change.entry;
    if (change.removed)
      continue; // What a master has said stays true.
    if (entry.owner.is_catalog())
      take_placement(entry);
    else if (entry.key.name.starts_with(shard_prefix))
      take_role(entry);
  }
  take_next_step();
  return x.number;
}

void shards_state::take_placement(const registry::view_entry& x) {
  const auto shard = shard_of_placement_key(x.key.name);
  if (!shard)
    return;
  auto found = decode_placement(x.value);
  if (!found) {
    in_.context->log.error(
      "a placement is ignored", "key", x.key.name, "why", render(found.error()));
    return;
  }
  reconciler_->placed(std::move(*found), x.written.number);
  pass_members(*shard);
  announce(*shard);
}

void shards_state::take_role(const registry::view_entry& x) {
  if (const auto found = decode_shard_role(x.value))
    reconciler_->heard(*found);
}

// -- what it is told

void shards_state::announce(shard_id shard) {
  auto role = std::optional<byte_buffer>{};
  auto damage = std::optional<byte_buffer>{};
  auto quarantine = std::optional<std::string>{};
  const auto here = replicas_.find(shard);
  if (here != replicas_.end() && here->second.news) {
    const auto& x = here->second.news->status;
    if (x.announced)
      role = encode(shard_role_entry{
        shard, x.at, x.replica, in_.self, in_.incarnation, x.commit, x.members,
        x.reluctant});
    if (x.quarantined && !x.outdated)
      damage = encode(damage_entry{shard, x.replica, x.damage});
    if (x.quarantined)
      quarantine = x.damage;
  }
  if (in_.alarm)
    in_.alarm->replica_is(shard, quarantine);
  if (const auto missing = reconciler_->missing(shard))
    damage = encode(damage_entry{shard, *missing, "its node has removed it"});
  tell_registry(shard, shard_name(shard), std::move(role));
  tell_registry(shard, damage_name(shard), std::move(damage));
}

/// Puts the entry, or erases it if there is no value.
void shards_state::tell_registry(
  shard_id shard, const std::string& entry, std::optional<byte_buffer> value) {
  const auto done = [](caf::ok_atom) {};
  const auto failed = [this, shard, entry](const error& why) {
    in_.context->log.error(
      "the registry refuses an entry of a shard", "entry", entry, "why", render(why));
    in_.context->clock->after(self_, duration{tell_again_after}, tell_again{shard});
  };
  const auto key = registry::entry_key{registry::entry_kind::shard_role, entry, {}};
  if (value) {
    told_.insert(entry);
    self_
      ->request(
        in_.registry, registry_deadline, registry::put_entry{key, *std::move(value)})
      .then(done, failed);
  } else if (told_.erase(entry) > 0) {
    self_->request(in_.registry, registry_deadline, registry::erase_entry{key})
      .then(done, failed);
  }
}

} // namespace troupe::storage
