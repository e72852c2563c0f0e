#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/inject/injected_fault.hpp"
#include "apps/lab/chaos/nemesis.hpp"
#include "apps/lab/chaos/run_chaos.hpp"
#include "apps/lab/chaos/run_folder.hpp"
#include "apps/lab/cores/cores.hpp"
#include "apps/lab/run/commands.hpp"
#include "apps/lab/world/node_world.hpp"
#include "apps/local/up.hpp"

#include <cstdlib>
#include <iosfwd>
#include <iostream>
#include <memory>
#include <ostream>
#include <utility>
#include <vector>

namespace troupe::lab {

namespace {

/// Prints a line for each: its name, the commands, its meaning.
void print_faults(std::ostream& out) {
  const auto tools = std::vector<std::pair<std::string, fault_kinds>>{
    {"chaos", chaos_faults()},
    {"inject", {apps::injectable_faults.begin(), apps::injectable_faults.end()}},
    {"sim", make_nodes_simulator().supported_faults()},
    {"cores", make_cores_simulator().fault_kinds}};
  for (const auto& fault : apps::all_faults()) {
    auto names = std::vector<std::string>{};
    for (const auto& [name, kinds] : tools)
      if (has_element(kinds, fault.kind))
        names.push_back(name);
    auto line = std::string{fault.name};
    line.resize(17, ' ');
    line += join(names, ", ");
    line.resize(44, ' ');
    out << line << fault.meaning << '\n';
  }
}

// 1 says that the cluster is wrong, not that the run could not be made.
constexpr auto exit_no_run = 2;

expected<int> run(const chaos_request& x) {
  auto request = x;
  auto program = apps::own_program();
  if (!program)
    return program.error();
  request.program = std::move(*program);
  const auto verdict = run_chaos(request, std::cout);
  return verdict ? expected<int>{static_cast<int>(*verdict)} : verdict.error();
}

} // namespace

apps::app_command
chaos_command(const std::string& program, const workload_maker& workload) {
  const auto x = std::make_shared<chaos_request>();
  x->typed_program = program;
  x->make_workload = workload;
  const auto faults = apps::app_command{
    .name = "faults",
    .about = "list all faults, and the commands that support them",
    .run = []() -> expected<int> {
      print_faults(std::cout);
      return EXIT_SUCCESS;
    }};
  auto flags = std::vector<apps::app_flag>{
    {"scenario", "FILE",
     "cluster, clients and faults [3 nodes that are killed and cut off]",
     &x->scenario_file},
    {"--seed", "N", "draws what the scenario leaves open [the scenario's]", &x->seed},
    {"--dir", "DIR",
     "directory for the files of the runs [" + default_chaos_directory() + "]",
     &x->directory},
    {"--report", "FILE", "file of the report [DIR/SCENARIO-SEED.html]", &x->report_file},
    {"--no-workload", "", "run the services of an app without its workload",
     &x->without_workload},
    {"--base-port", "PORT", "ports as of 'up' [the first that are free]", &x->base_port}};
  const auto run_scenario = apps::app_command{
    .name = "run",
    .about = "run a scenario, and judge it",
    .flags = std::move(flags),
    .run = [x] { return run(*x); },
    .failure_code = exit_no_run,
    .details
    = "Exit code: 0 when all expected properties hold, 1 when one does not, 2 when the\n"
      "run could not be made."};
  return {
    .name = "chaos",
    .about = "inject faults into a cluster of processes, and judge it",
    .commands = {faults, run_scenario}};
}

} // namespace troupe::lab
