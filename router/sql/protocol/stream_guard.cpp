#include "router/sql/protocol/stream_guard.hpp"

#include "router/sql/protocol/failures.hpp"

#include <array>

namespace troupe::sql {

std::optional<sql_error> stream_guard::pass(std::string& bytes, bool is_last) {
  auto out = std::string{};
  out.reserve(bytes.size());
  for (auto in = std::string_view{bytes}; !in.empty() && !refusal_;) {
    if (packet_rest_ == 0) {
      packet_rest_ = payload_bytes(in);
      auto& to = held_.empty() ? out : headers_.emplace_back(held_.size(), "").second;
      to += in.substr(0, sql_header_bytes);
      in.remove_prefix(sql_header_bytes);
      continue;
    }
    const auto x = in.front();
    in.remove_prefix(1);
    --packet_rest_;
    (is_judged_ || !std::exchange(has_command_, true) ? out : held_) += x;
    if (const auto ends = ends_statement(x); ends || held_.size() >= held_max)
      release(out, ends);
  }
  if (is_last && !refusal_)
    release(out, true);
  bytes = std::move(out);
  return refusal_;
}

/// `lexer` has the same rules, but cannot go on within a word.
bool stream_guard::ends_statement(char x) {
  const auto& syntax = context_.syntax;
  const auto pair = std::array{last_, x};
  const auto is_escaped = place_ == place::quotes && last_ == '\\' && syntax.has_escapes
                          && quote_ != '`' && !(quote_ == '"' && syntax.has_ansi_quotes);
  if (
    is_escaped
    || (syntax.charset != sql::syntax::pairs::none
        && first_character_bytes({pair.data(), pair.size()}, syntax.charset) == 2)) {
    last_ = 0;
    return false;
  }
  const auto before = place_;
  switch (place_) {
    case place::code:
      read_code(x);
      break;
    case place::quotes:
      place_ = x == quote_ ? place::code : place_;
      break;
    case place::line_comment:
      place_ = x == '\n' ? place::code : place_;
      break;
    case place::comment_start:
      if (x != 'M' || last_ == 'M' || syntax.is_mysql)
        place_ = x == '!' ? place::code : place::comment;
      break;
    case place::comment:
      place_ = last_ == '*' && x == '/' ? place::code : place_;
      break;
  }
  const auto has_returned = place_ == place::code && before != place::code;
  before_last_ = std::exchange(last_, has_returned ? '\0' : x);
  return before == place::code && x == ';';
}

void stream_guard::read_code(char x) {
  const auto is_after_dashes = last_ == '-' && before_last_ == '-';
  if (x == '\'' || x == '"' || x == '`') {
    place_ = place::quotes;
    quote_ = x;
  } else if (
    x == '#' || (is_after_dashes && x != '\n' && static_cast<unsigned char>(x) <= ' ')) {
    place_ = place::line_comment;
  } else if (last_ == '/' && x == '*') {
    place_ = place::comment_start;
  }
}

void stream_guard::release(std::string& out, bool is_complete) {
  auto verdict = guard_sql(held_, context_);
  context_.is_in_program = verdict.is_in_program;
  refusal_ = std::move(verdict.refusal);
  if (verdict.text && is_complete && verdict.text->size() <= held_.size())
    held_ = std::string(held_.size() - verdict.text->size(), ' ') + *verdict.text;
  else if (verdict.text && !refusal_)
    refusal_ = sql_refusal(
      "troupe cannot ignore this setting of the binlog within so long a query",
      "Send its SET as a query of its own");
  for (; !headers_.empty(); headers_.pop_back())
    held_.insert(headers_.back().first, headers_.back().second);
  out += held_;
  held_.clear();
  is_judged_ = !is_complete;
}

} // namespace troupe::sql
