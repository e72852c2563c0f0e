/// Decides on which nodes each shard has its replicas (its *placement*), and which is the master.
///
/// Each node has a placer, which acts only while the node is master of the catalog (shard 0, the
/// metadata store). In a new cluster, it waits until enough nodes for a shard's replicas are alive,
/// and for a limited time until all *founders* (initial nodes) are. Then it writes the placements,
/// and after them the slot map (key hashes to shards). From then on it changes placements and asks
/// masters to hand over (`placement_plan.hpp`). Puts are compare-and-swap, so two placers cannot
/// contradict each other.
///
/// Does no I/O and is not thread-safe. The caller passes in events with the time, and performs the
/// output. Source: docs/internals/decisions/0004 and 0015.
#pragma once

#include "actors/base/time.hpp"
#include "storage/catalog/catalog.hpp"
#include "storage/catalog/placement_info.hpp"
#include "storage/catalog/placer_config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// What the placer knows and would do, for people.
struct placing_report {
  std::string waiting;                 ///< Why shards are not placed yet; or empty.
  std::vector<replica_move> under_way; ///< What has begun.
  placement_plan next;                 ///< All that follows if nothing else happens.
  std::map<node_id, node_name> names;  ///< Names of all nodes in this report.
  std::vector<node_id> retired{}; ///< They have left, and were told not to come back.
};

class placer {
public:
  struct output {
    /// Write these to the catalog. Then call `written`, or `failed` after a refusal or timeout.
    std::vector<catalog_put> puts;
    std::vector<std::string> begun; ///< Moves that the catalog has accepted, for people.
    /// Ask the master to hand over. Report with `handed_over` or `handover_failed`.
    std::optional<mastership_move> handover;
    /// What cannot be done and why, if that has changed; empty if nothing is in the way.
    std::optional<std::string> failure;
    time_point wake_at = time_point::max(); ///< Call `tick` then.
  };

  /// `genesis` has the numbers of shards and replicas. `catalog` is the initial configuration of
  /// shard 0 and lists the founders. Among equal nodes, they are chosen first, in their order.
  placer(
    const storage_genesis& genesis, founding catalog, const placer_config& config = {});

  /// Reports whether this node is the catalog's master. Idempotent.
  [[nodiscard]] output mastership(bool held, time_point now);

  /// Reports a membership event, such as a node's joining or death.
  [[nodiscard]] output member(const cluster::member_news& x, time_point now);

  /// Reports gossiped changes of the catalog or of masters. Sets `unread` to the parse errors.
  [[nodiscard]] output entries(
    const registry::push& x, time_point now, wall_point wall, std::vector<error>& unread);

  /// Reports the result of `output::puts`: each new version in order, or nullopt for a conflict.
  [[nodiscard]] output
  written(const std::vector<std::optional<std::uint64_t>>& versions, time_point now);
  [[nodiscard]] output failed(time_point now); ///< Plans again after a back-off.

  /// Report the result of `output::handover`. `to` is the node that was to take over.
  [[nodiscard]] output handed_over(const node_id& to, time_point now);
  [[nodiscard]] output handover_failed(const node_id& to, time_point now);

  [[nodiscard]] output tick(time_point now);

  /// Returns the running and planned moves. With `orders` (drain, maintenance), it is a dry run.
  [[nodiscard]] placing_report
  report(const std::optional<node_orders>& orders, time_point now, wall_point wall) const;

  /// Returns where one more shard should be. Fails with ec::wrong_state if none can be added.
  [[nodiscard]] expected<placement> additional_shard(time_point now) const;

  [[nodiscard]] const placement_info& info() const { return info_; }

  /// The number of replicas that a node has or should get.
  [[nodiscard]] std::size_t replicas_on(const node_id& node, time_point now) const;

private:
  /// Something has changed: plans again, or soon.
  output changed(time_point now);
  output end_handover(time_point now);
  output act(time_point now);
  void place_new(output& out, time_point now);
  [[nodiscard]] plan_input present_input(time_point now);
  void note_repair(shard_id shard, replica_id damaged, time_point now);
  void improve(output& out, time_point now);
  void store_names(output& out);
  void tell(output& out, std::string failure);
  /// Why shards cannot be placed yet; or empty.
  [[nodiscard]] std::string waiting(bool for_founders) const;
  [[nodiscard]] bool all_placed() const;
  /// Those that can get shards. The first of equal nodes is chosen first.
  [[nodiscard]] std::vector<node_id> candidates() const;

  storage_genesis genesis_;
  founding catalog_;
  placer_config config_;
  placement_info info_;
  bool is_master_ = false;
  struct pending_put {
    std::optional<placement> what;        ///< None: the names, or else the slot map.
    std::string move{};                   ///< For people; or empty.
    std::optional<replica_id> repaired{}; ///< The damaged replica that it replaces.
    std::optional<node_names> names{};
  };
  std::vector<pending_put> writing_; ///< The puts under way, in their order.
  bool is_handing_over_ = false;
  time_point answer_by_;
  time_point look_at_ = time_point::max(); ///< When to plan next.
  time_point pause_until_;                 ///< No plan before.
  time_point founders_until_;              ///< No longer waits for founders then.
  time_point balance_at_;                  ///< No masterships are balanced before.
  time_point handover_at_;                 ///< No mastership is handed over before.
  std::uint64_t balance_asked_ms_ = 0;

  struct backoff {
    time_point at;
    duration pause{};
  };
  struct repair : backoff {
    replica_id replica; ///< Numbers begin at 1.
  };
  std::map<shard_id, repair> repairs_; ///< The latest replacement of a damaged replica.
  std::map<node_id, backoff> failed_handovers_; ///< The latest one to each node.
  std::chrono::milliseconds retry_after_{0};
  std::string failure_;
};

} // namespace troupe::storage
