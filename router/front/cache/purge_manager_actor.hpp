/// Runs the `purge_tracker` of a node. Has no timer while no route has a cache.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/messages.hpp"
#include "cluster/link/messages.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/front/cache/purge_tracker.hpp"
#include "router/front/cache/shared_cache_io.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::front {

/// With labels: `purge_tracker::purge`. Without: `purge_tracker::confirm`. Stays in its process.
struct purge_request {
  std::vector<std::string> labels;
  std::uint64_t number = 0;
};

} // namespace troupe::router::front

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::purge_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::front::purge_tracker::ending)

namespace troupe::router::front {

using purge_manager = caf::typed_actor<
  caf::replies_to<purge_request>::with<purge_tracker::ending>,
  // The rules have changed, or a response has asked for a purge.
  caf::reacts_to<caf::flush_atom>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// All that it points to outlives the actor.
struct purge_manager_environment {
  const actors::actor_context* context = nullptr;
  shared_cache* cache = nullptr; ///< Null: the node has no load balancer.
  data_client_actor data;
  cluster::links_actor links;
  node_id self;

  /// Makes the question that asks another node to confirm a number.
  parts::admin_request (*confirmation)(std::uint64_t) = nullptr;
};

class purge_manager_state {
public:
  static inline constexpr const char* name = "front-cache";
  using pointer = purge_manager::stateful_pointer<purge_manager_state>;
  using promise = caf::typed_response_promise<purge_tracker::ending>;

  explicit purge_manager_state(pointer self) : self_{self} {}

  void start(purge_manager_environment in);
  [[nodiscard]] promise take(const purge_request& x);
  void follow_cache();
  void tick(std::uint64_t number);

private:
  void perform(const purge_tracker::output& out);
  void read();
  void write(const purge_tracker::write& x);
  void ask(const purge_tracker::question& x);
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }

  pointer self_;
  purge_manager_environment in_;
  purge_tracker desk_{""};
  std::map<std::uint64_t, promise> requests_;
  std::uint64_t last_request_ = 0;
  actors::wake_timer alarm_;
};

/// Spawn function. The actor begins with its first message.
purge_manager::behavior_type make_purge_manager(
  purge_manager_state::pointer self, const purge_manager_environment& in);

} // namespace troupe::router::front
