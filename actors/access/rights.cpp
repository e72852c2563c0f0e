#include "actors/access/rights.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/glob.hpp"

#include <algorithm>
#include <optional>
#include <sstream>
#include <utility>

#include <fmt/format.h>

namespace troupe::actors {

namespace {

using values_by_right = std::map<std::string, std::string>;

std::optional<right> right_named(std::string_view name) {
  for (const auto x : all_rights)
    if (to_string(x) == name)
      return x;
  return std::nullopt;
}

rights_ptr rights_from(const values_by_right& values) {
  auto result = std::make_shared<granted_rights>();
  for (const auto& [name, value] : values)
    if (const auto known = right_named(name)) {
      auto patterns = std::vector<std::string>{};
      static_cast<void>(
        troupe::read_value(value, patterns)); // A malformed list permits nothing.
      result->grant(*known, std::move(patterns));
    }
  return result;
}

/// Blanks and control characters would begin another word or line of the text.
bool is_one_word(std::string_view text) {
  return std::ranges::all_of(text, [](char x) { return x > ' ' && x <= '~'; });
}

constexpr auto group_prefix = std::string_view{"group:"};

rights_ptr both_rights(const granted_rights& a, const granted_rights& b) {
  auto result = std::make_shared<granted_rights>();
  for (const auto x : all_rights) {
    auto patterns = a.patterns(x);
    patterns.insert(patterns.end(), b.patterns(x).begin(), b.patterns(x).end());
    result->grant(x, std::move(patterns));
  }
  return result;
}

} // namespace

std::string_view to_string(right x) {
  switch (x) {
    case right::read:
      return "read";
    case right::write:
      return "write";
    case right::call:
      return "call";
    case right::operate:
      return "operate";
    case right::provide:
      return "provide";
  }
  return "invalid";
}

void granted_rights::grant(right x, std::vector<std::string> patterns) {
  patterns_.at(static_cast<std::size_t>(x)) = std::move(patterns);
}

bool granted_rights::cover(right x, std::string_view what) const {
  return std::ranges::any_of(
    patterns_.at(static_cast<std::size_t>(x)),
    [what](const std::string& pattern) { return glob_matches(pattern, what); });
}

expected<rights_list> rights_list::parse(std::string_view text) {
  auto result = rights_list{};
  auto lines = std::istringstream{std::string{text}};
  auto number = 0;
  for (auto written = std::string{}; std::getline(lines, written);) {
    ++number;
    const auto wrong = [&](const std::string& why) {
      return fail(ec::invalid_argument, "line " + std::to_string(number) + ": " + why);
    };
    auto words = std::istringstream{written};
    auto name = std::string{};
    if (!(words >> name) || name.starts_with('#'))
      continue;
    const auto [place, is_new] = result.lines_.try_emplace(name);
    if (!is_new)
      return wrong(name + " has another line; join them");
    auto& values = place->second.values;
    for (auto word = std::string{}; words >> word;) {
      const auto sign = word.find('=');
      if (sign == std::string::npos)
        return wrong("'" + word + "' is no right; write read=PATTERN");
      values[word.substr(0, sign)] = word.substr(sign + 1);
    }
    place->second.rights = rights_from(values);
  }
  return result;
}

std::string rights_list::text() const {
  auto result = std::string{};
  for (const auto& [name, line] : lines_) {
    result += name;
    for (const auto& [right, patterns] : line.values)
      result += fmt::format(" {}={}", right, patterns);
    result += '\n';
  }
  return result;
}

error rights_list::set(const std::string& name, std::string_view assignment) {
  const auto sign = std::min(assignment.find('='), assignment.size());
  const auto right = assignment.substr(0, sign);
  if (name.empty() || name.starts_with('#') || !is_one_word(name))
    return fail(
      ec::invalid_argument, "'" + name + "' cannot be the name of a key or user");
  if (name.starts_with(group_prefix) && name.find('@') == std::string::npos)
    return fail(
      ec::invalid_argument, "a group belongs to an issuer; write " + name + "@ISSUER");
  if (sign == assignment.size() || !right_named(right))
    return fail(
      ec::invalid_argument,
      "'" + std::string{assignment}
        + "' is no right; write read=KEYS, write=KEYS, call=SERVICES, "
          "provide=SERVICES or operate=METHODS");
  const auto patterns = assignment.substr(sign + 1);
  if (!is_one_word(patterns))
    return fail(
      ec::invalid_argument,
      "patterns consist of visible ASCII characters; write * for others, and separate "
      "patterns with a comma");
  auto list = std::vector<std::string>{};
  if (const auto why = troupe::read_value(patterns, list))
    return fail(ec::invalid_argument, sentence_of(why));
  auto& line = lines_[name];
  line.values[std::string{right}] = patterns;
  line.rights = rights_from(line.values);
  return {};
}

error rights_list::unset(const std::string& name) {
  return lines_.erase(name) > 0 ? error{}
                                : fail(ec::not_found, "there are no rights for " + name);
}

rights_ptr
rights_list::of(std::string_view name, const std::vector<std::string>& groups) const {
  // Users can often choose their name, so the line of a group never means a name.
  const auto exact = lines_.find(name);
  if (exact != lines_.end() && !name.starts_with(group_prefix))
    return exact->second.rights;
  static const auto nothing = std::make_shared<const granted_rights>();
  const auto is_key = name.find('@') == std::string_view::npos;
  auto result = is_key ? nullptr : nothing;
  auto longest = std::size_t{0};
  for (const auto& [pattern, line] : lines_)
    if (
      pattern.size() > longest && !pattern.starts_with(group_prefix)
      && means_caller(pattern, name)) {
      longest = pattern.size();
      result = line.rights;
    }
  if (is_key || groups.empty())
    return result;
  for (auto at = lines_.lower_bound(group_prefix);
       at != lines_.end() && at->first.starts_with(group_prefix); ++at) {
    const auto pattern = std::string_view{at->first}.substr(group_prefix.size());
    if (std::ranges::any_of(
          groups, [pattern](const std::string& x) { return means_caller(pattern, x); }))
      result = both_rights(*result, *at->second.rights);
  }
  return result;
}

void rights_store::replace(rights_list x) {
  const auto guard = std::lock_guard{mutex_};
  list_ = std::move(x);
  ++version_;
}

rights_ptr
rights_store::of(std::string_view name, const std::vector<std::string>& groups) const {
  if (name.empty())
    return nullptr;
  const auto guard = std::lock_guard{mutex_};
  return list_.of(name, groups);
}

} // namespace troupe::actors
