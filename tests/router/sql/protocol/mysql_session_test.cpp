#include "router/sql/protocol/known_tables.hpp"
#include "router/sql/protocol/queries.hpp"
#include "router/sql/protocol/rewrite.hpp"
#include "router/sql/protocol/session.hpp"
#include "tests/router/sql/protocol/recorded_mysql.hpp"

#include <chrono>
#include <string>
#include <string_view>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

constexpr auto mysql_syntax = sql::syntax{.version = 80'402, .is_mysql = true};

// -- checks

server_info recorded_check(recorded_mysql& server) {
  constexpr auto mysql = sql_dialect::mysql;
  auto result = read_server_info(server.rows(info_query(mysql)).at(0), mysql, "8.4.2");
  read_replication(server.rows(replication_query(mysql)), result);
  return result;
}

TEST_CASE("sql mysql: checks find the master and its slave") {
  for (const auto* version : recorded_versions) {
    auto server = recorded_mysql{version, "checks"};
    auto group = replica_group{2, std::chrono::hours{1}};
    server.log_in("0 troupe t");
    group.checked(0, recorded_check(server), {});
    auto newest = sql::master_position{};
    const auto* position = newest.read(
      server.ask(fmt::format("\3{}", sql::master_position::mysql_query)), {});
    REQUIRE(position != nullptr);
    CHECK_FALSE(position->empty());
    CHECK(*position == group.position(0));
    CHECK(server.rows(mysql_definitions_query()).size() == 6);
    CHECK(
      value_of(server.rows(defaults_query(sql_dialect::mysql)).at(0), "gtids") == "OFF");
    server.log_in("1 troupe t");
    group.checked(1, recorded_check(server), {});
    CHECK(group.dialect() == sql_dialect::mysql);
    CHECK(group.roles() == sql::roles{1, 0, {1}});
    CHECK_FALSE(group.stops_administrators());
    const auto late = [&server](std::string_view x) {
      const auto query = wait_query(sql_dialect::mysql, sql::position{x}, duration{0});
      return value_of(server.rows(query).at(0), "late");
    };
    CHECK(late("") == "0");
    CHECK(late("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-2:7") == "1");
  }
}

TEST_CASE("sql mysql: a server of the other kind, or without GTIDs, is not used") {
  const auto info = [](std::uint32_t id, sql_dialect dialect, const char* mode) {
    auto result = read_server_info(
      {{"id", std::to_string(id)},
       {"read_only", id == 1 ? "0" : "1"},
       {"gtid_mode", mode}},
      dialect, std::string{to_string(dialect)});
    result.is_slave = id != 1;
    return result;
  };
  auto group = replica_group{3, std::chrono::hours{1}};
  group.checked(1, info(2, sql_dialect::mariadb, ""), {});
  group.checked(0, info(1, sql_dialect::mysql, "ON"), {});
  group.checked(1, info(2, sql_dialect::mariadb, ""), {});
  group.checked(2, info(3, sql_dialect::mysql, "OFF"), {});
  CHECK(group.version() == "MySQL");
  CHECK(group.roles().readers.empty());
  CHECK(group.row(1).state == server_health::different);
  CHECK(group.row(1).remedy.starts_with("it is MariaDB, and the group is MySQL"));
  CHECK(group.row(2).state == server_health::unsupported);
}

TEST_CASE("sql mysql: troupe's account sees the variables and locks of a connection") {
  for (const auto* version : recorded_versions) {
    auto server = recorded_mysql{version, "hidden state"};
    const auto is_clean_after = [&server](std::string_view statement) {
      CHECK(server.rows(statement).empty());
      return has_nothing_hidden(server.rows(mysql_hidden_query(0)));
    };
    server.log_in("0 troupe t");
    CHECK(is_clean_after("SET @troupe_reads = 'own'"));
    CHECK_FALSE(is_clean_after("DO GET_LOCK('a', 0)"));
    CHECK(is_clean_after("DO RELEASE_LOCK('a')"));
    CHECK_FALSE(is_clean_after("SELECT 1 INTO @a"));
    server.log_in("0 app a");
    CHECK_FALSE(
      has_nothing_hidden(read_sql_rows(server.ask('\3' + mysql_hidden_query(0)))));
  }
}

// -- statements

TEST_CASE("sql mysql: slaves get its own functions, and not those of MariaDB") {
  const auto is_safe = [](std::string_view text) {
    return read_sql_statement(text, mysql_syntax).is_safe();
  };
  CHECK(is_safe("select any_value(a), regexp_like(b, 'x') from t"));
  CHECK_FALSE(is_safe("select nvl(a, 1) from t"));
  CHECK_FALSE(is_safe("select a from t where a in (table v)"));
  CHECK(read_sql_statement("select nextval('a')", mysql_syntax).has(trait_calls_routine));
  CHECK(read_sql_statement("lock instance for backup", mysql_syntax).has(trait_pins));
}

TEST_CASE("sql mysql: views are judged by their definitions") {
  for (const auto* version : recorded_versions) {
    auto server = recorded_mysql{version, "views"};
    server.log_in("1 app a");
    auto known = sql::known_tables{};
    const auto is_safe = [&](const std::string& name) {
      const auto tables = std::vector{table_name{"app", name}};
      while (const auto missing = known.judge("app", {}, tables).missing)
        known.learn(
          "app", *missing, server.rows(sql::known_tables::query_for(*missing)), true);
      return known.judge("app", {}, tables).is_safe;
    };
    CHECK(is_safe("plain"));
    CHECK_FALSE(is_safe("shifting"));
  }
}

TEST_CASE("sql mysql: the process list has the numbers of clients") {
  const auto list = process_list{
    .clients
    = {{.number = first_number, .user = "app", .host = "far", .thread = 99'999}}};
  const auto rewritten = [&list](std::string_view text) {
    return rewrite_sql(text, mysql_syntax, {.clients = &list});
  };
  for (const auto* version : recorded_versions) {
    auto server = recorded_mysql{version, "process list"};
    server.log_in("0 app a");
    const auto last = server.rows(rewritten("show processlist")).back();
    CHECK(value_of(last, "Id") == "1073741824");
    CHECK(value_of(last, "Host") == "far");
    const auto [before, after] = owner_expression(list, true);
    const auto owners = server.rows(fmt::format(
      "SELECT {0}99999{1} AS a, {0}9999{1} AS b, {0}NULL{1} AS c", before, after));
    CHECK(owners.at(0) == sql_row{{"a", "1073741824"}, {"b", "9999"}});
    CHECK_FALSE(read_rights(server.rows("SHOW GRANTS")).kills_all);
    server.log_in("0 admin b");
    CHECK(read_rights(server.rows("SHOW GRANTS")).kills_all);
  }
}

TEST_CASE("sql mysql: an OK follows the parameters of a procedure unannounced") {
  const auto rows = sql_packet(1, "\1") + sql_packet(2, "\3def")
                    + eof_packet(3, status_out_parameters | status_more_results)
                    + sql_packet(4, "\1a") + eof_packet(5, status_autocommit);
  auto answer = sql_answer{};
  auto out = std::string{};
  answer.begin(answer_kind::result);
  answer.read(rows, out);
  CHECK_FALSE(answer.ended());
  answer.read(ok_packet(6, status_autocommit), out);
  CHECK(answer.ended());
  CHECK_FALSE(answer.is_malformed());
}

// -- sessions

/// Sessions on one connection to the master.
struct mysql_connection {
  recorded_mysql server;
  connection_state there{};
  client_session session = session_of(1);

  mysql_connection(const char* version, std::string_view title) : server{version, title} {
    server.log_in("0 app a");
    open();
  }

  static client_session session_of(std::uint32_t client) {
    return client_session{
      {.client = client,
       .database = "app",
       .reads_reports = true,
       .tracking = {.variables = {}, .gtids = "OFF"},
       .is_mysql = true}};
  }

  void perform(const setup_step& step) {
    const auto bytes = server.ask(step.payload);
    auto answer = sql_answer{};
    auto out = std::string{};
    answer.begin(step.answer);
    answer.read(bytes, out);
    REQUIRE_MESSAGE(!answer.outcome().failure, bytes);
    session.stepped(step, answer, bytes, there, sql::side::writer);
  }

  void prepare(const sql::request& x) {
    session.adopt(there);
    while (const auto step = session.next_step(x, there, sql::side::writer))
      perform(*step);
  }

  void do_chores(bool saves = false) {
    while (const auto step = session.next_chore(there, sql::side::writer, saves))
      perform(*step);
  }

  void open() {
    prepare({});
    do_chores();
  }

  /// Returns what the client gets.
  std::string run(std::string_view text) {
    const auto payload = fmt::format("\3{}", text);
    const auto x = session.read(payload);
    if (auto saved = session.saved_answer(x))
      return std::move(*saved);
    prepare(x);
    auto answer = sql_answer{};
    auto out = std::string{};
    const auto sent = session.payload_there(x, payload, there).value_or(payload);
    answer.begin(x.answer, 0, 0, session.reports_for(there));
    answer.read(server.ask(sent), out);
    session.answered(x, payload, answer, there, sql::side::writer);
    do_chores();
    return out;
  }

  std::string value(std::string_view expression) {
    return value_of(
      read_sql_rows(run(fmt::format("SELECT {} AS v", expression))).value().at(0), "v");
  }
};

TEST_CASE("sql mysql: a session knows its writes and its syntax") {
  for (const auto* version : recorded_versions) {
    auto x = mysql_connection{version, "writes and syntax"};
    const auto answer = x.run("INSERT INTO guarded VALUES (1)");
    REQUIRE(x.session.position() != nullptr);
    CHECK_FALSE(x.session.position()->empty());
    CHECK(answer.find(to_string(*x.session.position())) == std::string::npos);
    CHECK_FALSE(x.session.syntax().has_ansi_quotes);
    x.run("SET sql_mode = 'ANSI', transaction_read_only = 1");
    CHECK(x.session.syntax().has_ansi_quotes);
    CHECK(x.session.is_read_only());
    CHECK(x.value("@@session_track_gtids") == "OFF");
    x.do_chores(true);
    CHECK_FALSE(x.session.keeps_writer());
    CHECK(x.there.reports_gtids);
  }
}

TEST_CASE("sql mysql: a session learns what has changed during a result") {
  for (const auto* version : recorded_versions) {
    auto by_function = mysql_connection{version, "a function"};
    by_function.run("SELECT enter()");
    CHECK(by_function.session.keeps_writer());

    auto before_slave = mysql_connection{version, "a view before a read at a slave"};
    before_slave.run("SELECT * FROM shifting");
    CHECK(before_slave.session.asks_for_late_reports());
    before_slave.do_chores();
    CHECK(before_slave.session.settings().get("time_zone") == "-03:00");

    auto before_set = mysql_connection{version, "a view before a SET"};
    before_set.run("SELECT * FROM shifting");
    before_set.run("SET sql_notes = 0");
    CHECK(before_set.session.keeps_writer());
  }
}

TEST_CASE("sql mysql: the chores do not remove warnings") {
  for (const auto* version : recorded_versions) {
    auto x = mysql_connection{version, "warnings"};
    const auto codes = [&x] {
      auto result = std::string{};
      for (const auto& row :
           read_sql_rows(x.run("SHOW WARNINGS")).value_or(std::vector<sql_row>{}))
        result += value_of(row, "Code");
      return result;
    };
    x.run("SELECT * FROM missing");
    CHECK(codes() == "1146");
    x.run("SET CHARACTER SET latin1, div_precision_increment = 99");
    CHECK(codes() == "1292");
    x.run("DO 1");
    CHECK(codes().empty());
  }
}

TEST_CASE("sql mysql: the clock runs again after a write with a given time") {
  for (const auto* version : recorded_versions) {
    auto x = mysql_connection{version, "a given time"};
    const auto write
      = fmt::format("INSERT {}1000.5) */ INTO guarded VALUES (2)", time_hint);
    x.run(write);
    CHECK(x.session.local_setting().empty());
    const auto first = x.value("NOW(6)");
    CHECK(x.value("NOW(6)") > first);

    x.run("SET timestamp = 2000");
    x.run("SET insert_id = 5");
    x.run(write);
    CHECK(x.value("UNIX_TIMESTAMP()") == "2000");
    x.run("SET @@session.timestamp = DEFAULT");
    x.run(write);
    const auto later = x.value("NOW(6)");
    CHECK(x.value("NOW(6)") > later);
  }
}

TEST_CASE("sql mysql: the next client has the character set of its login") {
  for (const auto* version : recorded_versions) {
    auto x = mysql_connection{version, "resets"};
    x.session = mysql_connection::session_of(2);
    x.open();
    CHECK(x.value("@@collation_connection") == "utf8mb4_general_ci");
    x.session.reset(); // As on a direct connection, it gets that of the server.
    x.open();
    CHECK(x.value("@@collation_connection") == "utf8mb4_0900_ai_ci");
  }
}

} // namespace
} // namespace troupe::router
