#include "router/documents/line_diff.hpp"

#include "actors/toml/reader.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <span>
#include <utility>

namespace troupe::router {

namespace {

using edit = diff_line::kind;
using lines = std::vector<std::string_view>;

/// Lines as numbers, so that comparing long lines costs no more than comparing short ones.
using line_ids = std::span<const std::size_t>;

/// What happens to each line, in the order of both texts.
using edit_script = std::vector<edit>;

// The work that a search for the fewest changes may do. Two texts may differ in about
// sqrt(2 * steps) lines, and a step costs at most 4 bytes.
constexpr auto search_steps_of_texts = std::size_t{2'000'000};
constexpr auto search_steps_per_line = std::size_t{16};

lines lines_of(std::string_view text) {
  auto result = lines{};
  while (!text.empty()) {
    const auto end = std::min(text.find('\n'), text.size());
    result.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return result;
}

// An ordered map, because chosen lines could make a hash table quadratic.
std::vector<std::size_t>
ids_of(const lines& text, std::map<std::string_view, std::size_t>& known) {
  auto result = std::vector<std::size_t>{};
  for (const auto line : text)
    result.push_back(known.try_emplace(line, known.size()).first->second);
  return result;
}

/// Finds the fewest changes, unless that takes too long.
///
/// Source: Myers, "An O(ND) Difference Algorithm and Its Variations", section 3. It runs
/// from the ends of the texts, so that the script can be read from their beginnings: equal
/// lines are matched as early as possible, and removals come before additions.
class shortest_script {
public:
  shortest_script(line_ids before, line_ids after) : before_{before}, after_{after} {}

  /// Appends the script. Returns false, and appends nothing, after `steps_max` steps.
  bool append_to(edit_script& script, std::size_t steps_max) {
    const auto all_before = std::ssize(before_);
    const auto all_after = std::ssize(after_);
    do {
      if (!allow_one_more_change(steps_max))
        return false;
    } while (!suffice(std::ssize(reach_) - 1, all_before, all_after));
    auto changes = std::ssize(reach_) - 1;
    for (auto x = all_before, y = all_after; x > 0 || y > 0;) {
      auto what = edit::same;
      if (x == 0 || y == 0 || !begin_alike(x, y))
        what = suffice(--changes, x - 1, y) ? edit::removed : edit::added;
      script.push_back(what);
      x -= what == edit::added ? 0 : 1;
      y -= what == edit::removed ? 0 : 1;
    }
    return true;
  }

private:
  // In all of these, x and y stand for the last x lines of `before_` and y of `after_`.
  using count = std::ptrdiff_t;

  [[nodiscard]] bool begin_alike(count x, count y) const {
    return before_.end()[-x] == after_.end()[-y];
  }

  /// Whether this many changes turn the one into the other.
  [[nodiscard]] bool suffice(count changes, count x, count y) const {
    const auto twice = x - y + changes;
    return x >= 0 && twice >= 0 && twice <= 2 * changes && twice % 2 == 0
           && reach_.begin()[changes].begin()[twice / 2] >= x;
  }

  bool allow_one_more_change(std::size_t steps_max) {
    const auto changes = reach_.size();
    auto row = std::vector<std::int32_t>(changes + 1);
    for (std::size_t removals = 0; removals <= changes; ++removals) {
      auto x = count{removals < changes ? reach_.back()[removals] : 0};
      if (removals > 0)
        x = std::max(x, count{reach_.back()[removals - 1]} + 1);
      auto y = x + static_cast<count>(changes) - 2 * static_cast<count>(removals);
      for (;
           x < std::ssize(before_) && y < std::ssize(after_) && begin_alike(x + 1, y + 1);
           ++x, ++y)
        ++steps_;
      if (++steps_ > steps_max)
        return false;
      row[removals] = static_cast<std::int32_t>(x);
    }
    reach_.push_back(std::move(row));
    return true;
  }

  line_ids before_;
  line_ids after_;
  // The largest x, by the number of changes and by how many of them are removals.
  std::vector<std::vector<std::int32_t>> reach_;
  std::size_t steps_ = 0;
};

bool append_shortest(
  line_ids before, line_ids after, std::size_t extra_steps, edit_script& script) {
  return shortest_script{before, after}.append_to(
    script, extra_steps + search_steps_per_line * (before.size() + after.size() + 1));
}

/// Keeps the common beginning and end, and replaces everything between them.
void append_replacement(line_ids before, line_ids after, edit_script& script) {
  const auto head = std::ranges::mismatch(before, after).in1 - before.begin();
  const auto tail
    = std::mismatch(
        before.rbegin(), before.rend() - head, after.rbegin(), after.rend() - head)
        .first
      - before.rbegin();
  const auto out = std::back_inserter(script);
  std::fill_n(out, head, edit::same);
  std::fill_n(out, std::ssize(before) - head - tail, edit::removed);
  std::fill_n(out, std::ssize(after) - head - tail, edit::added);
  std::fill_n(out, tail, edit::same);
}

/// Where one line is in both texts.
struct line_anchor {
  std::size_t before = 0;
  std::size_t after = 0;
};

/// The lines that each text has exactly once, in the order of `before`.
std::vector<line_anchor> unique_lines(line_ids before, line_ids after) {
  struct use {
    std::size_t count_before = 0;
    std::size_t count_after = 0;
    std::size_t index_after = 0;
  };
  auto uses = std::vector<use>(before.size() + after.size());
  for (const auto id : before)
    ++uses[id].count_before;
  for (std::size_t i = 0; i < after.size(); ++i) {
    ++uses[after[i]].count_after;
    uses[after[i]].index_after = i;
  }
  auto result = std::vector<line_anchor>{};
  for (std::size_t i = 0; i < before.size(); ++i)
    if (const auto& x = uses[before[i]]; x.count_before == 1 && x.count_after == 1)
      result.push_back({i, x.index_after});
  return result;
}

/// The longest selection of `all` that is in the order of `after` too (patience sorting).
std::vector<line_anchor> longest_in_order(const std::vector<line_anchor>& all) {
  auto ends = std::vector<std::size_t>{}; // By length, the selection with the lowest end.
  auto previous = std::vector<std::size_t>(all.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto place = std::ranges::lower_bound(
      ends, all[i].after, {}, [&all](std::size_t x) { return all[x].after; });
    if (place != ends.begin())
      previous[i] = *std::prev(place);
    if (place == ends.end())
      ends.push_back(i);
    else
      *place = i;
  }
  auto result = std::vector<line_anchor>(ends.size());
  auto index = ends.empty() ? 0 : ends.back();
  for (auto i = result.size(); i-- > 0; index = previous[index])
    result[i] = all[index];
  return result;
}

edit_script script_of(line_ids before, line_ids after) {
  auto result = edit_script{};
  if (append_shortest(before, after, search_steps_of_texts, result))
    return result;
  // Lines that occur once cut the texts into pieces, each with a search of its own.
  auto from = line_anchor{};
  const auto append_up_to = [&](line_anchor to) {
    const auto removed = before.subspan(from.before, to.before - from.before);
    const auto added = after.subspan(from.after, to.after - from.after);
    if (!append_shortest(removed, added, 0, result))
      append_replacement(removed, added, result);
  };
  for (const auto x : longest_in_order(unique_lines(before, after))) {
    append_up_to(x);
    result.push_back(edit::same);
    from = {x.before + 1, x.after + 1};
  }
  append_up_to({before.size(), after.size()});
  return result;
}

/// For each entry, whether a change is at most `context` entries away.
std::vector<bool> near_changes(const edit_script& script, std::size_t context) {
  auto result = std::vector<bool>(script.size());
  for (const auto forwards : {true, false}) {
    auto left = std::size_t{0};
    for (std::size_t n = 0; n < script.size(); ++n) {
      const auto i = forwards ? n : script.size() - 1 - n;
      if (script[i] != edit::same)
        left = std::min(context, script.size()) + 1;
      if (left > 0) {
        result[i] = true;
        --left;
      }
    }
  }
  return result;
}

} // namespace

std::vector<diff_line>
diff_of(std::string_view before, std::string_view after, std::size_t context) {
  const auto old_text = normalised_text(before);
  const auto new_text = normalised_text(after);
  const auto old_lines = lines_of(old_text);
  const auto new_lines = lines_of(new_text);
  auto known = std::map<std::string_view, std::size_t>{};
  const auto old_ids = ids_of(old_lines, known);
  const auto script = script_of(old_ids, ids_of(new_lines, known));
  const auto shown = near_changes(script, context);
  auto result = std::vector<diff_line>{};
  auto old_line = old_lines.begin();
  auto new_line = new_lines.begin();
  for (std::size_t i = 0; i < script.size(); ++i) {
    const auto what = script[i];
    if (shown[i])
      result.push_back({what, std::string{what == edit::added ? *new_line : *old_line}});
    old_line += what == edit::added ? 0 : 1;
    new_line += what == edit::removed ? 0 : 1;
  }
  return result;
}

} // namespace troupe::router
