#include "router/jobs/job_text.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/iso_time.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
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

} // namespace troupe::jobs
