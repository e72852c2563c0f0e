/// Delivers the messages that entities have stored, in the shards of which this node is
/// the master. `outbox_queue` decides when and to whom.
///
/// The outbox also has the rows of jobs, whose keys begin with `job_mark`. The courier
/// passes them on to the actor that runs jobs.
///
/// It also stores calls of this node that have failed, if `cluster_mode::failback` says
/// so. Then they are messages like others, and the master of their shard repeats them.
///
/// The calls are made in the name of the service that has stored the message, so that
/// rules apply to them as to its other calls.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/entities/outbox_config.hpp"
#include "router/entities/outbox_keys.hpp"
#include "router/entities/outbox_queue.hpp"
#include "storage/shards/messages.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// Asks for the messages that wait on this node.
struct list_outbox {
  std::size_t count_max = 0;
};

struct outbox_list {
  std::size_t count = 0; ///< Of all messages in the memory.
  std::vector<outbox_queue::status> messages;
};

/// Deletes a message without delivering it. Fails with ec::not_found.
struct drop_from_outbox {
  std::string id;
};

/// Asks who receives which events.
struct list_subscriptions {};

struct subscription_list {
  subscriptions all;
};

/// Asks for the jobs in the outbox. The listener gets no other rows.
struct subscribe_jobs {
  storage::outbox_listener listener; ///< Replaces the one before.
};

using courier_actor = caf::typed_actor<
  // From the shards; see `storage::outbox_listener`.
  caf::reacts_to<storage::outbox_owned>, caf::reacts_to<storage::outbox_grew>,
  // From a caller on this node: stores a call, and answers with an invocation_result.
  caf::reacts_to<invocation>, caf::replies_to<list_outbox>::with<outbox_list>,
  caf::replies_to<drop_from_outbox>::with<caf::ok_atom>,
  caf::replies_to<list_subscriptions>::with<subscription_list>,
  caf::reacts_to<subscribe_jobs>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

/// What the courier needs of its node. Outlives it.
struct courier_environment {
  const service_client_environment* calls = nullptr;
  data_client_actor data;
  storage::shards_actor shards;
  outbox_config config;
};

class courier_state {
public:
  static inline constexpr const char* name = "courier";
  using pointer = courier_actor::stateful_pointer<courier_state>;

  explicit courier_state(pointer self) : self_{self} {}
  void start(const courier_environment* environment, random_source random);

  void on(const storage::outbox_owned& x);
  void on(storage::outbox_grew& x);
  void on(invocation& x);
  [[nodiscard]] outbox_list on(const list_outbox& x) const;
  caf::result<caf::ok_atom> on(const drop_from_outbox& x);
  caf::result<subscription_list> on(const list_subscriptions& x);
  void on(const subscribe_jobs& x);
  void tick();

private:
  struct shard_outbox {
    std::uint64_t mastership = 0; // Tells this mastership from earlier ones.
    storage::outbox_reader reader;
    outbox_queue queue;
  };
  struct counters {
    counter& delivered;
    counter& failed;
    gauge& waiting;
  };
  using subscriptions_receiver = std::function<void(expected<subscriptions>)>;
  using event = std::function<outbox_queue::output(outbox_queue&, time_point now)>;

  /// Returns a function that passes an event to the queue, if the node is still the
  /// master.
  [[nodiscard]] std::function<void(const event&)> reporter(shard_id shard);
  void perform(shard_id shard, outbox_queue::output out);
  void deliver(shard_id shard, const outbox_queue::delivery& x);
  void
  write(shard_id shard, const outbox_queue::place& x, storage::conditional_write what);
  void remove(shard_id shard, const outbox_queue::place& x);
  void split(shard_id shard, const outbox_queue::split& x);
  void read(shard_id shard, const outbox_queue::place& from);
  /// Reads them from the catalog, beginning with the key `from`.
  void read_subscriptions(
    const std::string& from, const std::shared_ptr<subscriptions>& known,
    const subscriptions_receiver& done);
  [[nodiscard]] external_calls_actor caller_for(const std::string& service);
  void count_messages();
  void plan_tick();
  [[nodiscard]] time_point now() const {
    return environment_->calls->context->clock->now();
  }

  pointer self_;
  const courier_environment* environment_ = nullptr;
  std::optional<random_source> random_;
  std::optional<counters> metrics_;
  std::map<shard_id, shard_outbox> shards_;
  std::map<std::string, external_calls_actor> callers_; // By the service that calls.
  std::uint64_t masterships_ = 0;
  storage::outbox_listener jobs_; // May be null.
  bool ticking_ = false;          // Only while something waits for its time.
};

/// Spawn function.
/// @pre `environment` outlives the actor.
courier_actor::behavior_type make_courier(
  courier_actor::stateful_pointer<courier_state> self,
  const courier_environment* environment, random_source random);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::list_outbox)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::outbox_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::drop_from_outbox)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::list_subscriptions)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::subscription_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::subscribe_jobs)
