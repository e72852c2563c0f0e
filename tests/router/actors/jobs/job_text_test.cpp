#include "actors/parts/command.hpp"
#include "router/actors/jobs/job_changes.hpp"
#include "router/actors/jobs/job_text.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::jobs;
using namespace std::chrono_literals;

namespace {

constexpr auto midday = wall_point{
  std::chrono::sys_days{std::chrono::year{2024} / 1 / 1}.time_since_epoch() + 12h};

expected<job_spec> read(std::string_view time, const std::string& zone = {}) {
  auto zones = time_zones{};
  auto result = job_spec{};
  result.zone = zone;
  if (auto why = read_time(time, midday, zones, result))
    return why;
  return result;
}

expected<typed_job>
typed(std::vector<std::string> words, decltype(parts::invocation::flags) flags = {}) {
  auto x = parts::invocation{std::move(words), std::move(flags)};
  return read_job(x);
}

/// Orders a job without mistakes.
expected<changed_job>
ordered(const job_spec& what, std::optional<job> present = {}, bool may_replace = false) {
  auto zones = time_zones{};
  return order_job(what, std::move(present), may_replace, midday, zones);
}

} // namespace

TEST_CASE("job_text: times are read and shown") {
  CHECK(read("0 6 * * *", "Europe/Berlin")->cron == "0 6 * * *");
  CHECK(time_text(*read("0 6 * * *", "Europe/Berlin")) == "0 6 * * * Europe/Berlin");
  CHECK(read("every 10 min")->every == 10min);
  CHECK(time_text(*read("every 10 min")) == "every 10 min");
  CHECK(read("in 30 s")->at == midday + 30s);
  CHECK(read("2024-01-01 18:00")->at == midday + 6h);
  CHECK(read("2024-01-01T18:00:30", "Europe/Berlin")->at == midday + 5h + 30s);
  CHECK(read("2024-01-01T18:00Z", "Europe/Berlin")->at == midday + 6h);
  for (const auto* wrong :
       {"every", "every x", "in 5", "2024-02-30 10:00", "2024-01-01", "2024-01-01 25:00",
        "2024-01-01 10:00:", "2024-01-01 10:00:00.5", "tomorrow", ""})
    CHECK_FALSE_MESSAGE(read(wrong), wrong);
  CHECK(
    sentence_of(read("10 min").error())
    == "'10 min' is no time for a job; write a cron expression such as '0 6 * * mon-fri', "
       "or 'every 10 min', 'in 30 s' or '2027-01-01 00:00'");
  CHECK(
    sentence_of(read("0 6 * * * Europe/Berlin").error())
    == "write the time zone behind the time, as --zone Europe/Berlin");
  CHECK(read("* * * * *", "Nowhere").error() == ec::not_found);
}

TEST_CASE("job_words: what was typed becomes an order") {
  const auto x = typed(
    {"add", "beat", "* * * * *", "call", "demo.Greeter", "Greet", R"({"name":"ann"})"},
    {{"--retries", "0"}, {"--timeout", "5 s"}, {"--on-crash", "skip"}});
  REQUIRE(x);
  CHECK(x->name == "beat");
  CHECK(x->spec.method == "Greet");
  CHECK(x->spec.retries == 0);
  CHECK(x->spec.timeout == 5s);
  CHECK(x->spec.on_crash == crash_rule::skip);
  const auto web
    = typed({"add", "web", "@daily", "post", "http://a/", "http://b/", "{}"});
  REQUIRE(web);
  CHECK(web->spec.urls.size() == 2);
  CHECK(web->spec.content == "{}");
  CHECK(
    sentence_of(typed({"add", "a", "*", "*", "*", "*", "*", "get", "http://a/"}).error())
    == "write the time in quotes, as in 'jobs add NAME \"0 6 * * *\" call ...'");
  for (const auto& wrong : std::vector<std::vector<std::string>>{
         {"add", "a", "@daily"},
         {"add", "a", "@daily", "call", "demo.Greeter"},
         {"add", "a", "@daily", "call", "demo.Greeter", "Greet", "x"},
         {"add", "a", "@daily", "call", "demo.Greeter", "Greet", "{}", "{}"},
         {"add", "a", "@daily", "get", "http://a/", "{}"},
         {"add", "a", "@daily", "sing"}})
    CHECK_FALSE(typed(wrong));
  CHECK(
    sentence_of(
      typed({"add", "a", "@daily", "get", "http://a/"}, {{"--missed", "x"}}).error())
    == "--missed: 'x' is not one of coalesce fire_now skip");
}

