#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/queries.hpp"
#include "router/sql/protocol/result.hpp"

#include <chrono>
#include <string>
#include <string_view>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::sql;

namespace {

/// What `x` makes of a result with this value.
std::string newest_after(master_position& x, std::string_view value) {
  const auto eof = std::string_view{"\xfe\0\0\2\0", 5};
  const auto column = column_payload({.name = "p"});
  auto row = std::string{};
  put_text(row, value);
  const auto* found = x.read(
    sql_packet(1, "\1") + sql_packet(2, column) + sql_packet(3, eof) + sql_packet(4, row)
      + sql_packet(5, eof),
    {});
  return found != nullptr ? to_string(*found) : "none";
}

} // namespace

TEST_CASE("sql_newest: has what the master has logged, and what it had replicated") {
  auto x = sql::master_position{};
  CHECK(newest_after(x, "0;;").empty());
  CHECK(newest_after(x, "0;0-1-7;") == "0-1-7");
  CHECK(newest_after(x, "0;0-1-7;") == "0-1-7");
  CHECK(newest_after(x, "OFF;0-1-8,1-1-2;0-2-5,1-2-3,2-2-1") == "0-1-8,1-2-3,2-2-1");
}

TEST_CASE("sql_newest: a position is steady after many equal answers, until another") {
  auto x = sql::master_position{};
  for (const auto* value : {"0;0-1-7;", "0;0-1-8;", "1;0-1-8;"}) {
    const auto position = newest_after(x, value);
    CHECK(x.steady({}) == nullptr);
    for (auto i = 0; i < 20; ++i)
      CHECK(newest_after(x, value) == position);
    CHECK((x.steady({}) != nullptr ? to_string(*x.steady({})) : "none") == position);
    CHECK(x.steady(time_point{std::chrono::seconds{1}}) == nullptr);
  }
}

TEST_CASE("sql_newest: a server that is read-only or silent has no position") {
  auto x = sql::master_position{};
  CHECK(x.read({}, {}) == nullptr);
  CHECK(newest_after(x, "0;0-1-7;") == "0-1-7");
  CHECK(newest_after(x, "1;0-1-7;") == "none");
  CHECK(newest_after(x, "0;0-1-7;") == "0-1-7");
  CHECK(x.read({}, {}) == nullptr);
}

} // namespace troupe::router
