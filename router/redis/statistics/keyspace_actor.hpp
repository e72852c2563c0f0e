/// Collects the statistics of Redis databases from all nodes, for INFO, the shell and the metrics.
#pragma once

#include "actors/parts/part.hpp"
#include "router/redis/commands/port_feature.hpp"
#include "router/redis/statistics/keyspace_totals.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router::redis {

class database_directory;

/// INFO does not wait longer for the counts of a node.
inline constexpr auto node_counts_deadline = duration{std::chrono::milliseconds{300}};

/// Starts a *round*, which polls all nodes and updates `keyspace_totals`. Requests that arrive
/// during a round share the next one.
struct counts_request {
  /// Is dropped after the round, or if the actor ends. Its deleter continues the work.
  std::shared_ptr<void> waiter;
};

/// Asks the actor to call `start`, and to reply once `finished` is called, on any thread.
struct outside_work {
  std::function<void(std::function<void()> finished)> start;
};

struct outside_work_finished {
  std::uint64_t number = 0; ///< Identifies the `outside_work`.
};

using keyspace_actor = caf::typed_actor<
  caf::reacts_to<counts_request>,
  // Answers when `finished` was called.
  caf::replies_to<outside_work>::with<caf::ok_atom>,
  // Private.
  caf::reacts_to<outside_work_finished>, caf::reacts_to<caf::tick_atom>>;

/// A node's access to the statistics, for its Redis port, the actor and admin RPCs. Thread-safe.
class cluster_keyspace final : public keyspace_source {
public:
  /// `locator` finds the node's other components. `run` changes when the node counts from 0 again.
  cluster_keyspace(const parts::locator& locator, std::uint64_t run)
      : locator_{locator}, run_{run} {}

  /// Passes `done` the sizes and the counts (hits, misses, ...) of the client's databases.
  void
  report(const port_client& client, std::function<void(keyspace_report)> done) override;
  /// Executes CONFIG RESETSTAT for the client's databases, as this node's INFO shows them.
  void reset_counts(const port_client& client, std::function<void()> done) override;

  [[nodiscard]] keyspace_totals& totals() const { return *totals_; }
  [[nodiscard]] std::uint64_t run() const { return run_; }
  [[nodiscard]] database_directory& directory() const;
  [[nodiscard]] counts_by_database own_counts() const; ///< Of this node only.

private:
  /// Polls all nodes, and then calls `next` on any thread.
  void after_next_round(std::function<void()> next) const;

  const parts::locator& locator_;
  std::uint64_t run_;
  std::shared_ptr<keyspace_totals> totals_ = std::make_shared<keyspace_totals>();
};

/// @pre `in` outlives the actor, and its locator has a `cluster_keyspace*`.
[[nodiscard]] keyspace_actor
spawn_keyspace(caf::actor_system& engine, const parts::environment& in);

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::counts_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::outside_work)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::outside_work_finished)
