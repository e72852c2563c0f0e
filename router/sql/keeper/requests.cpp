#include "router/sql/keeper/requests.hpp"

#include "router/sql/keeper/adoption.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/fit.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto follow_deadline = duration{8s};
constexpr auto name_bytes_max = std::size_t{64};

void check_name(std::string_view what, const std::string& name) {
  if (
    name.empty() || name.size() > name_bytes_max
    || std::ranges::any_of(name, [](char x) { return x <= ' ' || x > '~'; }))
    fail_task(
      ec::invalid_argument,

      "'{}' cannot be the name of a {}; use 1 to 64 ASCII characters without spaces",
      name, what);
}

void check_not_system(const std::string& database) {
  for (const auto* x : {"mysql", "information_schema", "performance_schema", "sys"})
    if (sql_id(database) == sql_id(x))
      fail_task(
        ec::invalid_argument, "each server has its own '{}'; name a database of yours",
        database);
}

group_survey info_of_all(sql::world& world, const std::string& database) {
  auto result = survey_groups(world);
  if (result.empty())
    fail_task(ec::not_found, "there is no group of database servers; see 'sql init'");
  for (const auto& x : result)
    if (!x.second.failure.empty())
      fail_task(ec::unreachable, x.second.failure);
  require_adopted(world, result, database);
  return result;
}

std::string owner_of(const group_survey& all, const std::string& database) {
  const auto found = groups_with(all, database);
  if (found.size() > 1)
    fail_task(
      ec::already_exists,

      "the groups {} and {} both have a database '{}'; wait for its move, or rename one of them by a dump",
      found[0], found[1], database);
  return found.empty() ? std::string{} : found.front();
}

void check_alike(
  const group_survey& all, const std::string& home, const std::string& group) {
  for (const auto& x : {home, group})
    if (!all.at(x).keeps_case)
      fail_task(
        ec::wrong_state, "the group {} needs lower_case_table_names = 0 for that", x);
  if (all.at(home).is_mysql != all.at(group).is_mysql)
    fail_task(
      ec::wrong_state,

      "one of the groups {} and {} has MariaDB and the other one MySQL; name groups of "
      "one kind",
      home, group);
}

void check_accounts(
  sql::world& world, const std::string& database, const std::string& home,
  const std::string& group) {
  auto links = sql::links{world};
  const auto grants = read_grants(links.to(home));
  const auto none = sql::grants{};
  rights_copy{links.to(home), links.to(group), database, {}, grants, none}.check();
}

/// The home must have its mark. The other groups get theirs when they have a master.
void await_map(sql::world& world, const std::string& database) {
  const auto map = current_map(world);
  for (const auto& [group, roles] : world.groups())
    if (group == map.group_of(database) || (roles.master && map.uses(database, group)))
      write_marks(world, *world.connect(group));
  await_nodes(world, map.version, follow_deadline);
}

// -- sql shard

/// The names of the schemas of `database` must be free.
void check_prefix(
  const sharding_map& map, const std::string& database, const std::string& name) {
  if (name.starts_with(database + "__"))
    fail_task(
      ec::already_exists,

      "the names that begin with '{}__' are needed for the slots, but there is a "
      "database '{}'; if it is a slot, use 'sql adopt', and otherwise choose another name",
      database, name);
  if (const auto other = map.database_of(database); !other.empty())
    fail_task(
      ec::invalid_argument, "the names that begin with '{}__' belong to its slots",
      other);
}

void write_slots(
  sql::world& world, const std::string& database, std::uint32_t slots,
  const std::vector<std::string>& groups) {
  const auto all = info_of_all(world, database);
  const auto map = current_map(world);
  if (map.find(database) != nullptr)
    return;
  check_prefix(map, database, {});
  for (const auto& x : all)
    for (const auto& name : x.second.databases)
      check_prefix(map, database, name);
  const auto owner = owner_of(all, database);
  const auto placed = std::string{map.group_of(database)};
  auto home = placed.empty() ? owner : placed;
  if (home.empty())
    home = std::ranges::min(
      groups, {}, [&all](const std::string& x) { return all.at(x).databases.size(); });
  if (!owner.empty() && owner != home)
    fail_task(
      ec::already_exists,

      "'{0}' is placed in {1}, but {2} has it; use 'sql place {0} {2}'", database, home,
      owner);
  for (const auto& group : groups) {
    check_alike(all, home, group);
    check_accounts(world, database, home, group);
  }
  if (owner.empty())
    world.connect(home)->run("CREATE DATABASE IF NOT EXISTS " + quoted_name(database));
  update_map(world, [&](sharding_map& next) {
    if (next.find(database) != nullptr)
      return;
    if (next.group_of(database) != placed || next.held.contains(database))
      fail_task(ec::busy, "'{}' is being moved; try again later", database);
    for (const auto& x : next.groups)
      check_prefix(next, database, x.first);
    next.sharded[database].slots = slots;
    next.groups[database] = home;
    for (auto i = std::uint32_t{0}; i < slots; ++i)
      next.groups[slot_schema(database, i, slots)] = groups[i * groups.size() / slots];
  });
  world.tell(database, fmt::format("it is sharded into {} slots", slots));
}

