/// A simulated cluster of whole nodes in virtual time, for tests that script their own faults. For
/// random faults drawn from a seed, see `node_world.hpp`.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/sim/transport.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/replica_watch.hpp"
#include "apps/lab/world/virtual_engine.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

struct node_cluster_options {
  std::uint64_t seed = 1;
  std::size_t node_count = 3;
  /// Returns the services of the node `index`. Called at each start of that node.
  std::function<std::vector<router::service_definition>(
    std::size_t index, const apps::service_environment& node)>
    services{};
  std::function<void(config_set&)> configure{}; ///< Adjusts each node's settings.
  /// Called to fail the test: a node has exited by itself, or is not ready in time, or replicas
  /// contradict each other. Must be set. `start_again` allows one minute, and `leave` two.
  std::function<void(const std::string& what)> failed{};
};

class node_cluster : public noncopyable {
public:
  explicit node_cluster(const node_cluster_options& options);

  /// Ends all nodes.
  ~node_cluster();

  /// Starts all nodes, and runs until each is ready.
  void start();

  /// Runs until `done`. Returns false after `limit` of virtual time.
  bool run_until(duration limit, const std::function<bool()>& done);
  void run_for(duration length) {
    run_until(length, [] { return false; });
  }

  /// Lets the node leave, and waits until its process has ended. Returns how long it took.
  duration leave(std::size_t index);

  /// Starts the node again, and waits until it is ready. @pre it does not run.
  void start_again(std::size_t index);

  [[nodiscard]] machine& at(std::size_t index) { return *machines_[index]; }
  [[nodiscard]] std::size_t size() const { return machines_.size(); }
  [[nodiscard]] virtual_engine& engine() { return engine_; }
  [[nodiscard]] sim::fabric& network() { return network_; }
  [[nodiscard]] const actors::message_codecs& codecs() const { return codecs_; }

  /// The host:port of the node's node-to-node port.
  [[nodiscard]] static std::string address_of(std::size_t index);

private:
  [[nodiscard]] config_set config_of(std::size_t index) const;

  node_cluster_options options_;
  random_source random_;
  run_trace trace_;
  actors::message_codecs codecs_;
  virtual_engine engine_;
  sim::fabric network_;
  group_checks groups_;
  storage::memory_copies copies_;
  std::vector<std::unique_ptr<machine>> machines_;
};

} // namespace troupe::lab
