#include "actors/os/read_text.hpp"
#include "router/sql/protocol/certificate.hpp"
#include "router/sql/supervisor/options_file.hpp"
#include "router/sql/supervisor/record.hpp"
#include "router/sql/supervisor/statements.hpp"
#include "router/sql/supervisor/stored_programs.hpp"
#include "tests/support/source_path.hpp"

#include <algorithm>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::chrono_literals;

sql::record three_members() {
  auto result = sql::record{};
  result.epoch = 3;
  result.master = 1;
  result.checks_hosts = result.runs_events = true;
  result.holders = {2, 3};
  result.newest = sql::position{"0-1-17"};
  result.committed = {{2, sql::position{"0-1-16"}}};
  for (const auto id : {1U, 2U, 3U}) {
    auto member = sql::member{};
    member.id = id;
    member.address = {"10.0.0." + std::to_string(id), 3306};
    member.process.command = {"/usr/sbin/mariadbd"};
    result.members.push_back(member);
  }
  result.members[2].task = member_task::copy;
  return result;
}

command_script script(const server_command& x) {
  const auto group = three_members();
  return script_of(x, {&group, "troupe", "it's", 3s});
}

std::size_t place_of(const std::vector<std::string>& all, const std::string& wanted) {
  const auto found = std::ranges::find_if(
    all, [&](const std::string& x) { return x.starts_with(wanted); });
  REQUIRE(found != all.end());
  return static_cast<std::size_t>(found - all.begin());
}

TEST_CASE("sql server commands: a new master waits for slaves before it accepts writes") {
  const auto all
    = script({.to = 2, .what = command_kind::open, .slaves = {3}, .flag = true})
        .statements;
  const auto opened = place_of(all, "SET GLOBAL read_only = 0");
  CHECK(place_of(all, "SET GLOBAL rpl_semi_sync_master_enabled = 1") < opened);
  CHECK(place_of(all, "KILL USER 'troupe_1'@'%'") < opened);
  CHECK(place_of(all, take_events()) < opened);
  CHECK(place_of(all, "SET GLOBAL event_scheduler = ON") == opened + 1);
  CHECK(opened + 2 == all.size());
}

TEST_CASE("sql server commands: copies of a new master begin where it is") {
  const auto all = script({.to = 2, .what = command_kind::open}).statements;
  const auto position = place_of(all, "SET GLOBAL gtid_slave_pos = ");
  CHECK(place_of(all, "STOP SLAVE") < position);
  CHECK(position < place_of(all, "SET GLOBAL read_only = 0"));
}

TEST_CASE(
  "sql server commands: a slave that is not admitted must be gone, not only locked") {
  const auto all = script({.to = 1, .what = command_kind::admit, .slaves = {2}});
  CHECK(all.until_zero.find("('troupe_3')") != std::string::npos);
}

TEST_CASE("sql server commands: a former master gets its own transactions back") {
  const auto all
    = script({.to = 1, .what = command_kind::follow, .master = 2}).statements;
  CHECK(place_of(all, "SET GLOBAL server_id = 30001") < place_of(all, "START SLAVE"));
}

TEST_CASE("sql server commands: clients are gone before their commits stop waiting") {
  const auto all
    = script({.to = 1, .what = command_kind::follow, .master = 2, .ends_clients = true})
        .statements;
  const auto ended = place_of(all, end_clients_script());
  CHECK(place_of(all, "SET GLOBAL read_only = 1") < ended);
  CHECK(ended < place_of(all, "SET GLOBAL rpl_semi_sync_master_enabled = 0"));
}

