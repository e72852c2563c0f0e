#include "apps/report/privacy.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::apps::report {

namespace {

std::string kept_of(const std::string& line) {
  return harmless_line(line).value_or("omitted");
}

std::string kept_of(const char* command, const char* answer) {
  return harmless_answer(command, document::parse(answer)).dump();
}

} // namespace

TEST_CASE("report: a line about nodes and disks stays as it is") {
  const auto line
    = std::string{R"(time=1 part=shards msg="a \"b\"" shard=2 why="corrupt: a.seg")"};
  CHECK(kept_of(line) == line);
  CHECK(kept_of(line + "\r") == line);
  CHECK(
    kept_of(
      R"({"time":"1","part":"shards","msg":"a \"b\"","shard":2,"why":"corrupt: a.seg"})")
    == line);
}

TEST_CASE("report: fields that can quote a request are hidden") {
  CHECK(
    kept_of(R"(time=1 part=node msg=change who=ann what="set a \" shard=b" method=m)")
    == "time=1 part=node msg=change who=(hidden) what=(hidden) method=m");
  CHECK(
    kept_of(
      R"(time=1 part=router msg=failed why="app_failed: ann is broke" user=42 took_ms=3)")
    == R"x(time=1 part=router msg=failed why="app_failed: (hidden)" user=(hidden) took_ms=3)x");
  CHECK(
    kept_of(R"(time=1 part=service msg="ann logs in" service=shop.Login count=42)")
    == "time=1 part=service service=shop.Login");
  CHECK(
    kept_of("time=1 part=node why=http://a:b@c/")
    == "time=1 part=node why=http://(hidden)@c/");
}

TEST_CASE("report: of other output only the end of a process stays") {
  for (const std::string line :
       {"log.cpp:7: assertion failed: a < b", "error: in_use: the port 7400",
        "troupe.service: Main process exited, code=killed, status=9/KILL"})
    CHECK(kept_of(line) == line);
  for (const auto* line :
       {"ann has paid", "error: ann: no card", R"(time=1 msg="cut)", R"({"time":)"})
    CHECK(kept_of(line) == "omitted");
}

TEST_CASE("report: only the texts of known events and alerts stay") {
  CHECK(
    kept_of(
      "journal",
      R"([{"kind":"dead","text":"n3 is dead","author":"ann"},)"
      R"({"kind":"sessions","subject":"bob","text":"bob"},{"kind":"new","text":"x"}])")
    == R"([{"kind":"dead","text":"n3 is dead"},{"kind":"sessions"},{"kind":"new"}])");
  CHECK(
    kept_of(
      "alerts", R"([{"id":"1","condition":"job_failed","subject":"bob","text":"x"}])")
    == R"([{"id":"1","condition":"job_failed"}])");
  CHECK(kept_of("status", R"({"name":"n1","problems":["x"]})") == R"({"name":"n1"})");
  CHECK(
    kept_of("stats", R"([{"name":"troupe_app_sales_total"},{"name":"troupe_alerts"}])")
    == R"([{"name":"troupe_alerts"}])");
}

} // namespace troupe::apps::report
