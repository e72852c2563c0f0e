#include "router/sql/keeper/jobs.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using job_kind = table_job::kind;
using job_state = table_job::state;

constexpr auto reservation = duration{30s};
constexpr auto statement_bytes_max = std::size_t{32} << 10;

// For work that has succeeded beside a running job, and has no outcome in its entry.
constexpr auto finished_beside = std::numeric_limits<std::uint64_t>::max();

// For servers that are out of reach: before a job has changed anything, and afterwards.
constexpr auto timeout_before = duration{30s};
constexpr auto timeout_after = duration{2min};
constexpr auto attempts_after_error = 3;

std::uint64_t microseconds_of(const sql::world& world) {
  return static_cast<std::uint64_t>(world.wall_time().time_since_epoch() / 1us);
}

bool is_passing(const error& why) {
  return why != ec::wrong_state && why != ec::already_exists && why != ec::not_found
         && why != ec::too_large && why != ec::invalid_argument;
}

bool needs_judging(const table_job& x) {
  return x.what == job_kind::define && (x.before.empty() || !x.remedy.empty());
}

/// Whether a failure at an unknown step can leave schemas that differ.
bool may_leave_traces(const table_job& x) {
  return x.what != job_kind::rights && x.what != job_kind::copies && !needs_judging(x);
}

/// Whether the schemas may have different definitions of a table.
bool is_in_change(const table_job& x, const std::string& table) {
  return x.failure && has_element(x.tables, table);
}

std::optional<sql_error> check_wanted(const spread& database, const table_job& x) {
  if (x.what != job_kind::define)
    return std::nullopt;
  if (x.statement.size() + x.settings.size() > statement_bytes_max)
    return sql_refusal(
      "A statement that defines sharded tables may have at most 32 KiB",
      "Divide it into several statements");
  if (
    x.tables.empty() || x.statement.empty()
    || std::ranges::any_of(x.tables, [&database](const std::string& table) {
         return !database.sharded().tables.contains(table);
       }))
    return sql_refusal(
      "The statement changes a table that 'sql table' has not named",
      "Use one statement for each table");
  return std::nullopt;
}

void release(job_work& x) {
  const auto last = x.job.last_number();
  update_map(x.world, [&](sharding_map& map) {
    if (auto* found = find_or_null(map.sharded, x.database.name);
        found != nullptr && found->job <= last)
      found->job = 0;
  });
}

void throw_outcome(const table_job& x) {
  if (const auto& why = x.outcomes.back().failure)
    fail_task(ec::wrong_state, why->text);
}

} // namespace

std::vector<std::string> schemas_left(const table_job& x) {
  auto result = std::vector<std::string>{};
  for (const auto& [schema, fingerprint] : x.before)
    if (!x.done.contains(schema) && (fingerprint != x.after || x.model == x.after))
      result.push_back(schema);
  return result;
}

// -- for ports

opened_job
job_scheduler::open(sql::world& world, const std::string& database, table_job wanted) {
  const auto own = take_turn(world, database, 500ms);
  if (!own) {
    auto result = opened_job{};
    if (const auto why = try_call([&] {
          if (wanted.what == job_kind::rights && copy_rights_beside(world, database))
            result.job = finished_beside;
        });
        why && !is_passing(why))
      result.failure = error_for(why);
    return result;
  }
  auto x = job_work{world, database};
  if (auto why = check_wanted(x.database, wanted))
    return {0, std::move(why)};
  if (x.job.ticket == wanted.ticket && x.job.phase == job_state::open)
    return {x.job.attempt_number()};
  if (!settle(x, own))
    return {};
  std::ranges::sort(wanted.tables);
  if (x.job.phase == job_state::stopped)
    return open_beside_stopped(x, std::move(wanted));
  wanted.phase = wanted.what == job_kind::define ? job_state::opening : job_state::open;
  if (!begin(x, std::move(wanted)))
    return {};
  return x.job.phase == job_state::open ? opened_job{x.job.number} : prepare(x);
}

