#include "router/sql/supervisor/relay_log.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

constexpr auto in_transaction = 0;
constexpr auto alone = 1;

std::string number(std::uint64_t x, std::size_t size) {
  auto result = std::string{};
  for (; size > 0; --size, x >>= 8)
    result += static_cast<char>(x & 0xff);
  return result;
}

/// The bytes of an event, with a checksum that nobody looks at.
std::string event(int type, const std::string& body) {
  const auto size = 19 + body.size() + 4;
  return number(0, 4) + number(static_cast<std::uint64_t>(type), 1) + number(7, 4)
         + number(size, 4) + number(0, 6) + body + "sum.";
}

std::string gtid(std::uint64_t x, int flags) {
  return event(
    162, number(x, 8) + number(0, 4) + number(static_cast<std::uint64_t>(flags), 7));
}

std::string statement(const std::string& text) {
  const auto database = std::string{"shop"};
  const auto variables = std::string(5, 'v');
  return event(
    2, number(0, 8) + number(database.size(), 1) + number(0, 2)
         + number(variables.size(), 2) + variables + database + number(0, 1) + text);
}

const auto rows = event(19, "table") + event(23, "rows");
const auto commit = event(16, "12345678");
const auto format = event(15, "format");
const auto start = "\xfe"
                   "bin"
                   + format;

std::optional<relay_range>
unapplied(const std::vector<std::string>& files, const std::string& applied) {
  auto all = std::vector<relay_file>{};
  for (const auto& x : files)
    all.push_back({"relay." + std::to_string(all.size() + 1), x});
  const auto found = find_unapplied(all, sql::position{applied});
  REQUIRE(found);
  return *found;
}

TEST_CASE("sql relay log: what the server has applied is left out") {
  const auto first = start + gtid(4, in_transaction) + rows + commit;
  const auto second = first + gtid(5, in_transaction) + rows + commit;
  CHECK_FALSE(unapplied({second}, "0-7-5"));
  CHECK(
    unapplied({second}, "0-7-4")
    == relay_range{
      {"relay.1", first.size()}, {"relay.1", second.size()}, sql::position{"0-7-5"}});
}

TEST_CASE("sql relay log: a transaction that a crash has interrupted is left out") {
  const auto whole = start + gtid(5, in_transaction) + rows + commit;
  const auto next = gtid(6, in_transaction) + rows + commit;
  const auto wanted = relay_range{
    {"relay.1", start.size()}, {"relay.1", whole.size()}, sql::position{"0-7-5"}};
  for (auto size = std::size_t{0}; size < next.size(); ++size)
    CHECK(unapplied({whole + next.substr(0, size), start}, "0-7-4") == wanted);
}

TEST_CASE("sql relay log: a transaction may continue in the next file") {
  const auto first = start + gtid(5, in_transaction) + rows;
  const auto second = start + rows + commit;
  CHECK(
    unapplied({first, second}, "")
    == relay_range{
      {"relay.1", start.size()}, {"relay.2", second.size()}, sql::position{"0-7-5"}});
}

TEST_CASE("sql relay log: transactions end in several ways") {
  const auto last = [](const std::string& events, int flags) {
    const auto found = unapplied({start + gtid(5, flags) + events}, "");
    return found ? to_string(found->last) : "";
  };
  CHECK(last(statement("CREATE TABLE t(i int)"), alone) == "0-7-5");
  CHECK(last(event(5, "insert id") + format, alone).empty());
  CHECK(last(statement("INSERT INTO t VALUES (1)"), in_transaction).empty());
  CHECK(last(statement("ROLLBACK TO x"), in_transaction).empty());
  CHECK(last(statement("ROLLBACK"), in_transaction) == "0-7-5");
  CHECK(last(statement("COMMIT"), in_transaction) == "0-7-5");
  CHECK(last(statement("XA COMMIT X'61',X'',1"), in_transaction) == "0-7-5");
}

TEST_CASE("sql relay log: encrypted files are refused") {
  const auto file = start + event(164, "key");
  CHECK(find_unapplied({{"relay.1", file}}, {}) == ec::wrong_state);
}

} // namespace
} // namespace troupe::router
