/// Drives membership changes in the simulation of one shard, in place of the cluster's metadata
/// service. Chooses the members, tells all replicas, and deletes removed ones. Each change is drawn
/// from the seed of its fault. The shard always keeps enough members to survive the loss of one,
/// and a member whose data is lost is replaced in the end.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/cores/replication_host.hpp"
#include "apps/lab/plan/event_queue.hpp"

#include <functional>
#include <memory>
#include <vector>

namespace troupe::lab {

class replication_members {
public:
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    const std::vector<std::unique_ptr<replication_host>>* hosts = nullptr;
    std::function<storage::member()> add; ///< Creates a replica that joins.
  };

  /// The limit of hosts (simulated machines). None is reused, so this limits the number of changes.
  static constexpr std::size_t host_count_max = 14;

  replication_members(environment in, std::vector<storage::member> members);

  /// From now on, periodically sends `wanted()` to all replicas, and deletes removed replicas.
  void start();

  /// Adds, removes or replaces a member. The previous change may not be finished.
  void change(random_source& random);

  /// Replaces the members whose data is lost or damaged.
  void replace_lost();

  /// Whether the master has exactly the wanted members.
  [[nodiscard]] bool settled() const;

  [[nodiscard]] const storage::wanted_members& wanted() const { return wanted_; }

private:
  void tell_all();
  void delete_removed();
  void replace(std::size_t index);
  [[nodiscard]] replication_host& host_of(replica_id x) const;

  environment in_;
  storage::wanted_members wanted_;
};

} // namespace troupe::lab
