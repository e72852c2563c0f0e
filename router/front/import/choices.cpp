#include "router/front/import/choices.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router::front::nginx {

namespace {

// Each item of a list may add a way to these.
constexpr auto ways_max = std::size_t{1'000};
constexpr auto listed_ways_max = std::size_t{20'000};

bool has_value(const std::vector<std::string>& values, std::string_view x) {
  return has_element(values, x);
}

/// What `earlier` says about another test of the same subject.
std::optional<bool> implied_by(
  const condition& earlier, const expression& test,
  const std::vector<std::string>& values) {
  if (!earlier.holds) {
    const auto is_excluded = [&](const auto& x) { return has_value(earlier.values, x); };
    return !values.empty() && std::ranges::all_of(values, is_excluded)
             ? std::optional{false}
             : std::nullopt;
  }
  const auto fits = [&](const auto& x) { return test.compiled.matches(x); };
  if (earlier.values.empty())
    return std::nullopt;
  if (std::ranges::none_of(earlier.values, fits))
    return false;
  return std::ranges::all_of(earlier.values, fits) ? std::optional{true} : std::nullopt;
}

bool fits_methods(const condition& x) {
  return x.subject == placeholder("method") && !x.values.empty()
         && has_value(x.values, "GET") == has_value(x.values, "HEAD")
         && std::ranges::all_of(x.values, [](const std::string& method) {
              return !method.empty() && std::ranges::all_of(method, [](char y) {
                return y >= 'A' && y <= 'Z';
              });
            });
}

} // namespace

bool choices::decide(
  const std::string& subject, const expression& test,
  const std::vector<std::string>& values) {
  if (
    position_ < trail_.size() && trail_[position_].subject == subject
    && trail_[position_].regex == test.text)
    return trail_[position_++].holds;
  if (const auto same = places_.find({subject, test.text});
      same != places_.end() && same->second < position_)
    return trail_[same->second].holds;
  for (const auto i : with_values_)
    if (i < position_ && trail_[i].subject == subject)
      if (const auto answer = implied_by(trail_[i], test, values))
        return *answer;
  cut_trail(position_++);
  add_to_trail({subject, test.text, values});
  return true;
}

void choices::cut_trail(std::size_t size) {
  for (; trail_.size() > size; trail_.pop_back()) {
    places_.erase({trail_.back().subject, trail_.back().regex});
    if (!trail_.back().values.empty())
      with_values_.pop_back();
  }
  std::erase_if(bookmarks_, [size](const auto& x) { return x.second.position > size; });
}

void choices::add_to_trail(condition x) {
  places_[{x.subject, x.regex}] = trail_.size();
  if (!x.values.empty())
    with_values_.push_back(trail_.size());
  trail_.push_back(std::move(x));
}

std::size_t choices::first_of(
  const void* list, std::size_t count, const std::function<bool(std::size_t)>& test) {
  auto next = bookmark{0, position_};
  if (auto* found = find_or_null(bookmarks_, list))
    next = *found;
  for (position_ = next.position; next.index < count; ++next.index) {
    next.position = position_;
    if (test(next.index))
      break;
    bookmarks_[list] = next;
  }
  if (auto& size = list_sizes_[list]; next.index > size)
    item_count_ += next.index - std::exchange(size, next.index);
  return next.index;
}

class explorer {
public:
  explicit explorer(const std::function<std::optional<route_draft>(choices&)>& follow)
      : follow_{follow} {}

  std::optional<branch_list> all() {
    repeat();
    auto result = below(0);
    return is_too_large_ ? std::nullopt : std::optional{std::move(result)};
  }

private:
  void repeat() {
    choices_.position_ = 0;
    last_ = follow_(choices_);
    const auto most = std::min(ways_max + choices_.item_count_, listed_ways_max);
    is_too_large_ = ++ways_ > most || choices_.trail_.size() > most;
  }

  /// The ways that begin with the first `depth` answers of the last one.
  branch_list below(std::size_t depth) {
    // A list is a long chain of questions with the answer no, so those get no recursion.
    auto chain = std::vector<std::pair<condition, branch_list>>{};
    for (; !is_too_large_ && depth < choices_.trail_.size(); ++depth) {
      auto question = choices_.trail_[depth];
      chain.emplace_back(question, below(depth + 1));
      if (is_too_large_)
        return {};
      question.holds = false;
      choices_.cut_trail(depth);
      choices_.add_to_trail(std::move(question));
      repeat();
    }
    auto result = branch_list{};
    if (last_)
      result = branch_list{{branch{{}, *last_}}, true};
    for (auto x = chain.rbegin(); x != chain.rend() && !is_too_large_; ++x)
      result = joined(std::move(x->first), std::move(x->second), std::move(result));
    return result;
  }

  static branch_list joined(condition question, branch_list first, branch_list second) {
    if (first == second)
      return first;
    // Only the routes that come first need the condition.
    if (second.is_complete && second.branches.size() < first.branches.size()) {
      std::swap(first, second);
      question.holds = false;
    }
    for (auto& x : first.branches)
      x.conditions.push_back(question);
    question.holds = !question.holds;
    if (!first.is_complete)
      for (auto& x : second.branches)
        x.conditions.push_back(question);
    std::move(
      first.branches.rbegin(), first.branches.rend(),
      std::front_inserter(second.branches));
    second.is_complete = first.is_complete && second.is_complete;
    return second;
  }

  const std::function<std::optional<route_draft>(choices&)>& follow_;
  choices choices_;
  std::optional<route_draft> last_;
  std::size_t ways_ = 0;
  bool is_too_large_ = false;
};

std::optional<branch_list>
explore(const std::function<std::optional<route_draft>(choices&)>& follow) {
  return explorer{follow}.all();
}

std::string
condition_lines(const std::vector<condition>& conditions, const std::string& when_path) {
  auto result = std::string{};
  auto tests = std::map<bool, std::map<std::string, std::vector<std::string>>>{};
  for (const auto& x : conditions)
    if (x.holds && result.empty() && fits_methods(x))
      result = toml_line("methods", toml_texts(x.values));
    else if (!x.holds || x.subject != placeholder("path") || x.regex != when_path)
      tests[x.holds][template_of(x.subject)].push_back(marked(x.regex));
  result += when_path.empty() ? "" : toml_line("when_path", toml_text(marked(when_path)));
  for (const auto& [holds, subjects] : tests) {
    auto table = toml_entries{};
    for (const auto& [subject, all] : subjects)
      table[subject] = all.size() == 1 ? toml_text(all[0]) : toml_texts(all);
    result += toml_line(holds ? "when" : "unless", toml_table(table));
  }
  return result;
}

} // namespace troupe::router::front::nginx
