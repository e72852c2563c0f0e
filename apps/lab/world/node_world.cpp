#include "apps/lab/world/node_world.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/lab/plan/words.hpp"
#include "apps/lab/world/focus_plan.hpp"
#include "apps/lab/world/ordered_maps.hpp"
#include "apps/node/config_keys.hpp"
#include "apps/node/node_config.hpp"
#include "cluster/link/link_config.hpp"
#include "monitor/http/port_config.hpp"
#include "router/redis/port/port_config.hpp"
#include "storage/catalog/placer_config.hpp"
#include "storage/shards/storage_config.hpp"
#include "storage/slots/slot_mover.hpp"

#include <algorithm>
#include <utility>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

constexpr auto link_port = std::uint16_t{7400};
constexpr auto boot_within = duration{2s};
constexpr auto stop_within = duration{120s};

// After the last fault, nodes connect again within seconds, refute suspicions, and join
// when they were down.
constexpr auto ready_within = duration{60s};
constexpr auto serve_within = duration{60s};
constexpr auto rest_within = duration{30s};
constexpr auto agree_within = duration{60s};
constexpr auto check_within = duration{600s};
constexpr auto restore_within = duration{120s};
constexpr auto restore_buggify_length = duration{15s};

// Time for a link to empty its queue. Up to 200 large writes can wait there
// (`data.transit_max`), and a slow link needs up to 40 ms for each of them.
constexpr auto drained_after = duration{10s};

constexpr auto sessions_compared_every = duration{100ms};

constexpr auto caller_count = std::size_t{4};

sim::network_config network_of(const world_options& x) {
  auto result = sim::network_config{};
  result.latency_max = x.latency_max;
  return result;
}

world_clients_config clients_of(const world_options& x, const focus& on) {
  auto result = world_clients_config{};
  if (has_element(on, features::storage) || has_element(on, features::moves)) {
    result.think_max = 80ms;
    result.keys_per_shard = 2;
  } else if (!on.empty()) { // They only show that the shards serve.
    result.think_max = 500ms;
    result.keys_per_shard = 1;
  }
  result.keeps_ledgers = !on.empty();
  result.competes_for_room = !on.empty() && has_element(x.knobs, busy_providers_knob);
  result.client_count = x.client_count;
  result.lease_read_ratio = x.lease_read_ratio;
  result.shard_count = x.shard_count;
  return result;
}

simulated_app app_in(const focus& on, simulated_app x) {
  const auto is_used
    = x.features.empty() || std::ranges::find_first_of(on, x.features) != on.end();
  return is_used ? std::move(x) : simulated_app{};
}

} // namespace

