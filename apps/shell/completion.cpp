#include "apps/shell/completion.hpp"

#include "actors/parts/readable.hpp"
#include "apps/inject/inject_commands.hpp"
#include "apps/shell/help.hpp"
#include "apps/shell/words.hpp"

#include <algorithm>
#include <iterator>
#include <span>
#include <sstream>
#include <utility>

namespace troupe::apps::shell {

namespace {

std::vector<std::string> flag_names(const description& what) {
  auto result = std::vector<std::string>{};
  for (const auto& x : what.flags())
    result.push_back(x.name());
  return result;
}

/// Completes the last name in a list of members, and keeps the text before it.
std::vector<std::string> targets(std::string_view typed, const cluster_names& names) {
  const auto begin = typed.find_last_of(",:/") + 1; // 0 when there is none.
  auto result = names("member", typed.substr(begin));
  for (auto& name : result)
    name.insert(0, typed.substr(0, begin));
  return result;
}

std::vector<std::string> names_of(
  const command_list& commands, std::string_view kind, std::string_view typed,
  const cluster_names& names) {
  if (kind == "command")
    return help_subjects(commands);
  if (kind == "fault")
    return fault_words();
  if (kind == "target")
    return targets(typed, names);
  return kind.empty() || kind == "data" ? std::vector<std::string>{} : names(kind, typed);
}

/// Whether a word of a usage line is typed as it is, unlike SHARD or [NODE].
bool is_action(std::string_view word) {
  return std::ranges::all_of(word, [](char x) { return x >= 'a' && x <= 'z'; });
}

/// Returns the words of each usage line in a command's help, such as "lost show SHARD".
/// Reading the help saves a second list of actions.
std::vector<std::vector<std::string>> forms_of(const description& what) {
  auto result = std::vector<std::vector<std::string>>{};
  auto lines = std::istringstream{what.details()};
  for (auto line = std::string{}; std::getline(lines, line);) {
    auto form = std::istringstream{line.substr(0, line.find("  "))};
    if (auto name = std::string{}; form >> name && name == what.name())
      result.emplace_back(
        std::istream_iterator<std::string>{form}, std::istream_iterator<std::string>{});
  }
  return result;
}

/// Returns the words that follow `arguments` in the usage lines of the command's help.
std::vector<std::string>
next_in_forms(const description& what, const std::vector<std::string>& arguments) {
  const auto fits = [](const std::string& argument, const std::string& word) {
    return argument == word || !is_action(word);
  };
  auto result = std::vector<std::string>{};
  for (const auto& form : forms_of(what))
    if (
      form.size() > arguments.size()
      && std::equal(arguments.begin(), arguments.end(), form.begin(), fits))
      result.push_back(form[arguments.size()]);
  return result;
}

/// Returns the parameter that one of `words` names, or null. An action of two words
/// shifts the parameters, so their position is not enough.
const parts::v1::Parameter*
parameter_among(const description& what, const std::vector<std::string>& words) {
  for (const auto& x : what.parameters())
    for (const auto& word : words)
      if (word == x.name() || word == "[" + x.name() + "]")
        return &x;
  return nullptr;
}

/// The actions, or else the names, that may follow `arguments`.
std::vector<std::string> next_arguments(
  const command_list& commands, const description& what,
  const std::vector<std::string>& arguments, std::string_view typed,
  const cluster_names& names) {
  const auto next = next_in_forms(what, arguments);
  auto actions = std::vector<std::string>{};
  std::ranges::copy_if(next, std::back_inserter(actions), is_action);
  if (!actions.empty())
    return actions;
  const auto* parameter = parameter_among(what, next);
  if (parameter == nullptr)
    parameter = find_parameter(what, arguments.size());
  return parameter == nullptr ? std::vector<std::string>{}
                              : names_of(commands, parameter->kind(), typed, names);
}

/// The words that begin with `typed` and may follow `before`, a command with arguments.
/// The result can also contain other words.
std::vector<std::string> words_after(
  const command_list& commands, std::span<const std::string> before,
  std::string_view typed, const cluster_names& names) {
  if (before.empty())
    return commands.names();
  const auto* what = commands.find(before.front());
  if (what == nullptr)
    return {};
  auto arguments = std::vector<std::string>{};
  auto is_flag_value = false; // The next word is the value of a flag.
  for (const auto& word : before.subspan(1)) {
    const auto* flag = is_flag_value ? nullptr : find_flag(*what, word);
    if (!is_flag_value && !word.starts_with("-"))
      arguments.push_back(word);
    is_flag_value = flag != nullptr && !flag->value().empty();
  }
  if (is_flag_value)
    return {};
  if (typed.starts_with("-"))
    return flag_names(*what);
  return next_arguments(commands, *what, arguments, typed, names);
}

} // namespace

completion complete(
  const command_list& commands, std::string_view line, const cluster_names& names) {
  auto scanned = scan_line(line);
  auto typed = std::string{};
  if (scanned.open_begin < line.size()) {
    typed = std::move(scanned.words.back());
    scanned.words.pop_back();
  }
  auto result = completion{scanned.open_begin, {}};
  for (const auto& word : words_after(commands, scanned.words, typed, names))
    if (word.starts_with(typed))
      result.candidates.push_back(quote_word(parts::printable(word)));
  auto& all = result.candidates;
  std::sort(all.begin(), all.end(), parts::natural_less);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return result;
}

std::string common_beginning(const std::vector<std::string>& words) {
  if (words.empty())
    return {};
  auto size = words.front().size();
  for (const auto& word : words) {
    const auto end = std::mismatch(
      words.front().begin(), words.front().end(), word.begin(), word.end());
    size = std::min(
      size, static_cast<std::size_t>(std::distance(words.front().begin(), end.first)));
  }
  const auto within_character = [&](const std::string& word) {
    return size < word.size()
           && (static_cast<unsigned char>(word[size]) & 0xC0U) == 0x80U;
  };
  while (size > 0 && std::any_of(words.begin(), words.end(), within_character))
    --size;
  return words.front().substr(0, size);
}

} // namespace troupe::apps::shell
