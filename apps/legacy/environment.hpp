/// The entry API of release 0.1 (7d9aa6a), so that apps (programs that link troupe) written for it
/// still compile. former_names.hpp exports it to the namespace `apps`, in place of today's types.
#pragma once

#include "actors/engine/supervisor_actor.hpp"
#include "actors/parts/part.hpp"
#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/legacy/gateway_actor.hpp"
#include "cluster/model/member.hpp"
#include "router/calls/service.hpp"
#include "router/data/data_client_actor.hpp"

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_system.hpp>

namespace troupe::legacy {

/// What the services of an app may use of their node. It lives as long as they do, so handlers
/// may refer to it. Thread-safe, except `spawn`.
class service_environment {
public:
  /// Receives the result of a call, once. Must not block.
  using callback = router::call_ended;

  /// @pre `part`, the context of the node component that hosts the services, outlives this object.
  service_environment(const parts::environment& part, cluster::node_identity identity);

  [[nodiscard]] const cluster::node_identity& self() const { return self_; }
  [[nodiscard]] const actors::actor_context& context() const { return *context_; }

  /// Calls a service by its name, written `group/interface:version`.
  void call(const std::string& service, router::call_request what, callback done) const;

  /// The actor through which the app's own actors can call services by request messages.
  [[nodiscard]] const router::gateway_actor& gateway() const { return gateway_; }

  /// Reads and writes the keys of all shards.
  [[nodiscard]] const router::data_client_actor& data() const { return data_; }

  /// Starts an actor with the spawn function `function(self, context, arguments...)`. The actor
  /// ends with the node, and the node ends if the actor fails. Only while `app::services` runs.
  template <class Function, class... Arguments>
  auto spawn(Function function, Arguments&&... arguments) {
    auto result
      = engine_->spawn(function, context_, std::forward<Arguments>(arguments)...);
    started_.emplace_back(result);
    return result;
  }

  /// What `spawn` has started, in order.
  [[nodiscard]] const std::vector<actors::child_handle>& started() const {
    return started_;
  }

  /// Drops the handles of actors, before the actor system ends.
  void release();

private:
  caf::actor_system* engine_;
  const actors::actor_context* context_;
  cluster::node_identity self_;
  const parts::locator* locator_;
  router::gateway_actor gateway_;
  router::data_client_actor data_;
  std::vector<actors::child_handle> started_;
};

using service_maker
  = std::function<std::vector<router::service_definition>(service_environment&)>;

/// Describes a program. Pass it to `run` from `main`. Today's form is in apps/entry/entry.hpp.
struct app {
  std::string name;
  service_maker services{};                  ///< Creates the services on each node.
  std::vector<apps::app_command> commands{}; ///< Extra command-line subcommands.
  lab::workload_maker workload{}; ///< Creates the test clients for simulations.
};

/// Parses the command line, runs the chosen subcommand, and returns the exit code.
[[nodiscard]] int run(int argc, char** argv, const app& program);

} // namespace troupe::legacy
