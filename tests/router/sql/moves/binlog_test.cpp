#include "actors/base/encoding.hpp"
#include "actors/base/random.hpp"
#include "router/sql/moves/binlog.hpp"
#include "router/sql/protocol/packet.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>
#include <zlib.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;
using lines = std::vector<std::string>;

std::uint64_t crc_of(std::string_view x) {
  return crc32_z(0, reinterpret_cast<const Bytef*>(x.data()), x.size());
}

std::string little(std::uint64_t value, std::size_t bytes) {
  auto result = std::string{};
  append_little_endian(result, value, bytes);
  return result;
}

std::string event_of(char type, const std::string& body, std::uint32_t end = 0) {
  const auto bytes = little(1, 4) + type + little(1, 4) + little(body.size() + 23, 4)
                     + little(end, 4) + little(0, 2) + body;
  return bytes + little(crc_of(bytes), 4);
}

std::string table_map(int id, const std::string& schema) {
  return event_of(
    19, little(id, 6) + little(0, 2) + little(schema.size(), 1) + schema + '\0');
}

/// One column, and a row that is any text.
std::string
row_event(int table, const std::string& row, bool is_last = true, char type = 23) {
  return event_of(type, little(table, 6) + little(is_last ? 1 : 0, 2) + "\x01\x01" + row);
}

std::string logged(const std::string& text, const std::string& database = "other") {
  return event_of(
    2, little(0, 8) + little(database.size(), 1) + little(0, 4) + database + '\0' + text);
}

struct filtering {
  binlog_replayer filter{"shop", {1, 100}, true};

  void take(const lines& events) {
    for (const auto& x : events)
      REQUIRE_FALSE(filter.take(x, 77));
  }

  void insert(const std::string& row) { take({table_map(1, "shop"), row_event(1, row)}); }

  /// Statements, and the rows of BINLOG statements. Checks the form of their events.
  lines output() {
    auto result = lines{};
    for (const auto& x : filter.take_statements()) {
      if (!x.text.starts_with("BINLOG '")) {
        result.push_back(x.text);
        continue;
      }
      const auto bytes = from_any_base64(x.text.substr(8, x.text.size() - 9)).value();
      auto has_table = false;
      for (auto in = sql::reader{bytes}; !in.rest().empty();) {
        const auto event = in.bytes(sql::reader{in.rest().substr(9)}.integer(4) - 4);
        REQUIRE(in.integer(4) == crc_of(event));
        CHECK(sql::reader{event}.integer(4) == 77);
        CHECK(event[4] == (has_table ? 23 : 19));
        has_table = !has_table;
        if (!has_table) {
          CHECK(event[25] == 1); // It ends its statement.
          result.emplace_back(event.substr(29));
        }
      }
    }
    return result;
  }
};

TEST_CASE_FIXTURE(filtering, "sql binlog: only the rows of the schema pass") {
  take(
    {logged("BEGIN", "shop"), table_map(1, "shop"), table_map(2, "shop__01"),
     row_event(1, "a", false), row_event(2, "b", false), row_event(1, "cd", false),
     row_event(2, "e"), table_map(1, "Shop"), row_event(1, "f"),
     event_of(16, little(9, 8))});
  CHECK(output() == lines{"a", "cd"});
  CHECK(filter.pending_bytes() == 0);
}

TEST_CASE_FIXTURE(filtering, "sql binlog: the place follows ends, sizes and rotations") {
  take({event_of(16, little(9, 8), 500), event_of(27, "binlog.000001", 900)});
  CHECK(filter.place().offset == 500);
  take({event_of(16, little(9, 8))});
  CHECK(filter.place().offset == 531);
  take({event_of(4, little(4, 8) + "a.b.000012", 600)});
  CHECK((filter.place() == log_place{12, 4}));
}

TEST_CASE_FIXTURE(filtering, "sql binlog: a format is passed on when it changes") {
  const auto format
    = [](char checksums) { return event_of(15, std::string(80, 'x') + checksums); };
  take({format(1), format(1), format(0)});
  const auto statements = filter.take_statements();
  REQUIRE(statements.size() == 2);
  CHECK(statements.back().is_format);
}

