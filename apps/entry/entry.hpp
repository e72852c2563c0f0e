/// The body of `main` for programs built on troupe. Adds troupe's sub-commands, such as `node`.
#pragma once

#include "apps/base/app_command.hpp"
#include "apps/lab/plan/workload.hpp"
#include "apps/node/service_environment.hpp"

#include <string>
#include <vector>

namespace troupe::apps {

/// A program that is built on troupe.
struct app {
  std::string name; ///< As users type it.

  /// Creates the services that each node of this program provides. Empty: none.
  service_maker services{};

  /// Additional sub-commands. One with the name of a command of troupe replaces it.
  std::vector<app_command> commands{};

  /// Creates the test load and its checks for the fault-testing commands `sim` and `chaos`. Empty:
  /// troupe's own load. The app's services run in both cases.
  lab::workload_maker workload{};

  /// For a program without services: an app that only `sim` runs, in the seeds that focus on one of
  /// its `features`. It tests what troupe does for apps.
  struct {
    std::vector<std::string> features{};
    service_maker services{};
    lab::workload_maker workload{};
  } test_app{};
};

/// Runs the command that the arguments name. Errors go to stderr. Returns the exit code:
/// 0 for success, 1 for a failure, 2 when the command line or the config is wrong. The
/// app's own commands choose their exit codes.
/// @pre called once, from the main thread, before other threads are started.
[[nodiscard]] int run(int argc, char** argv, const app& app);

} // namespace troupe::apps