node_world::node_world(const sim_request& request, simulated_app app)
    : request_{request}, app_{app_in(request.focus, std::move(app))},
      random_{request.seed ^ 0x6e6f646573}, options_{draw_options(request)},
      trace_{request.trace}, engine_{random_()},
      network_{engine_.system(), network_of(options_), random_()},
      groups_{[this](const std::string& what) { violated(what); }},
      marks_{
        {&engine_, &machines_, &trace_,
         [this](const planned_fault& x) { nemesis_.strike(x); }},
        areas_of(request.focus),
        request.seed + 3},
      views_{for_probes()},
      backups_{
        {for_probes(), &copies_, options_.shard_count},
        random_source{request.seed + 1},
        trouble_for_restore()},
      cuts_{
        {for_probes(), &copies_, options_.shard_count}, random_source{request.seed + 4}},
      nemesis_{
        {&engine_, &network_, &machines_, &groups_, &trace_, options_.shard_count,
         options_.replica_count, options_.node_count, &backups_, &marks_}},
      receivers_{for_receivers(), random_source{request.seed + 6}},
      clients_{
        {for_probes(), &groups_, &trace_, &nemesis_.calm()},
        clients_of(options_, request.focus),
        random_.fork()},
      calls_{
        {for_probes(), &trace_,
         [this](std::size_t from, std::size_t to) { nemesis_.replying(from, to); },
         &nemesis_.calm(), std::ranges::count(options_.knobs, busy_providers_knob) > 0},
        caller_count,
        random_.fork()},
      catalog_{for_probes(), random_.fork()},
      agreement_{{for_probes(), &groups_, &catalog_}},
      sights_{{for_probes(), &nemesis_.calm(), &service_count_}},
      references_{for_probes()},
      stage_{
        {&engine_, &machines_, &trace_, &nemesis_.skipped_time(), &request_.focus},
        random_.fork()},
      user_{for_probes(), random_.fork()},
      replays_{
        for_probes(), random_source{request.seed + 2},
        has_element(request.focus, features::replay)},
      expiries_{
        {for_probes(),
         [this] {
           return nemesis_.were_clocks_unchecked() || nemesis_.skipped_time() > 0s;
         }},
        random_source{request.seed}},
      renewals_{for_probes(), random_source{request.seed + 7}},
      pipelines_{for_probes(), random_source{request.seed}.fork()},
      queues_{for_probes(), random_source{~request.seed}},
      progress_{for_probes(), random_source{request.seed + 8}} {
  apps::register_all_codecs(codecs_);
  network_.set_trace([this](
                       time_point, const std::string& from, const std::string& to,
                       const char* kind, byte_view bytes) {
    auto payload = to + " " + std::to_string(bytes.size());
    if (!bytes.empty())
      payload += " " + std::to_string(crc32c(bytes));
    trace_.add(engine_.now(), from, kind, payload);
  });
  make_machines();
  if (app_.make_workload)
    workload_ = app_.make_workload(stage_);
}

node_world::~node_world() {
  clients_.stop();
  user_.stop();
  replays_.stop();
  expiries_.stop();
  renewals_.stop();
  pipelines_.stop();
  queues_.stop();
  progress_.stop();
  calls_.stop();
  views_.stop();
  sights_.stop();
  references_.stop();
  backups_.stop();
  cuts_.stop();
  nemesis_.stop();
  marks_.heal();
  stopping_ = true;
  for (auto& x : machines_)
    x->stop();
  const auto ended = engine_.run_until(engine_.now() + stop_within, [this] {
    return std::ranges::all_of(machines_, &machine::stopped);
  });
  TROUPE_ASSERT(ended && "an actor of a killed node does not end");
  // Requests between them fail now.
  engine_.run_until(engine_.now() + 1s, [] { return false; });
}

probe_environment node_world::for_probes() {
  return {&engine_, &machines_, [this](const std::string& what) { violated(what); }};
}

std::optional<restore_trouble> node_world::trouble_for_restore() {
  if (!has_element(request_.focus, features::backups))
    return std::nullopt;
  const auto buggify = [this] {
    if (has_element(request_.fault_kinds, fault_kind::buggify))
      marks_.buggify_for(restore_buggify_length, request_.seed);
  };
  return restore_trouble{
    {for_probes(), &network_, &groups_, buggify, &stopping_},
    random_source{request_.seed + 5}};
}

// Some plans end no process, so that no restart completes work that a bug has stranded.
receiver_faults::environment node_world::for_receivers() {
  const auto& kinds = options_.fault_kinds;
  if (!has_element(kinds, fault_kind::kill) && !has_element(kinds, fault_kind::restart))
    return {&engine_, {}};
  return {&engine_, [this](const planned_fault& x) { nemesis_.strike(x); }};
}

