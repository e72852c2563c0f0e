#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/result.hpp"
#include "router/sql/protocol/session.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_literals;
using enum sql::side;
using payloads = std::vector<std::string>;

constexpr auto begun = std::uint16_t{status_in_transaction | status_autocommit};
constexpr auto begun_read_only = std::uint16_t{begun | status_in_read_only};

std::string ok(std::uint16_t status = status_autocommit, std::string_view changes = {}) {
  return ok_packet(
    1, changes.empty() ? status : status | status_session_changed, changes);
}

std::string changed(std::string_view name, std::string_view value) {
  auto content = std::string{};
  auto result = "\0"s;
  put_text(content, name);
  put_text(content, value);
  put_text(result, content);
  return result;
}

std::string result_of(const sql_row& row, std::uint16_t status = status_autocommit) {
  auto result = sql_packet(1, std::string{static_cast<char>(row.size())});
  auto values = std::string{};
  for (const auto& [name, value] : row) {
    result += sql_packet(2, column_payload({.name = name}));
    put_text(values, value);
  }
  return result + eof_packet(3, status) + sql_packet(4, values) + eof_packet(5, status);
}

sql_answer parsed(std::string_view bytes, answer_kind kind = answer_kind::result) {
  auto result = sql_answer{};
  auto out = std::string{};
  result.begin(kind);
  result.read(bytes, out);
  return result;
}

bool contains(const payloads& all, std::string_view part) {
  return std::ranges::any_of(
    all, [part](const auto& x) { return x.find(part) != x.npos; });
}

const auto state_changed = "\2\1"s + "1";
const auto duplicate = error_packet(1, {1062, "23000", "Duplicate entry"});

/// A client with a connection to the master and one to a slave.
struct client {
  client_session session;
  connection_state at_master{};
  connection_state at_slave{};

  explicit client(std::uint32_t number = 1)
      : session{{.client = number, .database = "shop"}} {
    steps({}, writer);
  }

  connection_state& at(sql::side x) { return x == writer ? at_master : at_slave; }
  [[nodiscard]] sql::request request(std::string_view text) const {
    return session.read("\3"s.append(text));
  }
  [[nodiscard]] destination place(std::string_view text) const {
    return session.place_of(request(text));
  }

  /// What the connection executes before the command.
  payloads steps(const sql::request& x, sql::side side) {
    auto result = payloads{};
    session.adopt(at(side));
    while (const auto step = session.next_step(x, at(side), side)) {
      result.push_back(step->payload);
      REQUIRE(result.size() < 20);
      const auto bytes
        = step->what == setup_step::kind::check_role ? result_of({{"read_only", "0"}})
          : step->what == setup_step::kind::report   ? ok(
                status_autocommit,
                changed("sql_mode", "") + changed("tx_isolation", "REPEATABLE-READ"))
                                                   : ok();
      session.stepped(*step, parsed(bytes), bytes, at(side), side);
    }
    return result;
  }

  payloads run(std::string_view text, sql::side side, const std::string& reply = ok()) {
    const auto x = request(text);
    auto result = steps(x, side);
    session.answered(x, "\3"s.append(text), parsed(reply), at(side), side);
    return result;
  }

  /// Answers the next chore, and returns it.
  std::string
  chore(const std::string& reply, bool saves = false, sql::side side = writer) {
    const auto step = session.next_chore(at(side), side, saves);
    REQUIRE(step);
    session.stepped(*step, parsed(reply), reply, at(side), side);
    return step->payload;
  }
};

constexpr auto plain_read = "select a from t";

TEST_CASE("sql session: within a transaction everything goes to the master") {
  auto x = client{};
  CHECK(x.place(plain_read) == destination::reader);
  x.run("begin", writer, ok(begun));
  CHECK(x.place(plain_read) == destination::writer);
  CHECK(x.session.keeps_writer());
  x.run("commit", writer);
  CHECK(x.place(plain_read) == destination::reader);
  CHECK_FALSE(x.session.keeps_writer());
  x.run("set autocommit=0", writer, ok(0));
  CHECK(x.place(plain_read) == destination::writer);
  CHECK_FALSE(x.session.keeps_writer());
}

