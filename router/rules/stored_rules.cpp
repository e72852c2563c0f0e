#include "router/rules/stored_rules.hpp"

#include "actors/base/text.hpp"
#include "actors/toml/reader.hpp"
#include "router/rules/rule_file.hpp"

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto second_syntax_mark = std::string_view{"#troupe-rules 2\n"};
constexpr auto hidden_line_mark = std::string_view{"#2|"};

bool begins_table(std::string_view line) {
  line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
  return line.starts_with("[[");
}

std::string why_outdated(const std::string& text) {
  const auto rules = parse_rule_file(text, "line");
  if (!rules)
    return sentence_of(rules.error());
  const auto changed = std::ranges::find_if(*rules, needs_second_syntax);
  if (changed == rules->end())
    return {};
  return fmt::format(
    "line:{}: the rule '{}' takes a network or a range as plain text", changed->at.line,
    changed->name);
}

} // namespace

expected<std::string> rules_to_store(const std::string& text) {
  auto written = normalised_text(rules_as_written(text));
  const auto rules = parse_rule_file(written, "line");
  if (!rules)
    return rules.error();
  auto hides = says_no_rules(written); // Releases refuse an empty list.
  if (!hides && std::ranges::none_of(*rules, needs_second_syntax))
    return written;
  auto result = std::string{second_syntax_mark};
  auto next = rules->begin();
  auto number = std::size_t{0};
  for (const auto& line : split(written, '\n')) {
    ++number;
    if (next != rules->end() && next->at.line == number) {
      if (!begins_table(line))
        return fail(
          ec::invalid_argument,
          fmt::format("line:{}:1: begin each rule with a line [[rule]]", number));
      hides = needs_second_syntax(*next++);
    }
    if (number > 1)
      result += '\n';
    if ((hides && !line.empty()) || line.starts_with(hidden_line_mark))
      result += hidden_line_mark;
    result += line;
  }
  return result;
}

std::string rules_as_written(const std::string& stored) {
  if (!stored.starts_with(second_syntax_mark))
    return stored;
  auto result = std::string{};
  for (const auto& line : split(stored.substr(second_syntax_mark.size()), '\n')) {
    result.append(line, line.starts_with(hidden_line_mark) ? hidden_line_mark.size() : 0);
    result += '\n';
  }
  result.pop_back();
  return result;
}

expected<loaded_rules> load_rules(const std::string& stored) {
  const auto is_second = stored.starts_with(second_syntax_mark);
  auto rules = parse_rule_file(
    rules_as_written(stored), "line",
    is_second ? rule_syntax::second : rule_syntax::first);
  if (!rules)
    return std::move(rules.error());
  return loaded_rules{std::move(*rules), is_second ? "" : why_outdated(stored)};
}

} // namespace troupe::router
