#include "router/sql/protocol/record.pb.h"
#include "router/sql/protocol/roles.hpp"
#include "router/sql/supervisor/newcomers.hpp"
#include "router/sql/supervisor/options_file.hpp"
#include "router/sql/supervisor/record.hpp"
#include "router/sql/supervisor/statements.hpp"
#include "tests/router/grpc/entities/notes_proto.hpp"

#include <algorithm>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

// -- answers

/// A line of names and a line of values. Empty at the end of a record.
sql_row next_recorded_row(std::istream& in) {
  auto result = sql_row{};
  auto names = std::string{};
  auto values = std::string{};
  if (!std::getline(in, names) || names.empty() || !std::getline(in, values))
    return result;
  for (auto at = values.find("\\n"); at != std::string::npos; at = values.find("\\n"))
    values.replace(at, 2, "\n");
  auto name_words = std::istringstream{names};
  auto value_words = std::istringstream{values};
  for (auto name = std::string{}; std::getline(name_words, name, '\t');)
    std::getline(value_words, result[name], '\t');
  return result;
}

struct recorded_check {
  explicit recorded_check(const std::string& name) {
    auto in = std::ifstream{
      troupe::test::source_path("tests/router/sql/supervisor/mysql_answers.txt")};
    auto line = std::string{};
    while (std::getline(in, line) && !line.starts_with(name + ": ")) {
    }
    variables = next_recorded_row(in);
    replica = next_recorded_row(in);
    REQUIRE_FALSE(variables.empty());
  }

  [[nodiscard]] member_info info() const {
    return read_info(sql_dialect::mysql, variables, replica);
  }

  sql_row variables;
  sql_row replica;
};

TEST_CASE(
  "mysql replication status: the recorded answers are those to the present query") {
  const auto query = queries_of(sql_dialect::mysql).variables + ",";
  const auto row = recorded_check{"fresh"}.variables;
  for (const auto& column : row)
    CHECK(query.find(" " + column.first + ",") != std::string::npos);
  CHECK(recorded_check{"fresh"}.info().globals.contains("transaction_isolation"));
}

TEST_CASE("mysql replication status: a server starts closed, and follows nobody") {
  const auto info = recorded_check{"fresh"}.info();
  CHECK(info.is_read_only);
  CHECK(info.conforms);
  CHECK_FALSE(info.waits_for_slaves);
  CHECK_FALSE(info.master);
  CHECK(info.received.empty());
}

TEST_CASE("mysql replication status: a slave says where it is") {
  const auto info = recorded_check{"slave"}.info();
  CHECK(info.master == actors::address{"127.0.0.1", 31971});
  CHECK((info.receives && info.is_connected && info.applies && info.confirms));
  CHECK(to_string(info.received).ends_with(":1-11"));
  CHECK(info.read_up_to.file == "binlog.000001");
  CHECK(info.read_up_to.offset > 0);
  CHECK(info.lag == 0s);
  CHECK(info.obstacle == sql::obstacle::none);
  CHECK(info.conforms);
  CHECK_FALSE(recorded_check{"half_open"}.info().conforms);
}

TEST_CASE("mysql replication status: a master has the commits that wait for a slave") {
  const auto check = recorded_check{"waiting"};
  CHECK(check.variables.at("executed").ends_with(":1-11"));
  CHECK(to_string(check.info().applied).ends_with(":1-12"));
  CHECK(check.info().waiting_commits == 1);
  CHECK(check.info().confirmed_commits == 11);
}

TEST_CASE("mysql replication status: a slave does not have what it is applying") {
  auto check = recorded_check{"slave"};
  check.variables["owned"] = recorded_check{"waiting"}.variables.at("owned");
  CHECK(to_string(check.info().applied).ends_with(":1-11"));
}

TEST_CASE("mysql replication status: the obstacles of a slave differ") {
  CHECK(recorded_check{"purged"}.info().obstacle == sql::obstacle::purged);
  CHECK(recorded_check{"ahead"}.info().obstacle == sql::obstacle::diverged);
  const auto broken = recorded_check{"broken"}.info();
  CHECK(broken.obstacle == sql::obstacle::broken);
  CHECK(broken.failure.find("Duplicate entry") != std::string::npos);
  CHECK_FALSE(recorded_check{"waiting"}.info().applied.covers(broken.applied));
}

TEST_CASE(
  "mysql replication status: a crash within a transaction leaves the complete ones") {
  const auto before = recorded_check{"restarted"}.info();
  const auto after = recorded_check{"interrupted"}.info();
  CHECK_FALSE(before.applied.covers(before.received));
  CHECK(after.applied == before.received);
  CHECK(after.received == before.received);
  CHECK(after.obstacle == sql::obstacle::none);
}

TEST_CASE("mysql replication status: a slave that replays its relay log is not ready") {
  auto check = recorded_check{"slave"};
  check.variables["id"] = recorded_check{"interrupted"}.variables.at("id");
  CHECK_FALSE(check.info().applies);
}

// -- commands

sql::record mysql_group() {
  auto result = sql::record{.epoch = 3, .master = 1, .runs_events = true, .domain = 1002};
  result.dialect = sql_dialect::mysql;
  for (const auto id : {1U, 2U, 3U}) {
    auto member
      = sql::member{.id = id, .address = {"10.0.0." + std::to_string(id), 3306}};
    member.process.command = {"/usr/sbin/mysqld"};
    member.process.dialect = sql_dialect::mysql;
    member.process.options = "/etc/my.cnf";
    result.members.push_back(member);
  }
  return result;
}

