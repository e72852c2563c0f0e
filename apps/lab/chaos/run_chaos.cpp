#include "apps/lab/chaos/run_chaos.hpp"

#include "actors/base/containers.hpp"
#include "apps/lab/chaos/app_load.hpp"
#include "apps/lab/chaos/client_pool.hpp"
#include "apps/lab/chaos/nemesis.hpp"
#include "apps/lab/chaos/node_client.hpp"
#include "apps/lab/chaos/node_processes.hpp"
#include "apps/lab/chaos/report.hpp"
#include "apps/lab/chaos/run_clock.hpp"
#include "apps/lab/chaos/run_folder.hpp"
#include "apps/lab/chaos/run_record.hpp"
#include "apps/lab/chaos/watcher.hpp"
#include "apps/lab/check/history_file.hpp"
#include "apps/lab/check/lost_records.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/scenario.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/node/masterships.hpp"
#include "apps/node/process_signals.hpp"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::lab {

namespace {

// The scenario of `chaos run` without a file.

constexpr auto default_scenario_name = "default";

/// A master dies, another one is cut off, and then all nodes die.
constexpr auto default_scenario = std::string_view{R"(
[cluster]
nodes = 3
shards = 2
replicas = 3

[clients]
count = 1
keys = 2

[run]
seconds = 10

[[fault]]
at = "2 s"
kind = "kill"
target = "master:1"
for = "2 s"

[[fault]]
at = "5 s"
kind = "isolate"
target = "master:2"
for = "2 s"

[[fault]]
at = "8 s"
kind = "kill_all"
for = "500 ms"
)"};

/// One chaos run: starts the nodes, lets clients and faults work, and checks the result.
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
  void check_progress();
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
  std::vector<alert_sighting> alerts_;
  violations own_; // Found by this class and by the app, not by `run_checks`.
  std::uint64_t seed_;
  run_clock clock_; // Restarted when the cluster is ready.
};

using namespace std::chrono_literals;

constexpr auto ready_deadline = 60s;
constexpr auto heal_deadline = 30s;
constexpr auto read_deadline = 15s; // Applies to each key.
constexpr auto settle = 2s;         // With load, after the last fault.
constexpr auto rest_deadline = 60s; // For the app to end all its calls.
constexpr auto check_deadline = 60s;
constexpr auto tick = 100ms;

constexpr auto app_notes = "/app.txt"; // Beside the histories.

constexpr auto alive = "alive";
constexpr auto live = "live";
constexpr auto effective = "effective";
constexpr auto bounded = "bounded";

