#include "actors/base/config_key.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/saved_text.hpp"

#include <algorithm>
#include <cctype>

namespace troupe {

std::string config_key::full() const {
  return std::string{section} + "." + std::string{name};
}

std::string config_key::variable() const {
  auto result = "TROUPE_" + std::string{section} + "_" + std::string{name};
  std::ranges::transform(result, result.begin(), [](char x) {
    return static_cast<char>(std::toupper(static_cast<unsigned char>(x)));
  });
  return result;
}

std::string_view config_key::summary() const {
  const auto end = about.find(". ");
  return end == std::string_view::npos ? about : about.substr(0, end + 1);
}

config_key config_key::with_flag(std::string_view short_flag) const {
  auto result = *this;
  result.flag = short_flag;
  return result;
}

config_key config_key::with_alias(std::string_view other_name) const {
  auto result = *this;
  result.alias = other_name;
  return result;
}

config_key config_key::as_alias() const {
  const auto dot = alias.find('.');
  TROUPE_ASSERT(dot != std::string_view::npos);
  auto result = *this;
  result.section = alias.substr(0, dot);
  result.name = alias.substr(dot + 1);
  result.flag = {};
  result.alias = {};
  result.alias_of = full();
  return result;
}

std::string config_key::main_name() const { return alias_of.empty() ? full() : alias_of; }

error check_ranges(const std::vector<config_key>& keys, const config_set& all) {
  for (const auto& x : keys)
    if (x.check)
      if (auto failure = x.check(all))
        return failure;
  return {};
}

error read_in_any_case(
  std::string_view text, const std::function<error(std::string_view)>& read) {
  auto failure = read(text);
  if (failure && !read(lower_case(without_spaces(text))))
    return {};
  return failure;
}

error read_setting(const config_key& key, config_set& all, std::string_view text) {
  auto failure = key.read(all, text);
  if (!failure)
    return {};
  const auto bare = without_spaces(text);
  // A key does not say whether it is a choice, but the error of `not_one_of` does.
  const auto is_choice
    = sentence_of(failure).find("' is not one of ") != std::string::npos
      || equals_ignoring_case(bare, "auto");
  const auto again = is_choice ? lower_case(bare) : std::string{bare};
  if (again.empty() || key.read(all, again))
    return failure;
  return {};
}

} // namespace troupe
