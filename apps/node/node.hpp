/// A node (one server of the cluster): all its components, called parts, under one supervisor.
/// The same code runs in production (`run_node.hpp`) and in the simulator; only the
/// environment differs. `supervision.hpp` says what happens when an actor ends.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/log.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/engine/directory.hpp"
#include "actors/engine/home.hpp"
#include "actors/engine/node_clock.hpp"
#include "actors/parts/part.hpp"
#include "actors/remote/codec.hpp"
#include "actors/remote/transport.hpp"
#include "apps/inject/parts.hpp"
#include "apps/node/messages.hpp"
#include "apps/node/parts.hpp"
#include "apps/node/service_environment.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "storage/clocks/guarded_clock.hpp"
#include "storage/shards/parts.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include <caf/actor_system.hpp>

namespace troupe::actors {
class port_budget;
} // namespace troupe::actors

namespace troupe::storage {
class ballast;
} // namespace troupe::storage

namespace troupe::apps {

/// What a node needs to run. Must outlive the node.
struct node_environment {
  caf::actor_system* engine = nullptr;
  actors::node_clock* clock = nullptr;
  actors::transport* transport = nullptr;
  const actors::message_codecs* codecs = nullptr;
  troupe::disk* disk = nullptr;
  storage::shards_tools shards{}; ///< Opens the stores of shard replicas.
  log_sink* log = nullptr;
  std::uint64_t seed = 0; ///< For all random numbers of the node.
  std::uint64_t pid = 0;
  actors::event_loops* loops = nullptr;  ///< Null in simulations.
  actors::workers* workers = nullptr;    ///< Null in simulations.
  std::optional<fault_seams> faults{};   ///< Hooks for fault injection, if allowed.
  cluster::tls_keys* keys = nullptr;     ///< Null: no authentication.
  actors::port_budget* budget = nullptr; ///< Client limits. Null in simulations.
  storage::ballast* ballast = nullptr;   ///< Spare disk space. Null in simulations.
  /// Some or all of `node_parts()`, in start order.
  const std::vector<parts::part>* part_list = &node_parts();
  /// Called on any thread when `node::phase` or `node::is_listening` has changed.
  std::function<void()> changed = [] {};
};

/// Registers the codecs of all parts, so that their messages can be sent to other nodes.
void register_all_codecs(actors::message_codecs& codecs);

/// Call `open_ports`, `start`, optionally `leave`, then `stop` and `forget`.
class node : public noncopyable {
public:
  /// `services` creates the node's services after it has joined; empty: no services. `ended` is
  /// called once, on any thread: without an error after a leave, otherwise with the reason.
  /// @pre `validate(config)` returns none.
  node(
    node_environment environment, config_set config, cluster::stored_identity identity,
    service_maker services, std::function<void(const error&)> ended);

  /// Opens the ports for outside clients. Real processes call this before `start`.
  [[nodiscard]] error open_ports();

  void start(); ///< Starts the actors, which create or join the cluster.

  /// Makes the node leave its cluster; then `ended` is called. May be called from any
  /// thread after `start`, even before the node's actors are running.
  void leave();

  /// Closes the ports and ends all actors of the node, without leaving the cluster. Calls
  /// `on_stopped` when the supervisor has ended.
  void stop(std::function<void()> on_stopped);

  /// Releases the handles of the node's actors, which must not outlive the engine. Call it after
  /// `stop` and before the engine is destroyed. The node must outlive the engine's actors.
  void forget();

  /// The current phase. Safe from any thread.
  [[nodiscard]] node_phase phase() const { return phase_; }

  /// Whether the node-to-node port, which opens last, is open. Safe from any thread.
  [[nodiscard]] bool is_listening() const { return is_listening_; }

  [[nodiscard]] metrics_registry& metrics() { return metrics_; }

  /// Contains the handles of the node's actors, by type.
  [[nodiscard]] const parts::locator& locator() const { return locator_; }

private:
  struct kept_object {
    std::shared_ptr<void> object;
    std::function<void()> release;
  };

  void publish_info(service_maker services);
  void refuse(const error& why);
  void end(const error& why);
  void heal();
  void enter(node_phase phase);
  void drain_ports(duration within, const std::function<void()>& done);
  [[nodiscard]] parts::environment& environment_of(std::string_view part);
  [[nodiscard]] std::vector<actors::child_spec> children_of(parts::part_stage stage);
  [[nodiscard]] std::vector<actors::child_spec> first_children();
  [[nodiscard]] expected<actors::child_handle> start_lifecycle();
  [[nodiscard]] expected<actors::child_handle> start_admin();

  node_environment in_;
  clocks::guarded_clock clock_{in_.clock};
  const config_set config_;
  cluster::stored_identity identity_;
  std::function<void(const error&)> ended_;
  std::mutex refusal_mutex_;
  error refusal_; // Why this program cannot run in this cluster.
  metrics_registry metrics_;
  std::atomic<node_phase> phase_ = node_phase::founding;
  std::atomic<bool> is_listening_ = false;
  std::atomic<bool> leaving_ = false;
  actors::directory directory_;
  parts::locator locator_;
  std::vector<kept_object> kept_;
  std::deque<parts::environment> environments_; // In the order of the parts.
  std::vector<std::unique_ptr<parts::port>> ports_;
  actors::supervisor_actor root_; // Only for the thread that starts and stops the node.
};

} // namespace troupe::apps
