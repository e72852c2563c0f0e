// The settings of a session, for a statement that no single server executes as a whole.
#include "actors/base/text.hpp"
#include "router/sql/plan/statements.hpp"

#include <cstdlib>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

/// Whether the variable belongs to a family of MariaDB 10.11 or MySQL 8.4. Apart from those that
/// the planner reads, their members mean the same for each slot as for the whole table.
bool is_known_setting(std::string_view name) {
  constexpr auto families = std::string_view{
    " alter analyze aria auto autocommit big binlog block bulk character check "
    "collation column completion connection cte deadlock debug default div end enforce "
    "eq expensive explain explicit foreign generated global group histogram idle in "
    "information innodb interactive internal join keep lc lock log long low max min "
    "mrr myisam mysqlx net note old optimizer parser preload print profiling progress "
    "query range rbr read require restrict resultset rowid secondary select set show "
    "skip slow sort sql standard storage system tcp terminology thread time tmp "
    "transaction tx unique updatable use wait windowing wsrep xa "};
  return families.find(fmt::format(" {} ", name.substr(0, name.find('_'))))
         != families.npos;
}

/// Those of the session, with the values of SET STATEMENT and of MySQL's hints.
sql::settings settings_of_statement(const plan_input& in) {
  const auto& words = in.words;
  auto result = in.context.settings;
  if (words.is(0, "set"))
    for (const auto x : words.split({2, words.find({2, words.size()}, {"for"})}))
      result.set(
        lower_case(words.name(x.first)), words.raw({words.find(x, {"="}) + 1, x.end}));
  const auto gap = words.text().substr(words[0].end, words[1].begin - words[0].end);
  if (const auto begin = gap.find("/*+"); begin != gap.npos && words.syntax().is_mysql) {
    const auto hint = token_list{gap.substr(begin + 3), words.syntax(), false};
    for (std::size_t i = 0; i + 2 < hint.size(); ++i)
      if (hint.is(i, "max_execution_time") || hint.is(i - 2, "set_var"))
        result.set(lower_case(hint.name(i)), hint.raw(i + 2));
  }
  return result;
}

plan refused_setting(std::string_view name, std::string_view where) {
  return refused_plan(
    fmt::format("troupe cannot obey the setting '{}' {}", name.substr(0, 64), where),
    "Use a session without it");
}

} // namespace

void apply_settings(const plan_input& in, sql::plan& plan) {
  const auto needs_ids = plan.what == sql::plan::kind::needs_ids;
  if (!needs_ids && (plan.pieces.size() <= 1 || plan.commits))
    return;
  const auto settings = settings_of_statement(in);
  if (needs_ids) {
    for (const auto* name : {"auto_increment_increment", "auto_increment_offset"})
      if (const auto value = settings.get(name); !value.empty() && value != "1")
        plan = refused_setting(name, "when it generates ids");
    if (in.context.has_set_insert_id)
      plan = refused_setting("insert_id", "when it generates ids");
    return;
  }
  const auto number = [&settings](const char* name) {
    return std::strtod(std::string{settings.get(name)}.c_str(), nullptr);
  };
  plan.time_max = std::chrono::duration<double>{
    number("max_statement_time")
    + (plan.writes ? 0 : number("max_execution_time") / 1'000)};
  for (const auto& name : settings.names())
    if (!is_known_setting(name))
      plan = refused_setting(name, "in a statement on several slots");
}

} // namespace troupe::sql::planning