command_script
mysql_script(const server_command& x, const std::string& password = "it's") {
  const auto group = mysql_group();
  return script_of(x, {&group, "troupe", password, 3s});
}

/// Checks that the statements have these parts, in this command.
void check_order(const command_script& x, const std::vector<std::string>& parts) {
  auto at = x.statements.begin();
  for (const auto& part : parts) {
    at = std::find_if(at, x.statements.end(), [&part](const std::string& each) {
      return each.find(part) != std::string::npos;
    });
    const auto missing = at == x.statements.end() ? part : std::string{};
    REQUIRE(missing == std::string{});
  }
}

TEST_CASE(
  "mysql server commands: a new master waits for slaves before anybody can write") {
  const auto all
    = mysql_script({.to = 2, .what = command_kind::open, .slaves = {3}, .flag = true});
  check_order(
    all,
    {"RESET REPLICA ALL", "rpl_semi_sync_source_enabled = 1", "super_read_only = 0",
     "sql_log_bin = 0", "ALTER USER 'troupe_1'", "user = 'troupe_1'", "ACCOUNT UNLOCK",
     "ALTER DEFINER", "sql_log_bin = 1", "GLOBAL read_only = 0", "event_scheduler = ON"});
  CHECK(all.until_zero.ends_with("('troupe_1')"));
}

TEST_CASE("mysql server commands: clients are gone before their commits stop waiting") {
  check_order(
    mysql_script(
      {.to = 1, .what = command_kind::follow, .master = 2, .ends_clients = true}),
    {"GLOBAL read_only = 1", "'KILL '", "rpl_semi_sync_source_enabled = 0",
     "super_read_only = 1", "server_id = 20003001", "rpl_semi_sync_replica_enabled = 0",
     R"(SOURCE_PASSWORD = 'it\'s')", "START REPLICA"});
  check_order(
    mysql_script({.to = 1, .what = command_kind::close, .ends_clients = true}),
    {"lock_wait_timeout = 3", "super_read_only = 1", "event_scheduler = OFF", "'KILL '"});
}

TEST_CASE(
  "mysql server commands: a long password ends before the character that does not fit") {
  const auto start = std::string(31, 'x');
  check_order(
    mysql_script({.to = 1, .what = command_kind::follow, .master = 2}, start + "ö"),
    {"SOURCE_PASSWORD = '" + start + "',"});
  check_order(
    mysql_script({.to = 2, .what = command_kind::admit}, start + "ö"),
    {"BY '" + start + "' "});
}

TEST_CASE(
  "mysql server commands: only a slave is closed when its settings are corrected") {
  const auto last = [](member_id id) {
    return mysql_script({.to = id, .what = command_kind::conform}).statements.back();
  };
  CHECK(last(1) == mysql_persisted_query());
  CHECK(last(2) == "SET GLOBAL super_read_only = 1");
}

// -- the record, and new servers

TEST_CASE("mysql record: it has a state that releases refuse") {
  auto group = mysql_group();
  group.what = sql::record::state::switching;
  group.members[1].was_master = true;
  const auto bytes = encode(group);
  auto stored = sql::v1::GroupRecord{};
  REQUIRE(stored.ParseFromString(bytes));
  CHECK(stored.state() > sql::v1::GroupRecord::LOST);
  const auto read = decode_record(bytes);
  REQUIRE(read);
  CHECK(*read == group);
}

TEST_CASE("mysql record: ports do not read from a former master before it is checked") {
  auto group = mysql_group();
  group.members[1].was_master = true;
  const auto roles = read_sql_roles(encode(group));
  REQUIRE(roles);
  CHECK(roles->master == group.members[0].address);
  CHECK(roles->readers == std::vector{group.members[2].address});
}

TEST_CASE("mysql newcomers: the first server says the dialect") {
  const auto group = mysql_group();
  auto all
    = std::vector<new_server>{{"a", group.members[0]}, {"b", group.members[1], "own"}};
  all[1].member.process.dialect = sql_dialect::mariadb;
  CHECK(sentence_of(check_newcomers(all, {}))
          .starts_with("10.0.0.2:3306 is MariaDB, but the group has MySQL servers"));
}

TEST_CASE("mysql options: they are where the server reads them last") {
  auto x = mysql_group().members[0].process;
  CHECK(
    *options_place_of(x) == options_place{"/etc/my.cnf.troupe", "/etc/my.cnf", "mysqld"});
  x.options = "/etc/mysql/mysql.conf.d/";
  CHECK(*options_place_of(x) == options_place{x.options + "z0-troupe.cnf", "", "mysqld"});
  x.command.emplace_back("--defaults-group-suffix=@b");
  CHECK(
    *options_place_of(x) == options_place{x.options + "z1-troupe@b.cnf", "", "mysqld@b"});
  x.options.clear();
  CHECK(options_place_of(x) == ec::wrong_state);
  x.command.emplace_back("--defaults-file=/x/my.cnf");
  CHECK(
    *options_place_of(x) == options_place{"/x/my.cnf@b.troupe", "/x/my.cnf", "mysqld@b"});
}

} // namespace
} // namespace troupe::router