TEST_CASE("sql session: a read-only transaction stays with its snapshot") {
  auto x = client{};
  x.run("start transaction read only", writer, ok(begun_read_only));
  CHECK(x.place(plain_read) == destination::reader);
  CHECK(
    x.run(plain_read, reader, result_of({{"a", "1"}}, begun_read_only)).back()
    == "\3START TRANSACTION READ ONLY");
  CHECK(x.place(plain_read) == destination::snapshot);
  CHECK(x.place("select @@version") == destination::writer);
  CHECK(x.place("select f(a) from t") == destination::conflict);
  x.run("commit", writer);
  CHECK(x.chore(ok(), false, reader).starts_with("\3ROLLBACK"));

  x.run("start transaction read only", writer, ok(begun_read_only));
  x.run("select f()", writer, result_of({{"a", "1"}}, begun_read_only));
  CHECK(x.place(plain_read) == destination::writer);
}

TEST_CASE("sql session: the reported value of a setting is repeated, and not its text") {
  auto x = client{};
  x.run("set a=@@a+1", writer, ok(status_autocommit, changed("a", "5") + state_changed));
  x.run("set statement a=9 for do 1", writer, ok(status_autocommit, changed("a", "9")));
  CHECK_FALSE(x.session.keeps_writer());
  CHECK(contains(x.run(plain_read, reader), "@@session.a=5,"));
  CHECK(x.run(plain_read, reader).empty());

  auto other = client{2};
  other.at_slave = x.at_slave;
  CHECK(other.run(plain_read, reader) == payloads{"\3SET @@session.a=DEFAULT"});
}

TEST_CASE("sql settings: NAMES repeats the collation of results, before the others") {
  auto from = sql::settings{};
  from.set("character_set_client", "latin1");
  auto to = from;
  to.set("character_set_results", results_setting("utf8mb4", "utf8mb4_bin"));
  CHECK(
    to.assignments(from)
    == ",NAMES utf8mb4 COLLATE utf8mb4_bin,@@session.character_set_client="
         + utf8_literal("latin1"));
}

TEST_CASE(
  "sql session: another client gets a connection that has written only after a reset") {
  auto x = client{};
  x.run("insert into t values (1)", writer);
  auto other = client{2};
  other.at_master = x.at_master;
  CHECK(other.run("do 1", writer).front() == "\x1f");
  x.run("set role r", writer);
  CHECK(x.at_master.is_spoiled);
}

TEST_CASE("sql session: what an error may have changed is asked for") {
  auto x = client{};
  x.run(
    "begin; insert into t values (1)", writer,
    ok(begun | status_more_results) + duplicate);
  CHECK(x.session.keeps_writer());
  CHECK(x.session.position() == nullptr);
  x.chore(ok(status_autocommit, changed("last_gtid", "0-1-5")));
  CHECK_FALSE(x.session.keeps_writer());
  CHECK(*x.session.position() == sql::position{"0-1-5"});
}

TEST_CASE("sql session: hidden changes of the session tie it to the master") {
  auto x = client{};
  x.run(
    "select f()", writer,
    result_of({{"a", "1"}}, status_autocommit | status_session_changed));
  CHECK(x.place(plain_read) == destination::writer);
  x.chore(ok());
  x.chore(result_of({{"id", "0"}, {"hidden", "0"}, {"locks", "0"}}));
  CHECK(x.place(plain_read) == destination::reader);
  x.run("call p()", writer, ok(status_autocommit, state_changed));
  CHECK(x.session.keeps_writer());
  CHECK(x.place(plain_read) == destination::writer);
}

TEST_CASE("sql session: a lock keeps the connection until it is released") {
  auto x = client{};
  x.run("do get_lock('x', 0)", writer);
  CHECK(
    x.chore(result_of({{"l0", "1"}})).find("IS_USED_LOCK('x' )") != std::string::npos);
  CHECK(x.session.keeps_writer());
  x.run("do release_lock('x')", writer);
  x.chore(result_of({{"l0", "0"}}));
  CHECK_FALSE(x.session.keeps_writer());
  x.run("lock tables t read", writer);
  CHECK(x.session.keeps_writer());
  x.run("unlock tables", writer);
  CHECK_FALSE(x.session.keeps_writer());
}

TEST_CASE("sql session: SET TRANSACTION keeps the connection for one transaction") {
  auto x = client{};
  x.run("set transaction read only", writer);
  x.run("select 1", writer);
  CHECK(x.session.keeps_writer());
  CHECK_FALSE(x.session.keeps_state());
  CHECK(
    x.session.after_loss(x.request("begin"), false, writer)
    == recovery::lost_transaction);
  x.run("begin", writer, ok(begun_read_only));
  CHECK(x.place(plain_read) == destination::writer);
  x.run("commit", writer);
  CHECK_FALSE(x.session.keeps_writer());
}