TEST_CASE_FIXTURE(filtering, "sql binlog: compressed rows are inflated") {
  const auto row = std::string(300, 'z');
  auto packed = std::string(100, '\0');
  auto size = uLongf{packed.size()};
  REQUIRE(
    compress(
      reinterpret_cast<Bytef*>(packed.data()), &size,
      reinterpret_cast<const Bytef*>(row.data()), row.size())
    == Z_OK);
  take(
    {table_map(1, "shop"),
     row_event(1, "\x82\x01\x2c" + packed.substr(0, size), true, '\xa6')});
  CHECK(output() == lines{row});
}

TEST_CASE_FIXTURE(filtering, "sql binlog: savepoints pass only if rows follow them") {
  take({logged("SAVEPOINT `a`", "shop"), logged("ROLLBACK TO `a`"), logged("COMMIT")});
  CHECK(output().empty());
  take({logged("SAVEPOINT `a`")});
  insert("1");
  take({logged("SAVEPOINT `b`"), logged("ROLLBACK TO `b`"), logged("ROLLBACK TO \"A\"")});
  CHECK(output() == lines{"SAVEPOINT s0", "1", "ROLLBACK TO s0"});
  CHECK(filter.has_savepoints());
  CHECK(filter.take(logged("ROLLBACK"), 0) == ec::wrong_state);
}

TEST_CASE_FIXTURE(filtering, "sql binlog: an XA transaction passes when it commits") {
  const auto prepare = [this](const std::string& xid, char commits) {
    take({logged("XA START " + xid)});
    insert(xid);
    take({logged("XA END " + xid), event_of(38, std::string{commits})});
  };
  prepare("X'01'", 0);
  prepare("X'02'", 0);
  prepare("X'03'", 1);
  insert("plain");
  CHECK(output() == lines{"X'03'", "plain"});
  take(
    {logged("XA ROLLBACK X'01'"), logged("XA COMMIT X'02'"), logged("XA COMMIT X'04'")});
  CHECK(output() == lines{"X'02'"});
  filter.reject_unknown_xa();
  CHECK(filter.take(logged("XA COMMIT X'05'"), 0) == ec::wrong_state);
}

TEST_CASE_FIXTURE(filtering, "sql binlog: a statement that may change the schema fails") {
  for (const auto* x :
       {"ALTER TABLE shop.t ADD a INT", "DROP DATABASE `SHOP`", "drop schema shop",
        "/* x */ -- y\n UPDATE t SET a = 1"})
    CHECK(filter.take(logged(x), 0) == ec::wrong_state);
  CHECK(filter.take(logged("TRUNCATE t", "shop"), 0) == ec::wrong_state);
  filter.expect("RENAME TABLE shop.t TO shop.u");
  take(
    {logged("DROP TABLE shop__01.t, workshop.t"), logged("ANALYZE TABLE t", "shop"),
     logged("RENAME TABLE shop.t TO shop.u")});
  filter = binlog_replayer{"a`b", {}, true};
  CHECK(filter.take(logged("DROP DATABASE `a``b`"), 0) == ec::wrong_state);
}

TEST_CASE("sql binlog: damaged events do no harm") {
  auto random = random_source{1};
  auto refused = 0;
  for (auto i = 0; i < 5000; ++i) {
    auto filter = binlog_replayer{"shop", {}, i % 2 == 0};
    static_cast<void>(filter.take(table_map(0, "shop"), 0));
    auto body = std::string(random.below(40), '\0');
    for (auto& x : body)
      x = random.below(4) == 0 ? static_cast<char>(random()) : '\0';
    auto event = event_of("\x02\x04\x0f\x13\x17\x26\xa2\xa5\xa7"s[random.below(9)], body);
    if (random.below(2) == 0)
      event.resize(event.size() - random.below(event.size()));
    refused += filter.take(event, 0) ? 1 : 0;
  }
  CHECK(refused > 2000);
}

} // namespace
} // namespace troupe::router
