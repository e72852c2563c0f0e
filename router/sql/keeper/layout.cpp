#include "actors/base/containers.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/fit.hpp"
#include "router/sql/keeper/work.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto drop_deadline = duration{10min};

/// A server keeps the rights on a schema that is dropped.
void drop_with_rights(server_link& link, const std::vector<std::string>& schemas) {
  const auto grants = read_grants(link);
  for (const auto& schema : schemas) {
    for (const auto& x : schema_grants({}, {}, grants, schema, {}, false))
      link.run(x);
    link.run("DROP DATABASE IF EXISTS " + quoted_name(schema), drop_deadline);
  }
}

/// Drops the schema of a table apart, if no other table needs it.
void give_up_schema(job_work& x, const std::string& table) {
  const auto* old = x.database.map.find(x.database.name, table);
  if (
    old == nullptr || old->schema.empty()
    || (x.job.layout && x.job.layout->schema == old->schema)
    || std::ranges::any_of(x.database.sharded().tables, [&](const auto& each) {
         return each.first != table && each.second.schema == old->schema;
       }))
    return;
  const auto link = x.control(x.database.group_of(old->schema));
  if (show_tables(*link, old->schema).empty())
    drop_with_rights(*link, {old->schema});
}

void write_declaration(
  job_work& x, const std::string& table, const std::optional<table_layout>& to) {
  x.change_map([&](sharding_map& map, sharded_database& all) {
    const auto old = all.tables[table].schema;
    all.tables.erase(table);
    if (to)
      all.tables.emplace(table, *to);
    if (to && !to->schema.empty())
      map.groups[to->schema] = x.job.group;
    if (!old.empty() && !has_element(map.schemas_of(x.database.name), old))
      map.groups.erase(old);
  });
}

void create_like_model(
  job_work& x, const std::string& table, const table_layout& layout,
  const creation& model) {
  x.in_groups(x.database.schemas_of(layout), [&](server_link& link, const auto& schemas) {
    link.run("SET SESSION foreign_key_checks = 0");
    for (const auto& schema : schemas) {
      const auto present = show_create(link, schema, table);
      if (present.form() == model.form())
        continue;
      if (has_any_row(link, schema, table))
        fail_task(
          ec::already_exists,

          "{} has another table '{}' with rows; rename it there", schema, table);
      link.run("USE " + quoted_name(schema));
      link.run("DROP TABLE IF EXISTS " + quoted_name(table));
      link.run(model.statement);
    }
    const auto home = x.world.connect(x.database.home);
    const auto grants = read_grants(*home);
    rights_copy{*home, link, x.database.name, schemas, grants, grants}.apply();
  });
}

void drop_empty_copies(
  job_work& x, const std::string& table, const table_layout& layout) {
  x.in_groups(x.database.schemas_of(layout), [&](server_link& link, const auto& schemas) {
    link.run("SET SESSION foreign_key_checks = 0");
    for (const auto& schema : schemas)
      if (!has_any_row(link, schema, table))
        link.run("DROP TABLE IF EXISTS " + qualified(schema, table));
  });
}

/// The server gives the ids until all ports follow the declaration.
void raise_counter_to_model(job_work& x, server_link& home, const std::string& table) {
  if (const auto next = show_create(home, x.database.name, table).next_id; next > 1)
    reserve_ids(x.world, x.database.name, table, 0, next - 1);
}

bool is_in_map(const spread& x, const std::string& table, const table_layout& y) {
  const auto* old = x.map.find(x.name, table);
  return old != nullptr && old->what == y.what && sql_id(old->key) == sql_id(y.key)
         && old->schema == y.schema;
}

} // namespace

std::optional<sql_error> judge_model(
  server_link& home, const spread& database, const std::string& table,
  const table_layout& layout) {
  const auto tables = std::vector{table};
  const auto defined = read_definitions(home, database.name, tables);
  if (defined.empty())
    return std::nullopt;
  if (has_any_row(home, database.name, table))
    return sql_error{
      not_supported, "42000",
      fmt::format(
        "{}.{} has rows. Dump it with mariadb-dump or mysqldump, drop it, repeat this "
        "command, and load the dump through the port, after "
        "SET @troupe_transactions = 'several'",
        database.name, table)};
  auto next = database.sharded();
  next.tables[table] = layout;
  return judge_change(
    {next, tables, {}, {}, defined, [](const std::string&) { return false; }});
}

void spread_database(job_work& x) {
  // A port that does not know the home would find the database in several groups.
  await_nodes(x.world, x.database.map.version, 10s);
  x.in_groups(x.database.schemas(), [&](server_link& link, const auto& schemas) {
    provision(*x.world.connect(x.database.home), link, x.database.name, schemas);
  });
}

