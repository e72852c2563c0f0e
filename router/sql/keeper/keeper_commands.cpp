#include "actors/base/config_value.hpp"
#include "actors/base/text.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/keeper.pb.h"
#include "router/sql/map/map.hpp"

#include <string>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace v1;

constexpr auto slots_flag = std::string_view{"--slots"};
constexpr auto groups_flag = std::string_view{"--groups"};
constexpr auto key_flag = std::string_view{"--key"};
constexpr auto global_flag = std::string_view{"--global"};
constexpr auto group_flag = std::string_view{"--group"};
constexpr auto ordinary_flag = std::string_view{"--ordinary"};
constexpr auto abandon_flag = std::string_view{"--abandon"};

error wrong_use(const parts::invocation& x, std::string_view arguments) {
  return fail(
    ec::invalid_argument, fmt::format("use 'sql {} {}'", x.first_argument(), arguments));
}

template <class Query>
expected<Query> about_database(const parts::invocation& x) {
  if (x.arguments.size() != 2)
    return wrong_use(x, "DATABASE");
  auto result = Query{};
  result.set_database(x.arguments[1]);
  return result;
}

expected<PlaceSqlDatabase> ask_place(const parts::invocation& x) {
  if (x.arguments.size() != 3)
    return wrong_use(x, "DATABASE GROUP");
  auto result = PlaceSqlDatabase{};
  result.set_database(x.arguments[1]);
  result.set_group(x.arguments[2]);
  return result;
}

template <class Query>
error read_slots(const parts::invocation& x, Query& to) {
  if (!x.has_flag(slots_flag))
    return {};
  const auto slots = read_number(x.value_of(slots_flag), slots_max);
  if (!slots || *slots == 0)
    return fail(ec::invalid_argument, "--slots takes a number from 1 to 256");
  to.set_slots(static_cast<std::uint32_t>(*slots));
  return {};
}

expected<AdoptSqlDatabases> ask_adopt(const parts::invocation& x) {
  auto result = AdoptSqlDatabases{};
  for (auto i = std::size_t{1}; i < x.arguments.size(); ++i) {
    const auto& hint = x.arguments[i];
    const auto at = hint.rfind('=');
    if (at == std::string::npos || at + 1 == hint.size())
      return fail(
        ec::invalid_argument,
        fmt::format(
          "'sql adopt' adopts all databases at once, so leave '{}' out. It asks for "
          "SCHEMA=GROUP or DATABASE.TABLE=COLUMN if it needs them",
          hint));
    (*result.mutable_hints())[hint.substr(0, at)] = hint.substr(at + 1);
  }
  if (auto why = read_slots(x, result))
    return why;
  return result;
}

expected<ShardSqlDatabase> ask_shard(const parts::invocation& x) {
  auto result = about_database<ShardSqlDatabase>(x);
  if (!result)
    return result;
  if (auto why = read_slots(x, *result))
    return why;
  for (auto& group : names_in(x.value_of(groups_flag)))
    result->add_groups(std::move(group));
  if (x.has_flag(groups_flag) && result->groups().empty())
    return fail(ec::invalid_argument, "--groups takes names, such as g1,g2");
  return result;
}

expected<DeclareSqlTable> ask_table(const parts::invocation& x) {
  auto result = DeclareSqlTable{};
  auto kinds = 0;
  for (const auto& [flag, kind] :
       {std::pair{key_flag, DeclareSqlTable::SPLIT},
        std::pair{global_flag, DeclareSqlTable::GLOBAL},
        std::pair{group_flag, DeclareSqlTable::APART},
        std::pair{ordinary_flag, DeclareSqlTable::ORDINARY}})
    if (x.has_flag(flag)) {
      result.set_kind(kind);
      ++kinds;
    }
  const auto dot = x.arguments.size() == 2 ? x.arguments[1].find('.') : std::string::npos;
  if (dot == std::string::npos || kinds != 1)
    return wrong_use(
      x, "DATABASE.TABLE --key COLUMN | --global | --group GROUP | --ordinary");
  result.set_database(x.arguments[1].substr(0, dot));
  result.set_table(x.arguments[1].substr(dot + 1));
  result.set_key(x.value_of(key_flag));
  result.set_group(x.value_of(group_flag));
  return result;
}

expected<ResumeSqlJob> ask_resume(const parts::invocation& x) {
  auto result = about_database<ResumeSqlJob>(x);
  if (result)
    result->set_abandons(x.has_flag(abandon_flag));
  return result;
}

// -- views

expected<SqlDatabasesQuery> ask_databases(const parts::invocation& x) {
  return x.arguments.size() == 1 ? SqlDatabasesQuery{}
                                 : about_database<SqlDatabasesQuery>(x);
}

/// "0-15, 20".
std::string text_of_slots(const SqlGroupRow& x) {
  auto ranges = std::vector<std::string>{};
  for (auto first = 0, last = 0; first < x.slots_size(); first = ++last) {
    while (last + 1 < x.slots_size() && x.slots(last + 1) == x.slots(last) + 1)
      ++last;
    ranges.push_back(
      first == last ? std::to_string(x.slots(first))
                    : fmt::format("{}-{}", x.slots(first), x.slots(last)));
  }
  return join(ranges, ", ");
}

