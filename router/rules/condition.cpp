#include "router/rules/condition.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/nearest.hpp"
#include "actors/base/text.hpp"
#include "router/rules/rule_names.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

enum class side : std::uint8_t { left, right, reference };

struct key_form {
  std::string_view text; // Ends with a dot if a name follows.
  condition_field field;
  bool on_left;
  bool on_right;
};

constexpr auto key_forms = std::array{
  key_form{"method", condition_field::method, true, false},
  key_form{"service", condition_field::service, true, false},
  key_form{"node", condition_field::node, true, true},
  key_form{"host", condition_field::host, true, true},
  key_form{"tag.", condition_field::tag, true, true},
  key_form{"request.", condition_field::request, true, false},
  key_form{"attached.", condition_field::attached, true, false}};

/// Characters that are in no word.
const auto word_ends = std::string{"=!&,\"$ \t\r\n"};

std::string in_quotes(std::string_view text) {
  auto result = std::string{'"'};
  for (const auto x : text)
    result += (x == '"' || x == '\\' ? "\\" : "") + std::string(1, x);
  return result + '"';
}

bool known_on(const key_form& x, side where) {
  if (where == side::reference && x.field == condition_field::attached)
    return true;
  return where == side::left ? x.on_left : x.on_right;
}

/// What a word without quotes means in the second syntax.
condition_value value_of_word(std::string_view word) {
  using kind = condition_value::kind;
  auto result = condition_value{kind::literal, std::string{word}};
  if (has_substring(word, "*")) {
    result.what = kind::glob;
  } else if (const auto numbers = read_range(word)) {
    result.what = kind::range;
    result.numbers = *numbers;
  } else if (has_substring(word, "/")) {
    result.addresses = read_network(word);
    result.what = result.addresses ? kind::network : kind::literal;
  }
  return result;
}

name_mistake key_mistake(const condition_key& x) {
  if (x.field == condition_field::request)
    return field_mistake(x.name);
  if (x.field == condition_field::tag)
    return word_mistake(x.name, "a tag");
  if (x.field == condition_field::attached)
    return word_mistake(x.name, "an attachment");
  return std::nullopt;
}

/// Finds words that look like a network, a range or an address, and are none.
name_mistake lookalike_mistake(condition_field field, const std::string& word) {
  constexpr auto none = std::string::npos;
  const auto is_host = field == condition_field::host;
  if (const auto slash = word.find('/');
      slash != none && (is_host || read_network(word.substr(0, slash))))
    return fmt::format("'{}' is no network; write it as 10.0.0.0/8 or fd00::/8", word);
  if (is_host && (std::ranges::count(word, ':') == 1 || word.starts_with('[')))
    return fmt::format("'{}' is no host; write it without a port and brackets", word);
  if (
    const auto sign = word.find('~');
    sign != none
    && ((sign > 0 && sign + 1 < word.size()) || word.find_first_not_of("0123456789.+-~") == none))
    return fmt::format(
      "'{}' is no range; write whole numbers, the smaller first, as in 1~100, or quote "
      "the text",
      word);
  return std::nullopt;
}

name_mistake
value_mistake(condition_field field, const condition_value& x, bool is_quoted) {
  using kind = condition_value::kind;
  if (x.what == kind::reference)
    return std::nullopt;
  if (field == condition_field::method)
    return method_mistake(x.text);
  if (field == condition_field::service)
    return service_mistake(x.text);
  if (field == condition_field::host && x.what == kind::range)
    return fmt::format("'{}' is no host; write a network, such as 10.0.0.0/8", x.text);
  if (x.what == kind::network || x.what == kind::range)
    return std::nullopt;
  if (field == condition_field::node)
    return node_mistake(x.text);
  if (!is_quoted) {
    if (auto found = punctuation_mistake(x.text))
      return *found + "; a value in \"...\" is taken as it is";
    if (auto found = lookalike_mistake(field, x.text))
      return found;
  }
  return field == condition_field::host ? host_mistake(x.text) : std::nullopt;
}

/// Reads one condition from its first to its last character.
class condition_reader {
public:
  condition_reader(std::string_view text, text_place at, rule_syntax syntax)
      : text_{text}, start_{at}, syntax_{syntax} {}

