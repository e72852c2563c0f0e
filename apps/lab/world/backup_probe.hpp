/// Simulation check: takes a backup during faults, rolls the catalog (the cluster's metadata) back
/// to the backup, and has the backup restored when the run is over (restore_probe.hpp).
///
/// During the backup, the probe writes a chain of rows to all shards, each after the previous one is
/// acknowledged. So a cut (a consistent snapshot of all shards) must contain a prefix of the chain,
/// without a gap.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/world/backup_client.hpp"
#include "apps/lab/world/restore_probe.hpp"
#include "apps/lab/world/step_queue.hpp"

#include <cstddef>
#include <optional>

namespace troupe::lab {

class backup_probe {
public:
  /// With `trouble`, each run has a restore, which meets many kinds of faults.
  backup_probe(
    backup_environment in, random_source random, std::optional<restore_trouble> trouble);

  /// Takes the backup unless there is one, and restores its catalog after `pause`. @pre `idle()`.
  void set_back(duration pause);

  /// Restores the backup, if there is one, while a node is killed. This undoes acknowledged
  /// writes, so all other checks must be over. @pre `idle()`.
  void restore();

  void stop() { steps_.stop(); }
  /// Whether the steps of `set_back` and `restore`, which run in the background, have ended.
  [[nodiscard]] bool idle() const { return steps_.idle(); }
  [[nodiscard]] bool has_restored() const { return has_restored_; }

private:
  void put_entries(storage::catalog_put x);
  void extend_chain();
  void back_up();
  void judge_backup(std::size_t acknowledged) const;
  void judge_restore();

  backup_client client_;
  step_queue steps_;
  cluster_cut backup_;
  restore_probe restore_;
  std::size_t chain_length_ = 0; // Acknowledged.
  bool has_restored_ = false;
};

} // namespace troupe::lab
