#include "router/sql/protocol/arguments.hpp"

#include "actors/base/text.hpp"

#include <system_error>
#include <utility>

namespace troupe::sql {

namespace {

constexpr std::size_t lock_name_bytes_max = 1'024;

/// Whether the word gives the same value each time.
bool is_constant(const lexeme& x) {
  switch (x.id) {
    case sql_id("concat"):
    case sql_id("concat_ws"):
    case sql_id("database"):
    case sql_id("left"):
    case sql_id("lower"):
    case sql_id("md5"):
    case sql_id("sha1"):
      return true;
    default:
      return x.what == lexeme::kind::text || x.what == lexeme::kind::number
             || x.what == lexeme::kind::symbol;
  }
}

/// Reads the first argument after the name of a function. Empty if it is not constant.
/// @param used counts the parameters before it.
std::string first_argument(
  lexer words, const std::vector<std::string>& parameters, std::size_t used) {
  auto result = std::string{};
  auto depth = 0;
  static_cast<void>(words.next()); // The bracket.
  for (auto x = words.next(); depth > 0 || !x.is(","); x = words.next()) {
    depth += x.is("(") ? 1 : x.is(")") ? -1 : 0;
    const auto is_unknown
      = x.is("?") && (used >= parameters.size() || parameters[used].empty());
    if (is_unknown || !is_constant(x) || depth < 0 || result.size() > lock_name_bytes_max)
      return {};
    result += x.is("?") ? std::string_view{parameters[used++]} : x.raw;
    if (x.what != lexeme::kind::name && x.what != lexeme::kind::symbol)
      result += ' ';
  }
  return result;
}

} // namespace

std::optional<kill_request>
read_kill(std::string_view text, const sql::syntax& syntax, std::uint32_t own) {
  auto result = kill_request{};
  auto words = lexer{text, syntax};
  auto x = words.next();
  for (; x.is("kill") || (!syntax.is_mysql && (x.is("hard") || x.is("soft")))
         || x.is("connection") || x.is("query") || x.is("(");
       x = words.next())
    result.is_query = result.is_query || x.is("query");
  if (x.is("user") && !syntax.is_mysql) {
    result.user = words.next().inner;
  } else if (x.is("connection_id")) {
    result.number = own;
  } else if (x.what == lexeme::kind::number || x.what == lexeme::kind::text) {
    result.number = parse_number<std::uint32_t>(x.inner).value_or(0);
  }
  do
    x = words.next();
  while (x.is("(") || x.is(")") || x.is(";"));
  if (x.what != lexeme::kind::end || (result.number == 0 && result.user.empty()))
    return std::nullopt;
  return result;
}

lock_calls read_lock_calls(
  std::string_view text, const sql::syntax& syntax,
  const std::vector<std::string>& parameters) {
  auto result = lock_calls{};
  auto used = std::size_t{0};
  auto words = lexer{text, syntax};
  for (auto x = words.next(); x.what != lexeme::kind::end; x = words.next()) {
    used += x.is("?") ? 1 : 0;
    result.releases_all = result.releases_all || x.is("release_all_locks");
    if (!x.is("get_lock"))
      continue;
    result.releases_all = false;
    if (auto name = first_argument(words, parameters, used); !name.empty())
      result.names.push_back(std::move(name));
    else
      result.has_unknown_name = true;
  }
  return result;
}

std::vector<std::string> read_assigned(std::string_view text, const sql::syntax& syntax) {
  auto result = std::vector<std::string>{};
  auto words = lexer{text, syntax};
  auto depth = 0;
  auto is_global = false;
  auto is_target = false;
  for (auto last = lexeme{}, x = words.next(); x.what != lexeme::kind::end;
       last = std::exchange(x, words.next())) {
    depth += x.is("(") ? 1 : x.is(")") ? -1 : 0;
    if (x.is("global") || x.is("session") || x.is("local"))
      is_global = x.is("global");
    if (depth == 0 && (x.is("set") || x.is(",")))
      is_target = true;
    if (!(x.is("=") || x.is(":")) || !std::exchange(is_target, false))
      continue;
    const auto is_of_session = last.what == lexeme::kind::system
                                 ? sql_id(last.raw.substr(0, 8)) != sql_id("@@global")
                                 : last.what == lexeme::kind::name && !is_global;
    if (is_of_session)
      result.push_back(lower_case(last.inner));
  }
  return result;
}

} // namespace troupe::sql