  expected<condition> read() {
    auto result = condition{};
    result.when = read_side(side::left);
    if (!failure_ && !skip("=>"))
      wrong("'=>' is missing: write CALLS => PROVIDERS");
    if (!failure_)
      result.then = read_side(side::right);
    if (!failure_ && at_ < text_.size())
      wrong(
        "expected '&', ',' or the end, not '"
        + std::string{rest().substr(0, std::max<std::size_t>(utf8_size(rest()), 1))}
        + "'");
    if (failure_)
      return std::move(failure_);
    return result;
  }

private:
  std::vector<condition_term> read_side(side where) {
    auto result = std::vector<condition_term>{};
    skip_space();
    if (at_ == text_.size() || rest().starts_with("=>"))
      return result;
    do
      result.push_back(read_term(where));
    while (!failure_ && skip("&"));
    return result;
  }

  condition_term read_term(side where) {
    auto result = condition_term{};
    result.key = read_checked_key(where);
    if (failure_)
      return result;
    result.negated = skip("!=");
    if (!result.negated && (rest().starts_with("=>") || !skip("="))) {
      wrong("expected '=' or '!=' after '" + to_string(result.key) + "'");
      return result;
    }
    do
      result.values.push_back(read_checked_value(result.key.field, where));
    while (!failure_ && skip(","));
    return result;
  }

  condition_key read_checked_key(side where) {
    skip_space();
    const auto begin = at_;
    auto result = read_key(where);
    check(begin, key_mistake(result));
    return result;
  }

  condition_value read_checked_value(condition_field field, side where) {
    skip_space();
    const auto begin = at_;
    const auto is_quoted = rest().starts_with('"');
    auto result = read_value(where);
    check(begin, value_mistake(field, result, is_quoted));
    return result;
  }

  void check(std::size_t position, const name_mistake& found) {
    if (found && syntax_ == rule_syntax::checked)
      wrong_at(position, *found);
  }

  condition_key read_key(side where) {
    skip_space();
    const auto begin = at_;
    const auto word = read_word();
    check(begin, punctuation_mistake(word));
    for (const auto& x : key_forms) {
      const auto named = x.text.ends_with('.');
      if (
        named ? !word.starts_with(x.text) || word.size() == x.text.size()
              : word != x.text)
        continue;
      if (known_on(x, where))
        return {x.field, std::string{word.substr(x.text.size())}};
      wrong_at(
        begin, "'" + std::string{word} + "' can be used only on the "
                 + (where == side::left ? "right" : "left") + " side of '=>'");
      return {};
    }
    wrong_at(begin, unknown_key(word, where));
    return {};
  }

  static std::string unknown_key(std::string_view word, side where) {
    auto names = std::vector<std::string>{};
    for (const auto& x : key_forms)
      if (known_on(x, where))
        names.emplace_back(x.text);
    const auto list = troupe::join(names, ", ", [](const std::string& x) {
      return x.ends_with('.') ? x + "NAME" : x;
    });
    if (word.empty())
      return "a key is missing; use one of " + list;
    const auto similar = nearest(word.substr(0, word.find('.') + 1), names);
    const auto guess = similar.empty() ? nearest(word, names) : similar;
    const auto* end = guess.ends_with('.') ? "NAME'" : "'";
    return "unknown key '" + std::string{word} + "'; "
           + (guess.empty() ? "use one of " + list : "did you mean '" + guess + end + "?");
  }

  condition_value read_value(side where) {
    skip_space();
    if (rest().starts_with('"'))
      return {condition_value::kind::literal, read_quoted()};
    if (rest().starts_with('$')) {
      const auto begin = at_++;
      if (where == side::left)
        wrong_at(begin, "'$' can be used only on the right side of '=>'");
      auto key = failure_ ? condition_key{} : read_checked_key(side::reference);
      return {condition_value::kind::reference, to_string(key), std::move(key)};
    }
    const auto word = read_word();
    if (word.empty())
      wrong("a value is missing; quote values with special characters: \"a, b\"");
    auto result = value_of_word(word);
    if (syntax_ == rule_syntax::first && result.what != condition_value::kind::glob)
      return {condition_value::kind::literal, std::string{word}};
    return result;
  }

  std::string read_quoted() {
    const auto begin = at_++;
    auto result = std::string{};
    while (at_ < text_.size() && text_[at_] != '"') {
      if (text_[at_] == '\\' && at_ + 1 < text_.size())
        ++at_;
      result += text_[at_++];
    }
    if (!skip("\""))
      wrong_at(begin, "the quoted text has no end");
    else if (result.empty())
      wrong_at(begin, "the value is empty; for what is absent, write KEY!=*");
    return result;
  }

