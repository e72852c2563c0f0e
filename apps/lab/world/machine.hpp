/// A simulated machine: a disk, a clock, and a node. A *life* is one run of the node's process.
/// The node can be killed or paused, and the machine can lose power or damage its disk.
/// The actors of a killed node may still run for a while, but have no effect outside.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/remote/codec.hpp"
#include "actors/sim/clock.hpp"
#include "actors/sim/disk.hpp"
#include "actors/sim/transport.hpp"
#include "apps/lab/plan/log_damage.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/world/life.hpp"
#include "apps/lab/world/replica_watch.hpp"
#include "apps/lab/world/virtual_engine.hpp"
#include "apps/node/node.hpp"
#include "storage/store/memory_store.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

/// What a machine needs from the simulator. All that it points to outlives the machines.
struct machine_environment {
  virtual_engine* engine = nullptr;
  sim::fabric* network = nullptr;
  const actors::message_codecs* codecs = nullptr;
  group_checks* groups = nullptr;           ///< Checks the replication of each shard.
  storage::memory_copies* copies = nullptr; ///< Store snapshots that replicas exchange.
  run_trace* trace = nullptr;
  /// Called when the node has exited by itself; `why` is empty after a graceful leave.
  std::function<void(const error& why)> ended;
  /// Called when the durable `identity` or `charter` of the machine may have changed.
  std::function<void()> identified;
};

enum class crash_kind { process, power }; ///< A killed process, or a power loss.

/// What a machine had on its disk at one moment.
struct disk_copy {
  explicit disk_copy(const sim::memory_disk& original) : files{original} {}

  sim::memory_disk files;
  std::map<std::string, std::shared_ptr<storage::memory_store>> stores;
};

class machine : public noncopyable {
public:
  /// `services` creates the node's services in each life.
  /// @pre `config` is valid; its ports are on the host with its node's name.
  machine(
    machine_environment environment, config_set config, apps::service_maker services,
    const sim::clock_config& clock, random_source random);

  /// @pre `stop` was called, and the engine has run until `stopped`.
  ~machine();

  /// Starts the node. @pre it does not run.
  void boot();

  /// Ends the node at once, if it runs.
  void crash(crash_kind how);

  /// Stops the process until `resume`. The clock of the machine continues.
  void pause();
  void resume();

  /// Asks the node to leave its cluster.
  void leave();

  /// Ends the node, and never starts it again.
  void stop();
  [[nodiscard]] bool stopped() const; ///< Whether all past lives have shut down.

  // These damage the disk. @pre the node is not running.

  /// Flips a bit in a random durable frame of a log. Returns false when there is none.
  bool flip_a_bit();
  /// Removes everything from the disk.
  void wipe();
  /// Destroys the end of the write-ahead log. Returns false when the log is empty.
  bool cut_log(log_cut how);
  /// Replaces the disk's content with an earlier result of `copy_disk`.
  void roll_back(const disk_copy& earlier);

  /// Copies the disk, even while the node runs, like a snapshot of a virtual machine.
  [[nodiscard]] std::shared_ptr<const disk_copy> copy_disk() const;

  /// Makes the stores durable, as a database may do at any time.
  void flush_stores();

  /// The keys that the records in all folders `lost+found` change.
  [[nodiscard]] expected<std::set<std::string>> lost_keys();

  /// Fills the disk until only `bytes` are free. `make_room` undoes that.
  void leave_free(std::uint64_t bytes) { disk_.leave_free(bytes); }
  void make_room() { disk_.make_room(); }

  /// Ends the process in the middle of a change to the disk, after `changes` other ones.
  void fail_disk_after(std::uint64_t changes) { disk_.fail_after(changes); }
  /// Cancels `fail_disk_after`. If the disk has failed already, the process still ends.
  void mend_disk() {
    if (!disk_.has_failed())
      disk_.recover();
  }
  /// Whether the disk has failed in this life. The node is still up while its actors end.
  [[nodiscard]] bool disk_failed() const { return disk_.has_failed(); }
  /// Whether a disk failure ended the last life.
  [[nodiscard]] bool ended_of_its_disk() const { return disk_had_failed_; }
  [[nodiscard]] disk_pace& pace() { return pace_; } ///< Disk latencies.
  [[nodiscard]] sim::virtual_clock& clock() { return clock_; }

