/// The deterministic simulation of a cluster: runs the production code of whole nodes in virtual
/// time over a simulated network, disks and clocks, with clients, faults and checks (probes).
/// A run uses one seed and one thread, and has two phases. In the first, faults strike,
/// and replicas are checked after each event. Then all faults end. The cluster must
/// recover, agree on its members and services, and have lost nothing.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "apps/lab/plan/simulation.hpp"
#include "apps/lab/world/agreement_check.hpp"
#include "apps/lab/world/backup_probe.hpp"
#include "apps/lab/world/call_probe.hpp"
#include "apps/lab/world/cut_probe.hpp"
#include "apps/lab/world/expiry_probe.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/pipeline_probe.hpp"
#include "apps/lab/world/progress_probe.hpp"
#include "apps/lab/world/queue_probe.hpp"
#include "apps/lab/world/receiver_faults.hpp"
#include "apps/lab/world/reference_probe.hpp"
#include "apps/lab/world/renewal_probe.hpp"
#include "apps/lab/world/replay_probe.hpp"
#include "apps/lab/world/replica_watch.hpp"
#include "apps/lab/world/session_probe.hpp"
#include "apps/lab/world/sight_probe.hpp"
#include "apps/lab/world/view_probe.hpp"
#include "apps/lab/world/virtual_engine.hpp"
#include "apps/lab/world/world_clients.hpp"
#include "apps/lab/world/world_nemesis.hpp"
#include "apps/lab/world/world_options.hpp"
#include "apps/lab/world/world_stage.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace troupe::lab {

/// What an app (a user's program that links troupe) adds to the simulation. Both may be empty.
struct simulated_app {
  apps::service_maker services{}; ///< Each node provides them.
  workload_maker make_workload{}; ///< Creates the app's own clients and checks.

  /// Features for `--focus`. If there are any, only runs that focus on one of them have the app.
  std::vector<std::string> features{};
};

class node_world : public noncopyable {
public:
  explicit node_world(const sim_request& request, simulated_app app = {});

  /// Ends all nodes.
  ~node_world();

  [[nodiscard]] sim_result run(); ///< Runs both phases, and reports any violations.

private:
  [[nodiscard]] config_set config_of(std::size_t index) const;
  [[nodiscard]] probe_environment for_probes();
  [[nodiscard]] std::optional<restore_trouble> trouble_for_restore();
  [[nodiscard]] receiver_faults::environment for_receivers();
  void make_machines();
  [[nodiscard]] apps::service_maker services_of(std::size_t index);
  void boot_all();
  void start_clients();
  void compare_sessions();
  [[nodiscard]] duration faults_end() const;
  void check_progress();
  void on_end(std::size_t index, const error& why);
  void violated(const std::string& what);
  [[nodiscard]] bool has_app_failed() const { return workload_ && workload_->failed(); }
  [[nodiscard]] duration extra_time() const {
    return workload_ ? workload_->extra_time() : duration{};
  }

  /// Runs until `end` or `done`. Returns false as soon as a property is violated.
  template <class Done>
  bool run_until(duration end, Done done);

  // The second phase. Each returns whether the run can continue.
  bool must_be_ready(duration lasting = {});
  bool must_write();
  bool must_complete_work();
  bool must_survive_hidden_damage();
  bool must_rest();
  bool must_agree();
  bool must_serve();
  bool must_please_app();
  void judge_histories();
  void restore_backup();
  [[nodiscard]] sim_result summary();

  /// Checks that all charters (founding records) on the disks, now and earlier, name one cluster.
  void note_charter_of(machine& x);
  [[nodiscard]] std::string describe() const;

  sim_request request_;
  simulated_app app_;
  random_source random_;
  world_options options_;
  run_trace trace_;
  std::vector<std::string> violations_;
  actors::message_codecs codecs_;
  virtual_engine engine_;
  sim::fabric network_;
  group_checks groups_;
  storage::memory_copies copies_;
  std::vector<std::unique_ptr<machine>> machines_;
  mark_faults marks_;
  view_probe views_;
  backup_probe backups_;
  cut_probe cuts_;
  world_nemesis nemesis_;
  receiver_faults receivers_;
  world_clients clients_;
  call_probe calls_;
  catalog_probe catalog_;
  agreement_check agreement_;
  sight_probe sights_;
  reference_probe references_;
  world_stage stage_;
  session_probe user_;
  replay_probe replays_;
  expiry_probe expiries_;
  renewal_probe renewals_;
  pipeline_probe pipelines_;
  queue_probe queues_;
  progress_probe progress_;
  progress_verdict progress_found_;
  std::unique_ptr<workload> workload_; // Null when the app has none.
  std::size_t service_count_ = 0;      // Each node has its own.
  std::set<cluster_id> founded_;       // The clusters of all charters so far.
  std::map<std::string, std::uint64_t> counters_;
  bool stopping_ = false;
};

/// Returns the simulator that runs a `node_world` with `app` for each seed.
[[nodiscard]] simulator make_nodes_simulator(simulated_app app = {});

} // namespace troupe::lab