  std::string_view read_word() {
    const auto begin = at_;
    while (at_ < text_.size() && word_ends.find(text_[at_]) == std::string_view::npos)
      ++at_;
    return text_.substr(begin, at_ - begin);
  }

  [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }

  void skip_space() {
    at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
  }

  bool skip(std::string_view word) {
    skip_space();
    const auto found = rest().starts_with(word);
    at_ += found ? word.size() : 0;
    return found;
  }

  void wrong(const std::string& what) { wrong_at(at_, what); }

  // Only the first mistake is reported.
  void wrong_at(std::size_t position, const std::string& what) {
    if (failure_)
      return;
    const auto before = text_.substr(0, position);
    const auto lines = std::count(before.begin(), before.end(), '\n');
    const auto column
      = lines == 0 ? start_.column + position : position - before.rfind('\n');
    failure_ = fail(
      ec::invalid_argument, std::to_string(start_.line + static_cast<std::size_t>(lines))
                              + ':' + std::to_string(column) + ": " + what);
  }

  std::string_view text_;
  text_place start_;
  rule_syntax syntax_;
  std::size_t at_ = 0;
  error failure_;
};

bool value_matches(
  const condition_value& x, std::string_view actual, const call_side& caller,
  const attached_texts* attached) {
  if (x.what != condition_value::kind::reference)
    return x.matches(actual);
  return actual
         == (x.of_caller.field == condition_field::attached
               ? attachment_in(attached, x.of_caller.name)
               : value_at(caller, x.of_caller));
}

} // namespace

std::string to_string(const condition_key& x) {
  for (const auto& form : key_forms)
    if (form.field == x.field)
      return std::string{form.text} + x.name;
  return "?";
}

std::string to_string(const condition_term& x) {
  auto result = to_string(x.key) + (x.negated ? "!=" : "=");
  for (const auto& value : x.values) {
    result += &value == &x.values.front() ? "" : ",";
    if (value.what == condition_value::kind::reference)
      result += '$' + value.text;
    else if (
      value.what != condition_value::kind::literal
      || (value.text.find_first_of(word_ends + "*\\") == std::string::npos
          && value_of_word(value.text) == value))
      result += value.text;
    else
      result += in_quotes(value.text);
  }
  return result;
}

std::string_view value_at(const call_side& side, const condition_key& key) {
  switch (key.field) {
    case condition_field::service:
      return side.service;
    case condition_field::node:
      return side.node;
    case condition_field::host:
      return side.host;
    case condition_field::tag: {
      const auto* found = find_or_null(side.tags, key.name);
      return found == nullptr ? std::string_view{} : *found;
    }
    case condition_field::method:
    case condition_field::request:
    case condition_field::attached:
      break;
  }
  TROUPE_ASSERT(false && "`key` belongs to the call, not to one of its sides");
  return {};
}

std::string_view attachment_in(const attached_texts* all, std::string_view name) {
  if (all == nullptr)
    return {};
  const auto found = all->find(name);
  return found == all->end() ? std::string_view{} : found->second;
}

bool condition_value::matches(std::string_view actual) const {
  switch (what) {
    case kind::glob:
      return glob_matches(text, actual);
    case kind::literal:
      return text == actual;
    case kind::network:
      return is_in_network(*addresses, actual);
    case kind::range:
      return numbers.contains(actual);
    case kind::reference:
      break;
  }
  TROUPE_ASSERT(false && "a reference needs a call");
  return false;
}

bool condition_term::needs_second_syntax() const {
  return key.field == condition_field::attached
         || std::ranges::any_of(values, [](const condition_value& x) {
              return x.what == condition_value::kind::network
                     || x.what == condition_value::kind::range
                     || x.of_caller.field == condition_field::attached;
            });
}

bool condition_term::holds(
  std::string_view actual, const call_side& caller,
  const attached_texts* attached) const {
  if (!actual.empty())
    for (const auto& x : values)
      if (value_matches(x, actual, caller, attached))
        return !negated;
  return negated;
}

expected<condition>
parse_condition(std::string_view text, text_place at, rule_syntax syntax) {
  return condition_reader{text, at, syntax}.read();
}

} // namespace troupe::router