TEST_CASE(
  "sql server commands: an acknowledgement asks for the binlog from its place on") {
  const auto all = script(
    {.to = 1, .what = command_kind::acknowledge, .up_to = {"bin.000002", 0x1'02f3}});
  CHECK(all.last_command == std::string{"\x12\xf3\2\1\0\1\0\0\0\0\0bin.000002", 21});
}

TEST_CASE("sql globals: numbers are set without quotes, and texts with them") {
  const auto globals = read_globals(
    {{"read_only", "1"},
     {"@@global.autocommit", "0"},
     {"@@global.init_connect", "DO 'a'"}});
  CHECK(
    set_globals(globals)
    == std::vector<std::string>{
      "SET GLOBAL autocommit = 0", R"(SET GLOBAL init_connect = 'DO \'a\'')"});
}

TEST_CASE("sql globals: each difference gets a warning with its remedy") {
  const auto warnings = warn_of_globals(
    {{"autocommit", "1"}, {"system_time_zone", "UTC"}, {"time_zone", "SYSTEM"}},
    {{"autocommit", "1"}, {"system_time_zone", "CST"}, {"time_zone", "+08:00"}});
  REQUIRE(warnings.size() == 2);
  CHECK(warnings[0].ends_with("start all servers with the same"));
  CHECK(warnings[1].find("SET GLOBAL time_zone = '+08:00'") != std::string::npos);
}

TEST_CASE("sql options: the certificate of an operator stays") {
  CHECK(has_own_tls("--port=1\n--ssl_cert=/etc/mysql/cert.pem\n"));
  CHECK(has_own_tls("--skip-ssl\n"));
  CHECK_FALSE(has_own_tls("--ssl-cipher=x\n--ssl-cert=/data/troupe-tls.pem\n"));
}

TEST_CASE("sql options: the paths in the data directory move with it") {
  auto x = sql::process{
    .command = {"mariadbd", "--defaults-file=/my-data/my.cnf"},
    .socket = "/old/socket",
    .data = "/old/",
    .pid_file = "/old/host.pid"};
  auto moved = x;
  moved.socket = "/new/socket";
  moved.data = "/new/";
  moved.pid_file = "/new/host.pid";
  const auto options
    = std::string{"--datadir=/old\n--datadir=/new\n--socket=/new/socket\n"};
  CHECK(with_configured_paths(x, options) == moved);
  CHECK(with_configured_paths(x, options + "--pid_file=pid\n").pid_file == "/new/pid");
  CHECK(
    with_configured_paths(x, options + "--pid-file=/run/pid\n").pid_file == "/run/pid");
  for (const auto* other : {"", "--datadir=new", "--datadir=/new\n--socket=/run/other"})
    CHECK(with_configured_paths(x, other) == x);
  for (const auto* word :
       {"--datadir=/old", "--datadir", "--loose-datad=/old", "-h/old"}) {
    x.command.back() = word;
    CHECK(with_configured_paths(x, options) == x);
  }
}

TEST_CASE("sql server commands: texts are quoted") {
  CHECK(quote_text(R"(it's \)") == R"('it\'s \\')");
}

sql_row slave_row(const std::string& io_number, const std::string& io_error) {
  return {{"Master_Host", "10.0.0.1"},  {"Master_Port", "3306"},
          {"Slave_IO_Running", "No"},   {"Slave_SQL_Running", "Yes"},
          {"Last_IO_Errno", io_number}, {"Last_IO_Error", io_error},
          {"Gtid_IO_Pos", "0-1-9"}};
}

TEST_CASE(
  "sql replication status: what a slave has received includes what it has applied") {
  const auto info = read_info(
    sql_dialect::mariadb, {{"read_only", "1"}, {"binlog_position", "0-1-12"}},
    slave_row("0", ""));
  CHECK(info.received == sql::position{"0-1-12"});
  CHECK(info.master == actors::address{"10.0.0.1", 3306});
  CHECK(info.obstacle == sql::obstacle::none);
}

TEST_CASE(
  "sql replication status: deleted binlogs differ from writes that only the slave has") {
  const auto purged = read_info(
    sql_dialect::mariadb, {},
    slave_row(
      "1236", "Could not find GTID state requested by slave in any binlog files. "
              "Probably the slave state is too old and required binlog files have been "
              "purged."));
  CHECK(purged.obstacle == sql::obstacle::purged);
  const auto diverged = read_info(
    sql_dialect::mariadb, {},
    slave_row(
      "1236", "Error: connecting slave requested to start from GTID 0-1-9, which is "
              "not in the master's binlog"));
  CHECK(diverged.obstacle == sql::obstacle::diverged);
}

TEST_CASE(
  "sql replication status: a slave that replays its relay log does not tell all it has") {
  const auto slave = [](const std::string& with_gtids) {
    return sql_row{
      {"Master_Host", "10.0.0.1"},
      {"Slave_SQL_Running", "Yes"},
      {"Using_Gtid", with_gtids}};
  };
  CHECK(read_info(sql_dialect::mariadb, {}, slave("Slave_Pos")).applies);
  CHECK_FALSE(read_info(sql_dialect::mariadb, {}, slave("No")).applies);
}

TEST_CASE(
  "sql preconditions: a check finds each wrong one, and an order sets what it can") {
  const auto info = read_info(
    sql_dialect::mariadb,
    {{"sync_binlog", "0"}, {"gtid_strict_mode", "ON"}, {"replicate_do_db", ""}},
    {{"Replicate_Do_DB", "b"}}, {{"Binlog_Do_DB", "a"}});
  CHECK(
    to_string(info.wrong_settings)
    == "binlog_do_db = a (needs none), sync_binlog = 0 (needs 1), replicate_do_db = b (needs none)");
  CHECK_FALSE(info.conforms);
  CHECK(
    script({.what = command_kind::conform, .wrong_settings = info.wrong_settings})
      .statements
    == std::vector<std::string>{"SET GLOBAL sync_binlog = 1"});
}

TEST_CASE("sql preconditions: a command line counts in each spelling") {
  const auto wrong = wrong_arguments_in(
    sql_dialect::mysql,
    {"mysqld", "--binlog-format=row", "--skip-replica-start", "--sync_binlog=0",
     "--sync-binlog=1", "--skip-log-replica-updates", "--relay-log-recovery",
     "--loose-slave-skip-errors=all"});
  CHECK(
    to_string(wrong)
    == "log_replica_updates = 0 (needs 1), relay_log_recovery = 1 (needs 0), "
       "replica_skip_errors = all (needs OFF)");
}

TEST_CASE("sql record: the catalog gives back what was stored") {
  auto group = three_members();
  group.domain = 1007;
  group.cluster = "own";
  group.is_outdated = true;
  group.what = sql::record::state::switching; // An outdated record never serves.
  const auto read = decode_record(encode(group));
  REQUIRE(read);
  CHECK(*read == group);
}

TEST_CASE("sql record: the stored form stays readable") {
  const auto stored = actors::read_text(
    "the sample", troupe::test::source_path("tests/data/sql-group-record"));
  REQUIRE(stored);
  const auto read = decode_record(*stored);
  REQUIRE(read);
  CHECK(*read == three_members());
}

TEST_CASE("sql options: they are where the server reads them last") {
  CHECK(
    *options_place_of({.command = {"/usr/sbin/mariadbd"}})
    == options_place{"/etc/mysql/mariadb.conf.d/90-troupe.cnf", "", "mariadbd"});
  CHECK(
    *options_place_of({.command = {"mariadbd", "--defaults-group-suffix=.b"}})
    == options_place{"/etc/mysql/mariadb.conf.d/91-troupe.b.cnf", "", "mariadbd.b"});
  const auto own
    = options_place_of({.command = {"mariadbd", "--defaults-file=/x/my.cnf"}});
  CHECK(*own == options_place{"/x/my.cnf.troupe", "/x/my.cnf", "mariadbd"});
  const auto once = with_include("[mariadbd]", *own);
  CHECK(once == "[mariadbd]\n!include /x/my.cnf.troupe\n");
  CHECK(with_include(once, *own) == once);
  CHECK(options_place_of({.command = {"mariadbd", "--no-defaults"}}) == ec::wrong_state);
}

TEST_CASE("sql options: a relative defaults file is refused") {
  const auto command = std::vector<std::string>{"mariadbd", "--defaults-file=my.cnf"};
  CHECK(options_place_of({.command = command}) == ec::wrong_state);
}

TEST_CASE("sql options: the file of a server with a suffix sorts after the plain one") {
  const auto plain = options_place_of({.command = {"mariadbd"}});
  const auto suffixed
    = options_place_of({.command = {"mariadbd", "--defaults-group-suffix=.b"}});
  REQUIRE(plain);
  REQUIRE(suffixed);
  CHECK(plain->file < suffixed->file);
}

TEST_CASE("sql options: an include that is commented out does not count") {
  const auto place = options_place{"/x/my.cnf.troupe", "/x/my.cnf", "mariadbd"};
  const auto line = std::string{"!include /x/my.cnf.troupe\n"};
  const auto comment = "# " + line;
  CHECK(with_include(comment, place) == comment + line);
  CHECK(with_include(line, place) == line);
}

} // namespace
} // namespace troupe::router
