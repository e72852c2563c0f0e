#include "actors/parts/command.hpp"
#include "actors/parts/locator.hpp"
#include "actors/parts/part.hpp"
#include "actors/parts/parts.pb.h"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::parts {

namespace {

std::vector<std::string_view> names_in_start_order(std::vector<part> parts) {
  auto result = std::vector<std::string_view>{};
  for (const auto& x : in_start_order(std::move(parts)))
    result.push_back(x.name);
  return result;
}

using names = std::vector<std::string_view>;

} // namespace

TEST_CASE("part: each starts after those that it needs, otherwise in the given order") {
  CHECK(names_in_start_order({{.name = "a"}, {.name = "b"}}) == names{"a", "b"});
  CHECK(
    names_in_start_order(
      {{.name = "data", .needs = {"shards", "links"}},
       {.name = "http"},
       {.name = "shards", .needs = {"links"}},
       {.name = "links"}})
    == names{"http", "links", "shards", "data"});
}

TEST_CASE("part: one that serves documents starts after all that have some") {
  CHECK(
    names_in_start_order(
      {{.name = "documents", .serves_documents = true},
       {.name = "front", .documents = {{"front", "front"}}},
       {.name = "services"}})
    == names{"front", "documents", "services"});
}

TEST_CASE("board: a value is found by its type, and replaced by the next") {
  auto subject = locator{};
  CHECK(subject.get<int>() == 0);
  subject.put(1);
  subject.put(std::string{"x"});
  subject.put(2);
  CHECK(subject.get<int>() == 2);
  CHECK(subject.get<std::string>() == "x");
  subject.clear();
  CHECK(subject.get<std::string>().empty());
}

TEST_CASE("to_json: every field under its name, numbers as numbers") {
  auto x = v1::Command{};
  x.set_name("a\"b");
  x.add_flags()->set_name("--yes");
  x.set_effect(v1::NODE);
  CHECK(
    to_json(x)
    == R"({"name":"a\"b","parameters":[],"flags":[{"name":"--yes","value":""}],)"
       R"("about":"","details":"","effect":"NODE","confirmation":"","ends_node":false})");
  auto request = v1::AdminRequest{};
  request.set_deadline_ns(5'000'000'000);
  CHECK(to_json(request) == R"({"method":"","body":"","deadline_ns":5000000000})");
}

TEST_CASE("to_json: text that is not UTF-8 stays JSON") {
  CHECK(is_json(json_text("a\xff")));
}

} // namespace troupe::parts
