/// `troupe chaos run`, a Jepsen-style test: starts local nodes, runs clients during the faults of a
/// scenario (a TOML file), and checks the consistency of what the clients saw.
#pragma once

#include "apps/lab/plan/workload.hpp"

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

namespace troupe::lab {

struct chaos_request {
  std::string scenario_file;           ///< Empty: the built-in scenario.
  std::optional<std::uint64_t> seed{}; ///< None: the scenario's.
  std::string directory;               ///< For the run's files. Empty: a temporary one.
  std::string report_file;             ///< Empty: in the directory, by name and seed.
  std::optional<std::uint16_t> base_port{}; ///< None: the first that are free.
  std::string program;                      ///< The executable of the nodes.
  workload_maker make_workload{};           ///< The app's load; empty: it has none.
  bool without_workload = false;            ///< Ignore `make_workload`.
  std::string typed_program{};              ///< `program`, as its user has named it.
};

/// The values are exit codes. A run that could not be made has 2.
enum class chaos_verdict : int { passed = 0, violated = 1 };

/// The properties that a scenario may name: those of the checkers and of the run itself.
[[nodiscard]] std::vector<std::string> known_properties();

/// Runs the scenario, prints events and verdict to `out`, and writes the report. The
/// folder of a run is removed when it has passed, and else kept and named.
///
/// Fails with ec::invalid_config or ec::not_found for the scenario, ec::in_use for the
/// directory or the ports, ec::system when a file cannot be written, and ec::stopping
/// when a signal ended the run. No node runs then.
/// @pre this process has a single thread, which has not blocked SIGINT, SIGTERM or SIGHUP.
[[nodiscard]] expected<chaos_verdict>
run_chaos(const chaos_request& request, std::ostream& out);

} // namespace troupe::lab
