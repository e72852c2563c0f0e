#include "router/actors/jobs/cron.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string>
#include <system_error>
#include <vector>

namespace troupe::jobs {

namespace {

using std::chrono::local_days;
using std::chrono::local_seconds;
using std::chrono::minutes;

// February 29th of a given weekday comes once in 40 years at the latest.
constexpr auto search_max = std::chrono::days{50 * 366};

// Stands for the last day of the month, among the days.
constexpr auto last_day = 32U;

// For each weekday: bit 1 is the first of a month, bit 5 the fifth, bit 6 the last.
constexpr auto weekday_bits = 8U;
constexpr auto last_weekday = 6U;
constexpr auto each_weekday = std::uint64_t{0b11'1110};

struct field_rule;
using item_reader = expected<std::uint64_t> (*)(const field_rule&, std::string_view);
expected<std::uint64_t> read_item(const field_rule& of, std::string_view text);
expected<std::uint64_t> read_day(const field_rule& of, std::string_view text);
expected<std::uint64_t> read_weekday(const field_rule& of, std::string_view text);

struct field_rule {
  std::string_view name;
  unsigned low;
  unsigned high;
  unsigned last; // Where `*` and steps end.
  std::vector<std::string_view> names{};
  item_reader read = read_item;
};

const std::array<field_rule, 5>& field_rules() {
  static const auto result = std::array<field_rule, 5>{
    {{"minute", 0, 59, 59},
     {"hour", 0, 23, 23},
     {"day", 1, 31, 31, {}, read_day},
     {"month",
      1,
      12,
      12,
      {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov",
       "dec"}},
     {"weekday",
      0,
      7,
      6,
      {"sun", "mon", "tue", "wed", "thu", "fri", "sat"},
      read_weekday}}};
  return result;
}

struct nickname {
  std::string_view name;
  std::string_view expression;
};

constexpr auto nicknames = std::array<nickname, 7>{
  {{"@yearly", "0 0 1 1 *"},
   {"@annually", "0 0 1 1 *"},
   {"@monthly", "0 0 1 * *"},
   {"@weekly", "0 0 * * 0"},
   {"@daily", "0 0 * * *"},
   {"@midnight", "0 0 * * *"},
   {"@hourly", "0 * * * *"}}};

bool has(std::uint64_t numbers, unsigned x) { return (numbers >> x & 1U) != 0; }

error wrong(const field_rule& of, std::string_view text, const std::string& why) {
  return fail(
    ec::invalid_argument,
    "the " + std::string{of.name} + " '" + std::string{text} + "' " + why);
}

expected<unsigned> read_one(const field_rule& of, std::string_view text) {
  const auto named = std::ranges::find(of.names, lower_case(text));
  if (named != of.names.end())
    return of.low + static_cast<unsigned>(named - of.names.begin());
  const auto result = parse_number<unsigned>(text);
  if (!result || *result < of.low || *result > of.high)
    return wrong(
      of, text,
      "must be a number from " + std::to_string(of.low) + " to " + std::to_string(of.high)
        + (of.names.empty() ? "" : ", or a name like " + std::string{of.names[1]}));
  return *result;
}

/// Reads `*`, `7` or `1-5`, each of which may end with a step: `1-5/2`.
expected<std::uint64_t> read_item(const field_rule& of, std::string_view text) {
  const auto slash = text.find('/');
  const auto range = text.substr(0, slash);
  auto step = std::optional{1U};
  if (slash != std::string_view::npos)
    step = parse_number<unsigned>(text.substr(slash + 1));
  if (!step || *step == 0)
    return wrong(of, text, "needs a step of at least 1 after the '/'");
  auto low = of.low;
  auto high = of.last;
  if (range != "*") {
    const auto dash = range.find('-');
    const auto first = read_one(of, range.substr(0, dash));
    if (!first)
      return first.error();
    low = *first;
    if (dash != std::string_view::npos) {
      const auto last = read_one(of, range.substr(dash + 1));
      if (!last)
        return last.error();
      high = *last;
    } else if (slash == std::string_view::npos) {
      high = low;
    } else {
      high = std::max(high, low);
    }
  }
  if (high < low)
    return wrong(of, text, "goes backwards; write two ranges, such as 22-23,0-2");
  auto result = std::uint64_t{0};
  for (auto x = std::uint64_t{low}; x <= high; x += *step)
    result |= std::uint64_t{1} << x;
  return result;
}

expected<std::uint64_t> read_day(const field_rule& of, std::string_view text) {
  if (text == "L" || text == "l")
    return std::uint64_t{1} << last_day;
  return read_item(of, text);
}

/// Also reads `fri#2` and `friL`.
expected<std::uint64_t> read_weekday(const field_rule& of, std::string_view text) {
  auto which = each_weekday;
  auto days = text;
  if (const auto hash = text.find('#'); hash != std::string_view::npos) {
    const auto number = parse_number<unsigned>(text.substr(hash + 1));
    if (!number || *number < 1 || *number > 5)
      return wrong(of, text, "needs a number from 1 to 5 after the '#'");
    which = std::uint64_t{1} << *number;
    days = text.substr(0, hash);
  } else if (text.size() > 1 && (text.ends_with('L') || text.ends_with('l'))) {
    which = std::uint64_t{1} << last_weekday;
    days.remove_suffix(1);
  }
  auto found = read_item(of, days);
  if (!found)
    return found;
  auto result = std::uint64_t{0};
  for (auto day = of.low; day <= of.high; ++day)
    if (has(*found, day))
      result |= which << (weekday_bits * day);
  return result;
}

expected<std::uint64_t> read_field(const field_rule& of, std::string_view text) {
  auto result = std::uint64_t{0};
  for (auto rest = text;;) {
    const auto comma = rest.find(',');
    const auto item = of.read(of, rest.substr(0, comma));
    if (!item)
      return item.error();
    result |= *item;
    if (comma == std::string_view::npos)
      return result;
    rest.remove_prefix(comma + 1);
  }
}

} // namespace

expected<cron_expression> cron_expression::parse(std::string_view text) {
  for (const auto& x : nicknames)
    if (lower_case(text) == x.name)
      return parse(x.expression);
  auto words = split_words(text, " \t");
  if (words.size() == 6 || words.size() == 7)
    return fail(
      ec::invalid_argument,
      "'" + std::string{text}
        + "' has too many fields; leave out the seconds and the year, which Quartz has, "
          "and begin with the minute, as in '0 6 * * mon-fri'");
  if (words.size() != field_rules().size())
    return fail(
      ec::invalid_argument,
      "'" + std::string{text}
        + "' is no cron expression; it needs a minute, hour, day, month and weekday, such "
          "as '0 6 * * mon-fri', or one of @hourly @daily @weekly @monthly @yearly");
  for (auto* day : {&words[2], &words[4]})
    if (*day == "?")
      *day = "*";
  auto fields = std::array<std::uint64_t, 5>{};
  for (std::size_t i = 0; i < fields.size(); ++i) {
    const auto field = read_field(field_rules().at(i), words[i]);
    if (!field)
      return field.error();
    fields.at(i) = *field;
  }
  auto result = cron_expression{};
  result.minutes_ = fields[0];
  result.hours_ = fields[1];
  result.days_ = fields[2];
  result.months_ = fields[3];
  result.weekdays_ = fields[4] | fields[4] >> (7 * weekday_bits); // Sunday is 7, too.
  result.is_frequency_ = words[0].starts_with('*') || words[1].starts_with('*');
  result.one_day_is_enough_ = !words[2].starts_with('*') && !words[4].starts_with('*');
  if (!result.find_after(local_days{std::chrono::year{2000} / 1 / 1}))
    return fail(
      ec::invalid_argument,
      "'" + std::string{text} + "' never occurs: no month of it has such a day");
  return result;
}

local_seconds cron_expression::next_after(local_seconds x) const {
  const auto result = find_after(x);
  TROUPE_ASSERT(result && "an expression that occurs does so again");
  return *result;
}

std::optional<local_seconds> cron_expression::find_after(local_seconds x) const {
  using std::chrono::year_month_day;
  const auto first = std::chrono::floor<minutes>(x) + minutes{1};
  auto day = std::chrono::floor<std::chrono::days>(first);
  auto since_midnight = first - day;
  for (const auto end = day + search_max; day < end;) {
    const auto date = year_month_day{day};
    if (!has(months_, static_cast<unsigned>(date.month()))) {
      day = local_days{(date.year() / date.month() + std::chrono::months{1}) / 1};
    } else {
      if (matches(day))
        if (const auto time = time_from(since_midnight))
          return day + *time;
      day += std::chrono::days{1};
    }
    since_midnight = minutes{0};
  }
  return std::nullopt;
}

bool cron_expression::matches(local_days day) const {
  using std::chrono::year_month_day;
  const auto date = year_month_day{day};
  const auto number = static_cast<unsigned>(date.day());
  const auto is_among_last = [&](std::chrono::days count) {
    return year_month_day{day + count}.month() != date.month();
  };
  const auto weekday
    = weekdays_ >> (weekday_bits * std::chrono::weekday{day}.c_encoding());
  const auto by_day
    = has(days_, number) || (has(days_, last_day) && is_among_last(std::chrono::days{1}));
  const auto by_weekday
    = has(weekday, (number + 6) / 7)
      || (has(weekday, last_weekday) && is_among_last(std::chrono::days{7}));
  return one_day_is_enough_ ? by_day || by_weekday : by_day && by_weekday;
}

std::optional<minutes> cron_expression::time_from(minutes since_midnight) const {
  const auto first = static_cast<unsigned>(since_midnight.count());
  for (auto hour = first / 60; hour < 24; ++hour)
    if (has(hours_, hour))
      for (auto minute = hour == first / 60 ? first % 60 : 0; minute < 60; ++minute)
        if (has(minutes_, minute))
          return minutes{60 * hour + minute};
  return std::nullopt;
}

} // namespace troupe::jobs
