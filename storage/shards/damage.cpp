// What the node does about damage that concerns all its replicas. Part of `shards_state`.
#include "cluster/founding/identity_store.hpp"
#include "storage/shards/shards_actor.hpp"
#include "storage/store/directory.hpp"

namespace troupe::storage {

namespace {

constexpr auto way_on
  = "none is needed if a majority of the replicas is whole. On a single node, acknowledged "
    "writes may be lost: restore a backup to a new cluster, or stop the node, create the file "
    "ACCEPT_LOSS in its data directory, and start it to go on with what is left "
    "(docs/operate/damage.md)";

constexpr auto way_on_without_shard
  = "none is needed if the shard has a master on another node. Otherwise save the other shards "
    "with 'troupe backup --data-dir DIR --partial', and restore them to a new cluster";

/// Returns whether the data directory has a file.
expected<bool> has_file(disk& files, const std::string& name) {
  const auto file = files.open(name);
  if (!file && file.error() != ec::not_found)
    return file.error();
  return static_cast<bool>(file);
}

error remove_durably(disk& files, const std::string& name) {
  if (auto why = files.remove(name))
    return why;
  return files.sync_directory({});
}

} // namespace

error shards_state::look_at_damage(const node_log_ptr& log) {
  if (log->lost_its_end())
    in_.context->log.error(
      "the log is shorter than it was: the disk has lost data", "directory",
      log->directory(), "remedy", way_on);
  if (auto why = distrust_old_copy())
    return why;
  const auto is_accepted = has_file(*in_.files, accept_loss_name);
  if (!is_accepted || !*is_accepted)
    return is_accepted ? error{} : is_accepted.error();
  const auto node = node_files{in_.files, log, shards_directory, in_.open_store};
  const auto left = find_remnants(node, in_.charter.cluster);
  if (!left)
    return left.error();
  if (!left->empty.empty() && left->empty.size() == left->replica_count) {
    in_.context->log.error(
      "ACCEPT_LOSS is refused, because no replica has a record", "remedy",
      "nothing is left; start with an empty directory, and restore a backup");
    return remove_durably(
      *in_.files, accept_loss_name); // It must not accept a later loss.
  }
  const auto done
    = accept_loss(node, in_.charter.cluster, in_.context->clock->wall_time());
  if (!done)
    return done.error();
  for (const auto& x : *done)
    in_.context->log.warn("a loss of data was accepted", "what", x);
  for (const auto shard : left->empty)
    in_.context->log.error(
      "nothing is left of a replica", "shard", shard.value(), "remedy",
      way_on_without_shard);
  return remove_durably(*in_.files, accept_loss_name);
}

// Another process has voted and acknowledged under this identity since the copy was made.
error shards_state::distrust_old_copy() {
  const auto is_old = has_file(*in_.files, cluster::old_copy_name);
  if (!is_old || !*is_old)
    return is_old ? error{} : is_old.error();
  const auto all = list_replica_directories(*in_.files, shards_directory);
  if (!all)
    return all.error();
  for (const auto& x : *all)
    if (auto why = mark_damaged(
          *in_.files, replica_directory(shards_directory, identity_of(x)),
          "the data directory is an old copy");
        why && why != ec::corrupt) // A damaged mark is a mark.
      return why;
  return remove_durably(*in_.files, cluster::old_copy_name);
}

error shards_state::mend(const node_log_ptr& log, const identity& who) const {
  const auto done = mend_replica({in_.files, log, shards_directory, in_.open_store}, who);
  if (!done)
    return done.error();
  for (const auto& x : *done)
    in_.context->log.warn("damage was repaired without a loss", "what", x);
  return {};
}

// The replicas share the disk, and the others may have no master that could tell them. The exit
// marks them as damaged, so that they do not vote after a restart either.
void shards_state::distrust_disk(const replica_status& witness) {
  const auto why = fail(
    ec::corrupt, "replica " + to_string(witness.replica) + " of shard "
                   + to_string(witness.shard) + ": " + witness.damage);
  for (auto& [shard, x] : replicas_)
    if (std::exchange(x.from_earlier_start, false) || shard == witness.shard)
      self_->send_exit(x.actor, why);
}

} // namespace troupe::storage