TEST_CASE(
  "sql session: LAST_INSERT_ID is what the server says, and not the id of an OK") {
  auto x = client{};
  x.run("insert into t values (9)", writer, sql_packet(1, "\0\1\x09\2\0\0\0"s));
  x.chore(result_of({{"id", "7"}, {"hidden", "0"}, {"locks", "0"}}), true);
  CHECK_FALSE(x.session.next_chore(x.at_master, writer, true));
  x.at_master = {};
  CHECK(contains(x.run("do 1", writer), "last_insert_id=7"));
}

TEST_CASE("sql session: warnings that are lost give an error") {
  auto x = client{};
  x.run("insert into t values (1)", writer, duplicate);
  CHECK_FALSE(x.session.refusal(x.request("show warnings")));
  x.session.lost(writer, false);
  CHECK(x.session.refusal(x.request("show warnings")) == lost_last());
}

TEST_CASE("sql session: warnings at a slave outlast statements without tables") {
  const auto after = [](const char* text) {
    auto x = client{};
    x.run(plain_read, reader, duplicate);
    x.run(text, writer);
    const auto question = x.request("show warnings");
    if (x.session.refusal(question) == lost_last())
      return "unknown"s;
    return x.session.needs_saved_reader(question) ? "kept"s : "removed"s;
  };
  CHECK(after("create database d") == "kept");
  CHECK(after("create or replace table d (a int)") == "removed");
  CHECK(after("create unique index i on t (a)") == "removed");
  CHECK(after("create user view") == "unknown");
  CHECK(after("call p()") == "unknown");
}

TEST_CASE("sql session: a statement is prepared again in its own database") {
  auto x = client{};
  const auto prepare = "\x16select ? from t"s;
  auto request = x.session.read(prepare);
  const auto prepared = sql_packet(1, "\0\x09\0\0\0\0\0\1\0\0\0\0"s) + eof_packet(2, 2);
  x.session.answered(
    request, prepare, parsed(prepared, answer_kind::prepared), x.at_master, writer);
  x.run("use other", writer, ok(status_autocommit, "\1\6\5other"));

  // Number 1, no flags, one iteration, no NULL, and a parameter with its type.
  const auto first = "\x17\1\0\0\0\0\1\0\0\0\0\1\3\0abcd"s;
  request = x.session.read(first);
  CHECK(x.session.place_of(request) == destination::reader);
  CHECK(x.steps(request, writer).empty());
  CHECK(
    x.session.payload_there(request, first, x.at_master)
    == "\x17\x09\0\0\0\0\1\0\0\0\0\1\3\0abcd"s);

  // The slave learns the type, which the client does not repeat.
  const auto second = "\x17\1\0\0\0\0\1\0\0\0\0\0efgh"s;
  const auto steps = x.steps(request, reader);
  CHECK(
    payloads(steps.begin() + 1, steps.end()) == payloads{"\2shop", prepare, "\2other"});
  CHECK(
    x.session.payload_there(request, second, x.at_slave)
    == "\x17\0\0\0\0\0\1\0\0\0\0\1\3\0efgh"s);
  CHECK(
    x.session.refusal(x.session.read("\x17\5\0\0\0\0\1\0\0\0"s)) == unknown_statement());
}

TEST_CASE("sql session: only what certainly did nothing is repeated after a loss") {
  using enum recovery;
  auto x = client{};
  const auto after = [&x](std::string_view text, bool sent) {
    return x.session.after_loss(x.request(text), sent, writer);
  };
  CHECK(x.session.after_loss(x.request(plain_read), true, reader) == repeat);
  CHECK(after("select f()", true) == unknown_outcome);
  CHECK(after("update t set a=1", true) == unknown_outcome);
  CHECK(after("update t set a=1", false) == repeat);
  CHECK(after("set names utf8", true) == repeat);
  CHECK(after("select count(*) from t", true) == repeat);
  CHECK(after("begin", true) == repeat);
  CHECK(after("commit", true) == repeat); // There is nothing to commit.

  x.run("begin", writer, ok(begun));
  CHECK(after("rollback", true) == repeat);
  CHECK(after("rollback to a", true) == lost_transaction);
  CHECK(after("update t set a=1", true) == lost_transaction);
  CHECK(after("commit", false) == lost_transaction);
  CHECK(after("commit", true) == unknown_outcome);

  x.run("set @a = 1", writer, ok(begun));
  CHECK(after("update t set a=1", true) == lost_session);
}

