#include "actors/base/random.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/gtid.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

const auto uuid_a = std::string{"3e11fa47-71ca-11e1-9e33-c80aa9429562"};
const auto uuid_b = std::string{"f0000000-0000-0000-0000-00000000000b"};

std::string rewritten_set(const std::string& text) {
  return to_string(sql::position{text});
}

TEST_CASE("sql gtid set: it is written as MySQL writes it") {
  CHECK(rewritten_set(uuid_a + ":7:1-3:4:2") == uuid_a + ":1-4:7");
  CHECK(
    rewritten_set(uuid_b + ":1,\n" + uuid_a + ":2") == uuid_a + ":2," + uuid_b + ":1");
  CHECK(rewritten_set("3E11FA47-71CA-11E1-9E33-C80AA9429562:1") == uuid_a + ":1");
  CHECK(
    rewritten_set(uuid_a + ":Z:2:a_1:5-6," + uuid_a + ":9") == uuid_a + ":9:a_1:5-6:z:2");
}

TEST_CASE("sql gtid set: a malformed part counts for nothing") {
  for (const auto* tail :
       {":1:0", ":5-3", ":1-", ":1:'", ":1::2", ":1-2-3", ":9223372036854775808"})
    CHECK(rewritten_set(fmt::format("{}{},{}:1", uuid_a, tail, uuid_b)) == uuid_b + ":1");
  CHECK(sql::position{"3e11fa47:1"}.empty());
}

TEST_CASE("sql gtid set: a later transaction does not cover a gap or another tag") {
  const auto x = sql::position{uuid_a + ":1-5:7-9:t:1"};
  CHECK(x.covers(sql::position{uuid_a + ":2-4:9:t:1"}));
  CHECK(x.covers(sql::position{}));
  CHECK_FALSE(x.covers(sql::position{uuid_a + ":6"}));
  CHECK_FALSE(x.covers(sql::position{uuid_a + ":t:2"}));
  CHECK_FALSE(x.covers(sql::position{uuid_b + ":1"}));
  CHECK_FALSE(x.covers(sql::position{"0-1-1"}));
  CHECK_FALSE(sql::position{"0-1-1"}.covers(x));
}

TEST_CASE("sql gtid set: it agrees with a set of single transactions") {
  using plain = std::set<std::pair<std::uint64_t, std::uint64_t>>;
  auto random = random_source{7};
  const auto draw = [&random](plain& all, int count) {
    auto text = std::string{};
    for (auto i = 0; i < count; ++i) {
      const auto from = static_cast<std::uint64_t>(random.between(0, 2));
      const auto first = static_cast<std::uint64_t>(random.between(1, 12));
      const auto last = first + static_cast<std::uint64_t>(random.between(0, 3));
      text += fmt::format(
        "{}{}:{}-{},", from == 0 ? uuid_b : uuid_a, from == 2 ? ":t" : "", first, last);
      for (auto n = first; n <= last; ++n)
        all.emplace(from, n);
    }
    return gtid_set{text};
  };
  for (auto round = 0; round < 500; ++round) {
    auto left = plain{};
    auto right = plain{};
    auto x = draw(left, 12);
    const auto y = draw(right, 2);
    REQUIRE(x.covers(y) == std::ranges::includes(left, right));
    const auto before = x;
    x.add(y);
    REQUIRE(x == gtid_set{to_string(before) + ',' + to_string(y)});
    REQUIRE(x.covers(y));
  }
}

TEST_CASE("sql gtid set: the own writes of a session stay small") {
  auto own = sql::position{};
  for (auto i = 5; i < 1'000; i += 2)
    own.demand(sql::position{fmt::format("{}:{}", uuid_a, i)});
  CHECK(to_string(own) == uuid_a + ":5-999");
}

TEST_CASE("sql dialect: the version says which server it is") {
  CHECK(sql_dialect_of("5.5.5-10.11.19-MariaDB-0+deb12u1") == sql_dialect::mariadb);
  CHECK(sql_dialect_of("8.4.2") == sql_dialect::mysql);
  CHECK(version_number("5.5.5-10.11.19-MariaDB") == 101119);
  CHECK(version_number("8.0.26-log") == 80026);
  CHECK(version_failure(sql_dialect::mysql, "8.0.26").empty());
  CHECK(version_failure(sql_dialect::mariadb, "anything").empty());
  CHECK(
    version_failure(sql_dialect::mysql, "8.0.25")
    == "it is MySQL 8.0.25, and troupe needs 8.0.26 or newer; upgrade the server");
}

} // namespace
} // namespace troupe::router
