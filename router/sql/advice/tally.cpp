#include "router/sql/advice/tally.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace troupe::sql {

namespace {

constexpr std::size_t form_bytes_max = 600;

bool is_value_word(const lexeme& x) {
  return x.what == lexeme::kind::number || x.what == lexeme::kind::text || x.is("?");
}

/// Replaces the last item of a list by `...` if it repeats the one before.
void shorten_list(std::string& form, std::size_t item_at) {
  constexpr auto comma = std::string_view{", "};
  constexpr auto more = std::string_view{", ..."};
  const auto item = std::string_view{form}.substr(item_at);
  auto before = std::string_view{form}.substr(0, item_at);
  if (!before.ends_with(comma))
    return;
  before.remove_suffix(comma.size());
  before.remove_suffix(before.ends_with(more) ? more.size() : 0);
  if (!before.ends_with(item))
    return;
  form.resize(before.size());
  form += more;
}

bool is_more_frequent(const form_count& x, const form_count& y) {
  return std::tie(y.count, x.line, x.form) < std::tie(x.count, y.line, y.form);
}

} // namespace

std::string form_of(std::string_view text, const sql::syntax& syntax) {
  auto result = std::string{};
  auto brackets = std::vector<std::size_t>{};
  auto words = lexer{text, syntax};
  auto before = lexeme{};
  for (auto x = words.next(); x.what != lexeme::kind::end;
       before = std::exchange(x, words.next())) {
    if (result.size() > form_bytes_max)
      return result + " ...";
    const auto is_adjacent = before.raw.data() + before.raw.size() == x.raw.data();
    const auto is_tight
      = before.is("(") || x.is(")") || x.is(",") || x.is(";") || is_adjacent;
    if (!result.empty() && (before.is(",") || !is_tight))
      result += ' ';
    const auto at = result.size();
    const auto is_value
      = is_value_word(x) || (x.is("null") && (before.is(",") || before.is("(")));
    result += is_value ? "?" : x.raw.substr(0, form_bytes_max);
    if (is_value) {
      shorten_list(result, at);
    } else if (x.is("(")) {
      brackets.push_back(at);
    } else if (x.is(")") && !brackets.empty()) {
      shorten_list(result, brackets.back());
      brackets.pop_back();
    }
  }
  if (result.ends_with(';'))
    result.pop_back();
  return result;
}

void tally::take(const log_entry& x) {
  switch (x.what) {
    case log_entry::kind::connect:
      client_of(x) = {client_model{x.text}};
      break;
    case log_entry::kind::database:
      client_of(x).model.use(x.text);
      break;
    case log_entry::kind::quit:
      clients_.erase(x.connection);
      break;
    case log_entry::kind::prepare:
      prepare(client_of(x), x);
      break;
    case log_entry::kind::query:
    case log_entry::kind::execute:
      execute(client_of(x), x);
      break;
  }
}

tally::client& tally::client_of(const log_entry& x) {
  if (auto* found = find_or_null(clients_, x.connection); found != nullptr)
    return *found;
  if (
    clients_.size() >= clients_max) // A connection that breaks has no entry for its end.
    clients_.erase(clients_.begin());
  guessed_clients_ += x.what >= log_entry::kind::query ? 1 : 0;
  return clients_.emplace(x.connection, client{client_model{basis_->database}})
    .first->second;
}

void tally::execute(client& by, const log_entry& x) {
  const auto last = std::exchange(by.last, last_query::other);
  if (x.what == log_entry::kind::execute && last == last_query::execute)
    return;
  if (
    x.text.starts_with("PREPARE ")
    && x.text.ends_with(" FROM ...")) { // As MySQL logs it.
    by.last = last_query::hidden_prepare;
    return;
  }
  auto line = x.line;
  for (auto rest = std::string_view{x.text}; !rest.empty();) {
    const auto first = lexer{rest, basis_->syntax}.next();
    if (first.what == lexeme::kind::end)
      return;
    by.last = first.is("execute") ? last_query::execute : last_query::other;
    const auto judged = by.model.execute(rest, x.is_whole, *basis_);
    const auto text
      = rest.substr(0, judged.plan.length > 0 ? judged.plan.length : rest.npos);
    const auto blanks = text.substr(0, text.find_first_not_of(" \t\r\n"));
    const auto is_first = rest.size() == x.text.size();
    add(
      judged, text,
      line
        + (is_first ? 0 : static_cast<std::uint64_t>(std::ranges::count(blanks, '\n'))));
    rest.remove_prefix(text.size());
    if (!rest.empty())
      line += static_cast<std::uint64_t>(std::ranges::count(text, '\n'));
  }
}

void tally::prepare(client& by, const log_entry& x) {
  if (by.last == last_query::hidden_prepare) {
    auto query = log_entry{.line = x.line, .text = "PREPARE s FROM '"};
    for (const auto each : x.text)
      query.text.append(each == '\'' || each == '\\' ? 2 : 1, each);
    query.text += '\'';
    return execute(by, query);
  }
  const auto judged = by.model.prepare(x.text, *basis_);
  if (judged.verdict == verdict_kind::refused)
    add(judged, x.text, x.line);
}

void tally::add(const judgement& x, std::string_view text, std::uint64_t line) {
  auto& all = verdicts_.at(static_cast<std::size_t>(x.verdict));
  ++all.count;
  if (x.verdict == verdict_kind::unchanged)
    return;
  auto form = form_of(text, basis_->syntax);
  if (auto* found = find_or_null(all.forms, form); found != nullptr) {
    ++found->count;
    return;
  }
  if (all.forms.size() >= forms_max) {
    const auto sorted = forms(x.verdict);
    for (auto i = forms_max / 2; i < sorted.size(); ++i)
      all.forms.erase(sorted[i].form);
    has_dropped_forms_ = true;
  }
  all.forms[form] = {
    form, 1, line, x.reason.substr(0, form_bytes_max),
    x.remedy.substr(0, form_bytes_max)};
}

std::uint64_t tally::count(verdict_kind x) const {
  return verdicts_.at(static_cast<std::size_t>(x)).count;
}

std::vector<form_count> tally::forms(verdict_kind x) const {
  auto result = std::vector<form_count>{};
  for (const auto& each : verdicts_.at(static_cast<std::size_t>(x)).forms)
    result.push_back(each.second);
  std::ranges::sort(result, is_more_frequent);
  return result;
}

} // namespace troupe::sql
