#include "router/actors/jobs/job_text.hpp"

#include "actors/base/config_key.hpp"
#include "actors/base/config_value.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/saved_text.hpp"
#include "actors/base/text.hpp"
#include "actors/base/text_gate.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <system_error>

namespace troupe::jobs {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using local_milliseconds = std::chrono::local_time<milliseconds>;

constexpr auto interval_word = std::string_view{"every "};
constexpr auto delay_word = std::string_view{"in "};

/// Reads "2027-01-01 00:00", also with seconds or with a T instead of the blank, and
/// "2027-01-01T00:00:00.000".
std::optional<local_milliseconds> read_local(std::string_view text) {
  auto parts = std::array<int, 7>{};
  constexpr auto separators
    = std::array<std::string_view, 7>{"-", "-", "T ", ":", ":", ".", ""};
  constexpr auto last_digits = std::size_t{3};
  auto count = std::size_t{0};
  while (count < parts.size() && !text.empty()) {
    const auto size = text.size();
    parts.at(count) = take_number<int>(text).value_or(-1);
    if (parts.at(count) < 0)
      return std::nullopt;
    if (count + 1 == parts.size() && size - text.size() != last_digits)
      return std::nullopt;
    const auto separator = separators.at(count++);
    if (text.empty())
      break;
    if (separator.find(text.front()) == std::string_view::npos || text.size() == 1)
      return std::nullopt;
    text.remove_prefix(1);
  }
  const auto date = std::chrono::year{parts[0]} / parts[1] / parts[2];
  const auto is_time = parts[3] < 24 && parts[4] < 60 && parts[5] < 60;
  if (count < 5 || !text.empty() || !date.ok() || !is_time || parts[0] > 2200)
    return std::nullopt;
  return std::chrono::local_days{date} + std::chrono::hours{parts[3]}
         + std::chrono::minutes{parts[4]} + seconds{parts[5]} + milliseconds{parts[6]};
}

/// Refuses a text that is neither a time nor an expression.
error check_form(std::string_view text, time_zones& zones) {
  const auto last = text.substr(text.rfind(' ') + 1);
  if (has_substring(last, "/") && zones.find(std::string{last}))
    return fail(
      ec::invalid_argument,
      "write the time zone behind the time, as --zone " + std::string{last});
  if (text.starts_with('@') || std::ranges::count(text, ' ') >= 3)
    return {};
  return fail(
    ec::invalid_argument,
    "'" + std::string{text}
      + "' is no time for a job; write a cron expression such as '0 6 * * mon-fri', or "
        "'every 10 min', 'in 30 s' or '2027-01-01 00:00'");
}

error read_length(std::string_view text, duration& to) {
  auto length = milliseconds{};
  if (auto why = read_value(text, length))
    return why;
  if (length >= duration_max)
    return fail(
      ec::invalid_argument, "a job's time must be shorter than " + to_text(duration_max));
  to = length;
  return {};
}

constexpr auto usage = std::string_view{
  "write 'jobs add NAME TIME call SERVICE METHOD [JSON]', and 'message', 'get URL' or 'post "
  "URL [JSON]' instead of 'call'"};

std::string text_of(const std::string& x) { return x; }
std::string text_of(std::uint32_t x) { return std::to_string(x); }
std::string text_of(duration x) {
  return print_value(std::chrono::duration_cast<std::chrono::milliseconds>(x));
}
template <class Rule>
std::string text_of(Rule x) {
  return std::string{to_string(x)};
}

/// Reads the value of a flag, if it was given.
template <class Read>
error read_flag(const parts::invocation& typed, std::string_view name, Read read) {
  if (!typed.has_flag(name))
    return {};
  if (const auto why = read(typed.value_of(name)))
    return fail(ec::invalid_argument, std::string{name} + ": " + sentence_of(why));
  return {};
}

error read_length(const parts::invocation& typed, std::string_view name, duration& to) {
  return read_flag(typed, name, [&](const std::string& text) {
    auto length = std::chrono::milliseconds{};
    auto why = read_value(text, length);
    if (!why)
      to = length;
    return why;
  });
}

template <class T>
error read_rule(
  const parts::invocation& typed, std::string_view name, const std::vector<T>& all,
  T& to) {
  return read_flag(typed, name, [&](const std::string& text) {
    return read_typed_choice(text, to, all);
  });
}

error read_flags(const parts::invocation& typed, job_spec& to) {
  using m = missed_runs;
  using o = overlap_rule;
  using c = crash_rule;
  to.zone = typed.value_of("--zone");
  for (const auto& why :
       {read_rule(typed, "--missed", {m::coalesce, m::fire_now, m::skip}, to.missed),
        read_rule(typed, "--overlap", {o::skip, o::queue, o::allow}, to.overlap),
        read_rule(typed, "--on-crash", {c::repeat, c::skip}, to.on_crash),
        read_length(typed, "--spread", to.spread),
        read_length(typed, "--timeout", to.timeout),
        read_length(typed, "--retention", to.retention),
        read_flag(typed, "--retries", [&](const std::string& text) {
          return read_value(text, to.retries);
        })})
    if (why)
      return why;
  return {};
}

const std::vector<job_action>& all_actions() {
  static const auto result = std::vector{
    job_action::call, job_action::message, job_action::get, job_action::post};
  return result;
}

/// Reads what the job does: the words behind its time.
error read_action(const std::vector<std::string>& words, job_spec& to) {
  auto misuse = fail(ec::invalid_argument, std::string{usage});
  if (auto why = read_choice(words[0], to.action, all_actions()))
    return std::ranges::any_of(
             words,
             [&](const auto& x) { return !read_choice(x, to.action, all_actions()); })
             ? fail(
               ec::invalid_argument,
               "write the time in quotes, as in 'jobs add NAME \"0 6 * * *\" call ...'")
             : misuse;
  const auto asks_service
    = to.action == job_action::call || to.action == job_action::message;
  auto next = std::size_t{1};
  if (asks_service) {
    if (words.size() < 3)
      return misuse;
    to.service = words[1];
    to.method = words[2];
    to.content = "{}";
    next = 3;
  } else {
    for (; next < words.size() && words[next].starts_with("http"); ++next)
      to.urls.push_back(words[next]);
  }
  if (next + 1 < words.size() || (next < words.size() && to.action == job_action::get))
    return misuse;
  if (next < words.size())
    to.content = without_byte_order_mark(words[next]);
  if (auto why = check_json(to.content))
    return why;
  if (!to.content.empty() && !parts::is_json(to.content))
    return fail(
      ec::invalid_argument,
      "'" + to.content + R"(' is not JSON; write it as {"field": "value"})");
  return {};
}

} // namespace

