#include "router/sql/supervisor/newcomers.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

new_server
newcomer(const std::string& node, const std::string& host, std::uint16_t port) {
  return {
    .name = node,
    .member = {.id = 1, .address = {host, port}, .node = node, .own_port = port},
    .databases_at_risk = "own"};
}

std::string refusal_of(const std::vector<new_server>& all) {
  const auto shop
    = sql::record{.master = 1, .members = {newcomer("n1", "a", 3307).member}};
  return sentence_of(check_newcomers(all, {{"shop", shop}}));
}

TEST_CASE("sql newcomers: a member is refused under each of its names") {
  const auto* const refusal
    = "a:3307 is the master of the group 'shop' already; see 'sql status'";
  CHECK(refusal_of({newcomer("n1", "a", 3307)}) == refusal);
  CHECK(refusal_of({newcomer("n2", "a", 3307)}) == refusal);
  CHECK(refusal_of({newcomer("n1", "b", 3307)}) == refusal);
}

TEST_CASE("sql newcomers: the first server must not be behind another one") {
  auto stale = newcomer("n2", "b", 3308);
  auto last = newcomer("n3", "c", 3308);
  stale.databases_at_risk = last.databases_at_risk = "";
  stale.position = sql::position{"7-1-120"};
  last.position = sql::position{"7-2-285"};
  CHECK(refusal_of({stale, last}).starts_with("n3 is ahead of n2"));
  CHECK(refusal_of({last, stale}).empty());
  last.position = sql::position{"8-2-285"}; // Of another group.
  CHECK(refusal_of({stale, last}).empty());
}

TEST_CASE("sql newcomers: --overwrite is advised only if nothing else is wrong") {
  auto fresh = newcomer("n1", "a", 3308);
  CHECK(refusal_of({fresh, fresh}) == "a:3308 is named twice");
  CHECK(
    refusal_of({fresh, newcomer("n1", "a", 3307)}).starts_with("a:3307 is the master"));
  CHECK(refusal_of({fresh}).ends_with("add --overwrite to agree"));
  fresh.databases_at_risk.clear();
  CHECK(refusal_of({fresh}).empty());
}

} // namespace
} // namespace troupe::router