TEST_CASE("job_words: what is shown of a job adds the same one") {
  auto x = job_spec{.cron = "0 6 * * *", .zone = "Europe/Berlin"};
  SUBCASE("of a service") {
    x.service = "demo.Greeter";
    x.method = "Greet";
    x.content = R"({"name":"ann"})";
  }
  SUBCASE("of web servers") {
    x.action = job_action::post;
    x.urls = {"http://a/", "http://b/"};
  }
  x.missed = missed_runs::skip;
  x.spread = 10min;
  x.timeout = 5s;
  x.retries = 0;
  x.overlap = overlap_rule::queue;
  x.on_crash = crash_rule::skip;
  x.retention = 1h;
  const auto flags = flag_values(x);
  auto words = std::vector<std::string>{"add", "beat", time_words(x)};
  for (const auto& each : action_words(x))
    words.push_back(each);
  const auto again = typed(words, {flags.begin(), flags.end()});
  REQUIRE(again);
  auto zones = time_zones{};
  auto timed = again->spec;
  REQUIRE_FALSE(read_time(again->time, midday, zones, timed));
  CHECK(timed == x);
  CHECK(flag_values(job_spec{}).empty());
  const auto once = job_spec{.at = midday + 30ms};
  CHECK(read(time_words(once), "Europe/Berlin")->at == once.at);
}

TEST_CASE("job_changes: jobs are checked before they are stored") {
  auto spec = job_spec{};
  spec.service = "demo.Greeter";
  spec.method = "Greet";
  CHECK_FALSE(check("beat", spec));
  for (const auto* name : {"two words", "release-\n/\xc3\xa4"})
    CHECK_FALSE(check(name, spec));
  CHECK_FALSE(check(std::string(1'000, 'x'), spec));
  CHECK(check(std::string(70'000, 'x'), spec));
  CHECK(check("no text \xff", spec));
  CHECK(check("", spec));
  spec.method.clear();
  CHECK(check("beat", spec));
  spec.action = job_action::get;
  CHECK(check("beat", spec));
  spec.urls = {"http://127.0.0.1/"};
  CHECK_FALSE(check("two words", spec));
  CHECK(check("beat\r\nField: x", spec));
  spec.urls = {"ftp://a/"};
  CHECK(check("beat", spec));
}

TEST_CASE("job_changes: a job is ordered, paused, resumed and removed") {
  auto spec = job_spec{};
  spec.cron = "* * * * *";
  auto x = ordered(spec);
  REQUIRE(x);
  CHECK(x->what.next == midday + 1min);
  CHECK(ordered(spec, x->what).error() == ec::already_exists);
  CHECK(ordered(spec, x->what, true)->what == x->what);
  x = pause(x->what);
  CHECK(x->what.paused);
  auto zones = time_zones{};
  x = resume(x->what, midday + 1h, zones);
  CHECK(x->what.next == midday + 1h + 1min);
  x = run_now(run_now(x->what, midday)->what, midday);
  REQUIRE(x->what.asked.size() == 2);
  CHECK(x->what.asked[0] != x->what.asked[1]);
  CHECK(x->what.asked[0] != midday);
  auto begun = x->what; // Another node's clock shows the same time later.
  begun.running.push_back({begun.asked[0]});
  begun.history.push_back({begun.asked[1]});
  begun.asked.clear();
  CHECK(run_now(begun, midday)->what.asked.at(0) > x->what.asked[1]);
  auto odd = job{.next = midday + 1ms};
  CHECK(run_now(odd, midday)->what.asked.at(0) == midday + 3ms);
  odd.spec.at = midday + 3ms - 1min;
  odd.spec.every = 1min;
  CHECK(run_now(odd, midday)->what.asked.at(0) == midday + 5ms);
  CHECK(remove(x->what, midday)->what.removed);
  CHECK(pause(std::nullopt).error() == ec::not_found);
  spec.cron.clear();
  spec.at = midday - 1s;
  CHECK(ordered(spec).error() == ec::invalid_argument);
  spec.every = 10ms;
  CHECK(ordered(spec).error() == ec::invalid_argument);
}