TEST_CASE("sql session: without autocommit, a lost statement has committed nothing") {
  auto x = client{};
  x.run("set autocommit=0", writer, ok(0));
  auto insert = x.request("insert into t values (1)");
  CHECK(x.session.after_loss(insert, true, writer) == recovery::repeat);
  insert.is_whole = false;
  CHECK(x.session.after_loss(insert, true, writer) == recovery::unknown_outcome);
  CHECK(
    x.session.after_loss(x.request("drop table t"), true, writer)
    == recovery::unknown_outcome);
}

TEST_CASE(
  "sql session: what a read-only master may have committed in part is not repeated") {
  using enum recovery;
  auto x = client{};
  const auto after = [&x](std::string_view text) {
    return x.session.after_read_only(x.request(text), {});
  };
  for (const auto* text :
       {"call p", "do 1; delete from t", "if 1 then delete from t; end if",
        "execute immediate 'call p'", "set statement a=1 for call p"})
    CHECK(after(text) == unknown_outcome);
  for (const auto* text : {"insert into t values (f())", "drop table t", "truncate t"})
    CHECK(after(text) == repeat);
  const auto large = x.session.read("\3insert into t values (1", false);
  CHECK(x.session.after_read_only(large, {}) == lost_transaction);
  auto with_result = answer_end{};
  with_result.has_status = true;
  CHECK(x.session.after_read_only(large, with_result) == unknown_outcome);
  x.run("begin", writer, ok(begun));
  CHECK(after("commit") == lost_transaction);
  CHECK(after("call p") == unknown_outcome);
}

TEST_CASE("sql session: SET STATEMENT does not hide lasting changes") {
  for (const auto* text :
       {"use b; set statement a=5 for select 1", "set statement a=5 for use b"}) {
    auto x = client{};
    x.run(text, writer, ok(status_autocommit, "\1\2\1b" + state_changed));
    CHECK(x.session.database() == "b");
    CHECK(x.at_master.database == "b");
    CHECK(x.session.keeps_state());
    CHECK(x.at_master.is_spoiled);
  }
  auto x = client{};
  x.run("set statement a=5 for set time_zone='+01:00'", writer);
  CHECK(x.session.keeps_state());
}

TEST_CASE("sql session: a timestamp for one statement is no setting of the session") {
  auto x = client{};
  x.run("set statement timestamp=5 for delete from t", writer);
  x.chore(ok(status_autocommit, changed("timestamp", "1798447661.5")));
  CHECK(x.session.local_setting().empty());
  CHECK_FALSE(x.session.keeps_state());
  x.run("set timestamp=5", writer, ok(status_autocommit, changed("timestamp", "5")));
  CHECK(x.session.local_setting() == "timestamp");
}

TEST_CASE("sql session: prepared statements are counted and limited") {
  auto x = client{};
  const auto prepare = "\x16select 1" + std::string(std::size_t{1} << 20, ' ');
  const auto request = x.session.read(prepare);
  const auto answer
    = parsed(sql_packet(1, "\0\x09\0\0\0\0\0\0\0\0\0\0"s), answer_kind::prepared);
  for (auto i = 0; i < 32; ++i) {
    CHECK_FALSE(x.session.refusal(request));
    x.session.answered(request, prepare, answer, x.at_master, writer);
  }
  CHECK(x.session.held_bytes() > 32 * prepare.size());
  CHECK(x.session.refusal(request).value_or(sql_error{}).code == 1461);
  x.session.refused(request);
  const auto execute_last = "\x17\xff\xff\xff\xff\0\1\0\0\0"s;
  CHECK(x.session.refusal(x.session.read(execute_last)) == unknown_statement());
  for (auto number = 1U; number <= 33; ++number)
    x.session.closed_statement(number);
  CHECK(x.session.held_bytes() == 0);
  CHECK_FALSE(x.session.refusal(request));
}

TEST_CASE("sql session: the server looks at old rights on the database again") {
  auto x = client{};
  x.run(plain_read, writer);
  x.at_master.has_old_rights = true;
  CHECK(x.run("select row_count()", writer).empty()); // It is about the last statement.
  CHECK(x.run("commit", writer).empty());
  CHECK(x.run(plain_read, writer) == payloads{"\2shop"});
  CHECK(x.run(plain_read, writer).empty());
}

TEST_CASE("sql session: a reset forgets all but the database") {
  auto x = client{};
  x.run("set @a = 1", writer);
  x.session.reset();
  CHECK_FALSE(x.session.keeps_writer());
  CHECK(x.steps({}, writer).front() == "\x1f");
  CHECK(x.session.database() == "shop");
}

} // namespace
} // namespace troupe::router
