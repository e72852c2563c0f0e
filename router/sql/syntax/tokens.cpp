#include "router/sql/syntax/tokens.hpp"

#include "actors/base/text.hpp"
#include "router/sql/protocol/vocabulary.hpp"

#include <utility>

namespace troupe::sql::planning {

namespace {

constexpr auto no_bracket = ~std::uint32_t{0};

bool has_only_semicolons(lexer words) {
  auto x = words.next();
  while (x.is(";"))
    x = words.next();
  return x.what == lexeme::kind::end && !words.is_cut();
}

char escaped_character(char x) {
  constexpr auto letters = std::string_view{"0bnrtZ"};
  constexpr auto values = std::string_view{"\0\b\n\r\t\x1a", letters.size()};
  const auto at = letters.find(x);
  return at == letters.npos ? x : values[at];
}

} // namespace

token_list::token_list(std::string_view text, const sql::syntax& syntax, bool splits)
    : text_{text}, syntax_{syntax}, length_{text.size()} {
  all_.reserve(std::min<std::size_t>(text.size() / 2 + 2, 40));
  auto words = lexer{text, syntax};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    if (x.id == keyword{";"}.id) {
      // After the first `;` that does not end the statement, none does.
      if (is_sound_ && !words.is_in_code()) {
        const auto at = static_cast<std::size_t>(x.raw.data() - text.data());
        const auto is_last = has_only_semicolons(words);
        if (is_last || (splits && !is_compound())) {
          text_ = text.substr(0, at);
          length_ = is_last ? text.size() : at + 1;
          break;
        }
      }
      is_sound_ = false;
    }
    add(x, words.is_in_code());
  }
  is_sound_ = is_sound_ && open_ == no_index && !words.is_cut();
  const auto count = static_cast<std::uint32_t>(all_.size());
  while (open_ != no_index) {
    const auto outer = std::exchange(all_[open_].partner, count);
    open_ = outer == no_bracket ? no_index : outer;
  }
  const auto end = static_cast<std::uint32_t>(text_.size());
  all_.push_back({.begin = end, .end = end, .partner = count});
}

void token_list::add(const lexeme& x, bool is_in_code) {
  const auto i = all_.size();
  if (i == count_max) {
    is_shortened_ = true;
    hides_query_ = hides_query_ || x.is("select") || x.is("table") || x.is(";");
    return;
  }
  const auto begin = static_cast<std::uint32_t>(x.raw.data() - text_.data());
  all_.push_back(
    {.id = x.id,
     .begin = begin,
     .end = begin + static_cast<std::uint32_t>(x.raw.size()),
     .partner = static_cast<std::uint32_t>(i),
     .what = x.what,
     .is_in_code = is_in_code});
  has_code_ = has_code_ || is_in_code;
  if (x.what == lexeme::kind::name && i > 0 && all_[i - 1].id == keyword{"."}.id) {
    all_[i].id = 0;
    const auto is_joined = i > 1 && all_[i - 2].end + 1 == begin;
    if (is_joined && all_[i - 2].what == lexeme::kind::name)
      all_[i - 2].id = 0;
  } else if (x.id == keyword{"("}.id || x.id == keyword{"{"}.id) {
    // Until it is closed, its partner is the bracket around it.
    all_[i].partner = static_cast<std::uint32_t>(std::exchange(open_, i));
  } else if (x.id == keyword{")"}.id || x.id == keyword{"}"}.id) {
    close_bracket();
  }
}

void token_list::close_bracket() {
  if (open_ == no_index) {
    is_sound_ = false;
    return;
  }
  const auto i = open_;
  is_sound_ = is_sound_ && is(i, "(") == is(size(), ")");
  const auto outer = std::exchange(all_[i].partner, static_cast<std::uint32_t>(size()));
  open_ = outer == no_bracket ? no_index : outer;
  all_[i].opens_query
    = is(i, "(")
      && (is(i + 1, {"select", "with", "table"}) || (all_[i + 1].opens_query && is(after(i + 1), {"union", "except", "intersect", "order", "limit", ")"})));
}

/// Whether the words so far begin a statement that has others in it.
bool token_list::is_compound() const {
  const auto at = [this](std::size_t i) { return i < all_.size() ? all_[i].id : 0; };
  const auto has = [this](std::initializer_list<keyword> any) {
    for (std::size_t i = 0; i < all_.size(); ++i)
      if (is(i, any))
        return true;
    return false;
  };
  switch (at(0)) {
    case sql_id("begin"):
      return all_.size() > 1 && at(1) != sql_id("work");
    case sql_id("case"):
    case sql_id("declare"):
    case sql_id("for"):
    case sql_id("if"):
    case sql_id("loop"):
    case sql_id("repeat"):
    case sql_id("while"):
    case sql_id("<"):
      return true;
    case sql_id("alter"):
    case sql_id("create"):
      if (!has({"procedure", "function", "trigger", "event", "package"}))
        return false;
      for (std::size_t i = 1; i < all_.size() && !is(i, "("); ++i)
        if (is(i, {"table", "view", "index"}))
          return false;
      return has({"begin", "then", "loop", "do", "repeat", "package", "as", "is"});
    case sql_id("set"):
      return at(1) == sql_id("statement")
             && has({"begin", "then", "loop", "do", "repeat"});
    default:
      return at(1) == sql_id(":");
  }
}

bool token_list::is_reserved(std::size_t i) const {
  const auto& x = (*this)[i];
  return x.what == lexeme::kind::name && is_reserved_word(x.id, syntax_.is_mysql);
}