std::string plural(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string describe(const scenario_cluster& x) {
  return plural(x.node_count, "node") + ", " + plural(x.shard_count, "shard") + ", "
         + plural(x.replica_count, "replica") + ", ack " + storage::to_string(x.ack);
}

/// The properties that a run checks itself, without a checker of histories. `alive`: a
/// node ends only because of a fault. `live`: after the faults, all nodes are one
/// cluster again, and each key can be read. `effective`: operations were acknowledged,
/// and each kind of fault in the scenario had a target; it is always checked.
/// `bounded`: at the end, no node has more descriptors or memory than the scenario
/// allows.
const std::vector<std::string>& run_properties() {
  static const auto result = std::vector<std::string>{alive, live, effective, bounded};
  return result;
}

chaos_run::chaos_run(
  const scenario& what, std::uint64_t seed, const fault_plan& plan,
  const workload_maker& make_workload, node_processes& nodes, const run_folder& folder,
  apps::process_signals& signals, listener tell)
    : what_{what}, plan_{plan}, make_workload_{make_workload}, world_{nodes},
      folder_{folder}, tell_{std::move(tell)}, signals_{signals}, seed_{seed} {
  record_.scenario = what.name;
  record_.seed = seed;
  record_.cluster = describe(what.cluster);
  for (const auto& node : nodes.nodes())
    record_.nodes.push_back(node.name);
  for (const auto& name : record_.nodes)
    record_.usages.push_back({name, {}, {}, {}});
}

expected<run_record> chaos_run::run() {
  if (auto failure = start_nodes())
    return failure;
  if (auto failure = ask_slots())
    return failure;
  clock_ = {};
  auto faults = nemesis{world_, clock_, plan_, tell_};
  auto clients = client_pool{
    {world_.nodes(), what_.clients, seed_, folder_.histories(), clock_,
     what_.progress.has_value()}};
  auto observers = watcher{world_.nodes(), clock_, what_.progress.has_value()};
  auto app = std::optional<app_load>{};
  if (make_workload_)
    app.emplace(
      make_workload_, world_.nodes(), random_source{seed_}, clock_,
      folder_.histories() + app_notes);
  auto failure = work(faults, clients, app ? &*app : nullptr);
  app.reset();
  note_usages();
  record_.strikes = faults.strikes();
  record_.members = observers.stop();
  alerts_ = observers.alerts();
  record_.ended = clock_.now();
  if (!failure)
    failure = finish();
  if (failure)
    return failure;
  return std::move(record_);
}

error chaos_run::start_nodes() {
  for (std::size_t i = 0; i < world_.nodes().size(); ++i)
    if (auto failure = world_.start(i))
      return failure;
  if (auto failure = world_.wait_ready(ready_deadline))
    return failure;
  note_usages();
  tell_("started: " + record_.cluster);
  return {};
}

error chaos_run::ask_slots() {
  const auto all = ask_shards(world_.nodes());
  if (!all)
    return all.error();
  for (const auto& x : *all)
    record_.slots[x.number] = x.slots;
  return {};
}

error chaos_run::work(nemesis& faults, client_pool& clients, app_load* app) {
  if (auto failure = clients.start())
    return failure;
  if (app != nullptr)
    app->start();
  if (auto failure = strike_all(faults))
    return failure;
  if (auto failure = heal(faults))
    return failure;
  if (auto failure = wait_for(settle))
    return failure;
  note_deaths(faults);
  if (app != nullptr)
    app->stop();
  if (auto failure = read_back(clients))
    return failure;
  if (auto failure = app != nullptr ? read_back(*app) : error{})
    return failure;
  note_deaths(faults);
  return {};
}

error chaos_run::read_back(client_pool& clients) {
  if (auto failure = clients.stop())
    return failure;
  tell_("reading all keys after " + std::to_string(clients.done_count()) + " operations");
  auto failure = clients.read_all_keys(read_deadline);
  if (failure != ec::deadline_exceeded)
    return failure;
  add(live, sentence_of(failure));
  return {};
}

/// Waits for the app's calls to end first, because they could still change the data.
error chaos_run::read_back(app_load& app) {
  tell_("waiting for the calls of the app");
  const auto rested
    = happens_within(rest_deadline + app.extra_time(), [&app] { return app.idle(); });
  if (!rested)
    return rested.error();
  record_.app_operations = app.acked_count();
  if (!*rested) {
    add(live, "the calls of the app do not end");
    return {};
  }
  tell_(
    "reading the app's data after " + std::to_string(*record_.app_operations)
    + " operations");
  app.check();
  const auto checked
    = happens_within(check_deadline + app.extra_time(), [&app] { return app.checked(); });
  if (!checked)
    return checked.error();
  if (!*checked) {
    add(live, "the app's data cannot be read back");
    return {};
  }
  for (const auto& x : app.found())
    add(x.property, x.what);
  return {};
}

error chaos_run::strike_all(nemesis& faults) {
  while (clock_.now() < what_.length) {
    const auto next = std::min(faults.next().value_or(what_.length), what_.length);
    if (
      auto failure
      = wait_for(std::clamp<duration>(next - clock_.now(), duration::zero(), tick)))
      return failure;
    if (auto failure = faults.act())
      return failure;
    note_deaths(faults);
  }
  return {};
}

error chaos_run::heal(nemesis& faults) {
  if (auto failure = faults.heal())
    return failure;
  record_.healed = clock_.now();
  auto failure = world_.wait_ready(heal_deadline);
  if (!failure) {
    const auto took = clock_.now() - record_.healed;
    tell_("healed, and one cluster after " + std::to_string(took / 1ms) + " ms");
    return {};
  }
  if (failure != ec::deadline_exceeded && failure != ec::wrong_state)
    return failure;
  add(live, sentence_of(failure));
  return {};
}

error chaos_run::wait_for(duration length) {
  const auto heard = signals_.wait(length);
  if (
    heard == apps::process_signals::event::signal
    || heard == apps::process_signals::event::hangup)
    return fail(ec::stopping, "ended by a signal");
  note_usages();
  return {};
}

expected<bool>
chaos_run::happens_within(duration length, const std::function<bool()>& what) {
  const auto until = clock_.now() + length;
  while (!what()) {
    if (clock_.now() >= until)
      return false;
    if (auto failure = wait_for(tick))
      return failure;
  }
  return true;
}

void chaos_run::note_deaths(nemesis& faults) {
  for (const auto& death : faults.deaths())
    add(alive, death + ", and no fault was the reason");
}

error chaos_run::finish() {
  auto operations = read_histories(folder_.histories());
  if (!operations)
    return operations.error();
  record_.operations = std::move(*operations);
  if (auto failure = read_masterships())
    return failure;
  auto config = checks_config{};
  config.properties = what_.properties.value_or(checked_properties());
  config.lag_max = what_.lag_max;
  record_.checks = run_checks(record_.operations, record_.masterships, config);
  check_effect();
  check_growth();
  check_progress();
  if (auto failure = check_records())
    return failure;
  std::ranges::move(own_, std::back_inserter(record_.checks.found));
  return {};
}

/// Each shard, the catalog too, must have had a master: where no mastership is
/// recorded, two in one epoch could not be found.
error chaos_run::read_masterships() {
  auto missing = std::set<std::uint64_t>{};
  for (const auto& [shard, slots] : record_.slots)
    missing.insert(shard);
  for (const auto& node : world_.nodes()) {
    const auto found = apps::read_masterships(node.data_dir);
    if (!found)
      return found.error();
    for (const auto& x : *found) {
      missing.erase(x.shard.value());
      auto row = mastership{
        x.shard.value(), x.at.value(), node.name, clock_.from_wall(x.begun), {}};
      if (x.ended)
        row.until = clock_.from_wall(*x.ended);
      record_.masterships.push_back(std::move(row));
    }
  }
  for (const auto shard : missing)
    add(effective, "no node has recorded a mastership of shard " + std::to_string(shard));
  return {};
}

void chaos_run::note_usages() {
  for (std::size_t i = 0; i < record_.usages.size(); ++i) {
    const auto now = world_.usage(i);
    if (!now)
      continue;
    auto& row = record_.usages[i];
    if (row.first == node_usage{})
      row.first = *now;
    row.most.descriptor_count
      = std::max(row.most.descriptor_count, now->descriptor_count);
    row.most.memory = std::max(row.most.memory, now->memory);
    row.last = *now;
  }
}

/// Kills the nodes, because their logs can only be read then.
error chaos_run::check_records() {
  auto records = replica_records{};
  for (std::size_t i = 0; i < world_.nodes().size(); ++i) {
    if (auto failure = world_.kill(i))
      return failure;
    if (auto failure = add_records(world_.nodes()[i].data_dir, records))
      return failure;
  }
  for (auto& x : check_lost_records(record_.operations, records))
    add(std::move(x));
  return {};
}

void chaos_run::check_growth() {
  for (const auto& row : record_.usages)
    if (const auto grown = growth_of(row, what_.growth); !grown.empty())
      add(bounded, grown);
}

void chaos_run::check_progress() {
  if (!what_.progress || record_.strikes.empty() || !record_.strikes.front().struck())
    return; // `check_effect` reports a fault that has not struck.
  const auto& fault = record_.strikes.front();
  auto requests = std::vector<timed_request>{};
  for (const auto& x : record_.operations)
    requests.push_back({x.node, x.invoked, x.returned.value_or(x.invoked), !x.done()});
  const auto ended
    = std::min(fault.begun + fault.fault.length.value_or(what_.length), what_.length);
  const auto found = judge_progress(
    *what_.progress, {fault.fault.kind, fault.nodes, fault.begun, ended}, record_.nodes,
    requests, alerts_);
  record_.progress = found.figures;
  for (const auto& x : found.failures)
    add("progress", x);
}

void chaos_run::check_effect() {
  if (record_.checks.done_count == 0)
    add(effective, "no operation was acknowledged");
  if (record_.app_operations == 0)
    add(effective, "no operation of the app was acknowledged");
  auto missing = switched_on(what_);
  for (const auto& x : record_.strikes)
    if (x.struck())
      missing.erase(x.fault.kind);
  for (const auto kind : missing) {
    const auto planned
      = std::ranges::find(plan_, kind, &planned_fault::kind) != plan_.end();
    add(
      effective, "no fault of kind " + std::string{to_string(kind)} + " has struck"
                   + (planned ? std::string{}
                              : "; with this seed none is drawn: make the run longer, or "
                                "name fewer kinds"));
  }
}

void chaos_run::add(violation x) {
  // A scenario can switch off only these properties; all others are always reported.
  const auto optional = x.property == alive || x.property == live || x.property == bounded
                        || x.property == property::nothing_lost;
  const auto wanted
    = !what_.properties || !optional || has_element(*what_.properties, x.property);
  if (!wanted)
    return;
  own_.push_back(std::move(x));
  tell_("violated: " + to_string(own_.back()));
}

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
    const auto ordered = injected_faults();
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
  auto failure = first_error({check_writable(report), signals.last_error()});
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