  [[nodiscard]] bool up() const { return life_ != nullptr; }
  [[nodiscard]] bool paused() const { return up() && life_->gate->paused; }
  [[nodiscard]] bool damaged() const { return damaged_; } ///< By the functions above.
  /// The time of the last start or the end of the last pause.
  [[nodiscard]] duration undisturbed_since() const { return undisturbed_since_; }
  /// When the actor that holds the calls of clients was last ended.
  [[nodiscard]] duration calls_dropped_at() const { return calls_dropped_at_; }
  [[nodiscard]] bool ready() const; ///< Whether the node has joined and serves.
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] const config_set& config() const { return config_; }
  [[nodiscard]] std::uint64_t life_count() const { return life_count_; }
  /// The observer of the node's replicas; null while the node is down.
  [[nodiscard]] const replica_watch* watch() const {
    return up() ? &*life_->watch : nullptr;
  }

  /// The identity on the disk; none before the first life.
  [[nodiscard]] const std::optional<cluster::stored_identity>& identity() const {
    return identity_;
  }

  /// The charter (the cluster's founding record) on the disk.
  [[nodiscard]] std::optional<cluster::charter> charter();

  /// Ends an actor of its node, as an exception would. @pre `up()`.
  void end_actor(const std::string& name);

  /// An actor of its node, by its type; null when it does not run.
  /// @pre `up()`.
  template <class Actor>
  [[nodiscard]] Actor find() const {
    return life_->node->locator().get<Actor>();
  }

private:
  /// One process. Members use those before them.
  struct life {
    life_gate_ptr gate = std::make_shared<life_gate>();
    std::optional<life_clock> clock;
    std::optional<life_disk> disk;
    std::optional<sim::transport> transport;
    std::optional<replica_watch> watch;
    std::optional<log_sink> log;
    std::optional<apps::node> node;
    bool stopped = false;
  };

  using rows_ptr = std::shared_ptr<storage::memory_store>;

  [[nodiscard]] expected<std::shared_ptr<storage::store>>
  open_store(life& of, const std::string& directory, storage::store_number number);
  /// Returns the rows of a store. Those of a copy that another replica has sent are created
  /// from its files.
  [[nodiscard]] expected<rows_ptr>
  find_rows(life& of, const std::string& directory, storage::store_number number);
  void wait_for_store();
  [[nodiscard]] apps::node_environment node_environment(life& of);
  void end_life();
  void trace(const std::string& kind, const std::string& what);

  machine_environment in_;
  config_set config_;
  std::string name_;
  apps::service_maker services_;
  random_source random_;
  sim::memory_disk disk_;
  disk_pace pace_;
  std::map<std::string, rows_ptr> stores_; // By path.
  sim::virtual_clock clock_;
  std::optional<cluster::stored_identity> identity_;
  std::uint64_t life_count_ = 0;
  duration undisturbed_since_{};
  duration calls_dropped_at_{};
  bool damaged_ = false;
  bool disk_had_failed_ = false;
  std::unique_ptr<life> life_;
  std::vector<std::unique_ptr<life>> past_; // Some of their actors may still run.
};

/// What the probes (simulated clients and checks) share. All that it points to outlives them.
struct probe_environment {
  virtual_engine* engine = nullptr;
  const std::vector<std::unique_ptr<machine>>* machines = nullptr;
  std::function<void(const std::string& what)> violated; ///< Fails the run.

  [[nodiscard]] machine& at(std::size_t index) const { return *(*machines)[index]; }

  [[nodiscard]] machine& any_machine(random_source& random) const {
    return at(random.below(machines->size()));
  }

  /// Returns the `Actor` of a random machine, or null if it does not run there.
  template <class Actor>
  [[nodiscard]] Actor any_actor(random_source& random) const {
    const auto& chosen = any_machine(random);
    return chosen.up() ? chosen.find<Actor>() : Actor{};
  }
};

} // namespace troupe::lab