bool token_list::ends_operand(std::size_t i) const {
  if ((*this)[i].what == lexeme::kind::symbol)
    return is(i, {")", "}", "?"});
  if (!is_reserved(i))
    return !is(i, "escape");
  return is_time_unit((*this)[i].id)
         || is(
           i, {"null", "true", "false", "current_date", "current_time",
               "current_timestamp", "current_user", "localtime", "localtimestamp",
               "utc_date", "utc_time", "utc_timestamp"});
}

std::string_view token_list::raw(range x) const {
  const auto begin = (*this)[x.first].begin;
  return text_.substr(begin, x.empty() ? 0 : (*this)[x.end - 1].end - begin);
}

std::string_view token_list::name(std::size_t i) const {
  const auto all = raw(i);
  const auto what = (*this)[i].what;
  if (what == lexeme::kind::variable || what == lexeme::kind::system)
    return lexer{all, syntax_}.next().inner;
  if ((what != lexeme::kind::quoted && what != lexeme::kind::text) || all.size() < 2)
    return all;
  const auto inner = all.substr(1, all.size() - 2);
  if (inner.find(all.front()) == inner.npos)
    return inner;
  // The same name may be asked for again and again.
  constexpr std::size_t name_bytes_max = 256;
  auto [found, is_new] = names_.try_emplace(i);
  if (is_new)
    found->second = unescaped(i).substr(0, name_bytes_max);
  return found->second;
}

std::string token_list::unescaped(std::size_t i) const {
  const auto all = raw(i);
  const auto has_escapes = syntax_.has_escapes && is_text(i);
  auto result = std::string{};
  for (auto at = std::size_t{1}; at + 1 < all.size();) {
    if (all[at] == '\\' && has_escapes) {
      if (all[at + 1] == '%' || all[at + 1] == '_')
        result += '\\';
      result += escaped_character(all[at + 1]);
      at += 2;
    } else {
      const auto bytes = first_character_bytes(all.substr(at), syntax_.charset);
      result.append(all.substr(at, bytes));
      at += all[at] == all.front() ? 2 : bytes;
    }
  }
  return result;
}

std::size_t token_list::after_operand(std::size_t i, std::size_t end) const {
  const auto opens = [this](std::size_t at) {
    if (!is(at, "interval"))
      return is(at, "case");
    const auto arguments = inside(at + 1); // There is a function of this name, too.
    return arguments.empty() || find(arguments, {","}) == arguments.end;
  };
  auto depth = std::size_t{0};
  do {
    if (opens(i))
      ++depth;
    else if (depth > 0 && (is(i, "end") || is_time_unit((*this)[i].id)))
      depth -= ends_operand(i - 1) ? 1 : 0; // Otherwise it is the name of a column.
    i = after(i);
  } while (depth > 0 && i < end);
  return std::min(i, end);
}

std::size_t token_list::find(range x, std::initializer_list<keyword> any) const {
  for (auto i = x.first; i < x.end; i = after(i))
    if (is(i, any))
      return i;
  return x.end;
}

std::vector<range> token_list::split(range x) const {
  auto result = std::vector<range>{};
  for (auto i = x.first; !x.empty() && i <= x.end; i = result.back().end + 1)
    result.push_back({i, find({i, x.end}, {","})});
  return result;
}

range token_list::without_brackets(range x) const {
  while (is(x.first, "(") && after(x.first) == x.end && !(*this)[x.first].opens_query)
    x = inside(x.first);
  return x;
}

std::size_t token_list::alias_of(range item) const {
  if (item.size() < 2 || is(item.first, "as"))
    return no_index;
  const auto last = item.end - 1;
  auto i = item.first;
  while (i < last)
    i = after_operand(i, item.end);
  if (i != last || !(is(last - 1, "as") || ends_operand(last - 1)))
    return no_index;
  if (!is_text(last))
    return is_name(last) ? last : no_index;
  const auto continues = is_text(last - 1) || raw(last - 1).starts_with('_')
                         || is(last - 1, {"date", "time", "timestamp"})
                         || (is(last - 1, {"x", "b", "n"}) && touches(last - 1));
  return continues ? no_index : last;
}

range token_list::without_alias(range item) const {
  const auto alias = alias_of(item);
  if (alias == no_index)
    return item;
  return {item.first, is(alias - 1, "as") ? alias - 1 : alias};
}

bool token_list::is_column(range x) const {
  if (x.size() != 1 && x.size() != 3 && x.size() != 5)
    return false;
  for (auto i = x.first; i < x.end; i += 2)
    if (!is_name(i) || (i > x.first && !is(i - 1, ".")))
      return false;
  return true;
}

// A server drops the marks in the same way from the names of columns.
std::string token_list::text_without_marks() const {
  auto result = std::string{};
  auto before = matched_token{};
  for (const auto& x : all_) {
    const auto gap = text_.substr(before.end, x.begin - before.end);
    const auto has_mark = before.is_in_code != x.is_in_code || has_substring(gap, "/*!")
                          || has_substring(gap, "/*M!");
    if (const auto first = gap.find_first_not_of(white_space);
        has_mark && first != gap.npos) {
      if (result.ends_with("--")) // With a blank, it would begin a comment.
        result += "/**/";
      const auto rest = gap.substr(gap.find_last_not_of(white_space) + 1);
      result.append(gap.substr(0, first)).append(first == 0 && rest.empty() ? " " : rest);
    } else {
      result.append(gap);
    }
    result.append(text_.substr(x.begin, x.end - x.begin));
    before = x;
  }
  return result;
}

} // namespace troupe::sql::planning
