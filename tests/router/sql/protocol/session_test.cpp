#include "router/sql/protocol/session.hpp"

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;

std::string ok(std::uint16_t status, std::string_view changes = {}) {
  auto payload = "\0\0\0"s;
  put_sql_integer(payload, changes.empty() ? status : status | sql_session_changed, 2);
  payload += "\0\0"s;
  if (!changes.empty()) {
    payload += '\0';
    put_sql_text(payload, changes);
  }
  return sql_packet(1, payload);
}

const auto committed = "\0\x10\x09last_gtid\x05"s + "0-1-5";
const auto changed_session = "\2\2\1"s + "1";

/// A client with a connection to the master and one to a slave.
struct client {
  sql_session session{1, "shop", false};
  sql_connection_state writer;
  sql_connection_state reader;
  sql_known_writes known;

  static std::string payload(std::string_view text) { return "\3"s.append(text); }

  sql_place place(std::string_view text) {
    return session.place_of(session.read(payload(text)), known);
  }

  /// What the connection executes before the command.
  std::vector<std::string>
  steps(const sql_request& x, sql_connection_state& there, const sql_position* has) {
    auto result = std::vector<std::string>{};
    session.adopt(there);
    while (const auto step = session.next_step(x, there, has, 50ms)) {
      if (step->what != sql_step::kind::report_changes)
        result.push_back(step->payload);
      if (step->what == sql_step::kind::own_writes)
        break;
      auto answer = sql_answer{};
      session.stepped(*step, answer, there);
    }
    return result;
  }

  std::vector<std::string> run(
    std::string_view text, sql_connection_state& there,
    const std::string& reply = ok(sql_autocommit)) {
    const auto x = session.read(payload(text));
    auto result = steps(x, there, nullptr);
    auto answer = sql_answer{};
    auto out = std::string{};
    answer.begin(sql_answer_kind::result);
    answer.read(reply, out);
    session.answered(x, payload(text), answer, there, &there == &writer);
    return result;
  }
};

using payloads = std::vector<std::string>;

TEST_CASE("sql session: within a transaction everything goes to the master") {
  auto x = client{};
  CHECK(x.place("select 1") == sql_place::reader);
  x.run("begin", x.writer, ok(sql_in_transaction | sql_autocommit));
  CHECK(x.place("select 1") == sql_place::writer);
  CHECK(x.session.keeps_writer());
  x.run("commit", x.writer);
  CHECK(x.place("select 1") == sql_place::reader);
  CHECK_FALSE(x.session.keeps_writer());
  x.run("set autocommit=0", x.reader, ok(0));
  CHECK(x.place("select 1") == sql_place::writer);
  CHECK_FALSE(x.session.keeps_writer());
}

TEST_CASE("sql session: settings are repeated on the other connection, once") {
  auto x = client{};
  CHECK(x.run("set names utf8", x.writer) == payloads{"\2shop"});
  x.run("set sql_mode=''", x.writer);
  x.run("set names latin1", x.writer);
  CHECK(
    x.run("select 1", x.reader)
    == payloads{"\2shop", "\3set sql_mode=''", "\3set names latin1"});
  CHECK(x.run("select 1", x.reader).empty());
}

TEST_CASE("sql session: a connection with the same settings needs no reset") {
  auto first = client{};
  first.run("set names utf8", first.writer);
  auto second = client{};
  second.session = sql_session{2, "shop", false};
  second.run("set names utf8", second.writer);
  CHECK(second.run("select 1", first.writer).empty());
  auto third = client{};
  third.session = sql_session{3, "other", false};
  CHECK(third.run("select 1", first.writer) == payloads{"\x1f", "\2other"});
}

TEST_CASE("sql session: settings do not reach others after a failed statement") {
  auto first = client{};
  first.run("set names utf8", first.writer);
  first.run("select x", first.reader, sql_error_packet(1, {1054, "42S22", "Unknown"}));
  auto second = client{};
  second.session = sql_session{2, "shop", false};
  CHECK(second.run("select 1", first.reader) == payloads{"\x1f"});
}

TEST_CASE("sql session: a setting with parameters is not repeated, but kept") {
  auto x = client{};
  const auto prepared = x.session.read("\x16set time_zone=?").what;
  CHECK(prepared.place == sql_place::writer);
  CHECK(prepared.keeps_session);
  CHECK_FALSE(prepared.is_setting);
}

TEST_CASE("sql session: an error in a text that began a transaction leaves it open") {
  auto x = client{};
  const auto begun = ok(sql_in_transaction | sql_autocommit | sql_more_results);
  const auto failed = sql_error_packet(2, {1062, "23000", "Duplicate entry"});
  x.run("begin; insert into t values (1)", x.writer, begun + failed);
  CHECK(x.session.keeps_writer());
}