opened_job job_scheduler::open_beside_stopped(job_work& x, table_job wanted) {
  auto& job = x.job;
  if (wanted.what != job_kind::define) {
    // The stopped job excludes moves for this work too.
    x.save();
    auto outcome = job_outcome{job.last_number() + 1};
    if (const auto why = try_call([&] { outcome.failure = step(x, wanted.what); }))
      outcome.failure = error_for(why);
    outcome.map_version = x.database.map.version;
    job.add_outcome(outcome);
    if (wanted.what == job_kind::drop && !outcome.failure) {
      job.failure.reset();
      close(x, sql_error{1049, "42000", "The database was dropped"});
    } else {
      x.save();
    }
    return {outcome.job};
  }
  if (job.what != job_kind::define || job.tables != wanted.tables)
    return {0, refusal_for_stopped(x)};
  if (wanted.statement != job.statement) {
    job.remedy = std::move(wanted.statement);
    job.remedy_settings = std::move(wanted.settings);
  }
  job.ticket = wanted.ticket;
  job.phase = job_state::opening;
  x.save();
  return prepare(x);
}

opened_job job_scheduler::prepare(job_work& x) {
  if (const auto why = try_call([&x] { prepare_trial(x); })) {
    close(x, error_for(why));
    return {0, is_passing(why) ? std::nullopt : std::optional{error_for(why)}};
  }
  x.job.phase = job_state::open;
  x.job.opened_us = microseconds_of(x.world);
  x.save();
  return {x.job.attempt_number()};
}

void job_scheduler::start(
  sql::world& world, const std::string& database, std::uint64_t job, bool gives_up) {
  const auto is_open = [job](const table_job& x) {
    return x.attempt_number() == job && x.phase == job_state::open;
  };
  if (job == finished_beside)
    return;
  auto own = take_turn(world, database, 1s);
  auto x = job_work{world, database};
  if (!is_open(x.job))
    return;
  if (!own)
    fail_task(ec::busy, "the keeper works on the job; try again");
  if (gives_up)
    return close(x, sql_error{1317, "70100", "The client has given the statement up"});
  x.job.phase = job_state::running;
  x.save();
  run_later(x, std::move(own));
}

std::optional<job_outcome>
job_scheduler::await(sql::world& world, const std::string& database, std::uint64_t job) {
  if (job == finished_beside)
    return job_outcome{job};
  for (const auto end = world.now() + 1s;;) {
    const auto ends = ends_[database];
    const auto x = read_job(world.read(std::string{job_prefix} + database).value);
    if (const auto found = std::ranges::find(x.outcomes, job, &job_outcome::job);
        found != x.outcomes.end())
      return *found;
    if (x.attempt_number() != job)
      return job_outcome{
        job, sql_error{1105, "HY000", "troupe: the outcome of the job is not known"}};
    while (ends_[database] == ends && world.now() < end)
      world.sleep(5ms);
    if (ends_[database] == ends)
      return std::nullopt;
  }
}

// -- for people

void job_scheduler::perform(
  sql::world& world, const std::string& database,
  const std::function<std::optional<table_job>(const spread&)>& choose) {
  for (const auto end = world.now() + 2 * reservation; world.now() < end;
       world.sleep(100ms)) {
    const auto own = take_turn(world, database, 1s);
    if (!own)
      continue;
    auto x = job_work{world, database};
    if (!settle(x, own))
      continue;
    auto next = choose(x.database);
    const auto is_stopped = x.job.phase == job_state::stopped;
    if (!next)
      return;
    if (
      is_stopped && (next->what == job_kind::rights || next->what == job_kind::copies)) {
      static_cast<void>(open_beside_stopped(x, *next));
      return throw_outcome(x.job);
    }
    if (is_stopped && (x.job.what != next->what || x.job.tables != next->tables))
      fail_task(ec::wrong_state, refusal_for_stopped(x).text);
    next->phase = job_state::running;
    if (is_stopped) {
      x.job.phase = job_state::running;
      x.job.layout = next->layout;
      x.job.group = next->group;
      x.save();
    } else if (!begin(x, std::move(*next))) {
      continue;
    }
    run(x);
    return throw_outcome(x.job);
  }
  fail_task(ec::busy, "another job or a move of '{}' is in the way; try again", database);
}

void job_scheduler::resume(
  sql::world& world, const std::string& database, bool abandons) {
  const auto own = take_turn(world, database, 2s);
  auto x = job_work{world, database};
  if (!own || x.job.phase != job_state::stopped)
    fail_task(
      ec::wrong_state,

      "'{0}' has no job that has stopped; see 'sql databases {0}'", database);
  if (abandons) {
    world.tell(database, "a job that had stopped is abandoned");
    return close(x, std::exchange(x.job.failure, std::nullopt));
  }
  x.job.phase = job_state::running;
  x.save();
  run(x);
  throw_outcome(x.job);
}

