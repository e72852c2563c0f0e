/// The actor that watches the *call policy*: the texts in the catalog (cluster metadata) with
/// routing rules and the settings of services and their instances (providers). It sends each change
/// to the service router, with the load-balancing weights that capacity tests raise temporarily. It
/// starts from the texts on the node's disk. Without any, the node refuses calls until it has read
/// the catalog.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/document.hpp"
#include "registry/registry_actor.hpp"
#include "router/calls/policy_texts.hpp"
#include "router/calls/raised_weight.hpp"
#include "router/calls/service_router_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/documents/policy_file_actor.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

using call_policy_actor = caf::typed_actor<
  // The raised weights have changed. Replies with the push's number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Applies a new text of the rules, the settings of services, or those of providers.
  caf::reacts_to<parts::document_text>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>,
  // Private: time to read the catalog again.
  caf::reacts_to<caf::get_atom>>;

struct call_policy_environment {
  const actors::actor_context* context = nullptr; ///< Outlives the actor.
  registry::registry_actor registry;
  service_router_actor router;
  data_client_actor catalog;
  policy_file_actor file; ///< Stores the texts on disk.
  /// The texts in force. Only this actor changes them. They outlive its restarts.
  std::shared_ptr<policy_texts> texts;
  std::shared_ptr<parts::alerts> alerts;
  std::string node; ///< This node's name.
  /// The node has founded its cluster in this process, so no texts existed before it.
  bool has_founded = false;
};

class call_policy_state {
public:
  static inline constexpr const char* name = "call-policy";
  using pointer = call_policy_actor::stateful_pointer<call_policy_state>;

  explicit call_policy_state(pointer self) : self_{self} {}

  void start(call_policy_environment environment);

  std::uint64_t on(const registry::push& x);
  void on(const parts::document_text& x);
  void tick(std::uint64_t number);
  void read_catalog();

private:
  using entries = std::map<std::string, policy_texts::entry>;

  void catalog_read(const entries& found);
  void catalog_unread();
  void store(std::function<void()> done);
  void take_raised(const registry::view_change& x);
  void publish();
  [[nodiscard]] error use(const std::string& document, const policy_texts::entry& x);
  [[nodiscard]] error use_rules(const std::string& stored);

  pointer self_;
  call_policy_environment in_;
  time_point started_;
  bool is_reading_ = false;
  call_policy policy_; // It lacks the raised weights.
  raised_weights raised_;
  actors::wake_timer timer_; // Rings when a raised weight ends.
};

/// Starts the actor; pass it to `spawn`.
call_policy_actor::behavior_type make_call_policy(
  call_policy_actor::stateful_pointer<call_policy_state> self,
  call_policy_environment environment);

} // namespace troupe::router
