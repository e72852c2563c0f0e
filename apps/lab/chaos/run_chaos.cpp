#include "apps/lab/chaos/run_chaos.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/chaos/chaos_run.hpp"
#include "apps/lab/chaos/default_scenario.hpp"
#include "apps/lab/chaos/html_report.hpp"
#include "apps/lab/chaos/run_folder.hpp"
#include "apps/lab/chaos/text_report.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/node/process_signals.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

apps::cluster_options
options_of(const scenario& what, const fault_plan& plan, const chaos_request& request) {
  auto result = apps::cluster_options{};
  result.node_count = what.cluster.node_count;
  result.shard_count = what.cluster.shard_count;
  result.replica_count = what.cluster.replica_count;
  result.ack = what.cluster.ack;
  result.program = request.program;
  result.base_port = request.base_port.value_or(result.base_port);
  // Without need, links do not go through the injector, as in production.
  result.allow_inject = std::ranges::any_of(plan, [](const planned_fault& x) {
    const auto ordered = ordered_faults();
    return has_element(ordered, x.kind);
  });
  return result;
}

/// Fails before anything is begun when the report could not be written at its end.
error check_writable(const std::string& path) {
  auto problem = std::error_code{};
  const auto was_there = std::filesystem::exists(path, problem);
  if (std::ofstream{path, std::ios::app}) {
    if (!was_there)
      std::filesystem::remove(path, problem);
    return {};
  }
  return fail(
    ec::invalid_argument,
    "cannot write the report " + path + "; name another file with --report");
}

void print_plan(const fault_plan& plan, std::ostream& out) {
  out << (plan.empty() ? "no faults are planned\n" : "planned:\n");
  for (const auto& fault : plan)
    out << "  " << to_string(fault) << '\n';
  out.flush();
}

error write_report(const std::string& path, const run_record& record) {
  auto file = std::ofstream{path, std::ios::binary};
  file << report_page(record);
  file.flush();
  return file ? error{} : fail(ec::system, "cannot write the report " + path);
}

expected<scenario> scenario_of(const chaos_request& x) {
  const auto words = scenario_words{chaos_faults(), known_properties()};
  return x.scenario_file.empty()
           ? parse_scenario(default_scenario, default_scenario_name, words)
           : read_scenario(x.scenario_file, words);
}

std::string repeat_line(const chaos_request& x, std::uint64_t seed) {
  return fmt::format(
    "{} chaos run{} --seed {}{}", shell_quoted(x.typed_program),
    x.scenario_file.empty() ? "" : " " + shell_quoted(x.scenario_file), seed,
    x.without_workload ? " --no-workload" : "");
}

/// Writes the report, and removes the folder of a run that has passed. The verdict is
/// told whatever cannot be written; but a run without its report has not passed.
expected<chaos_verdict> conclude(
  const run_record& record, const run_folder& folder, const std::string& report,
  const std::string& repeat, std::ostream& out) {
  auto failure = write_report(report, record);
  out << (failure ? sentence_of(failure) : "the report is " + report) << '\n';
  const auto passed = record.checks.found.empty();
  if (passed && !failure)
    failure = folder.remove();
  else
    out << "logs, histories and data are in " << folder.path() << '\n';
  if (!passed)
    out << "the same faults, but not the same timing: " << repeat << '\n';
  print_report(record, out);
  if (!passed)
    return chaos_verdict::violated;
  if (failure)
    return failure;
  return chaos_verdict::passed;
}

} // namespace

std::vector<std::string> known_properties() {
  auto result = checked_properties();
  const auto& own = run_properties();
  result.insert(result.end(), own.begin(), own.end());
  return result;
}

expected<chaos_verdict> run_chaos(const chaos_request& request, std::ostream& out) {
  const auto what = scenario_of(request);
  if (!what)
    return what.error();
  const auto seed = request.seed.value_or(what->seed);
  const auto plan = plan_of(*what, seed);
  if (!request.report_file.empty())
    if (auto failure = check_writable(request.report_file))
      return failure;
  const auto folder = run_folder::make(
    request.directory.empty() ? default_chaos_directory() : request.directory, what->name,
    seed);
  if (!folder)
    return folder.error();
  const auto report
    = request.report_file.empty() ? folder->path() + ".html" : request.report_file;
  out << what->name << " seed " << seed << '\n';
  print_plan(plan, out);
  auto signals = apps::process_signals{}; // Before there are threads.
  auto failure = first_error({check_writable(report), signals.trouble()});
  auto nodes = node_processes::make(
    folder->cluster(), options_of(*what, plan, request), request.base_port.has_value());
  if (!failure && !nodes)
    failure = nodes.error();
  if (failure) {
    static_cast<void>(folder->remove()); // There is nothing in it yet.
    return failure;
  }
  const auto tell = [&out](const std::string& line) { out << line << std::endl; };
  const auto load = request.without_workload ? workload_maker{} : request.make_workload;
  const auto record
    = chaos_run{*what, seed, plan, load, **nodes, *folder, signals, tell}.run();
  if (record)
    return conclude(*record, *folder, report, repeat_line(request, seed), out);
  out << "logs, histories and data are in " << folder->path() << '\n';
  return record.error();
}

} // namespace troupe::lab