TEST_CASE("sql session: a slave must have the client's own writes") {
  auto x = client{};
  x.run("insert into t values (1)", x.writer, ok(sql_autocommit, committed));
  const auto read = x.session.read(client::payload("select 1"));
  const auto before = sql_position{"0-1-4"};
  const auto after = sql_position{"0-2-6"};
  x.steps(read, x.reader, &after);
  CHECK(
    x.steps(read, x.reader, &before)
    == payloads{"\3SELECT MASTER_GTID_WAIT('0-1-5', 0.050000) AS late"});
  CHECK(x.steps(read, x.reader, &after).empty());
}

TEST_CASE("sql session: a write without a known GTID keeps reads at the master") {
  auto x = client{};
  const auto returning = sql_packet(1, "\1") + sql_eof_packet(2, 2)
                         + sql_eof_packet(3, sql_autocommit | sql_session_changed);
  x.run("insert into t values (1) returning id", x.writer, returning);
  CHECK(x.place("select 1") == sql_place::writer);
  x.run("insert into t values (1)", x.writer, ok(sql_autocommit, committed));
  CHECK(x.place("select 1") == sql_place::reader);
}

TEST_CASE("sql session: after a failed write, the master answers reads") {
  auto x = client{};
  const auto failed = sql_error_packet(1, {1062, "23000", "Duplicate entry"});
  x.run("select a from t", x.writer, failed);
  CHECK(x.place("select 1") == sql_place::reader);
  x.run("insert into t values (1)", x.writer, failed);
  CHECK(x.place("select 1") == sql_place::writer);
  x.run("insert into t values (2)", x.writer, ok(sql_autocommit, committed));
  CHECK(x.place("select 1") == sql_place::reader);
  x.session.lost_writer(false);
  CHECK(x.place("select 1") == sql_place::reader);
  x.session.lost_writer(true);
  CHECK(x.place("select 1") == sql_place::writer);
}

TEST_CASE("sql session: SET TRANSACTION keeps the connection for one statement") {
  auto x = client{};
  x.run("set transaction read only", x.writer);
  x.run("use shop", x.writer);
  CHECK(x.session.keeps_writer());
  CHECK_FALSE(x.session.keeps_state());
  CHECK(x.place("select 1") == sql_place::writer);
  const auto begin = x.session.read(client::payload("begin"));
  CHECK(x.session.after_loss(begin, false, true) == sql_recovery::lost_transaction);
  x.run("select 1", x.writer);
  CHECK_FALSE(x.session.keeps_writer());

  // The server may still have it, because this read has used no table.
  auto other = client{};
  other.session = sql_session{2, "shop", false};
  CHECK(other.run("select 1", x.writer) == payloads{"\x1f"});
}

TEST_CASE("sql session: hidden changes of the session tie it to the master") {
  auto x = client{};
  x.run("set names utf8", x.writer, ok(sql_autocommit, changed_session));
  CHECK_FALSE(x.session.keeps_writer());
  x.run("call p()", x.writer, ok(sql_autocommit, changed_session));
  CHECK(x.session.keeps_writer());
  CHECK(x.place("select 1") == sql_place::writer);
}

TEST_CASE("sql session: a refused form is known next time") {
  auto x = client{};
  x.known.add(x.session.read(client::payload("select f(1)")).what.form);
  CHECK(x.place("select f(2)") == sql_place::writer);
  CHECK(x.place("select g(2)") == sql_place::reader);
}

TEST_CASE("sql session: LAST_INSERT_ID survives a change of the connection") {
  auto x = client{};
  x.run("insert into t values (1)", x.writer, sql_packet(1, "\0\1\7\2\0\0\0"s));
  CHECK(x.run("select last_insert_id()", x.writer).empty());
  auto other = sql_connection_state{};
  x.run("update t set a=1", other);
  CHECK(x.run("select last_insert_id()", other) == payloads{"\3SET last_insert_id=7"});
}

