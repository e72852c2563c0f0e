#include "router/sql/plan/input.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <set>

#include <fmt/format.h>

namespace troupe::sql::planning {

namespace {

// Of the databases that one statement names. With two in different groups, it is refused.
constexpr std::size_t databases_max = 1'024;

} // namespace

bool plan_input::names_sharded(std::size_t i) const {
  return words.is_word(i) && (words.is(i + 1, ".") || words.is(i - 1, "use"))
         && map.find(words.name(i)) != nullptr;
}

std::optional<named_table> plan_input::suspect(range x) const {
  auto result = std::optional<named_table>{};
  if (map.sharded.empty())
    return result;
  // USE, or the name of a routine, may change what a name without a database means.
  auto databases = std::set<std::string_view>{context.database};
  for (std::size_t i = 0; i < words.size(); ++i)
    if (names_sharded(i))
      databases.insert(words.name(i));
  const auto look = [&](std::size_t i, std::string_view database) {
    const auto name = words.name(i);
    const auto* layout = map.find(database, name);
    layout = layout ? layout : find_table_in_lower_case(map, database, name);
    if (layout && (!result || result->is_global()))
      result = named_table{{i, i + 1}, database, name, layout};
  };
  for (auto i = x.first; i < x.end; ++i) {
    if (!words.is_word(i))
      continue;
    const auto is_part = words.is(i - 1, ".") && words.is_word(i - 2);
    if (is_part)
      look(i, words.name(i - 2));
    // In `FROM .orders`, a keyword stands before the dot.
    if (!is_part || (words[i - 2].id != 0 && !words.is(i - 2, {"new", "old"})))
      for (const auto database : databases)
        look(i, database);
  }
  return result;
}

plan refused_plan(std::string_view reason, std::string_view remedy) {
  return {.what = plan::kind::refused, .why = sql_refusal(reason, remedy)};
}

std::string described(const named_table& x) {
  const auto name = quoted_name(x.name);
  if (x.is(table_layout::kind::apart))
    return fmt::format("The table {}, which is apart on another group,", name);
  const auto* what = x.is_split() ? "split" : x.is_global() ? "global" : "ordinary";
  return fmt::format("The {} table {}", what, name);
}

void add_database(sql::plan& plan, std::string_view database) {
  if (
    !database.empty() && !is_sql_server_database(database)
    && plan.databases.size() < databases_max && !has_element(plan.databases, database))
    plan.databases.emplace_back(database);
}

void add_mentions(sql::plan& plan, const token_list& words) {
  constexpr std::size_t literal_bytes_max = 200;
  for (std::size_t i = 0; i < words.size() && plan.mentioned.size() < databases_max;
       ++i) {
    if (!words.is_text(i) || words.raw(i).size() > literal_bytes_max)
      continue;
    auto text = words.unescaped(i);
    if (!text.empty() && !has_element(plan.mentioned, text))
      plan.mentioned.push_back(std::move(text));
  }
}

bool is_utf8(std::string_view charset) {
  return charset.empty() || charset.starts_with("utf8");
}

} // namespace troupe::sql::planning