std::optional<sql_error> declare_table(job_work& x) {
  const auto& name = x.job.tables.front();
  const auto database = x.database.name;
  auto layout = x.job.layout;
  give_up_schema(x, name);
  const auto home = x.world.connect(x.database.home);
  if (layout && !layout->schema.empty()) {
    x.database.map.groups[layout->schema] = x.job.group;
    provision(*home, *x.control(x.job.group), database, {layout->schema});
  }
  const auto model = show_create(*home, database, name);
  if (layout && !model.statement.empty()) {
    create_like_model(x, name, *layout, model);
    // Clients may have changed the table since the order was checked.
    if (!is_in_map(x.database, name, *layout))
      if (auto why = judge_model(*home, x.database, name, *layout)) {
        drop_empty_copies(x, name, *layout);
        return why;
      }
    raise_counter_to_model(x, *home, name);
    layout->columns = read_definitions(*home, database, {name})[name].routed_columns();
  }
  write_declaration(x, name, layout);
  await_nodes(x.world, x.database.map.version, 10s);
  if (!layout)
    return std::nullopt;
  raise_counter_to_model(x, *home, name);
  if (!has_any_row(*home, database, name))
    return std::nullopt;
  if (layout->what == table_layout::kind::global) {
    compare_copies(x.world, x.database, name, true);
    return std::nullopt;
  }
  auto text = text_for_hidden_rows(x.database, name);
  x.world.alert({"sql_rows_hidden"}, database, text);
  return sql_error{not_supported, "42000", std::move(text)};
}

std::string text_for_hidden_rows(const spread& x, const std::string& table) {
  return fmt::format(
    "{}.{} has rows in the home schema, which clients do not see. Dump them at the master "
    "of {}, load them through the port, and delete them at that master",
    x.name, table, x.home);
}

std::optional<sql_error> empty_slots(job_work& x) {
  const auto left = show_tables(*x.world.connect(x.database.home), x.database.name);
  if (std::ranges::any_of(left, [&x](const auto& each) {
        return x.database.sharded().tables.contains(each);
      }))
    return sql_refusal(
      fmt::format("The home schema of '{}' still has its tables", x.database.name),
      "Retry DROP DATABASE");
  x.in_groups(x.database.schemas(), [](server_link& link, const auto& schemas) {
    link.run("SET SESSION foreign_key_checks = 0");
    for (const auto& schema : schemas)
      for (const auto& table : show_tables(link, schema))
        link.run("DROP TABLE IF EXISTS " + qualified(schema, table), drop_deadline);
  });
  x.change_map([](sharding_map&, sharded_database& all) {
    for (auto& each : all.tables)
      each.second.columns.clear();
  });
  return std::nullopt;
}

void gather_database(job_work& x) {
  const auto name = x.database.name;
  const auto schemas = x.database.schemas();
  x.in_groups(
    schemas, [](server_link& link, const auto& own) { drop_with_rights(link, own); });
  // Moves leave the empty database of that name behind, and the trial schema.
  for (const auto& each : x.world.groups()) {
    if (each.first == x.database.home)
      continue;
    const auto link = x.control(each.first);
    drop_with_rights(*link, {trial_schema(name)});
    if (show_tables(*link, name).empty())
      drop_with_rights(*link, {name});
  }
  update_map(x.world, [&](sharding_map& map) {
    if (const auto* found = map.find(name);
        found == nullptr || found->job != x.job.number)
      return;
    map.sharded.erase(name);
    for (const auto& schema : schemas)
      map.groups.erase(schema);
  });
}

std::vector<std::string> sync_rights(job_work& x, grants& former, bool is_beside) {
  constexpr auto rounds_max = 3;
  const auto read = [&x] { return read_grants(*x.world.connect(x.database.home)); };
  auto present = read();
  auto conflicts = std::vector<std::string>{};
  const auto copy_to = [&](server_link& link, const std::vector<std::string>& schemas) {
    const auto home = x.world.connect(x.database.home);
    auto copy = rights_copy{*home, link, x.database.name, schemas, present, former};
    copy.apply();
    std::ranges::move(copy.conflicts, std::back_inserter(conflicts));
  };
  for (auto round = 0; round < rounds_max; ++round) {
    conflicts.clear();
    if (is_beside)
      for (const auto& each : x.database.by_group(x.database.schemas()))
        copy_to(*x.world.connect(each.first), each.second);
    else
      x.in_groups(x.database.schemas(), copy_to);
    // Another task may have copied newer rights meanwhile, which this one has undone.
    former = present;
    present = read();
    if (present == former)
      break;
  }
  return conflicts;
}

} // namespace troupe::sql