error read_time(std::string_view text, wall_point now, time_zones& zones, job_spec& to) {
  const auto zone = zones.find(to.zone);
  if (!zone)
    return zone.error();
  if (text.starts_with(interval_word)) {
    to.at = now;
    return read_length(text.substr(interval_word.size()), to.every);
  }
  if (text.starts_with(delay_word)) {
    auto length = duration{};
    auto why = read_length(text.substr(delay_word.size()), length);
    to.at = now + length;
    return why;
  }
  const auto is_utc = text.ends_with('Z');
  if (const auto local = read_local(text.substr(0, text.size() - (is_utc ? 1 : 0)))) {
    const auto whole = std::chrono::floor<seconds>(*local);
    const auto utc
      = is_utc ? whole.time_since_epoch() : (*zone)->to_utc(whole).time_since_epoch();
    to.at = wall_point{utc + (*local - whole)};
    return {};
  }
  if (auto why = check_form(text, zones))
    return why;
  const auto expression = cron_expression::parse(text);
  if (!expression)
    return expression.error();
  to.cron = text;
  return {};
}

std::string time_words(const job_spec& x) {
  if (!x.cron.empty())
    return x.cron;
  if (x.every > duration::zero())
    return std::string{interval_word}
           + print_value(std::chrono::duration_cast<milliseconds>(x.every));
  return iso_time(x.at);
}

std::string time_text(const job_spec& x) {
  return time_words(x) + (x.cron.empty() || x.zone.empty() ? "" : " " + x.zone);
}

std::string action_text(const job_spec& x) {
  auto result = std::string{to_string(x.action)};
  if (!x.service.empty())
    result += " " + x.service + " " + x.method;
  for (const auto& url : x.urls)
    result += " " + url;
  return result;
}

std::string without_url_tokens(std::string_view text) {
  auto result = std::string{};
  for (auto at = text.find("://"); at != std::string_view::npos; at = text.find("://")) {
    result += text.substr(0, at + 3);
    text.remove_prefix(at + 3);
    const auto url = text.substr(0, text.find(' '));
    const auto authority = url.substr(0, url.find_first_of("/?#"));
    result += authority.substr(authority.rfind('@') + 1);
    result += authority.size() < url.size() ? "/***" : "";
    text.remove_prefix(url.size());
  }
  return result.append(text);
}

std::vector<std::string> action_words(const job_spec& x) {
  auto result = std::vector{std::string{to_string(x.action)}};
  if (!x.service.empty())
    result.insert(result.end(), {x.service, x.method});
  result.insert(result.end(), x.urls.begin(), x.urls.end());
  if (!x.content.empty() && !x.is_protobuf)
    result.push_back(x.content);
  return result;
}

std::map<std::string, std::string> flag_values(const job_spec& x) {
  const auto usual = job_spec{};
  auto result = std::map<std::string, std::string>{};
  const auto add = [&](const char* name, const auto& value, const auto& default_value) {
    if (value != default_value)
      result.emplace(name, text_of(value));
  };
  add("--zone", x.zone, usual.zone);
  add("--missed", x.missed, usual.missed);
  add("--overlap", x.overlap, usual.overlap);
  add("--on-crash", x.on_crash, usual.on_crash);
  add("--retries", x.retries, usual.retries);
  add("--timeout", x.timeout, usual.timeout);
  add("--retention", x.retention, usual.retention);
  add("--spread", x.spread, usual.spread);
  return result;
}

std::vector<parts::flag> job_flags() {
  return {{"--zone", "ZONE"},      {"--missed", "HOW"},  {"--overlap", "HOW"},
          {"--on-crash", "HOW"},   {"--retries", "N"},   {"--timeout", "TIME"},
          {"--retention", "TIME"}, {"--spread", "TIME"}, {"--replace"}};
}

expected<typed_job> read_job(const parts::invocation& typed) {
  const auto& words = typed.arguments; // "add", the name, the time, the action
  if (words.size() < 4)
    return fail(ec::invalid_argument, std::string{usage});
  auto result = typed_job{words[1], words[2], {}, typed.has_flag("--replace")};
  if (auto why = read_flags(typed, result.spec))
    return why;
  if (auto why = read_action({words.begin() + 3, words.end()}, result.spec))
    return why;
  return result;
}

} // namespace troupe::jobs
