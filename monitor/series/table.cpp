#include "monitor/series/table.hpp"

#include "actors/base/assert.hpp"

namespace troupe::monitor {

series_table::series_table(
  series_selection what, series_step cell, std::size_t cell_count)
    : what_{std::move(what)}, cell_count_{cell_count}, has_minutes_{
                                                         cell == series_step::minute} {
  if (what_.by == series_by::total)
    column_of("");
}

series_table::column& series_table::column_of(const std::string& name) {
  return columns_.try_emplace(name, cell_count_).first->second;
}

void series_table::reported(const series_run& by, std::size_t cell, bool last) {
  TROUPE_ASSERT(cell < cell_count_);
  auto& run = nodes_[by.name][{by.node, by.incarnation}];
  run.reported.insert(cell);
  run.ended = run.ended || last;
  if (what_.by == series_by::node)
    column_of(by.name);
}

void series_table::add(const std::string& node, std::size_t cell, const series_row& x) {
  TROUPE_ASSERT(cell < cell_count_);
  if (what_.by == series_by::node)
    column_of(node)[cell].covered_ms += x.covered_ms;
  for (const auto& [key, value] : x.all) {
    const auto is_wanted = what_.measures.contains(key.what)
                           && (what_.subject.empty() || what_.subject == key.subject);
    if (!is_wanted)
      continue;
    const auto& name = what_.by == series_by::node      ? node
                       : what_.by == series_by::subject ? key.subject
                                                        : std::string{};
    column_of(name)[cell].all[{key.what, {}, key.code}].add(value);
  }
}

// An incarnation that has not ended cleanly lacks the minute after its last one.
std::set<std::size_t> series_table::missing_in(const run_cells& x) const {
  auto result = std::set<std::size_t>{};
  if (!has_minutes_)
    return result;
  const auto last = *x.reported.rbegin();
  for (auto cell = *x.reported.begin(); cell < last; ++cell)
    if (!x.reported.contains(cell))
      result.insert(cell);
  if (!x.ended && last + 1 < cell_count_)
    result.insert(last + 1);
  return result;
}

std::vector<bool> series_table::known_cells(const std::string& column_name) const {
  auto result = std::vector<bool>(cell_count_);
  for (const auto& [name, runs] : nodes_) {
    if (what_.by == series_by::node && name != column_name)
      continue;
    auto reported = std::set<std::size_t>{};
    auto missing = std::set<std::size_t>{};
    for (const auto& [id, run] : runs) {
      reported.insert(run.reported.begin(), run.reported.end());
      missing.merge(missing_in(run));
    }
    for (const auto cell : reported)
      if (!missing.contains(cell))
        result[cell] = true;
  }
  return result;
}

std::set<std::size_t> series_table::incomplete() const {
  auto result = std::set<std::size_t>{};
  for (const auto& [name, runs] : nodes_)
    for (const auto& [id, run] : runs)
      result.merge(missing_in(run));
  return result;
}

} // namespace troupe::monitor
