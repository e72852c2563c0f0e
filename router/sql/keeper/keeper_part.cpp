#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/adoption.hpp"
#include "router/sql/keeper/check.hpp"
#include "router/sql/keeper/fit.hpp"
#include "router/sql/keeper/keeper.pb.h"
#include "router/sql/keeper/keeper_actor.hpp"
#include "router/sql/keeper/nodes_wire.hpp"
#include "router/sql/keeper/requests.hpp"
#include "router/sql/keeper/work.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/port/keeper_wire.hpp"
#include "router/sql/port/parts.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using namespace v1;

// Shorter than the deadline of the shell.
constexpr auto check_timeout = duration{7s};
constexpr auto check_kept = duration{1h};

struct running_check {
  std::optional<time_point> ended_at;
  error failure;
  std::vector<check_finding> faults;
};

/// Only tasks use it.
struct keeper_memory {
  std::string keeper; // For which it is valid.
  job_scheduler jobs;
  std::optional<sql::upkeep> upkeep;
  std::map<std::string, std::shared_ptr<running_check>> checks;
  mark_watch marks;
  account_seeder accounts;
  std::map<std::pair<std::string, std::string>, id_allocator> ids; // By table.

  keeper_memory& of(const sql::world& world) {
    if (std::exchange(keeper, world.keeper()) != world.keeper()) {
      jobs.forget();
      upkeep.emplace(jobs);
      checks.clear();
      marks = {};
      accounts = {};
      ids.clear();
    }
    return *this;
  }
};

using memory_ptr = std::shared_ptr<keeper_memory>;

template <class Query>
parts::rpc
with_memory(typename Query::Reply (*handler)(sql::world&, keeper_memory&, const Query&)) {
  return parts::answering<Query>(
    [handler](const parts::rpc_context& in, const Query& x, const auto& to) {
      const auto memory = in.get<memory_ptr>();
      answer_in_task(in, x, to, [=](sql::world& world, const Query& y) {
        return handler(world, memory->of(world), y);
      });
    });
}

// -- ports

OpenSqlJob::Reply
open_job(sql::world& world, keeper_memory& memory, const OpenSqlJob& x) {
  if (!OpenSqlJob::Kind_IsValid(x.kind()))
    fail_task(
      ec::version_mismatch, "the catalog's master does not know this kind of job");
  const auto opened = memory.jobs.open(
    world, x.database(),
    {.what = static_cast<table_job::kind>(x.kind()),
     .ticket = x.ticket(),
     .tables = {x.tables().begin(), x.tables().end()},
     .statement = x.statement(),
     .settings = x.settings()});
  auto reply = OpenSqlJob::Reply{};
  reply.set_job(opened.job);
  put_sql_failure(opened.failure, reply);
  return reply;
}

StartSqlJob::Reply
start_job(sql::world& world, keeper_memory& memory, const StartSqlJob& x) {
  memory.jobs.start(world, x.database(), x.job(), x.gives_up());
  return {};
}

AwaitSqlJob::Reply
await_job(sql::world& world, keeper_memory& memory, const AwaitSqlJob& x) {
  auto reply = AwaitSqlJob::Reply{};
  if (const auto outcome = memory.jobs.await(world, x.database(), x.job())) {
    reply.set_has_ended(true);
    reply.set_map_version(outcome->map_version);
    reply.set_affected(outcome->affected);
    put_sql_failure(outcome->failure, reply);
  }
  return reply;
}

TakeSqlIds::Reply
take_ids(sql::world& world, keeper_memory& memory, const TakeSqlIds& x) {
  const auto taken = memory.ids[{x.database(), x.table()}].take(world, ids_from_wire(x));
  auto reply = TakeSqlIds::Reply{};
  reply.set_first(taken.number);
  reply.set_settled(taken.settled);
  reply.set_is_contested(taken.is_contested);
  reply.set_locked_index(taken.locked_index);
  reply.set_map_version(taken.map_version);
  put_sql_failure(taken.failure, reply);
  return reply;
}

// -- orders

template <class Query>
typename Query::Reply reply_with_text(const std::string& text) {
  auto reply = typename Query::Reply{};
  reply.set_text(text);
  return reply;
}

PlaceSqlDatabase::Reply answer_place(sql::world& world, const PlaceSqlDatabase& x) {
  return reply_with_text<PlaceSqlDatabase>(
    place_database(world, x.database(), x.group()));
}

AdoptSqlDatabases::Reply answer_adopt(sql::world& world, const AdoptSqlDatabases& x) {
  return reply_with_text<AdoptSqlDatabases>(
    adopt_databases(world, {{x.hints().begin(), x.hints().end()}, x.slots()}));
}

ShardSqlDatabase::Reply
answer_shard(sql::world& world, keeper_memory& memory, const ShardSqlDatabase& x) {
  return reply_with_text<ShardSqlDatabase>(shard_database(
    world, memory.jobs, x.database(), x.slots(), {x.groups().begin(), x.groups().end()}));
}