parts::text_table table_of_database(const SqlDatabaseRow& x) {
  auto text = parts::text_table{{{"WHAT"}, {"NAME"}, {"DETAILS"}}, {}, {}};
  text.rows.push_back(
    {{x.slots() == 0 ? "group" : "home"},
     {x.group()},
     {x.trouble(), parts::tone::warning}});
  for (const auto& each : x.groups())
    text.rows.push_back({{"slots"}, {each.group()}, {text_of_slots(each)}});
  for (const auto& each : x.tables()) {
    auto how = each.kind() == "split"   ? "split by " + each.key()
               : each.kind() == "apart" ? "in " + each.group()
                                        : each.kind();
    how += each.exists() ? "" : "; not created yet";
    text.rows.push_back({{"table"}, {each.table()}, {how}});
  }
  if (!x.has_job())
    return text;
  const auto& job = x.job();
  text.rows.push_back(
    {{"job"}, {job.state()}, {job.statement().empty() ? job.kind() : job.statement()}});
  if (!job.trouble().empty())
    text.rows.push_back({{"job"}, {"error", parts::tone::bad}, {job.trouble()}});
  if (job.state() == "stopped" && !job.left().empty())
    text.rows.push_back({{"job"}, {"missing in"}, {join(job.left(), ", ")}});
  return text;
}

parts::shown
view_databases(const SqlDatabasesQuery::Reply& x, const parts::invocation& in) {
  auto json = parts::to_json_array(x.databases());
  if (in.arguments.size() > 1 && x.databases_size() == 1)
    return {std::move(json), table_of_database(x.databases(0))};
  auto text = parts::empty_table("there are no databases");
  const auto slots_in = [](const SqlGroupRow& y) {
    return fmt::format("{} in {}", y.slots_size(), y.group());
  };
  for (const auto& row : x.databases())
    text.add(
      {{"DATABASE", row.database()},
       {"GROUP", row.group()},
       {"SLOTS", join(row.groups(), ", ", slots_in)},
       {"JOB", row.job().state(),
        row.job().trouble().empty() ? parts::tone::good : parts::tone::bad},
       {"TROUBLE", row.trouble(), parts::tone::warning}});
  return {std::move(json), std::move(text)};
}

parts::shown view_findings(const CheckSqlDatabase::Reply& x, const parts::invocation&) {
  auto text = parts::text_table{
    {{"SCHEMA"}, {"TABLE"}, {"KIND"}, {"FINDING"}}, {}, "nothing is wrong"};
  for (const auto& row : x.findings())
    text.rows.push_back(
      {{row.schema()}, {row.table()}, {row.kind(), parts::tone::bad}, {row.text()}});
  return {parts::to_json_array(x.findings()), std::move(text)};
}

} // namespace

std::vector<action> keeper_actions() {
  return {
    {"databases", "[DATABASE]",
     "lists the databases of all groups, or the slots, tables and job of one",
     parts::showing(ask_databases, view_databases)},
    {"place", "DATABASE GROUP", "chooses the group of a database before it is created",
     showing_text(ask_place)},
    {"shard",
     "DATABASE",
     "gives a database --slots N (32) in --groups G1,G2 (all)",
     showing_text(ask_shard),
     {{slots_flag, "N"}, {groups_flag, "GROUPS"}}},
    {"unshard", "DATABASE", "removes the slots of a database, if they have no tables",
     showing_text(about_database<UnshardSqlDatabase>)},
    {"table",
     "DATABASE.TABLE",
     "declares a table as split by --key COLUMN, as --global, in --group GROUP, or as "
     "--ordinary again",
     showing_text(ask_table),
     {{key_flag, "[TABLE=]COLUMN"},
      {global_flag},
      {group_flag, "GROUP"},
      {ordinary_flag}}},
    {"resume",
     "DATABASE",
     "goes on with a job that has stopped; --abandon ends it as it is",
     showing_text(ask_resume),
     {{abandon_flag}}},
    {"adopt",
     "[NAME=VALUE...]",
     "rebuilds the map of databases and their counters of ids from the servers",
     showing_text(ask_adopt),
     {{slots_flag, "N"}}},
    {"check", "DATABASE", "finds misplaced rows, duplicate ids, and slots that differ",
     parts::showing(about_database<CheckSqlDatabase>, view_findings)}};
}

void ask_stopped_jobs(
  const parts::rpc_context& in, std::function<void(std::vector<std::string>)> done) {
  in.ask(
    SqlJobsQuery{}, [done = std::move(done)](const expected<SqlJobsQuery::Reply>& x) {
      auto texts = std::vector<std::string>{};
      if (x)
        for (const auto& job : x->jobs())
          texts.push_back(fmt::format(
            "{}: {}{}{}", job.database(), job.trouble(),
            job.left().empty() ? "" : ". Missing in ", fmt::join(job.left(), ", ")));
      done(std::move(texts));
    });
}

} // namespace troupe::sql
