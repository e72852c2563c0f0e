#include "actors/base/containers.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/fit.hpp"
#include "router/sql/keeper/work.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/protocol/failures.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// A table may have to be rebuilt.
constexpr auto define_deadline = duration{24h};

// For the transactions that use a table. Statements queue up behind a waiting one, so it waits
// only for seconds at a time.
constexpr auto lock_deadline = duration{60s};
constexpr auto lock_wait_seconds_max = 3;

/// Without the home schema.
std::vector<std::string> schemas_of_job(const job_work& x) {
  return x.database.schemas_of(x.database.sharded().tables.at(x.job.tables.front()));
}

// -- the trial

/// The schema whose tables the statement is tried on. While a job is stopped, that is one which
/// lacks its statement, or for a remedy one which has it.
std::string source_of_trial(const job_work& x) {
  if (x.job.failure && !x.job.remedy.empty() && !x.job.done.empty())
    return *x.job.done.begin();
  auto result = x.database.name;
  if (x.job.failure && x.job.before.at(result) == x.job.after)
    for (const auto& [schema, fingerprint] : x.job.before)
      if (!x.job.done.contains(schema) && fingerprint != x.job.after)
        result = schema;
  return result;
}

bool table_has_rows(const spread& x, sql::links& links, const std::string& table) {
  return std::ranges::any_of(
    x.schemas_of(x.sharded().tables.at(table)), [&](const std::string& schema) {
      return has_any_row(links.to(x.group_of(schema)), schema, table);
    });
}

/// Returns a refusal.
std::optional<sql_error> survey(job_work& x, table_job& next) {
  auto schemas = schemas_of_job(x);
  schemas.push_back(x.database.name);
  next.before.clear();
  x.in_groups(schemas, [&](server_link& link, const std::vector<std::string>& own) {
    make_schemas(*x.world.connect(x.database.home), link, x.database.name, own);
    for (const auto& schema : own)
      next.before[schema] = fingerprint_of(link, schema, next.tables);
  });
  const auto at_home = next.before.at(x.database.name);
  // Nothing undoes a statement that leaves equal definitions.
  if (
    !x.job.remedy.empty() && next.after != 0
    && (next.after != at_home || x.job.model == x.job.after))
    return refusal_for_stopped(x);
  if (!x.job.failure && at_home == 0 && next.after != 0)
    for (const auto& [schema, fingerprint] : next.before)
      if (fingerprint != 0)
        return sql_refusal(
          fmt::format(
            "{} still has '{}', which was dropped in the home schema only", schema,
            next.tables.front()),
          "Execute DROP TABLE IF EXISTS for it through the port");
  return std::nullopt;
}

bool fits_into_catalog(spread x, table_job job, const definition_map& after) {
  constexpr auto bytes_max = entry_bytes_max - 2'048; // For errors, and for moves.
  const auto former_bytes = print_sql_map(x.map).size();
  for (const auto& table : job.tables)
    if (const auto* found = find_or_null(after, table); found != nullptr)
      x.map.sharded[x.name].tables[table].columns = found->routed_columns();
  for (const auto& each : job.before)
    job.done.insert(each.first);
  job.outcomes.clear();
  return print_sql_map(x.map).size() <= std::max(bytes_max, former_bytes)
         && print_job(job).size() <= bytes_max;
}

/// Before the statement, so that no port gives a lower id afterwards.
void raise_counters(job_work& x, server_link& home, const table_job& next) {
  const auto& database = x.database.name;
  for (const auto& table : next.tables)
    if (const auto id = show_create(home, trial_schema(database), table).next_id; id > 1)
      reserve_ids(x.world, database, table, 0, id - 1);
}

// -- the schemas

bool is_lock_failure(const sql_error& x) { return x.code == 1205 || x.code == 1213; }

/// The server shuts down, has become read-only, or somebody has killed the statement.
bool is_interruption(const sql_error& x) {
  return x.code == 1053 || x.code == 1290 || x.code == 1317 || x.code == 1927;
}

/// Executes the statement in schemas of one group.
class definer {
public:
  /// `link` gets the client's settings, so `look_` asks all questions.
  definer(job_work& work, server_link& link)
      : work_{work}, job_{work.job}, link_{link}, look_{work.world.connect(
                                                    link.server().group)} {}