UnshardSqlDatabase::Reply
answer_unshard(sql::world& world, keeper_memory& memory, const UnshardSqlDatabase& x) {
  return reply_with_text<UnshardSqlDatabase>(
    unshard_database(world, memory.jobs, x.database()));
}

DeclareSqlTable::Reply
answer_table(sql::world& world, keeper_memory& memory, const DeclareSqlTable& x) {
  if (!DeclareSqlTable::Kind_IsValid(x.kind()))
    fail_task(ec::invalid_argument, "this node does not know that kind of table");
  auto wanted = declaration{x.database(), x.table()};
  if (x.kind() != DeclareSqlTable::ORDINARY)
    wanted.what = static_cast<table_layout::kind>(x.kind());
  if (x.kind() == DeclareSqlTable::SPLIT)
    wanted.key = x.key();
  if (x.kind() == DeclareSqlTable::APART)
    wanted.group = x.group();
  return reply_with_text<DeclareSqlTable>(
    request_declaration(world, memory.jobs, wanted));
}

ResumeSqlJob::Reply
answer_resume(sql::world& world, keeper_memory& memory, const ResumeSqlJob& x) {
  memory.jobs.resume(world, x.database(), x.abandons());
  return reply_with_text<ResumeSqlJob>(
    x.abandons() ? fmt::format(
      "the job is abandoned; 'sql check {}' shows what differs", x.database())
                 : "the job has ended");
}

CheckSqlDatabase::Reply
answer_check(sql::world& world, keeper_memory& memory, const CheckSqlDatabase& x) {
  std::erase_if(memory.checks, [&world](const auto& each) {
    return each.second->ended_at && world.now() - *each.second->ended_at > check_kept;
  });
  auto check = memory.checks[x.database()];
  if (!check) {
    check = memory.checks[x.database()] = std::make_shared<running_check>();
    world.start([&world, check, database = x.database()] {
      check->failure = try_call([&] { check->faults = check_database(world, database); });
      check->ended_at = world.now();
    });
  }
  for (const auto end = world.now() + check_timeout; !check->ended_at; world.sleep(20ms))
    if (world.now() >= end)
      fail_task(
        ec::deadline_exceeded, "the check goes on; repeat the command to see its result");
  memory.checks.erase(x.database());
  throw_if(check->failure);
  auto reply = CheckSqlDatabase::Reply{};
  for (const auto& each : check->faults) {
    auto& row = *reply.add_findings();
    row.set_kind(each.kind);
    row.set_schema(each.schema);
    row.set_table(each.table);
    row.set_text(each.text);
  }
  return reply;
}

// -- views

void describe_job(const std::string& database, const table_job& x, SqlJobRow& to) {
  to.set_database(database);
  to.set_job(x.number);
  to.set_kind(std::string{to_string(x.what)});
  to.set_state(std::string{to_string(x.phase)});
  to.set_statement(shown_line(x.statement));
  const auto left = schemas_left(x);
  to.mutable_left()->Assign(left.begin(), left.end());
  for (const auto& each : x.before)
    if (!std::ranges::binary_search(left, each.first))
      to.add_done(each.first);
  if (x.failure)
    to.set_trouble(shown_line(x.failure->text));
}

SqlJobsQuery::Reply answer_jobs(world&, keeper_memory& memory, const SqlJobsQuery&) {
  auto reply = SqlJobsQuery::Reply{};
  for (const auto& [database, job] : memory.jobs.stopped())
    describe_job(database, job, *reply.add_jobs());
  return reply;
}

void describe_sharded(sql::world& world, const spread& x, SqlDatabaseRow& to) {
  to.set_slots(x.sharded().slots);
  for (const auto& [group, slots] : x.by_group(x.slots())) {
    auto& row = *to.add_groups();
    row.set_group(group);
    for (const auto& slot : slots)
      row.add_slots(static_cast<std::uint32_t>(count_in(slot.substr(x.name.size() + 2))));
  }
  for (const auto& [table, layout] : x.sharded().tables) {
    auto& row = *to.add_tables();
    row.set_table(table);
    row.set_kind(
      layout.what == table_layout::kind::split    ? "split"
      : layout.what == table_layout::kind::global ? "global"
                                                  : "apart");
    row.set_key(layout.key);
    row.set_group(x.group_of(layout.schema));
    row.set_exists(!layout.columns.empty());
  }
  if (x.sharded().job == 0)
    return;
  const auto job = read_job(world.read(std::string{job_prefix} + x.name).value);
  if (job.phase != table_job::state::ended)
    describe_job(x.name, job, *to.mutable_job());
}