config_set node_world::config_of(std::size_t index) const {
  auto result = config_set{};
  const auto name_of = [](std::size_t i) { return "n" + std::to_string(i + 1); };
  auto& node = result.of<apps::node_config>();
  node.name = node_name{name_of(index)};
  node.cluster_name = "simulated";
  for (std::size_t i = 0; i < options_.replica_count; ++i)
    node.founders.push_back({node_name{name_of(i)}, {name_of(i), link_port}});
  result.of<cluster::link_config>().listen = {name_of(index), link_port};
  result.of<router::redis::resp_port_config>().listen = {name_of(index), link_port + 100};
  result.of<monitor::http_port_config>().listen = {name_of(index), link_port + 200};
  auto& storage = result.of<storage::storage_config>();
  storage.shard_count = static_cast<std::uint32_t>(options_.shard_count);
  storage.replica_count = static_cast<std::uint32_t>(options_.replica_count);
  // Simulated clients use few slots. Move half of all at once, so that moves hit theirs.
  result.of<storage::mover_config>().slots_at_once = storage::slot_count / 2;
  result.of<storage::mover_config>().page_bytes = kib(1);
  // The usual pause between two repairs of a shard is longer than a run waits at its end.
  if (!request_.focus.empty())
    result.of<storage::placer_config>().repair_pause_min = 5s;
  turn_knobs(options_.knobs, result);
  apps::complete(result, "simulated");
  const auto wrong = apps::validate(result);
  TROUPE_ASSERT(!wrong);
  // Less than a node may have: segments are filled with zeros, and are in memory here.
  storage.segment_bytes = std::size_t{128} << 10;
  return result;
}

void node_world::make_machines() {
  for (std::size_t i = 0; i < options_.node_count; ++i) {
    auto clock = sim::clock_config{};
    clock.offset = random_.between(duration{}, duration{100h});
    clock.wall_offset = random_.between(duration{}, duration{2s});
    auto in = machine_environment{&engine_, &network_, &codecs_, &groups_,
                                  &copies_, &trace_,   {},       {}};
    in.ended = [this, i](const error& why) { on_end(i, why); };
    in.identified = [this, i] { note_charter_of(*machines_[i]); };
    machines_.push_back(std::make_unique<machine>(
      std::move(in), config_of(i), services_of(i), clock, random_.fork()));
  }
}

apps::service_maker node_world::services_of(std::size_t index) {
  return [this, index](const apps::service_environment& node) {
    auto result
      = app_.services ? app_.services(node) : std::vector<router::service_definition>{};
    if (app_.features.empty() || stage_.uses(features::flows))
      for (auto& x : result)
        x = receivers_.disturbed(std::move(x), machines_[index]->name());
    for (auto& x : calls_.services_of(index))
      result.push_back(std::move(x));
    service_count_ = result.size();
    return result;
  };
}

void node_world::boot_all() {
  for (auto& x : machines_)
    engine_.after(random_.between(duration{}, boot_within), [this, &x] {
      if (!x->up() && !stopping_)
        x->boot();
    });
}

void node_world::on_end(std::size_t index, const error& why) {
  if (stopping_)
    return;
  auto& of = *machines_[index];
  if (nemesis_.explain_end(of, why))
    return;
  violated("nodes: " + of.name() + " has ended by itself: " + render(why));
}

void node_world::violated(const std::string& what) {
  trace_.add(engine_.now(), "properties", "violated", what);
  violations_.push_back(what);
}

template <class Done>
bool node_world::run_until(duration end, Done done) {
  const auto finished = engine_.run_until(
    end, [&] { return !violations_.empty() || has_app_failed() || done(); });
  if (violations_.empty() && has_app_failed())
    for (const auto& x : workload_->violations())
      violated(x);
  if (engine_.stuck())
    violated("nodes: actors send each other messages without end, at one moment");
  return finished && violations_.empty();
}

void node_world::compare_sessions() {
  if (stopping_)
    return;
  groups_.compare_sessions();
  engine_.after(sessions_compared_every, [this] { compare_sessions(); });
}

void node_world::start_clients() {
  const auto moves = stage_.uses(features::moves); // All data has to survive them.
  clients_.start();
  if (stage_.uses(features::calls))
    calls_.start();
  catalog_.start();
  if (stage_.uses(features::data) || stage_.uses(features::storage))
    user_.start();
  if (stage_.uses(features::replay))
    replays_.start(options_.plan);
  if (has_element(request_.focus, features::backups))
    cuts_.start();
  if (std::ranges::count(options_.plan, fault_kind::wall_jump, &planned_fault::kind) > 0)
    expiries_.start();
  if (
    !request_.focus.empty()
    && (stage_.uses(features::storage) || stage_.uses(features::data) || moves))
    renewals_.start();
  if (stage_.uses(features::data) || moves) {
    pipelines_.start();
    queues_.start();
  }
  if (stage_.uses(features::calls)) {
    views_.start();
    sights_.start();
    references_.start();
  }
  if (options_.progress)
    progress_.start();
  if (workload_)
    workload_->start();
}