  [[nodiscard]] std::optional<sql_error> define(const std::string& schema) {
    if (job_.done.contains(schema))
      return std::nullopt;
    if (has_statement(schema)) {
      // The master answers this only when a slave has all that came before.
      look_->run("CREATE DATABASE IF NOT EXISTS " + quoted_name(schema));
      job_.done.insert(schema);
      return std::nullopt;
    }
    for (const auto& table : job_.must_be_empty)
      if (has_any_row(*look_, schema, table))
        return sql_refusal(
          fmt::format("'{}' has got rows meanwhile", table), "Delete them first");
    const auto result = execute(schema);
    if (result.failure)
      return failed(schema, *result.failure);
    job_.done.insert(schema);
    if (counts_rows_of(schema))
      job_.affected += result.affected;
    if (job_.model == job_.after)
      work_.save();
    return std::nullopt;
  }

  /// Whether a statement that has failed has changed something nevertheless.
  [[nodiscard]] bool has_left_traces() const { return has_left_traces_; }

private:
  [[nodiscard]] bool has_statement(const std::string& schema) {
    const auto present = fingerprint_of(*look_, schema, job_.tables);
    return present != job_.before.at(schema)
           || (present == job_.after && job_.model != job_.after);
  }

  [[nodiscard]] bool counts_rows_of(const std::string& schema) const {
    const auto& layout = work_.database.sharded().tables.at(job_.tables.front());
    return layout.what != table_layout::kind::global || schema == work_.database.name;
  }

  query_result execute(const std::string& schema) {
    link_.run("USE " + quoted_name(schema));
    if (!std::exchange(has_settings_, true)) {
      if (!job_.settings.empty())
        link_.run("SET " + job_.settings);
      link_.run(fmt::format(
        "SET SESSION autocommit = 1, sql_log_bin = 1, timestamp = {}.{:06}, {} = 0",
        job_.time_us / 1'000'000, job_.time_us % 1'000'000,
        link_.server().is_mysql ? "max_execution_time" : "max_statement_time"));
    }
    const auto end = work_.world.now() + lock_deadline;
    for (auto attempt = 1;; ++attempt) {
      if (const auto seconds = std::min(attempt, lock_wait_seconds_max);
          std::exchange(lock_wait_seconds_, seconds) != seconds)
        link_.run(fmt::format("SET SESSION lock_wait_timeout = {}", seconds));
      auto result = link_.execute(job_.statement, define_deadline);
      if (
        !result.failure || !is_lock_failure(*result.failure) || work_.world.now() >= end
        || has_statement(schema))
        return result;
      work_.world.sleep(300ms);
    }
  }

  sql_error failed(const std::string& schema, sql_error why) {
    if (is_interruption(why))
      fail_task(ec::link_lost, why.text);
    if (const auto present = fingerprint_of(*look_, schema, job_.tables);
        present != job_.before.at(schema)) {
      job_.before[schema] = present;
      has_left_traces_ = true;
    }
    return why;
  }

  job_work& work_;
  table_job& job_;
  server_link& link_;
  std::unique_ptr<server_link> look_;
  bool has_settings_ = false;
  bool has_left_traces_ = false;
  int lock_wait_seconds_ = 0;
};

std::optional<sql_error> define_in(job_work& x, const std::vector<std::string>& schemas) {
  auto result = std::optional<sql_error>{};
  x.in_groups(schemas, [&](server_link& link, const std::vector<std::string>& own) {
    auto each = definer{x, link};
    for (const auto& schema : own) {
      if (result)
        return;
      if (auto why = each.define(schema)) {
        if (each.has_left_traces())
          x.job.failure = why;
        result = std::move(why);
      }
    }
  });
  return result;
}

/// Rights on a table or a column can only be given when it exists.
void copy_inner_rights(job_work& x, server_link& home) {
  const auto grants = read_grants(home);
  const auto is_needed = std::ranges::any_of(grants.holders, [&](const auto& holder) {
    return std::ranges::any_of(holder.second.rights, [&](const auto& each) {
      return each.first.schema == x.database.name
             && has_element(x.job.tables, each.first.name);
    });
  });
  if (auto former = grants; is_needed)
    sync_rights(x, former);
}

} // namespace

