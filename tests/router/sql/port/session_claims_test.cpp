#include "router/sql/port/session_claims.hpp"

#include <doctest/doctest.h>

namespace troupe::sql {
namespace {

using namespace std::chrono_literals;

constexpr auto claims_begin = time_point{1h};

std::vector<sql_row> one_claims_row(sql_row x) { return {std::move(x)}; }

/// Its checks have the connection 5, which has claimed the session 12.
session_claims claims_of_one_session() {
  auto result = session_claims{};
  result.reconnected(5);
  result.opened(12);
  CHECK(has_substring(result.query(claims_begin), "GET_LOCK('troupe.session.12', 0)"));
  CHECK_FALSE(result.answered(one_claims_row({{"+12", "5"}}), claims_begin));
  return result;
}

TEST_CASE("session_claims: a session is claimed once, and released when it closes") {
  auto claims = claims_of_one_session();
  CHECK(claims.query(claims_begin).empty());
  claims.closed(12);
  CHECK(has_substring(claims.query(claims_begin), "RELEASE_LOCK('troupe.session.12')"));
  CHECK_FALSE(claims.answered(one_claims_row({{"-12", "1"}}), claims_begin));
  CHECK(claims.query(claims_begin).empty());
}

TEST_CASE("session_claims: a new connection takes the claims from its predecessor") {
  auto claims = claims_of_one_session();
  claims.reconnected(20);
  claims.reconnected(21);
  CHECK(has_substring(claims.query(claims_begin), "GET_LOCK('troupe.session.12', 0)"));
  CHECK(claims.answered(one_claims_row({{"+12", "5"}}), claims_begin) == 5U);
  CHECK(claims.query(claims_begin).empty());
  CHECK_FALSE(claims.query(claims_begin + 1s).empty());
}

TEST_CASE("session_claims: failed checks connect again soon while sessions are open") {
  auto claims = claims_of_one_session();
  CHECK(claims.reconnect_by(claims_begin) == claims_begin + 1s);
  claims.closed(12);
  CHECK(claims.reconnect_by(claims_begin) == time_point::max());
}

TEST_CASE("session_claims: a stranger that holds the name is not killed") {
  auto claims = claims_of_one_session();
  claims.opened(13);
  CHECK_FALSE(claims.answered(one_claims_row({{"+13", "77"}}), claims_begin));
}

TEST_CASE("session_claims: a failed query is repeated after a pause") {
  auto claims = claims_of_one_session();
  claims.opened(13);
  CHECK_FALSE(claims.answered(std::nullopt, claims_begin));
  CHECK(claims.query(claims_begin + 999ms).empty());
  CHECK(has_substring(claims.query(claims_begin + 1s), "troupe.session.13"));
}

/// The connection 5 has claimed the session 12, and the live node at 6 the session 13.
std::vector<orphan> search_orphans_at(
  orphan_search& search, duration at, const char* idle_seconds,
  const char* user = "troupe", duration check_deadline = 2s) {
  const auto list = std::vector<sql_row>{
    {{"Id", "5"},
     {"User", user},
     {"Host", "n3:40"},
     {"Command", "Sleep"},
     {"Time", idle_seconds}},
    {{"Id", "6"}, {"User", "troupe"}, {"Command", "Sleep"}, {"Time", "0"}},
    {{"Id", "7"}, {"User", "troupe"}, {"Command", "Binlog Dump"}, {"Time", "900"}},
    {{"Id", "12"}, {"User", "app"}, {"Command", "Sleep"}, {"Time", "900"}},
    {{"Id", "13"}, {"User", "app"}, {"Command", "Sleep"}, {"Time", "900"}}};
  if (search.listed(list, "troupe", check_deadline).empty())
    return {};
  return search.answered(one_claims_row({{"holders", "0,0,0,5,6"}}), claims_begin + at);
}

TEST_CASE("orphan_search: a session is killed if all searches of three seconds find it") {
  auto search = orphan_search{};
  CHECK(search_orphans_at(search, 0s, "7").empty());
  CHECK(search_orphans_at(search, 2s, "9").empty());
  SUBCASE("its node stays silent") {
    CHECK(search_orphans_at(search, 3s, "10") == std::vector{orphan{12, "n3:40"}});
  }
  SUBCASE("its node has spoken in between") {
    CHECK(search_orphans_at(search, 3s, "0").empty());
    CHECK(search_orphans_at(search, 10s, "7").empty());
  }
}

TEST_CASE("orphan_search: a node may be silent for as long as its checks may take") {
  auto search = orphan_search{};
  CHECK(search_orphans_at(search, 0s, "21", "troupe", 20s).empty());
  CHECK(search_orphans_at(search, 4s, "25", "troupe", 20s).empty());
  CHECK(search_orphans_at(search, 7s, "28", "troupe", 20s).size() == 1);
}

TEST_CASE("orphan_search: the claim of another account kills nothing") {
  auto search = orphan_search{};
  CHECK(search_orphans_at(search, 0s, "7", "app").empty());
  CHECK(search_orphans_at(search, 3s, "10", "app").empty());
}

} // namespace
} // namespace troupe::sql