// -- sql table

std::string text_of_layout(const declaration& x) {
  if (!x.what)
    return "an ordinary table";
  if (x.what == table_layout::kind::split)
    return fmt::format("split by '{}'", x.key);
  return x.what == table_layout::kind::global ? "global" : "in the group " + x.group;
}

bool is_declared_so(const spread& database, const declaration& x) {
  const auto* old = database.map.find(x.database, x.table);
  if (old == nullptr || !x.what)
    return old == nullptr && !x.what;
  return old->what == x.what && sql_id(old->key) == sql_id(x.key)
         && database.group_of(old->schema) == x.group;
}

std::string schema_apart(const spread& database, const std::string& group) {
  for (const auto& x : database.sharded().tables)
    if (!x.second.schema.empty() && database.group_of(x.second.schema) == group)
      return x.second.schema;
  for (auto i = 1;; ++i)
    if (auto name = fmt::format("{}__t{}", database.name, i);
        !database.map.groups.contains(name))
      return name;
}

/// Such code would see only the model.
void check_users_of_table(server_link& home, const declaration& x) {
  const auto refuse = [&x](std::string_view what, const std::vector<std::string>& row) {
    fail_task(
      ec::wrong_state,

      "the {} {}.{} names '{}', and would not see its rows; drop it first", what,
      row.at(0), row.at(1), x.table);
  };
  for (const auto& [what, columns] :
       {std::pair{
          "view", "TABLE_SCHEMA, TABLE_NAME, VIEW_DEFINITION, '' FROM "
                  "information_schema.VIEWS"},
        std::pair{
          "trigger", "TRIGGER_SCHEMA, TRIGGER_NAME, ACTION_STATEMENT, "
                     "EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS"},
        std::pair{
          "routine", "ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_DEFINITION, '' FROM "
                     "information_schema.ROUTINES"},
        std::pair{
          "event", "EVENT_SCHEMA, EVENT_NAME, EVENT_DEFINITION, '' FROM "
                   "information_schema.EVENTS"}}) {
    const auto schema
      = std::string_view{columns}.substr(0, std::string_view{columns}.find(','));
    for (const auto& row : home.run(
           fmt::format("SELECT {} WHERE {} NOT IN ('sys', 'mysql')", columns, schema)))
      if (
        row.at(0) == x.database
          ? row.at(3) == x.table || code_names(row[2], x.table)
          : code_names(row.at(2), x.table) && code_names(row[2], x.database))
        refuse(what, row);
  }
}

void check_children(server_link& home, const spread& database, const declaration& x) {
  for (
    const auto& row : home.run(fmt::format(
      "SELECT CONSTRAINT_SCHEMA, TABLE_NAME, CONSTRAINT_NAME, REFERENCED_TABLE_NAME "
      "FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE UNIQUE_CONSTRAINT_SCHEMA = "
      "{}",
      quoted_text(x.database))))
    if (
      row.at(3) == x.table && database.map.database_of(row[0]).empty()
      && (row[0] != x.database || (row[1] != x.table && !database.sharded().tables.contains(row[1]))))
      fail_task(
        ec::wrong_state,

        "the foreign key '{}' of the ordinary table {}.{} refers to '{}'; drop it, or "
        "declare both tables before you create them",
        row[2], row[0], row[1], x.table);
}

std::optional<table_job>
job_for_table(sql::world& world, const spread& database, const declaration& x) {
  auto job = table_job{.what = table_job::kind::declare, .tables = {x.table}};
  const auto* old = database.map.find(x.database, x.table);
  const auto is_repeated = is_declared_so(database, x);
  if (is_repeated && database.sharded().job == 0)
    return std::nullopt;
  if (!is_repeated && old != nullptr && !old->columns.empty())
    fail_task(
      ec::wrong_state,

      "{}.{} exists, and is declared otherwise. Dump it through the port, drop it, repeat "
      "this command, and load the dump",
      x.database, x.table);
  if (!x.what)
    return job;
  job.layout = table_layout{*x.what, x.key};
  job.group = x.group;
  if (!x.group.empty()) {
    check_alike(info_of_all(world, x.database), database.home, x.group);
    check_accounts(world, x.database, database.home, x.group);
    job.layout->schema = schema_apart(database, x.group);
  }
  if (!is_repeated) {
    const auto home = world.connect(database.home);
    check_users_of_table(*home, x);
    check_children(*home, database, x);
    if (const auto why = judge_model(*home, database, x.table, *job.layout))
      fail_task(ec::wrong_state, why->text);
  }
  return job;
}

} // namespace

