/// Runs the `placer`, which assigns the replicas of shards to nodes. It writes to the catalog (the
/// metadata shard) through the node's replica, if any. The actor subscribes itself to membership
/// and registry (gossiped metadata). The caller must subscribe it to the node's shards.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "cluster/membership/messages.hpp"
#include "registry/registry_actor.hpp"
#include "storage/catalog/placer.hpp"
#include "storage/replica/messages.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::storage {

/// Asks for the running and the planned moves of replicas.
struct placing_query {
  std::optional<node_orders> orders; ///< Drain orders etc. to try. None: the real ones.
};

/// Asks to wait until a node has no replicas.
struct await_emptied {
  node_id node;
  duration within{};
};

/// Asks for the master of a shard, and waits if it has none.
struct await_master {
  shard_id shard;
  epoch after; ///< Waits for a master with a later epoch (Raft term).
  duration within{};
};

/// Asks where one more shard should be.
struct plan_shard {};

struct placer_answers {
  std::vector<data_answer> what;
};

using placer_actor = caf::typed_actor<
  // From membership.
  caf::reacts_to<cluster::member_news>,
  // From the registry. Answered with the number of the push.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // From this node's shards actor. Only the catalog's replica matters.
  caf::reacts_to<replica_opened>, caf::reacts_to<replica_news>,
  // Any node can answer.
  caf::replies_to<placing_query>::with<placing_report>,
  caf::replies_to<plan_shard>::with<placement>,
  // Answers how many replicas the node still has: usually none.
  caf::replies_to<await_emptied>::with<std::size_t>,
  // Fails with ec::not_found if there is no such shard, and with ec::unreachable if it has no
  // master in time.
  caf::replies_to<await_master>::with<shard_role_entry>,
  // Private: answers of the catalog's replica.
  caf::reacts_to<placer_answers>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class placer_state;

struct placer_environment {
  using pointer = placer_actor::stateful_pointer<placer_state>;

  const actors::actor_context* context = nullptr;
  // This node's id and start count, which identify the placer's writes.
  node_id self;
  troupe::incarnation incarnation;
  cluster::membership_actor membership;
  registry::registry_actor registry;

  /// Asks a shard's master to transfer its role. Calls `done` in `self`, with any error.
  std::function<void(
    pointer self, const mastership_move& what, std::function<void(const error&)> done)>
    hand_over;

  /// Adds a line to the journal, the cluster's event history for operators.
  std::function<void(const std::string& text)> note;
};

class placer_state {
public:
  static inline constexpr const char* name = "placer";
  using pointer = placer_environment::pointer;

  explicit placer_state(pointer self) : self_{self} {}

  void start(placer_environment environment, placer core);

  void on(const cluster::member_news& x) { perform(core_->member(x, now())); }
  std::uint64_t on(const registry::push& x);
  void on(const replica_opened& x);
  void on(const replica_news& x);
  [[nodiscard]] placing_report on(const placing_query& x) const;
  [[nodiscard]] expected<placement> on(plan_shard) const {
    return core_->additional_shard(now());
  }
  caf::result<std::size_t> on(const await_emptied& x);
  caf::result<shard_role_entry> on(const await_master& x);
  void on(const placer_answers& x);
  void tick(std::uint64_t number);

private:
  template <class Query, class Answer>
  struct waiter {
    Query what;
    time_point until;
    caf::typed_response_promise<Answer> promise;
  };

  void perform(placer::output out);
  void put(const std::vector<catalog_put>& puts);
  /// Returns none if the entry has another version than expected.
  [[nodiscard]] std::optional<std::uint64_t> version_in(const data_answer& x);
  void finish();
  /// Returns when the next waiter gives up.
  time_point answer_waiters();
  void subscribe(registry::entry_kind kind);
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  placer_environment in_;
  std::optional<placer> core_;
  replica_actor catalog_; ///< Null while this node has no replica of the catalog.
  std::shared_ptr<answer_sink> sink_;
  std::uint64_t last_request_ = 0;
  std::uint64_t first_open_ = 1; ///< All requests below are answered or given up.
  std::vector<std::optional<std::uint64_t>> versions_; ///< One for each later request.
  std::size_t unanswered_ = 0;
  std::string failure_; ///< What has failed, for people.
  std::vector<waiter<await_emptied, std::size_t>> for_emptied_;
  std::vector<waiter<await_master, shard_role_entry>> for_masters_;
  actors::wake_timer alarm_;
};

/// Returns the behavior of the actor that runs `core`; pass it to `spawn`.
placer_actor::behavior_type make_placer(
  placer_actor::stateful_pointer<placer_state> self, placer_environment environment,
  placer core);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::placing_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::placing_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::plan_shard)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::placement)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::await_emptied)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::await_master)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::shard_role_entry)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::placer_answers)
