// Decides whether a write to a global table needs gap locks. docs/internals/sql-port.md has the
// proof.
#include "router/sql/plan/rows.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql::planning {

namespace {

/// Counts the subqueries behind IN and EXISTS that only AND and OR connect to the condition.
std::size_t count_positive(const routing& x, range condition, int levels_left) {
  const auto& words = x.in.words;
  auto result = std::size_t{0};
  auto rest = words.without_brackets(condition);
  if (levels_left == 0 || words.find(rest, {"xor", "case"}) != rest.end)
    return 0;
  while (!rest.empty()) {
    auto end = words.find(rest, {"and", "or", "between"});
    if (words.is(end, "between"))
      end
        = words.find({words.find({end, rest.end}, {"and"}) + 1, rest.end}, {"and", "or"});
    const auto term = range{std::exchange(rest.first, end + 1), end};
    const auto open = words.find(term, {"("});
    if (words.after(open) != end)
      continue;
    if (!words[open].opens_query)
      result += open == term.first ? count_positive(x, term, levels_left - 1) : 0;
    else if (
      words.is(open - 1, "in") ? words.is_column({term.first, open - 1})
                               : open == term.first + 1 && words.is(term.first, "exists"))
      result += words.is(open + 1, "select") ? 1 : 0;
  }
  return result;
}

/// Whether the value names only columns that have the qualifier of its target.
bool reads_only_own_row(const routing& x, range assignment) {
  const auto& words = x.in.words;
  const auto target = x.target_of(assignment);
  for (auto i = target.end; i < assignment.end; ++i)
    if (
      words.is_name(i) && !words.is(i + 1, {".", "("})
      && !(
        target.size() > 1 && words.is(i - 1, ".")
        && words.name(i - 2) == words.name(target.end - 3)))
      return false;
  return true;
}

} // namespace

bool is_monotonic_write(const routing& x) {
  constexpr auto levels_max = 16;
  const auto& query = x.query;
  if (
    query.what == planning::query::kind::insert || query.has_lock
    || std::ranges::any_of(query.sources, &table_source::is_nullable))
    return false;
  auto harmless = std::size_t{1}; // Blocks, beginning with that of the write.
  for (const auto& each : query.blocks) {
    if (each.has_aggregate || each.has_limit || !each.group.empty())
      return false;
    harmless += each.owner != no_index ? 1 : 0;
  }
  for (const auto& each : query.conditions)
    harmless += count_positive(x, each.words, levels_max);
  return harmless == query.blocks.size()
    && (query.blocks[query.main].source_count == 1
        || std::ranges::all_of(x.in.words.split(query.assignments), [&x](range each) { return reads_only_own_row(x, each); }));
}

} // namespace troupe::sql::planning