void prepare_trial(job_work& x) {
  const auto& name = x.database.name;
  const auto trial = trial_schema(name);
  const auto home = x.control(x.database.home);
  make_schemas(*home, *home, name, {trial});
  const auto source = source_of_trial(x);
  auto links = sql::links{x.world};
  auto wanted = std::map<std::string, creation>{};
  for (const auto& table : x.database.tables())
    wanted[table] = source != name && has_element(x.job.tables, table)
                      ? show_create(links.to(x.database.group_of(source)), source, table)
                      : show_create(*home, name, table);
  home->run("SET SESSION foreign_key_checks = 0");
  home->run("USE " + quoted_name(trial));
  for (const auto& table : show_tables(*home, trial))
    if (
      wanted.contains(table)
      && show_create(*home, trial, table).form() == wanted[table].form()
      && (!has_element(x.job.tables, table) || !has_any_row(*home, trial, table)))
      wanted.erase(table);
    else
      home->run("DROP TABLE " + qualified(trial, table));
  for (const auto& each : wanted)
    if (!each.second.statement.empty())
      home->run(each.second.statement);
  const auto grants = read_grants(*home);
  if (const auto role = role_with_wider_pattern(grants, name, trial);
      home->server().is_mysql && !role.empty())
    fail_task(
      ec::wrong_state,

      "a pattern gives the role {} more rights on {} than on {}; revoke them", role,
      trial, name);
  rights_copy{*home, *home, name, {trial}, grants, grants}.apply();
  if (!x.job.failure)
    x.job.model = fingerprint_of(*home, trial, x.job.tables);
}

sql_error refusal_for_stopped(const job_work& x) {
  return sql_refusal(
    fmt::format("A job of '{}' has stopped halfway", x.database.name),
    fmt::format(
      "See 'sql databases {0}'. Retry or undo its statement, or use 'sql resume {0}'",
      x.database.name));
}

std::optional<sql_error> judge_trial(job_work& x) {
  const auto trial = trial_schema(x.database.name);
  auto links = sql::links{x.world};
  auto& home = links.to(x.database.home);
  auto next = x.job;
  if (!next.remedy.empty()) {
    next.statement = std::exchange(next.remedy, {});
    next.settings = std::exchange(next.remedy_settings, {});
  }
  next.must_be_empty.clear();
  next.done.clear();
  next.affected = 0;
  const auto source = source_of_trial(x);
  const auto before
    = read_definitions(links.to(x.database.group_of(source)), source, next.tables);
  const auto after = read_definitions(home, trial);
  const auto has_rows = [&](const std::string& table) {
    next.must_be_empty.insert(table);
    return table_has_rows(x.database, links, table);
  };
  if (
    auto why = judge_change(
      {x.database.sharded(), next.tables, next.statement, before, after, has_rows}))
    return why;
  for (const auto& table : next.tables)
    if (has_any_row(home, trial, table))
      return sql_refusal(
        fmt::format(
          "The statement would put the same rows into each slot of '{}'", table),
        "Create the table, and then use INSERT");
  next.after = fingerprint_of(home, trial, next.tables);
  if (x.job.failure)
    next.model
      = fingerprint_of(links.to(x.database.group_of(source)), source, next.tables);
  if (auto why = survey(x, next))
    return why;
  if (!fits_into_catalog(x.database, next, after))
    return sql_refusal(
      "The job or the map of SQL databases would exceed 48 KiB",
      "Use a shorter statement, or fewer columns in tables that 'sql table' has named");
  raise_counters(x, home, next);
  x.job = std::move(next);
  return std::nullopt;
}

std::optional<sql_error> define_tables(job_work& x) {
  const auto schemas = schemas_of_job(x);
  // The first one alone, so that a statement that fails there changes nothing.
  for (const auto& part :
       {std::vector{schemas.front()}, std::vector(schemas.begin() + 1, schemas.end()),
        std::vector{x.database.name}})
    if (auto why = define_in(x, part))
      return why;
  const auto home = x.world.connect(x.database.home);
  const auto defined = read_definitions(*home, x.database.name, x.job.tables);
  x.change_map([&](sharding_map&, sharded_database& all) {
    for (const auto& table : x.job.tables)
      all.tables.at(table).columns = defined.contains(table)
                                       ? defined.at(table).routed_columns()
                                       : std::vector<table_column>{};
  });
  copy_inner_rights(x, *home);
  return std::nullopt;
}

} // namespace troupe::sql
