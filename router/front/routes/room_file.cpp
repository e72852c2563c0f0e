#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "router/front/routes/re2_pattern.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <chrono>
#include <string>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

constexpr auto unnamed_room = "default";

/// The name becomes a part of the name of a cookie, and of a key in the catalog.
std::string checked_room_name(const toml_entry& x, std::string name) {
  static const auto form = *text_pattern::compile(R"(\A[A-Za-z0-9_-]{1,64}\z)");
  if (!form.matches(name))
    x.reject("the name of a room has 1 to 64 letters, digits, - and _");
  return name;
}

/// RFC 3339, section 5.6, in whole seconds.
wall_point read_opening(const toml_entry& x) {
  namespace chrono = std::chrono;
  static const auto form = *text_pattern::compile(
    R"(\A(19[7-9]|2[01]\d)\d-\d\d-\d\d[Tt ]([01]\d|2[0-3]):[0-5]\d:[0-5]\d)"
    R"(([Zz]|[+-]([01]\d|2[0-3]):[0-5]\d)\z)");
  const auto text = x.is_text() ? x.text() : std::string{};
  if (!form.matches(text))
    x.reject(
      "opens is a time with its zone, in quotes, such as \"2026-12-31T23:00:00Z\" or "
      "\"2027-01-01T00:00:00+01:00\"");
  const auto at = [&](std::size_t first, std::size_t count = 2) {
    return std::stoi(text.substr(first, count));
  };
  const auto date = chrono::year{at(0, 4)} / at(5) / at(8);
  if (!date.ok())
    x.reject("opens: there is no day " + text.substr(0, 10));
  const auto ahead = chrono::minutes{text.size() > 20 ? at(20) * 60 + at(23) : 0};
  return wall_point{
    chrono::sys_days{date}.time_since_epoch() + chrono::hours{at(11)}
    + chrono::minutes{at(14)} + chrono::seconds{at(17)}
    - (text[19] == '-' ? -ahead : ahead)};
}

limit_rate read_room_rate(const toml_entry& x) {
  auto result = limit_rate{};
  if (!x.is_text())
    x.reject(x.key() + " is a rate in quotes, such as \"200/s\"");
  if (const auto wrong = read_value(x.text(), result))
    x.reject(x.key() + ": " + sentence_of(wrong));
  return result;
}

std::string read_waiting_page(const toml_entry& x) {
  if (x.text() == "built-in")
    return {};
  if (x.text().find('<') == std::string::npos)
    x.reject(R"(page is the HTML itself, or "built-in")");
  return x.text();
}

/// A visitor who waits may ask only every 20 s.
duration read_return_time(const toml_entry& x) {
  const auto result = x.accept(parse_duration(x.text()));
  if (result < std::chrono::seconds{30} || result > std::chrono::hours{24})
    x.reject("return_within must be from 30 s to 1 d");
  return result;
}

room_rule read_room_rule(const toml_entry& x, toml_entry::names known) {
  if (!x.is_table())
    x.reject("a room is a table, such as [rooms.sale] with admit = \"200/s\"");
  known.insert(
    known.end(), {"admit", "active_max", "stay", "opens", "session_cookie",
                  "sessions_max", "return_within", "admit_alone", "page"});
  x.allow_only(known);
  auto result = room_rule{};
  result.admit = read_room_rate(x.need("admit"));
  if (const auto alone = x.find("admit_alone"))
    result.admit_alone = read_room_rate(*alone);
  if (const auto page = x.find("page"))
    result.page = read_waiting_page(*page);
  if (const auto within = x.find("return_within")) {
    result.return_within = read_return_time(*within);
    x.check("return_within", x.has("active_max"), "needs active_max");
  }
  if (const auto most = x.find("active_max"))
    result.active_max = static_cast<std::uint64_t>(most->whole_number(1, 1'000'000'000));
  if (const auto stay = x.find("stay"))
    result.stay = stay->accept(parse_duration(stay->text()));
  x.check(
    "stay",
    result.stay >= std::chrono::seconds{1} && result.stay <= std::chrono::hours{24},
    "must be from 1 s to 1 d");
  if (const auto opens = x.find("opens"))
    result.opens = read_opening(*opens);
  if (const auto cookie = x.find("session_cookie")) {
    result.session_cookie = cookie->text();
    if (!is_token(result.session_cookie))
      cookie->reject("session_cookie is the name of a cookie, such as \"JSESSIONID\"");
  }
  if (const auto most = x.find("sessions_max")) {
    result.sessions_max = static_cast<std::uint32_t>(most->whole_number(1, 16));
    x.check("sessions_max", x.has("session_cookie"), "needs session_cookie");
  }
  return result;
}

} // namespace

void read_room_rules(const toml_entry& all, rules& to) {
  for (const auto& x : all.entries()) {
    const auto name = checked_room_name(x, x.key());
    to.rooms[name] = read_room_rule(x, {});
  }
}

void read_room(const toml_entry& x, route& to) {
  if (x.is_text())
    to.room = checked_room_name(x, x.text());
  else if (x.is_table())
    to.room = checked_room_name(x, x.has("name") ? x.need("name").text() : unnamed_room);
  else if (x.as_setting(key_kind::truth) == "false")
    to.room.clear();
  else
    x.reject(
      R"(room is the name of a room, a table such as {admit = "200/s"}, or false)");
}

void check_room(const front::route& route, const toml_entry& x, front::rules& rules) {
  const auto own = x.find("room");
  if (!own || route.room.empty())
    return;
  if (!own->is_table()) {
    if (!rules.rooms.contains(route.room))
      own->reject(
        fmt::format("there is no room '{0}'; add the table [rooms.{0}]", route.room));
    return;
  }
  const auto rule = read_room_rule(*own, {"name"});
  if (rules.rooms.emplace(route.room, rule).first->second != rule)
    own->reject(fmt::format(
      "there is another room '{}' already; give this one a name = \"...\"", route.room));
}

} // namespace troupe::router::front
