/// Measures a service's capacity by raising the load-balancing weight of one provider (instance).
/// Each node has this actor. The one that receives `probe_capacity` runs the `capacity_probe`; the
/// others report how long the provider takes to answer their calls.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/rpc.hpp"
#include "monitor/capacity/probe.hpp"
#include "monitor/journal/journal_actor.hpp"
#include "registry/registry_actor.hpp"
#include "router/calls/raised_weight.hpp"
#include "router/calls/service_router_actor.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::monitor {

/// Starts a *probe*: shifts real calls to one provider until its response time reaches `threshold`.
struct probe_capacity {
  std::string service;
  std::optional<duration> threshold; ///< None: a multiple of the usual response time.
  std::string author;                ///< Who has asked, for the cluster's event log.
};

/// The load on the probed provider during one step, in which its weight is constant.
struct probe_step {
  double share = 0; ///< The instance's share of the service's calls.
  std::uint64_t calls = 0;
  duration length{};
  duration response_time{}; ///< The latest measurement.
};

struct probe_status {
  std::string service;
  std::string node; ///< The probed provider's node. Empty: not chosen yet.
  std::uint32_t instances = 0;
  std::vector<probe_step> steps;
  error failed;
  std::optional<capacity_estimate> found; ///< Running until this or `failed` is set.
};

/// Asks for the result of a probe. Answered when it has ended, or after `timeout`. Ask the node
/// that got `probe_capacity`; a node that has not probed the service fails with ec::not_found.
struct await_probe {
  std::string service;
  duration timeout{};
};

struct list_probes {};
struct probe_list {
  std::vector<probe_status> probes;
};

/// How long does the provider take to answer this node's calls? The first query for a service only
/// subscribes to its routes, and gets no `average`; ask again.
struct response_time_query {
  std::string service;
  std::string provider; ///< The name of its node.
};
struct response_time_reply {
  std::optional<duration> average; ///< Over recent calls. None: there were none.
};

using capacity_actor = caf::typed_actor<
  // Answers when the probe has begun. Fails with ec::busy while there is another one.
  caf::replies_to<probe_capacity>::with<caf::ok_atom>,
  caf::replies_to<await_probe>::with<probe_status>,
  caf::replies_to<list_probes>::with<probe_list>,
  caf::replies_to<response_time_query>::with<response_time_reply>,
  // From the service router.
  caf::reacts_to<router::routes_changed>, caf::reacts_to<router::provider_lost>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

struct service_instance {
  std::string node;
  std::string id; ///< The id of the node.
  std::uint32_t weight = 0;
};

struct service_info {
  std::vector<service_instance> instances; ///< Only those that accept calls.
  std::vector<std::string> consumers;      ///< The ids of the calling nodes.
};

struct instance_load {
  std::uint64_t executed = 0; ///< Calls, since the node has started.
  std::optional<duration> response_time;
};

class capacity_state;

struct capacity_environment {
  using pointer = capacity_actor::stateful_pointer<capacity_state>;

  const actors::actor_context* context = nullptr;

  // Both ask other nodes. `done` runs in `self`.
  std::function<void(
    pointer self, const std::string& service, duration deadline,
    parts::receiver<service_info> done)>
    find_service;
  std::function<void(
    pointer self, const std::string& service, const service_instance& of,
    const std::vector<std::string>& consumers, duration deadline,
    parts::receiver<instance_load> done)>
    find_load;

  registry::registry_actor registry;   ///< Publishes the raised weight to all nodes.
  router::service_router_actor router; ///< Knows this node's response times.
  journal_actor journal;               ///< The event log, which records the result.
};

class capacity_state {
public:
  static inline constexpr const char* name = "capacity";
  using pointer = capacity_actor::stateful_pointer<capacity_state>;

  explicit capacity_state(pointer self) : self_{self} {}
  void start(capacity_environment environment) { environment_ = std::move(environment); }

  caf::result<caf::ok_atom> on(const probe_capacity& x);
  caf::result<probe_status> on(const await_probe& x);
  [[nodiscard]] probe_list on(const list_probes&) const;
  response_time_reply on(const response_time_query& x);
  void on(const router::routes_changed& x);
  void tick();

private:
  struct running_probe {
    std::string service;
    std::string author;
    std::optional<capacity_probe> core;
    std::vector<std::string> consumers;
    service_instance provider;
    std::uint32_t weight = 0;              ///< The provider's present weight. 0: its own.
    std::optional<std::uint64_t> executed; ///< When it was measured last.
    time_point measured_at{};
    time_point announced_at{};
    int failures = 0; ///< Consecutive failed measurements.
  };

  struct waiting_person {
    std::string service;
    time_point until;
    caf::typed_response_promise<probe_status> to;
  };

  void answer_people();
  error prepare(const probe_capacity& x, service_info known);
  void measure();
  void take(const instance_load& load);
  void missed(const error& why);
  void announce(std::uint32_t weight);
  void end(const error& why, std::optional<capacity_estimate> found);
  [[nodiscard]] time_point now() const { return environment_.context->clock->now(); }

  pointer self_;
  capacity_environment environment_;
  std::optional<running_probe> running_;
  std::map<std::string, probe_status> statuses_; // By service.
  std::vector<waiting_person> waiting_;
  bool ticking_ = false;

  // For probes of other nodes:
  std::string watched_; // Service.
  std::shared_ptr<const router::service_routes> routes_;
  time_point asked_at_{};
};

/// Pass this to `spawn` to create the actor.
/// @pre what `environment` points to outlives the actor.
capacity_actor::behavior_type make_capacity(
  capacity_actor::stateful_pointer<capacity_state> self,
  capacity_environment environment);

} // namespace troupe::monitor

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::probe_capacity)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::await_probe)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::probe_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::list_probes)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::probe_list)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::response_time_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::monitor::response_time_reply)
