/// Raises and clears two operator alerts of a node: `replica_damaged` (a shard's replica has
/// corrupt files) and `records_lost` (log records were discarded, as after a failover, and saved in
/// the folder `lost+found`). Thread-safe.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/ids.hpp"
#include "actors/parts/alerts.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

namespace troupe::storage {

class damage_alarm {
public:
  /// `to` receives the alerts, and `node` is the node's name. @pre `files` outlives the alarm.
  damage_alarm(
    std::shared_ptr<parts::alerts> to, std::string node, disk& files,
    std::string shards_folder)
      : alerts_{std::move(to)}, node_{std::move(node)}, files_{&files},
        shards_folder_{std::move(shards_folder)} {}

  /// Updates `replica_damaged`. `damage` says why the replica is out of service; none: healthy.
  void replica_is(shard_id shard, const std::optional<std::string>& damage);

  /// Sets who examines new lost records, and then calls `look_for_lost_records`. It must not block.
  void tell_losses_to(std::function<void()> auditor);
  void records_may_be_lost();

  /// Raises `records_lost` if `lost+found` has records that somebody may miss, or else clears it.
  /// Blocks on the disk. If the folder cannot be read, the alert stays as it is.
  void look_for_lost_records();

private:
  std::shared_ptr<parts::alerts> alerts_;
  std::string node_;
  disk* files_;
  std::string shards_folder_;
  std::mutex damaged_mutex_;
  std::map<shard_id, std::string> damaged_;
  std::mutex auditor_mutex_;
  std::function<void()> auditor_;
  std::mutex looking_; // So that an older look never overwrites a newer one.
};

} // namespace troupe::storage
