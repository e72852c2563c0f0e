#include "router/http/date.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

#include <fmt/core.h>

namespace troupe::router {

namespace {

constexpr auto day_names = std::to_array<std::string_view>(
  {"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"});
constexpr auto month_names = std::to_array<std::string_view>(
  {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"});

// What follows the day of the week. N is a letter of the month, and _ a digit of the day or a
// blank. The letters of `date_digits` are digits.
constexpr auto date_forms = std::to_array<std::string_view>(
  {", dd NNN yyyy hh:mm:ss GMT", ", dd-NNN-yy hh:mm:ss GMT", " NNN _d hh:mm:ss yyyy"});
constexpr auto date_digits = std::string_view{"ydhms"};

std::optional<std::chrono::seconds>
date_in_form(std::string_view text, std::string_view form) {
  if (text.size() != form.size())
    return std::nullopt;
  auto numbers = std::array<int, date_digits.size()>{};
  for (std::size_t i = 0; i < form.size(); ++i) {
    const auto wanted = form[i] != '_' ? form[i] : text[i] == ' ' ? ' ' : 'd';
    const auto which = date_digits.find(wanted);
    if (which != std::string_view::npos && is_digit(text[i]))
      numbers[which] = numbers[which] * 10 + (text[i] - '0');
    else if (which != std::string_view::npos || (wanted != 'N' && text[i] != wanted))
      return std::nullopt;
  }
  auto [year, day, hour, minute, second] = numbers;
  if (!has_substring(form, "yyyy"))
    year += year < 70 ? 2'000 : 1'900;
  const auto month = std::ranges::find(month_names, text.substr(form.find('N'), 3))
                     - month_names.begin();
  const auto date = std::chrono::year{year} / static_cast<int>(month + 1) / day;
  if (!date.ok() || hour > 23 || minute > 59 || second > 60)
    return std::nullopt;
  return std::chrono::sys_days{date}.time_since_epoch()
         + std::chrono::seconds{(hour * 60 + minute) * 60 + second};
}

} // namespace

std::string http_date(wall_point x) {
  using namespace std::chrono;
  const auto since = x.time_since_epoch();
  const auto day = floor<days>(since);
  const auto date = year_month_day{sys_days{day}};
  const auto time = hh_mm_ss{floor<seconds>(since - day)};
  return fmt::format(
    "{:.3}, {:02} {} {} {:02}:{:02}:{:02} GMT",
    day_names[weekday{sys_days{day}}.c_encoding()], unsigned{date.day()},
    month_names[unsigned{date.month()} - 1], int{date.year()}, time.hours().count(),
    time.minutes().count(), time.seconds().count());
}

std::optional<std::chrono::seconds> parse_http_date(std::string_view text) {
  const auto day = text.substr(0, text.find_first_of(", "));
  const auto is_day
    = [&](std::string_view x) { return day == x || day == x.substr(0, 3); };
  if (std::ranges::any_of(day_names, is_day))
    for (const auto form : date_forms)
      if (const auto result = date_in_form(text.substr(day.size()), form))
        return result;
  return std::nullopt;
}

std::string_view http_date_cache::text_of(wall_point x) {
  const auto second = std::chrono::floor<std::chrono::seconds>(x.time_since_epoch());
  if (second != second_ || text_.empty()) {
    second_ = second;
    text_ = http_date(x);
  }
  return text_;
}

} // namespace troupe::router