std::string owning_group(sql::world& world, const std::string& database) {
  return owner_of(info_of_all(world, database), database);
}

std::string
place_database(sql::world& world, const std::string& database, const std::string& group) {
  check_name("placed database", database);
  check_not_system(database);
  require_group(world.groups(), group);
  require_new_nodes(world);
  const auto map = current_map(world);
  const auto placed = std::string{map.group_of(database)};
  if (placed != group) {
    const auto is_part
      = map.find(database) != nullptr || !map.database_of(database).empty();
    const auto all = info_of_all(world, database);
    const auto owner = is_part ? placed : owner_of(all, database);
    if (is_part && owner.empty())
      check_prefix(map, database, {});
    if (!owner.empty() && owner != group)
      fail_task(
        ec::wrong_state,

        "the group {0} has '{1}'; use 'sql move {1} {2}'", owner, database, group);
    update_map(world, [&](sharding_map& next) {
      if (
        next.group_of(database) != placed || next.held.contains(database)
        || next.find(database) != nullptr)
        fail_task(ec::busy, "somebody changes '{}'; try again", database);
      next.groups[database] = group;
    });
    world.tell(database, "it is placed in " + group);
  }
  await_map(world, database);
  return fmt::format("'{}' belongs to the group {}", database, group);
}

std::string shard_database(
  sql::world& world, job_scheduler& jobs, const std::string& database,
  std::uint32_t slots, std::vector<std::string> groups) {
  check_name("sharded database", database);
  check_not_system(database);
  if (exact_pattern(trial_schema(database)).size() > name_bytes_max)
    fail_task(
      ec::invalid_argument,

      "'{}' is too long for the names of its slots; use at most 57 characters, and count "
      "each '_' twice",
      database);
  if (slots > slots_max)
    fail_task(ec::invalid_argument, "a database has 1 to 256 slots");
  for (const auto& x : groups)
    require_group(world.groups(), x);
  if (groups.empty())
    for (const auto& x : world.groups())
      groups.push_back(x.first);
  const auto distinct = std::set(groups.begin(), groups.end());
  require_new_nodes(world);
  const auto was_sharded = current_map(world).find(database) != nullptr;
  if (!was_sharded)
    write_slots(
      world, database, slots == 0 ? default_slots : slots,
      {distinct.begin(), distinct.end()});
  auto text = std::string{};
  jobs.perform(world, database, [&](const spread& x) {
    if (slots != 0 && slots != x.sharded().slots)
      fail_task(
        ec::already_exists, "'{}' has {} slots already, and that number is fixed",
        database, x.sharded().slots);
    text = fmt::format("'{}' has its home in {}; slots:", database, x.home);
    for (const auto& each : x.by_group(x.slots()))
      text += fmt::format(
        "{} {} in {}", text.ends_with(':') ? "" : ",", each.second.size(), each.first);
    // After DROP DATABASE, the map has a database that no server has.
    if (was_sharded)
      world.connect(x.home)->run(
        "CREATE DATABASE IF NOT EXISTS " + quoted_name(database));
    return table_job{.what = table_job::kind::shard};
  });
  await_map(world, database);
  return was_sharded ? text + ". It was sharded before; 'sql rebalance' moves slots"
                     : text;
}

std::string
unshard_database(sql::world& world, job_scheduler& jobs, const std::string& database) {
  if (current_map(world).find(database) != nullptr) {
    jobs.perform(world, database, [&world](const spread& x) {
      auto links = sql::links{world};
      for (const auto& schema : x.map.schemas_of(x.name))
        for (const auto& table : show_tables(links.to(x.group_of(schema)), schema))
          fail_task(
            ec::wrong_state,

            "{} has the table '{}'; dump it through the port before you drop it", schema,
            table);
      return table_job{.what = table_job::kind::unshard};
    });
    world.tell(database, "it is not sharded any more");
  }
  await_map(world, database);
  return fmt::format("'{}' is not sharded", database);
}

std::string
request_declaration(sql::world& world, job_scheduler& jobs, const declaration& x) {
  check_name("declared table", x.table);
  if (x.what == table_layout::kind::split)
    check_name("key", x.key);
  if (x.what == table_layout::kind::apart)
    require_group(world.groups(), x.group);
  static_cast<void>(spread{current_map(world), x.database});
  jobs.perform(world, x.database, [&](const spread& database) {
    return job_for_table(world, database, x);
  });
  await_map(world, x.database);
  return fmt::format("{}.{} is {}", x.database, x.table, text_of_layout(x));
}

} // namespace troupe::sql
