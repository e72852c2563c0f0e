#include "router/actors/jobs/cron.hpp"

#include <chrono>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::jobs;
using namespace std::chrono_literals;
using std::chrono::local_days;
using std::chrono::local_seconds;

namespace {

constexpr auto new_year = local_days{2024y / 1 / 1}; // A Monday.

local_seconds next(std::string_view expression, local_seconds after = new_year) {
  const auto when = cron_expression::parse(expression);
  REQUIRE_MESSAGE(when, expression);
  return when->next_after(after);
}

std::string refusal(std::string_view expression) {
  const auto when = cron_expression::parse(expression);
  REQUIRE_FALSE(when);
  CHECK(when.error() == ec::invalid_argument);
  return sentence_of(when.error());
}

} // namespace

TEST_CASE("cron: numbers, lists, ranges and steps") {
  CHECK(next("* * * * *") == new_year + 1min);
  CHECK(next("* * * * *", new_year + 59s) == new_year + 1min);
  CHECK(next("*/5 * * * *", new_year + 5min) == new_year + 10min);
  CHECK(next("7,3 * * * *", new_year + 3min) == new_year + 7min);
  CHECK(next("10-20/5 2 * * *", new_year + 2h + 11min) == new_year + 2h + 15min);
  CHECK(next("50/5 * * * *", new_year + 55min) == new_year + 1h + 50min);
  CHECK(next("5/4294967295 * * * *") == new_year + 5min);
  CHECK(next("0 0 1 * *") == local_days{2024y / 2 / 1});
  CHECK(next("0 0 29 2 *", local_days{2096y / 3 / 1}) == local_days{2104y / 2 / 29});
}

TEST_CASE("cron: names and other spellings") {
  CHECK(next("0 6 * * MON-fri", new_year + 4 * 24h + 7h) == new_year + 7 * 24h + 6h);
  CHECK(next(" 0  0 1\tdec * ") == local_days{2024y / 12 / 1});
  CHECK(next("0 0 * * 0") == new_year + 6 * 24h);
  CHECK(next("0 0 * * 7") == new_year + 6 * 24h);
  CHECK(next("0 0 * * sat-7", new_year + 5 * 24h) == new_year + 6 * 24h);
  CHECK(next("@daily") == new_year + 24h);
  CHECK(next("@Hourly") == new_year + 1h);
}

TEST_CASE("cron: the day or the weekday is enough if both are restricted") {
  CHECK(next("0 0 13 * fri") == new_year + 4 * 24h);
  CHECK(next("0 0 13 * *") == new_year + 12 * 24h);
  CHECK(next("0 0 */2 * fri") == new_year + 4 * 24h);
  CHECK(next("0 0 */2 * fri", new_year + 4 * 24h) == new_year + 18 * 24h);
}

TEST_CASE("cron: the last day, and the nth or last weekday of a month") {
  CHECK(next("0 0 L * *") == local_days{2024y / 1 / 31});
  CHECK(next("0 0 l * *", local_days{2024y / 1 / 31}) == local_days{2024y / 2 / 29});
  CHECK(next("0 0 15,L * *", local_days{2024y / 1 / 15}) == local_days{2024y / 1 / 31});
  CHECK(next("0 0 * * fri#2") == local_days{2024y / 1 / 12});
  CHECK(next("0 0 * * friL") == local_days{2024y / 1 / 26});
  CHECK(next("0 0 * * 7#1") == local_days{2024y / 1 / 7});
  CHECK(next("0 0 * * mon#5", local_days{2024y / 2 / 1}) == local_days{2024y / 4 / 29});
  CHECK(next("0 0 L * mon#1", new_year) == local_days{2024y / 1 / 31}); // One is enough.
  CHECK(next("0 6 ? * mon", new_year + 7h) == new_year + 7 * 24h + 6h);
}

TEST_CASE("cron: wrong expressions are refused with a remedy") {
  CHECK(refusal("* 24 * * *") == "the hour '24' must be a number from 0 to 23");
  CHECK(
    refusal("* * * * montag")
    == "the weekday 'montag' must be a number from 0 to 7, or a name like mon");
  CHECK(
    refusal("* 22-2 * * *")
    == "the hour '22-2' goes backwards; write two ranges, such as 22-23,0-2");
  CHECK(
    refusal("0 0 31 2 *") == "'0 0 31 2 *' never occurs: no month of it has such a day");
  CHECK(
    refusal("* * * * fri#6")
    == "the weekday 'fri#6' needs a number from 1 to 5 after the '#'");
  CHECK(refusal("0 0 6 ? * MON-FRI").find("leave out the seconds") != std::string::npos);
  for (const auto* each :
       {"", "* * * *", "* * * * * *", "*/0 * * * *", "1- * * * *", ", * * * *",
        "-1 * * * *", "5, * * * *", "* * 0 * *", "* * * 13 *", "*5 * * * *", "@reboot",
        "1/x * * * *", "99999999999 * * * *", "* * * * L", "L * * * *", "* * * * #2"})
    CHECK_MESSAGE(!refusal(each).empty(), each);
}
