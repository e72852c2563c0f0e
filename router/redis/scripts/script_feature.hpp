/// The Redis port's plug-in for Lua scripts: finds the text for EVAL and EVALSHA, and passes SCRIPT
/// on to the `script_manager`, which stores scripts for all nodes. The node component
/// `redis-scripts` publishes the plug-in in the node's service locator.
#pragma once

#include "router/redis/commands/port_feature.hpp"

#include <functional>
#include <utility>

namespace troupe::actors {
struct actor_context;
} // namespace troupe::actors

namespace troupe::router::redis {

class script_cache;

class script_feature final : public port_feature {
public:
  /// Hands a task to the `script_manager`. Must be thread-safe.
  using manager_function = std::function<void(port_task, task_done)>;

  /// The workers of `node`, which may be null, compile large scripts.
  /// @pre `cache` and `node` outlive it.
  script_feature(
    script_cache* cache, manager_function manager,
    const actors::actor_context* node = nullptr)
      : cache_{cache}, manager_{std::move(manager)}, node_{node} {}

  [[nodiscard]] bool serves(const command_spec& spec) const override;
  void run(port_task task, task_done done) override;

  /// Attaches the script to `x`; `texts` owns the bytes. For a new script of EVAL, the result asks
  /// for a `run` that stores it, but the script runs even if that fails. May be called repeatedly.
  /// @pre only this function has added to `texts`, and for the same client.
  [[nodiscard]] preparation prepare(
    data_command& x, const port_client& client,
    std::forward_list<std::string>& texts) override;

private:
  script_cache* cache_;
  manager_function manager_;
  const actors::actor_context* node_;
};

} // namespace troupe::router::redis