TEST_CASE("sql session: a statement is prepared where it is executed") {
  auto x = client{};
  const auto prepare = "\x16select ?"s;
  auto request = x.session.read(prepare);
  auto answer = sql_answer{};
  auto out = std::string{};
  x.steps(request, x.writer, nullptr);
  answer.begin(sql_answer_kind::prepared, 0, x.session.next_prepared());
  answer.read(sql_packet(1, "\0\x09\0\0\0\0\0\1\0\0\0\0"s) + sql_eof_packet(2, 2), out);
  x.session.answered(request, prepare, answer, x.writer, true);

  // Number 1, no flags, one iteration, no NULL, and a parameter with its type.
  const auto first = "\x17\1\0\0\0\0\1\0\0\0\0\1\3\0abcd"s;
  request = x.session.read(first);
  CHECK(request.what.place == sql_place::reader);
  CHECK(x.steps(request, x.writer, nullptr).empty());
  CHECK(
    x.session.payload_there(request, first, x.writer)
    == "\x17\x09\0\0\0\0\1\0\0\0\0\1\3\0abcd"s);

  // The slave learns the type, which the client does not repeat.
  const auto second = "\x17\1\0\0\0\0\1\0\0\0\0\0efgh"s;
  CHECK(x.steps(request, x.reader, nullptr) == payloads{"\2shop", prepare});
  CHECK(
    x.session.payload_there(request, second, x.reader)
    == "\x17\0\0\0\0\0\1\0\0\0\0\1\3\0efgh"s);
  CHECK(x.session.is_unknown(x.session.read("\x17\5\0\0\0\0\1\0\0\0"s)));
}

TEST_CASE("sql session: only what certainly did nothing is repeated after a loss") {
  auto x = client{};
  const auto after = [&x](std::string_view text, bool sent, bool by_writer) {
    return x.session.after_loss(x.session.read(client::payload(text)), sent, by_writer);
  };
  CHECK(after("select f()", true, false) == sql_recovery::repeat);
  CHECK(after("select f()", true, true) == sql_recovery::unknown_outcome);
  CHECK(after("update t set a=1", true, true) == sql_recovery::unknown_outcome);
  CHECK(after("update t set a=1", false, true) == sql_recovery::repeat);
  CHECK(after("set names utf8", true, true) == sql_recovery::repeat);
  CHECK(after("select count(*) from t", true, true) == sql_recovery::repeat);
  CHECK(after("begin", true, true) == sql_recovery::repeat);
  CHECK(
    after("commit", true, true) == sql_recovery::repeat); // There is nothing to commit.

  x.run("begin", x.writer, ok(sql_in_transaction | sql_autocommit));
  CHECK(after("rollback", true, true) == sql_recovery::repeat);
  CHECK(after("rollback to a", true, true) == sql_recovery::lost_transaction);
  CHECK(after("update t set a=1", true, true) == sql_recovery::lost_transaction);
  CHECK(after("commit", false, true) == sql_recovery::lost_transaction);
  CHECK(after("commit", true, true) == sql_recovery::unknown_outcome);

  x.run("set @a = 1", x.writer, ok(sql_in_transaction | sql_autocommit));
  CHECK(after("update t set a=1", true, true) == sql_recovery::lost_session);
}

TEST_CASE("sql session: without autocommit, a lost statement has committed nothing") {
  auto x = client{};
  x.run("set autocommit=0", x.writer, ok(0));
  auto insert = x.session.read(client::payload("insert into t values (1)"));
  CHECK(x.session.after_loss(insert, true, true) == sql_recovery::repeat);
  insert.is_whole = false;
  CHECK(x.session.after_loss(insert, true, true) == sql_recovery::unknown_outcome);
  const auto drop = x.session.read(client::payload("drop table t"));
  CHECK(x.session.after_loss(drop, true, true) == sql_recovery::unknown_outcome);
}

TEST_CASE("sql session: the server looks at old rights on the database again") {
  auto x = client{};
  x.run("select 1", x.reader);
  x.reader.has_old_rights = true;
  CHECK(x.run("select row_count()", x.reader).empty()); // It is about the last statement.
  CHECK(x.run("commit", x.reader).empty());
  CHECK(x.run("select 1", x.reader) == payloads{"\2shop"});
  CHECK(x.run("select 1", x.reader).empty());

  x.reader.has_old_rights = x.reader.needs_reset = true; // A reset keeps them.
  CHECK(x.run("select 1", x.reader) == payloads{"\x1f", "\2shop"});
}

TEST_CASE("sql session: a reset forgets all but the database") {
  auto x = client{};
  x.run("set @a = 1", x.writer);
  x.run("set names utf8", x.writer);
  const auto reset = x.session.read("\x1f");
  auto answer = sql_answer{};
  auto out = std::string{};
  answer.begin(sql_answer_kind::result);
  answer.read(ok(sql_autocommit), out);
  x.session.answered(reset, "\x1f", answer, x.writer, true);
  CHECK_FALSE(x.session.keeps_writer());
  CHECK(x.run("select 1", x.writer).empty());
  CHECK(x.session.database() == "shop");
}

} // namespace
} // namespace troupe::router