// -- by itself

void job_scheduler::look_after(sql::world& world) {
  auto failure = error{};
  for (const auto& each : current_map(world).sharded) {
    if (each.second.job == 0 && each.second.jobs_begun != 0)
      continue;
    const auto own = take_turn(world, each.first, {});
    if (!own)
      continue;
    if (auto why = try_call([&] {
          auto x = job_work{world, each.first};
          // `sql shard` has ended between the map and its job.
          if (
            settle(x, own) && x.database.sharded().jobs_begun == 0
            && begin(x, {.what = job_kind::shard, .phase = job_state::running}))
            run_later(x, own);
        }))
      failure = std::move(why);
  }
  throw_if(failure);
}

bool job_scheduler::copy_rights_beside(sql::world& world, const std::string& database) {
  auto x = job_work{world, database};
  if (x.job.what != job_kind::define || x.job.phase != job_state::running)
    return false;
  auto copied = copied_rights(world, x.database);
  auto conflicts = std::vector<std::string>{};
  const auto why = try_call([&] { conflicts = sync_rights(x, copied, true); });
  world.alert(
    {"sql_rights_differ"}, database, why ? sentence_of(why) : join(conflicts, ". "));
  throw_if(why);
  rights_[database] = std::move(copied);
  return true;
}

grants& job_scheduler::copied_rights(sql::world& world, const spread& x) {
  if (!rights_.contains(x.name))
    rights_.emplace(x.name, read_grants(*world.connect(x.home)));
  return rights_.at(x.name);
}

void job_scheduler::forget() {
  stopped_.clear();
  rights_.clear();
}

// -- the steps of a job

/// Null if another task still has it after `timeout`.
job_scheduler::turn job_scheduler::take_turn(
  sql::world& world, const std::string& database, duration timeout) {
  for (const auto end = world.now() + timeout; busy_.contains(database); world.sleep(5ms))
    if (world.now() >= end)
      return nullptr;
  busy_.insert(database);
  return {this, [this, database](void*) { busy_.erase(database); }};
}

/// Deals with what a former task has left. Returns whether the job has ended or stopped.
bool job_scheduler::settle(job_work& x, const turn& own) {
  auto& job = x.job;
  const auto now = microseconds_of(x.world);
  const auto age = std::chrono::microseconds{
    std::max(now, job.opened_us) - std::min(now, job.opened_us)};
  const auto is_in_map = x.database.sharded().job == job.number;
  if (job.phase == job_state::ended) {
    note(x);
    if (x.database.sharded().job != 0)
      release(x);
  } else if (job.phase == job_state::stopped) {
    note(x);
  } else if (job.phase == job_state::open && is_in_map && age < reservation) {
    return false;
  } else if (
    !is_in_map || (job.phase != job_state::running && job.what == job_kind::define)) {
    close(
      x, sql_error{1205, "HY000", "The job has not begun in time. Retry the statement"});
  } else {
    job.phase = job_state::running;
    x.save();
    run_later(x, own);
    return false;
  }
  return true;
}

/// Returns false if a schema is held.
bool job_scheduler::begin(job_work& x, table_job next) {
  if (x.database.is_held())
    return false;
  const auto name = x.database.name;
  const auto number = std::max(x.job.last_number(), x.database.sharded().jobs_begun) + 1;
  next.number = number;
  next.time_us = next.opened_us = microseconds_of(x.world);
  next.outcomes = std::move(x.job.outcomes);
  x.job = std::move(next);
  x.save();
  auto map = update_map(x.world, [&](sharding_map& all) {
    if (const auto present = spread{all, name};
        !present.is_held() && present.sharded().jobs_begun < number)
      all.sharded[name].job = all.sharded[name].jobs_begun = number;
  });
  x.database = spread{std::move(map), name};
  if (x.database.sharded().job == number)
    return true;
  close(x, sql_error{1205, "HY000", "A move is in the way"});
  return false;
}

void job_scheduler::run_later(job_work& x, turn own) {
  x.world.start(
    [this, work = std::make_shared<job_work>(x), own = std::move(own)] { run(*work); });
}