/// A fault whose progress is judged has its whole length, also in a shorter run.
duration node_world::faults_end() const {
  if (!options_.progress)
    return request_.length;
  const auto& fault = options_.plan.front();
  return std::max(request_.length, fault.at + fault.length.value_or(duration{}));
}

void node_world::check_progress() {
  progress_.stop();
  if (!options_.progress || nemesis_.last_targets().empty())
    return;
  const auto& fault = options_.plan.front();
  progress_found_ = progress_.judge(
    *options_.progress, {fault.kind, nemesis_.last_targets(), fault.at,
                         fault.at + fault.length.value_or(duration{})});
}

sim_result node_world::run() {
  // A replay of lost records writes rows without their conditions.
  if (!request_.focus.empty() && !has_element(request_.focus, features::replay))
    groups_.begin_checking_receipts();
  boot_all();
  start_clients();
  if (!request_.focus.empty())
    compare_sessions();
  nemesis_.begin(options_.plan);
  const auto end = std::min(request_.until.value_or(duration::max()), faults_end());
  run_until(end, [] { return false; });
  if (violations_.empty() && !request_.until) {
    check_progress();
    nemesis_.heal();
    if (
      must_be_ready() && must_write() && must_complete_work()
      && must_survive_hidden_damage() && must_rest() && must_agree() && must_serve()
      && must_please_app()) {
      judge_histories();
      groups_.end_checking_receipts();
      restore_backup();
    }
  }
  // Last, because a violation ends the run, and a lost write matters more.
  for (const auto& x : progress_found_.failures)
    violated("progress: " + x);
  return summary();
}

sim_result node_world::summary() {
  auto result = sim_result{};
  result.seed = request_.seed;
  result.hash = trace_.hash();
  result.event_count = trace_.event_count();
  result.acked_count = clients_.acked_count();
  if (workload_)
    counters_["app operations"] = workload_->acked_count();
  result.election_count = groups_.election_count();
  result.crash_count = nemesis_.crash_count();
  result.faults = nemesis_.counts();
  result.violations = violations_;
  result.plan = options_.plan;
  result.progress = progress_found_.figures;
  result.client_count = options_.client_count;
  // The calls of an app say more about its failure than the last packets do.
  result.last_events = has_app_failed() ? stage_.last_notes() : trace_.last_lines();
  result.simulated = engine_.now();
  counters_["unknown"] = clients_.unknown_count();
  counters_["repeated"] = clients_.repeat_count();
  counters_["truncations"] = groups_.truncation_count();
  counters_["slot moves"] = groups_.slots().move_count();
  counters_["calls answered"] = calls_.answered_count();
  counters_["calls executed"] = calls_.executed_count();
  counters_["calls late"] = calls_.late_count();
  counters_["views compared"] = views_.compared_count();
  counters_["sights judged"] = sights_.judged_count();
  counters_["references ended"] = references_.ended_count();
  for (const auto& [level, count] : user_.read_counts())
    counters_[level + " reads"] = count;
  counters_["expiries judged"] = expiries_.judged_count();
  counters_["renewals judged"] = renewals_.judged_count();
  counters_["pipelined replies"] = pipelines_.checked_count();
  counters_["queue operations"] = queues_.answered_count();
  counters_["records replayed"] = replays_.written_count();
  counters_["weak writes judged"] = replays_.judged_count();
  counters_["cuts checked"] = cuts_.checked_count();
  counters_["steps"] = engine_.step_count();
  result.counters = counters_;
  result.marks = marks_.counts();
  result.options = {
    "nodes = " + std::to_string(options_.node_count),
    "shards = " + std::to_string(options_.shard_count),
    "replicas = " + std::to_string(options_.replica_count),
    "clients = " + std::to_string(options_.client_count),
    "latency_max_us = "
      + std::to_string(
        std::chrono::duration_cast<std::chrono::microseconds>(options_.latency_max)
          .count())};
  result.options.push_back("focus = " + print_focus(request_.focus));
  result.options.push_back("knobs = " + join(options_.knobs, " "));
  result.options.push_back("faults = " + join(names_of(options_.fault_kinds), " "));
  return result;
}

