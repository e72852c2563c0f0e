/// One chaos run: starts the nodes, lets clients and faults work, and checks the result.
#pragma once

#include "actors/base/error.hpp"
#include "apps/lab/chaos/app_load.hpp"
#include "apps/lab/chaos/client_pool.hpp"
#include "apps/lab/chaos/nemesis.hpp"
#include "apps/lab/chaos/node_processes.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/chaos/run_folder.hpp"
#include "apps/lab/chaos/run_record.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "apps/node/process_signals.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace troupe::lab {

/// The properties that a run checks itself, without a checker of histories. `alive`: a
/// node ends only because of a fault. `live`: after the faults, all nodes are one
/// cluster again, and each key can be read. `effective`: operations were acknowledged,
/// and each kind of fault in the scenario had a target; it is always checked.
/// `bounded`: at the end, no node has more descriptors or memory than the scenario
/// allows.
[[nodiscard]] const std::vector<std::string>& run_properties();

/// Used once, by one thread.
class chaos_run {
public:
  using listener = std::function<void(const std::string&)>;

  /// The reference arguments must outlive the run. `make_workload` is empty when there is
  /// no app.
  chaos_run(
    const scenario& what, std::uint64_t seed, const fault_plan& plan,
    const workload_maker& make_workload, node_processes& nodes, const run_folder& folder,
    apps::process_signals& signals, listener tell);

  /// Fails when a node cannot be started or a file cannot be written or read, and with
  /// ec::stopping after a signal.
  [[nodiscard]] expected<run_record> run();

private:
  [[nodiscard]] error start_nodes();
  [[nodiscard]] error ask_slots();
  [[nodiscard]] error strike_all(nemesis& faults);
  [[nodiscard]] error wait_for(duration length);
  [[nodiscard]] error heal(nemesis& faults);
  [[nodiscard]] error work(nemesis& faults, client_pool& clients, app_load* app);
  [[nodiscard]] error read_back(client_pool& clients);
  [[nodiscard]] error read_back(app_load& app);
  [[nodiscard]] expected<bool>
  happens_within(duration length, const std::function<bool()>& what);
  [[nodiscard]] error finish();
  [[nodiscard]] error read_masterships();
  [[nodiscard]] error check_records();

  void note_deaths(nemesis& faults);
  void note_usages();
  void check_growth();
  void check_effect();
  void add(violation x);
  void add(const std::string& property, const std::string& what) {
    add({property, what, {}, {}});
  }

  const scenario& what_;
  const fault_plan& plan_;
  const workload_maker& make_workload_;
  node_processes& world_;
  const run_folder& folder_;
  listener tell_;
  apps::process_signals& signals_;
  run_record record_;
  violations own_; // Found by this class and by the app, not by `run_checks`.
  std::uint64_t seed_;
  run_clock clock_; // Restarted when the cluster is ready.
};

} // namespace troupe::lab