std::string failure_of_database(
  const sharding_map& map, const std::string& name,
  const std::vector<std::string>& groups) {
  const auto placed = std::string{map.group_of(name)};
  if (!placed.empty() && !has_element(groups, placed))
    return "it does not exist there at the moment";
  if (groups.size() <= 1 || map.find(name) != nullptr)
    return {};
  return fmt::format(
    "the groups {} have a database of this name; {}", fmt::join(groups, " and "),
    placed.empty() ? "use 'sql adopt' if it was sharded, or else rename one by a dump"
                   : "ports use only that of " + placed);
}

/// Adds the databases of a restored backup that `map` lacks, and returns their names.
std::vector<std::string> add_restored(sql::world& world, sharding_map& map) {
  const auto backup
    = or_throw(read_sql_map(world.read(router::sql_restored_entry_key).value));
  auto result = backup.databases();
  std::erase_if(result, [&map](const auto& x) { return map.groups.contains(x); });
  for (const auto& name : result) {
    auto part = backup.part_of(name);
    for (auto& x : part.sharded)
      x.second.job = 0; // An adoption drops the job.
    map.groups.merge(part.groups);
    map.sharded.merge(part.sharded);
  }
  return result;
}

SqlDatabasesQuery::Reply answer_databases(sql::world& world, const SqlDatabasesQuery& x) {
  auto reply = SqlDatabasesQuery::Reply{};
  const auto info = survey_groups(world);
  auto map = current_map(world);
  const auto restored = add_restored(world, map);
  auto owners = std::map<std::string, std::vector<std::string>>{};
  for (const auto& each : map.groups)
    owners[each.first];
  for (const auto& [group, each] : info) {
    for (const auto& name : each.databases)
      owners[name].push_back(group);
    if (!each.failure.empty() && x.database().empty()) {
      auto& row = *reply.add_databases();
      row.set_group(group);
      row.set_trouble(shown_line(each.failure));
    }
  }
  for (const auto& [name, groups] : owners) {
    if (x.database().empty() ? !map.database_of(name).empty() : name != x.database())
      continue;
    auto& row = *reply.add_databases();
    row.set_database(name);
    const auto placed = std::string{map.group_of(name)};
    row.set_group(placed.empty() ? join(groups, ",") : placed);
    if (has_element(restored, name))
      row.set_trouble(
        "it is from a backup, and awaits adoption; start its servers, and see 'alerts'");
    else if (!info.contains(placed) || info.at(placed).failure.empty())
      row.set_trouble(failure_of_database(map, name, groups));
    if (map.find(name) != nullptr)
      describe_sharded(world, {map, name}, row);
  }
  if (!x.database().empty() && reply.databases().empty())
    fail_task(
      ec::not_found, "no database '{}'; 'sql databases' lists them", x.database());
  return reply;
}

/// `sql status` asks it, and must not wait for a catalog that has no majority.
parts::rpc with_short_deadline(parts::rpc x) {
  x.run = [run = x.run](parts::rpc_context in, const std::string& body, auto done) {
    in.deadline /= 4;
    run(in, body, std::move(done));
  };
  return x;
}

std::vector<parts::rpc> keeper_rpcs() {
  return {
    parts::among_nodes(with_memory(open_job)),
    parts::among_nodes(with_memory(start_job)),
    parts::among_nodes(with_memory(await_job)),
    parts::among_nodes(with_memory(take_ids)),
    task_rpc(answer_adopt),
    task_rpc(answer_place),
    with_memory(answer_shard),
    with_memory(answer_unshard),
    with_memory(answer_table),
    with_memory(answer_resume),
    with_memory(answer_check),
    parts::for_viewers(with_short_deadline(with_memory(answer_jobs))),
    parts::for_viewers(task_rpc(answer_databases))};
}

void prepare_keeper(parts::locator& locator) {
  const auto memory = std::make_shared<keeper_memory>();
  locator.put(memory);
  add_duty(locator, [memory](sql::world& world) { memory->of(world).marks.tick(world); });
  add_duty(locator, [memory](sql::world& world) {
    for (;; world.sleep(200ms))
      memory->of(world).accounts.tick(world);
  });
  add_duty(
    locator, [memory](sql::world& world) { memory->of(world).jobs.look_after(world); });
  add_duty(
    locator, [memory](sql::world& world) { memory->of(world).upkeep->tick(world); });
}

std::vector<actors::child_spec> keeper_children(parts::environment& in) {
  if (in.loops == nullptr) // Simulated nodes have no database servers.
    return {};
  return {{"sql-keeper", [&in](auto&) { return start_keeper(in); }}};
}

} // namespace

parts::part sql_keeper_part() {
  auto rpcs = keeper_rpcs();
  std::ranges::move(node_rpcs(), std::back_inserter(rpcs));
  return {
    .name = "sql-keeper",
    .stage = parts::part_stage::member,
    .needs = {"data", "journal"},
    .prepare = [](parts::environment& in) { prepare_keeper(*in.locator); },
    .children = keeper_children,
    .rpcs = std::move(rpcs),
  };
}

} // namespace troupe::sql
