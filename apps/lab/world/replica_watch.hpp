/// Checks the safety of replication in the simulator. A `replica_watch` on each node passes its
/// replicas' events to one checker per *group* (the replicas of a shard). An epoch is a Raft term.
#pragma once

#include "actors/engine/node_clock.hpp"
#include "apps/lab/check/executed_requests.hpp"
#include "apps/lab/check/moved_rows.hpp"
#include "apps/lab/check/replayed_writes.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "apps/lab/check/slot_checker.hpp"
#include "apps/lab/world/life.hpp"
#include "apps/lab/world/receipt_checker.hpp"
#include "storage/shards/replica_observer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::lab {

class replica_watch;

/// The checkers of all groups of a cluster. Outlives the watches.
class group_checks {
public:
  /// Called for each violated property.
  using violated_hook = std::function<void(const std::string& what)>;

  explicit group_checks(violated_hook violated) : violated_{std::move(violated)} {}

  /// Records that the stopped `node` has lost durable data. `is_visible`: its files show the loss.
  void damaged(const std::string& node, bool is_visible);

  /// Checks the write at the log position `at`, which was acknowledged to a client.
  void acknowledged(shard_id shard, storage::position at);

  /// The check of receipts must see all writes, and end before a restore sets rows back.
  void begin_checking_receipts() { receipts_.emplace(); }
  void end_checking_receipts() { receipts_.reset(); }

  [[nodiscard]] std::size_t election_count() const;
  [[nodiscard]] std::size_t truncation_count() const;
  /// The checker of which shard serves which hash slots.
  [[nodiscard]] const slot_checker& slots() const { return slots_; }

  /// The watch of the node that is master of `shard` in the newest epoch; null while there is none.
  [[nodiscard]] const replica_watch* master_of(shard_id shard) const;

  /// The newest epoch of `shard` that has a master.
  [[nodiscard]] std::optional<epoch> epoch_of(shard_id shard) const;

  /// The state of each replica in words, for a run that does not become idle.
  [[nodiscard]] std::string describe() const;

  /// Whether, in each group, the logs of all running replicas end alike and are fully applied.
  [[nodiscard]] bool converged() const;

  /// Checks that replicas which have applied the same records remember the same requests. The
  /// digests of their stores do not show that, because a replica uses its table in memory.
  void compare_sessions() const;

  /// The largest number of client sessions that any replica remembers to deduplicate writes.
  [[nodiscard]] std::size_t session_count_max() const;

  /// The shards that any watch has seen.
  [[nodiscard]] std::set<shard_id> shards() const;

private:
  friend class replica_watch;

  /// Runs `check` on a group's checker, and reports what it finds.
  template <class Check>
  void check(shard_id shard, Check check);
  void check_leases(shard_id shard);

  violated_hook violated_;
  std::map<shard_id, replication_checker> groups_;
  /// The replicas that each node has ever had.
  std::map<std::string, std::set<std::pair<shard_id, replica_id>>> hosted_;
  slot_checker slots_;
  moved_rows_checker moved_rows_;
  executed_requests_checker executed_;
  replayed_writes_checker replayed_;
  std::optional<receipt_checker> receipts_;
  std::vector<const replica_watch*> watches_; // In order of their lives.
};

/// Observes the replicas of a node for one life, which is one run of its process.
class replica_watch final : public storage::replica_observer {
public:
  /// Called for each event, for the trace.
  using event_hook
    = std::function<void(const std::string& kind, const std::string& what)>;

  /// @pre `groups` and `clock` outlive it.
  replica_watch(
    group_checks& groups, std::string node, const actors::node_clock& clock,
    life_gate_ptr gate, event_hook trace);
  ~replica_watch() override;

  void
  started(const storage::replica& core, const storage::opened_replica& found) override;
  void handled(const storage::replica& core, const storage::replica_output& out) override;
  void sending(const storage::replica& core, const storage::message& x) override;
  void store_replaced(const storage::replica& core, const storage::store& rows) override;
  void ended(const storage::replica& core) override;

  /// Reports that the store `which` has applied the log up to `at`; `digest` hashes its content.
  void applied(const storage::store& which, storage::position at, std::uint64_t digest);

  /// Reports that the process was killed. The next life must have everything that was durable.
  void killed();

  [[nodiscard]] const std::string& node() const { return node_; }

  /// How many shards this node is master of.
  [[nodiscard]] std::size_t mastership_count() const;
  [[nodiscard]] bool has_replica_of(shard_id x) const { return replicas_.contains(x); }

private:
  friend class group_checks;

  struct watched {
    const storage::replica* core = nullptr;
    std::shared_ptr<storage::replica_files> files; // Null when they are damaged.
    const storage::store* rows = nullptr;
  };

  group_checks* groups_;
  std::string node_;
  const actors::node_clock* clock_;
  life_gate_ptr gate_;
  event_hook trace_;
  std::map<shard_id, watched> replicas_;
};

} // namespace troupe::lab