// -- the second phase

bool node_world::must_be_ready(duration lasting) {
  auto since = engine_.now();
  const auto ready = run_until(engine_.now() + ready_within, [&] {
    if (!std::ranges::all_of(machines_, &machine::ready)) {
      since = engine_.now();
      return false;
    }
    return engine_.now() - since >= lasting
           && groups_.shards().size() > options_.shard_count; // The catalog is one more.
  });
  if (!ready && violations_.empty())
    violated(
      "I14: a node is not ready, or a shard not placed, a minute after all faults ended"
      + describe());
  return violations_.empty();
}

bool node_world::must_write() {
  const auto since = engine_.now();
  const auto enough = 10 * storage::shard_timing{}.election_timeout;
  const auto written = run_until(since + enough, [this, since] {
    return clients_.shards_written_since(since).size() >= options_.shard_count;
  });
  if (!written && violations_.empty())
    violated(
      "I14: not every shard has acknowledged a write 10 T after all nodes were ready"
      + describe());
  const auto took = to_milliseconds(engine_.now() - since);
  counters_["recovery ms"] = static_cast<std::uint64_t>(took);
  return violations_.empty();
}

// Before anything else restarts a node: its new masters would find stranded work again.
bool node_world::must_complete_work() {
  if (!workload_)
    return true;
  // The app's limits count from the end of all faults, and a slow receiver is one.
  if (receivers_.held_until() > engine_.now())
    run_until(receivers_.held_until(), [] { return false; });
  auto has_completed = std::make_shared<bool>(false);
  workload_->await_progress([has_completed] { *has_completed = true; });
  if (
    !run_until(
      engine_.now() + check_within + extra_time(), [&] { return *has_completed; })
    && violations_.empty())
    violated("progress: the app's work does not complete without a restart" + describe());
  return violations_.empty();
}

bool node_world::must_survive_hidden_damage() {
  const auto away = nemesis_.cause_hidden_damage();
  if (away == duration::zero())
    return true;
  run_until(engine_.now() + away, [] { return false; });
  // An old copy may hear of its later incarnation just after it has become ready, and end again.
  return violations_.empty() && must_be_ready(1s) && must_write();
}

bool node_world::must_rest() {
  run_until(engine_.now() + 1s, [] { return false; }); // Clients read once more.
  // The faults may have kept the app from doing anything. Now it can.
  run_until(engine_.now() + serve_within, [this] {
    return !workload_ || workload_->acked_count() > 0;
  });
  clients_.stop();
  calls_.stop();
  catalog_.stop();
  cuts_.stop();
  user_.stop();
  replays_.stop();
  expiries_.stop();
  renewals_.stop();
  pipelines_.stop();
  queues_.stop();
  if (workload_)
    workload_->stop();
  const auto app_idle = [this] { return !workload_ || workload_->idle(); };
  const auto rested = run_until(engine_.now() + rest_within + extra_time(), [&] {
    return clients_.idle() && calls_.idle() && catalog_.idle() && backups_.idle()
           && cuts_.idle() && app_idle() && groups_.converged()
           && groups_.slots().is_settled();
  });
  if (!rested && violations_.empty())
    violated(
      !groups_.converged()
        ? "I14: the replicas of an idle cluster do not become equal" + describe()
      : !groups_.slots().is_settled() ? "I12: a move of slots does not end" + describe()
      : !clients_.idle()              ? "liveness: an operation on data is never answered"
      : !backups_.idle() || !cuts_.idle() ? "backups: a backup does not end"
      : !calls_.idle()                    ? "liveness: a call is never answered"
      : !catalog_.idle()                  ? "liveness: the catalog cannot be read"
                                          : "liveness: the calls of the app do not end");
  return violations_.empty();
}

