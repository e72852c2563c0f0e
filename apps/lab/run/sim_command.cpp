#include "actors/base/config.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/lab/chaos/run_chaos.hpp"
#include "apps/lab/cores/cores.hpp"
#include "apps/lab/plan/sim_options.hpp"
#include "apps/lab/run/commands.hpp"
#include "apps/lab/run/run_sim.hpp"
#include "apps/lab/world/focus_plan.hpp"
#include "apps/lab/world/node_world.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <optional>
#include <thread>

namespace troupe::lab {

namespace {

error refused(std::string what) { return fail(ec::invalid_argument, std::move(what)); }

/// What the flags say. Which faults there are depends on the simulator, so their names are
/// read last.
struct sim_flags {
  std::optional<std::uint64_t> seed;
  std::optional<seed_range> seeds;
  std::optional<std::string> faults;
  std::optional<std::string> focus;
  std::optional<std::set<std::size_t>> kept;
  std::string scenario_file;
  std::optional<std::size_t> job_count;
  sim_options options; ///< All others.
};

/// Reads a number from 1 to `max`.
apps::flag_target count(std::optional<std::size_t>& into, std::size_t max) {
  return {[&into, max](const std::string& text) {
    const auto number = read_number(text, max);
    if (!number || *number == 0)
      return refused("'" + text + "' is no number from 1 to " + std::to_string(max));
    into = static_cast<std::size_t>(*number);
    return error{};
  }};
}

/// Reads a value with `parse`.
template <class T, class Parse>
apps::flag_target parsed(T& into, Parse parse) {
  return {[&into, parse](const std::string& text) {
    auto value = parse(text);
    if (!value)
      return value.error();
    into = std::move(*value);
    return error{};
  }};
}

/// The scenario may name properties of chaos runs. A simulator always checks all its own.
/// Flags win over what the scenario says.
error take_scenario(const sim_flags& x, const fault_kinds& supported, sim_options& into) {
  if (x.scenario_file.empty())
    return {};
  if (into.cores_only)
    return refused("--scenario needs whole nodes; omit --cores-only");
  if (x.faults)
    return refused("--scenario and --faults exclude each other");
  auto found = read_scenario(x.scenario_file, {supported, known_properties()});
  if (!found)
    return refused("--scenario: " + sentence_of(found.error()));
  if (found->cluster.ack != storage::ack_mode::quorum)
    return refused(
      x.scenario_file + ": ack must be \"quorum\", the only mode that sim checks");
  into.seeds = {found->seed, found->seed};
  const auto given = into.request;
  into.request = request_of(*found, found->seed);
  const auto prefer = [](const auto& flag, auto& value) {
    if (flag)
      value = flag;
  };
  prefer(given.node_count, into.request.node_count);
  prefer(given.shard_count, into.request.shard_count);
  prefer(given.replica_count, into.request.replica_count);
  prefer(given.client_count, into.request.client_count);
  into.request.until = given.until;
  into.scenario_file = x.scenario_file;
  into.scenario = std::move(*found);
  return {};
}

/// When flags change the sizes of the scenario, the targets of its faults must still
/// exist.
error check_targets(const sim_options& x) {
  if (!x.scenario)
    return {};
  auto cluster = x.scenario->cluster;
  const auto take = [](const std::optional<std::size_t>& count, std::uint32_t& into) {
    into = count ? static_cast<std::uint32_t>(*count) : into;
  };
  take(x.request.node_count, cluster.node_count);
  take(x.request.shard_count, cluster.shard_count);
  for (const auto& [target, line] : x.scenario->target_lines)
    if (!is_target(target, cluster))
      return refused(
        x.scenario_file + ":" + std::to_string(line) + ": there is no " + target
        + " in a cluster of " + std::to_string(cluster.node_count) + " nodes with "
        + std::to_string(cluster.shard_count)
        + " shards; give larger --nodes and --shards, or none");
  return {};
}

error take_seeds(const sim_flags& x, sim_options& into) {
  if (x.seed && x.seeds)
    return refused("--seed and --seeds exclude each other");
  if (x.seed)
    into.seeds = {*x.seed, *x.seed};
  if (x.seeds)
    into.seeds = *x.seeds;
  return {};
}

error take_faults(const sim_flags& x, const simulator& what, sim_options& into) {
  into.faults = x.faults.value_or("all");
  auto wanted = parse_faults(
    into.faults, into.faults == "all" ? what.fault_kinds : what.supported_faults());
  if (!wanted)
    return refused("--faults: " + sentence_of(wanted.error()));
  if (!into.scenario)
    into.request.fault_kinds = std::move(*wanted);
  into.request.kept = x.kept;
  return {};
}

error take_focus(const sim_flags& x, const simulator& what, sim_options& into) {
  // A run without a focus plans no buggify, so it would have no fault at all.
  const auto needs_focus
    = !into.scenario && into.request.fault_kinds == fault_kinds{fault_kind::buggify};
  if (!x.focus) {
    if (!into.scenario) // It has its own plan.
      into.rotation = what.rotation;
    if (needs_focus)
      std::erase(into.rotation, no_focus_name);
    return {};
  }
  if (needs_focus && *x.focus == no_focus_name)
    return refused("the fault buggify needs a focus; omit --focus none");
  if (into.cores_only && *x.focus != no_focus_name)
    return refused("--focus needs whole nodes; omit --cores-only");
  auto known = what.rotation;
  known.insert(known.end(), what.further_features.begin(), what.further_features.end());
  auto wanted = parse_focus(*x.focus, known);
  if (!wanted)
    return refused(
      "--focus: " + sentence_of(wanted.error())
      + (into.without_workload ? "; --no-workload leaves out the app's features" : ""));
  if (
    has_element(*wanted, sick_focus_name) && !into.scenario
    && lasting_faults_among(into.request.fault_kinds).empty())
    return refused(
      "the focus sick needs one of these --faults: "
      + join(names_of(lasting_faults_among(what.fault_kinds)), ", "));
  into.request.focus = std::move(*wanted);
  return {};
}

error check_together(const sim_options& x) {
  const auto& sizes = x.request;
  if (x.cores_only && sizes.node_count && sizes.replica_count)
    return refused("--nodes and --replicas are the same with --cores-only: give one");
  if (x.cores_only && sizes.shard_count)
    return refused("--cores-only simulates one shard; omit --shards");
  const auto many = x.seeds.first != x.seeds.last;
  if (many && !x.trace_file.empty())
    return refused("--trace is for a single --seed");
  if (x.twice && !x.trace_file.empty())
    return refused("--trace and --twice exclude each other: a trace is of one run");
  if (many && x.shrink)
    return refused("--shrink is for a single --seed");
  return {};
}

expected<sim_options> options_of(
  const sim_flags& x, const std::optional<duration>& length, const simulator& what) {
  const auto supported = what.supported_faults();
  auto result = x.options;
  result.job_count
    = x.job_count.value_or(std::max(1U, std::thread::hardware_concurrency()));
  if (auto failure = take_scenario(x, supported, result))
    return failure;
  if (length)
    result.request.length = *length;
  if (
    auto failure = first_error(
      {take_seeds(x, result), check_targets(result), take_faults(x, what, result),
       take_focus(x, what, result), check_together(result)}))
    return failure;
  return result;
}

} // namespace

apps::app_command sim_command(
  const std::string& program, const apps::service_maker& services,
  const workload_maker& workload, const std::vector<std::string>& features) {
  struct state {
    sim_flags flags;
    std::optional<duration> length;
  };
  const auto x = std::make_shared<state>();
  auto& flags = x->flags;
  auto& options = flags.options;
  auto& sizes = options.request;
  return {
    .name = "sim",
    .about = "run a cluster in virtual time, with faults",
    .flags
    = {{"--seed", "N", "the run to make [1]", &flags.seed},
       {"--seeds", "A..B", "runs to make, A and B included",
        parsed(flags.seeds, parse_seeds)},
       {"--nodes", "N", "number of nodes [drawn]", count(sizes.node_count, 1'000)},
       {"--shards", "N", "shards of the data [drawn]", count(sizes.shard_count, 1'024)},
       {"--replicas", "N", "copies of each shard [drawn]", count(sizes.replica_count, 9)},
       {"--clients", "N", "number of clients [drawn]", count(sizes.client_count, 1'000)},
       {"--seconds", "S", "virtual time with faults, before they heal [20]",
        parsed(x->length, parse_seconds)},
       {"--faults", "LIST",
        "faults that seeds draw from, as kill,pause; all, or none [all]", &flags.faults},
       {"--focus", "LIST", "one or two features to use densely, or none [in turn]", &flags.focus},
       {"--keep-faults", "LIST",
        "numbers of the planned faults that strike; the others do not",
        parsed(flags.kept, parse_kept)},
       {"--scenario", "FILE", "a scenario's cluster and faults; other flags override it",
        &flags.scenario_file},
       {"--trace", "FILE", "write every event of the run to this file",
        &options.trace_file},
       {"--until", "S", "virtual time to stop at, without a verdict",
        parsed(sizes.until, parse_seconds)},
       {"--jobs", "N", "seeds that run at the same time [processors]",
        count(flags.job_count, 1'000)},
       {"--json", "", "print a line of JSON for each seed", &options.json},
       {"--marks", "", "list how many seeds have reached each rare path", &options.lists_marks},
       {"--cores-only", "", "simulate only the replicas of one shard, without nodes",
        &options.cores_only},
       {"--no-workload", "", "run the services of an app without its workload",
        &options.without_workload},
       {"--twice", "", "run each seed twice; fail when the two runs differ",
        &options.twice},
       {"--shrink", "", "search for the shortest run that fails in the same way",
        &options.shrink}},
    .run = [x, program, services, workload, features]() -> expected<int> {
      auto app = simulated_app{services, workload, features};
      if (x->flags.options.without_workload) {
        app.make_workload = {};
        app.features.clear(); // Only the workload uses them.
      }
      const auto simulator = x->flags.options.cores_only
                               ? make_cores_simulator()
                               : make_nodes_simulator(std::move(app));
      const auto wanted = options_of(x->flags, x->length, simulator);
      return wanted ? run_sim(program, simulator, *wanted, std::cout, std::cerr)
                    : wanted.error();
    },
    .details
    = "The same seed and flags always give the same run, with the same trace.\n"
      "Exit code: 0 when all runs pass, 1 when one fails, 2 for a wrong flag."};
}

} // namespace troupe::lab
