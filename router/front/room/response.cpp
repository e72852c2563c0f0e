#include "router/front/room/response.hpp"

#include "actors/base/text.hpp"
#include "router/front/routes/room_rule.hpp"
#include "router/http/response.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

// Visitors notice a higher rate or an earlier opening within this time.
constexpr auto retry_seconds_max = 20.0;
constexpr auto retry_seconds_unavailable = 2.0;

// A visitor who closes the browser keeps the place.
constexpr auto ticket_seconds = 30 * 24 * 3600;

constexpr auto room_page_style = std::string_view{R"(
:root{color-scheme:light dark;--back:#f3f4f8;--card:#fff;--text:#1c2130;--soft:#5b6376;--mark:#3556d4}
@media(prefers-color-scheme:dark){:root{--back:#12151d;--card:#1d222e;--text:#e9ecf4;--soft:#a0a8bb;--mark:#8fa6ff}}
*{box-sizing:border-box;margin:0}
body{min-height:100vh;display:grid;place-items:center;padding:1rem;background:var(--back);color:var(--text);font:1rem/1.5 system-ui,sans-serif}
main{width:100%;max-width:26rem;padding:2.5rem 1.5rem;border-radius:1rem;background:var(--card);text-align:center;box-shadow:0 .5rem 2rem #0002}
h1{font-size:1.4rem;margin-bottom:1.5rem}
strong{display:block;font-size:2.75rem;line-height:1.2;color:var(--mark);font-variant-numeric:tabular-nums}
p{margin-top:.5rem}
small{display:block;margin-top:1.5rem;padding-top:1.25rem;border-top:1px solid #8884;color:var(--soft);font-size:.9rem}
)"};

double wait_of(const room_decision& x) {
  return x.outcome == room_outcome::unavailable ? retry_seconds_unavailable
                                                : std::clamp(x.wait_seconds, 1.0, 1e12);
}

/// Rounded down, so that the visitor is back in time.
std::uint64_t retry_seconds(const room_decision& x) {
  return static_cast<std::uint64_t>(std::min(wait_of(x), retry_seconds_max));
}

std::string with_commas(std::uint64_t x) {
  auto result = std::to_string(x);
  for (auto i = result.size(); i > 3; i -= 3)
    result.insert(i - 3, ",");
  return result;
}

std::string wait_in_words(double seconds) {
  if (seconds < 90)
    return seconds <= 1 ? "1 second" : fmt::format("{:.0f} seconds", std::ceil(seconds));
  if (seconds < 90 * 60)
    return fmt::format("{:.0f} minutes", seconds / 60);
  if (seconds < 48 * 3600)
    return fmt::format("{:.0f} hours", seconds / 3600);
  return fmt::format("{:.0f} days", seconds / (24 * 3600));
}

std::string content_of_page(const room_decision& x) {
  const auto wait = wait_in_words(wait_of(x));
  if (x.outcome == room_outcome::waiting)
    return fmt::format(
      "<h1>You are in line</h1>\n<p>Your position</p>\n"
      "<strong id=\"position\">{}</strong>\n<p>About {} to go</p>\n"
      "<small>Keep this page open. It lets you in when it is your turn, and reloading "
      "does not cost you your place. It needs cookies.</small>",
      with_commas(x.position), wait);
  if (x.outcome == room_outcome::early)
    return fmt::format(
      "<h1>You are early</h1>\n<p>We open in</p>\n<strong id=\"opening\">{}</strong>\n"
      "<small>Keep this page open. Everybody who is here by then gets a place by lot. "
      "It needs cookies.</small>",
      wait);
  return "<h1>One moment, please</h1>\n<p>The line cannot be reached right now.</p>\n"
         "<small>This page tries again by itself. If you have a place, you keep it.</small>";
}

// The icon keeps the browser from asking for one, which could take a second number.
std::string page_of_room(std::string_view room, const room_decision& x) {
  return fmt::format(
    "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
    "<meta http-equiv=\"refresh\" content=\"{}\">\n<link rel=\"icon\" href=\"data:,\">\n"
    "<title>Waiting room</title>\n<style>{}</style>\n</head>\n"
    "<body data-room=\"{}\">\n<main>\n{}\n</main>\n</body>\n</html>\n",
    retry_seconds(x), room_page_style, room, content_of_page(x));
}

const char* state_in_room(const room_decision& x) {
  if (x.outcome == room_outcome::waiting)
    return "waiting";
  return x.outcome == room_outcome::early ? "early" : "unavailable";
}

std::string json_of_room(std::string_view room, const room_decision& x) {
  const auto has_place = x.outcome == room_outcome::waiting;
  return fmt::format(
    R"({{"room":"{}","state":"{}","number":{},"position":{},"wait_seconds":{:.0f}}})"
    "\n",
    room, state_in_room(x), has_place ? std::to_string(x.place) : "null",
    has_place ? std::to_string(x.position) : "null", std::ceil(wait_of(x)));
}

} // namespace

std::string cookie_of_room(std::string_view room) {
  return std::string{room_cookie_prefix}.append(room);
}

std::string filled_room_page(std::string_view page, const room_decision& x) {
  const auto has_place = x.outcome == room_outcome::waiting;
  const auto values = std::to_array<std::pair<std::string_view, std::string>>(
    {{"{state}", state_in_room(x)},
     {"{position}", has_place ? std::to_string(x.position) : "?"},
     {"{wait_seconds}", fmt::format("{:.0f}", std::ceil(wait_of(x)))},
     {"{wait_minutes}", fmt::format("{:.0f}", std::ceil(wait_of(x) / 60))}});
  auto result = std::string{page};
  for (const auto& [name, value] : values)
    result = replace_all(result, name, value);
  return result;
}

room_response response_of_room(
  std::string_view room, const room_decision& x, const room_client& client) {
  auto result = room_response{};
  if (x.outcome == room_outcome::passed)
    return result;
  if (!x.ticket.empty())
    append_field(
      "Set-Cookie",
      fmt::format(
        "{}={}; Path=/; Max-Age={}; HttpOnly; SameSite=Lax{}", cookie_of_room(room),
        x.ticket, ticket_seconds, client.is_encrypted ? "; Secure" : ""),
      result.fields);
  append_field("Cache-Control", "no-store", result.fields);
  if (x.outcome == room_outcome::admitted) {
    append_field(room_admission_field, x.place, result.fields);
    return result;
  }
  append_field(room_refusal_field, room, result.fields);
  append_field("Retry-After", retry_seconds(x), result.fields);
  if (client.wants_page)
    append_field("Refresh", retry_seconds(x), result.fields);
  result.answer = client.wants_page
                    ? html_answer(503, page_of_room(room, x))
                    : own_answer{503, "application/json", json_of_room(room, x)};
  return result;
}

} // namespace troupe::router::front