bool node_world::must_agree() {
  const auto end = engine_.now() + agree_within;
  while (engine_.now() < end) {
    agreement_.compare(service_count_);
    if (!run_until(engine_.now() + agreement_check::length_max, [this] {
          return agreement_.compared();
        }))
      break;
    if (agreement_.disagreements().empty()) {
      views_.judge();
      return violations_.empty();
    }
    run_until(engine_.now() + 1s, [] { return false; });
  }
  for (const auto& x : agreement_.disagreements())
    violated(x);
  if (violations_.empty())
    violated("views: a node does not answer" + describe());
  return false;
}

bool node_world::must_serve() {
  clients_.check();
  calls_.check();
  replays_.check();
  const auto served_in_time = [this] {
    return run_until(engine_.now() + serve_within, [this] {
      return clients_.idle() && calls_.idle() && replays_.checked()
             && groups_.converged();
    });
  };
  auto served = served_in_time();
  if (served) {
    clients_.write_large_values();
    served = served_in_time();
  }
  // The writes are answered, but their repetitions still wait in the links. Reads would
  // wait behind them.
  if (served && std::ranges::count(options_.knobs, hasty_resends_knob) > 0) {
    run_until(engine_.now() + drained_after, [] { return false; });
    served = violations_.empty();
  }
  if (served) {
    clients_.check_large_answers();
    served = served_in_time();
  }
  if (!served && violations_.empty())
    violated("liveness: an idle cluster does not answer a request");
  return violations_.empty();
}

bool node_world::must_please_app() {
  if (!workload_)
    return true;
  workload_->check();
  const auto checked = run_until(
    engine_.now() + check_within + extra_time(), [this] { return workload_->checked(); });
  if (!checked && violations_.empty())
    violated("app: its data cannot be read back from an idle cluster" + describe());
  if (checked)
    for (const auto& x : workload_->violations())
      violated(x);
  if (checked && violations_.empty() && workload_->acked_count() == 0)
    violated("vacuous: no operation of the app was acknowledged");
  return violations_.empty();
}

void node_world::judge_histories() {
  const auto found = clients_.judge();
  counters_["histories judged"] = found.judged;
  counters_["histories undecided"] = found.undecided;
  if (too_many_undecided(found.undecided, found.judged))
    violated("I10: too many histories are too long to be checked");
  for (const auto& x : found.violations)
    violated(x);
  queues_.judge();
}

void node_world::restore_backup() {
  backups_.restore();
  // Unlike `run_until`, this does not ask the app, which would take the restore for a loss.
  const auto has_ended = engine_.run_until(engine_.now() + restore_within, [this] {
    return backups_.idle() || !violations_.empty();
  });
  if (!has_ended)
    violated("backups: a restore does not end" + describe());
  counters_["backups restored"] = backups_.has_restored() ? 1 : 0;
}

void node_world::note_charter_of(machine& x) {
  const auto charter = x.charter();
  if (charter && founded_.insert(charter->cluster).second && founded_.size() > 1)
    violated("founding: " + std::to_string(founded_.size()) + " clusters were founded");
}

std::string node_world::describe() const {
  auto result = std::string{};
  for (const auto& x : machines_)
    result += "\n  " + x->name() + ": "
              + (!x->up() ? "down" : x->ready() ? "ready" : "not ready") + ", life "
              + std::to_string(x->life_count());
  return result + groups_.describe();
}

simulator make_nodes_simulator(simulated_app app) {
  auto rotation
    = rotation_of_focus(app.make_workload && app.features.empty(), app.features);
  return {
    .name = "nodes",
    .fault_kinds = world_nemesis::kinds(),
    .run =
      [app = std::move(app)](const sim_request& request) {
        serialise_maps_in_order();
        return node_world{request, app}.run();
      },
    .check = check_sizes,
    .rotation = std::move(rotation),
    .further_faults = world_nemesis::further_kinds(),
    .further_features = {std::string{sick_focus_name}}};
}

} // namespace troupe::lab