void job_scheduler::run(job_work& x) {
  auto failure = std::optional<sql_error>{};
  auto why = error{};
  auto since = std::optional<time_point>{}; // When the present failure has begun.
  for (auto errors = 0;; x.world.sleep(300ms)) {
    const auto done_before = x.job.done.size();
    why = try_call([&] { failure = step(x, x.job.what); });
    if (why == ec::cancelled)
      throw known_failure{why};
    const auto timeout = may_leave_traces(x.job) ? timeout_after : timeout_before;
    if (!since || x.job.done.size() > done_before)
      since = x.world.now();
    if (!why || x.world.now() - *since >= timeout)
      break;
    if (!is_passing(why) && ++errors >= attempts_after_error)
      break;
  }
  if (!why && x.job.what == job_kind::unshard) {
    set_entry(x.world, std::string{job_prefix} + x.database.name, std::nullopt);
    x.job.phase = job_state::ended;
    x.job.add_outcome({x.job.number});
    rights_.erase(x.database.name);
    return note(x);
  }
  if (why)
    failure = error_for(why);
  const auto is_halfway
    = x.job.what == job_kind::define && (!x.job.done.empty() || x.job.failure);
  if (failure && may_leave_traces(x.job) && (why || is_halfway))
    return stop(x, std::move(*failure));
  if (!needs_judging(x.job))
    x.job.failure.reset();
  close(x, std::move(failure));
}

std::optional<sql_error> job_scheduler::step(job_work& x, table_job::kind what) {
  auto& world = x.world;
  switch (what) {
    case job_kind::define:
      if (needs_judging(x.job))
        if (auto why = judge_trial(x))
          return why;
      x.save();
      return define_tables(x);
    case job_kind::rights:
      world.alert(
        {"sql_rights_differ"}, x.database.name,
        join(sync_rights(x, copied_rights(world, x.database)), ". "));
      break;
    case job_kind::copies:
      for (const auto& [table, layout] : x.database.sharded().tables)
        if (layout.what == table_layout::kind::global && !is_in_change(x.job, table))
          if (const auto slots = compare_copies(world, x.database, table, true);
              !slots.empty())
            world.tell(
              x.database.name,
              fmt::format(
                "{} copies of '{}' differed, and are mended", slots.size(), table));
      break;
    case job_kind::drop:
      return empty_slots(x);
    case job_kind::shard:
      rights_[x.database.name] = read_grants(*world.connect(x.database.home));
      spread_database(x);
      break;
    case job_kind::declare:
      return declare_table(x);
    case job_kind::unshard:
      gather_database(x);
      break;
  }
  return std::nullopt;
}

void job_scheduler::stop(job_work& x, sql_error why) {
  constexpr auto cause_bytes_max = std::size_t{280}; // Clients show 512.
  const auto& job = x.job;
  const auto remedy
    = job.what == job_kind::define
        ? fmt::format(
          "{} of {} schemas lack the change. Remove the cause and retry the statement, "
          "or execute the one that undoes it; see 'sql databases {}'",
          schemas_left(job).size(), job.before.size(), x.database.name)
        : fmt::format("Remove the cause, and use 'sql resume {}'", x.database.name);
  auto size = std::min(why.text.size(), cause_bytes_max);
  while (size > 0 && size < why.text.size() && (why.text[size] & 0xc0) == 0x80)
    --size;
  why.text = fmt::format("{}. The job has stopped: {}", why.text.substr(0, size), remedy);
  x.job.failure = why;
  close(x, why);
  x.world.tell(x.database.name, why.text);
}

/// The job stays stopped if it has a `failure`.
void job_scheduler::close(job_work& x, std::optional<sql_error> why) {
  auto& job = x.job;
  job.add_outcome(
    {job.attempt_number(), std::move(why), x.database.map.version, job.affected});
  job.phase = job_state::stopped;
  job.ticket = 0;
  job.remedy.clear();
  job.remedy_settings.clear();
  if (!job.failure)
    job = {.number = job.number, .what = job.what, .outcomes = std::move(job.outcomes)};
  x.save();
  note(x);
  if (!job.failure)
    release(x);
  ++ends_[x.database.name];
}

void job_scheduler::note(const job_work& x) {
  const auto& name = x.database.name;
  if (x.job.phase == job_state::stopped)
    stopped_[name] = x.job;
  else
    stopped_.erase(name);
  x.world.alert(
    {"sql_job_stopped"}, name,
    stopped_.contains(name) ? fmt::format(
      "the schemas of '{0}' differ, because a job has stopped; see 'sql "
      "databases {0}'",
      name)
                            : std::string{});
}

} // namespace troupe::sql
