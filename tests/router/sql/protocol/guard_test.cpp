#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/guard.hpp"
#include "router/sql/protocol/stream_guard.hpp"
#include "router/sql/protocol/upload.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

/// Returns what a server gets instead of `text`.
std::string guarded(const std::string& text, text_origin origin = text_origin::streamed) {
  const auto x = guard_sql(text, {.origin = origin, .is_supervised = true});
  return x.refusal ? "refused" : x.text.value_or(text);
}

/// Returns the packets that a server gets if those of `text` arrive in parts of `size` bytes.
std::string guarded_stream(const std::string& text, std::size_t size) {
  auto guard = stream_guard{{}};
  auto packets = upload{};
  packets.begin(upload::ending::short_packet, 0);
  const auto all = sql_packet(0, query_payload(text));
  auto result = std::string{};
  for (auto rest = std::string_view{all}; !rest.empty();) {
    auto part = std::string{};
    rest.remove_prefix(packets.take(rest.substr(0, size), part));
    if (guard.pass(part, packets.ended()))
      return "refused";
    result += part;
  }
  return result;
}

TEST_CASE("sql guard: what dumps set becomes a warning, however it is written") {
  for (const std::string x :
       {"SET SQL_LOG_BIN=0", "SET @@SESSION.SQL_LOG_BIN= 0",
        "set local `sql_log_bin` := off", "set@@session . sql_log_bin = 1 - 1",
        "set @@session.'sql_log_bin' = @saved",
        "SET @@GLOBAL.GTID_PURGED=/*!80000 '+'*/ 'a:1'",
        "SET GLOBAL gtid_slave_pos='0-1-4'"}) {
    CAPTURE(x);
    CHECK(guarded(x, text_origin::query).starts_with("SIGNAL "));
    CHECK(has_substring(guarded(x, text_origin::prepared), "=0+'troupe ignores "));
    CHECK(guarded(x, text_origin::fixed) == "refused");
  }
}

TEST_CASE("sql guard: the rest of a text keeps its meaning") {
  CHECK(
    guarded("/*!40101 SET sql_log_bin=if(a,0,1)*/;do 1")
    == "/*!40101 SET @troupe=0+'-'*/;do 1");
  CHECK(
    guarded("set global a=1,session sql_log_bin=0,@b=2,c=3,d=4")
    == "set global a=1,@troupe=0+'-' ,@b=2,session c=3,d=4");
  CHECK(
    guarded("create procedure p() begin set sql_log_bin=0; end", text_origin::query)
    == "create procedure p() begin set @troupe_ignores_sql_log_bin=1 ; end");
}

TEST_CASE("sql guard: other settings that let servers diverge are refused") {
  for (
    const std::string x :
    {"set binlog_format = statement", "set binlog_format = @row", "set a=1, server_id=7",
     "set binlog_format = 'row' 'x'", "do 1; set skip_replication=1",
     "set gtid_next='a:1'", "set global a=1, sync_binlog=0",
     "set @@persist.replica_exec_mode=idempotent", "set global sql_slave_skip_counter=1",
     "reset master", "set sql_log_bin=?", "set statement sql_log_bin=0 for delete from t",
     "set statement a=1 for set server_id=1",
     "prepare s from 'set\\nbinlog_format=''mixed'''",
     "execute immediate 'set sql_log_bin=0'",
     "if replace(a,b,c) then set @@server_id=1; end if",
     "create trigger t before update on x for each row set binlog_row_image=minimal",
     "create procedure p() begin set @q='set sql_log_bin=0'; prepare s from @q; end"}) {
    CAPTURE(x);
    CHECK(guarded(x) == "refused");
  }
}

TEST_CASE("sql guard: columns, variables, texts and harmless values pass") {
  for (
    const std::string x :
    {"", "set", "set @@", "call", "prepare", "set sql_log_bin=ON, binlog_format='row'",
     "set @sql_log_bin=0, @a=@@sql_log_bin=0", "do 1; update t set a=1, server_id=2",
     "set statement a=1 for insert t set server_id=2", "set @a='; set sql_log_bin=0'",
     "/*!999999 set sql_log_bin=0 */", "set global max_connections=9",
     "set binlog_format=default",
     "create procedure p() begin declare gtid_purged text; set gtid_purged=1; end",
     "create procedure p() execute immediate concat('update ', t, ' set server_id=1')",
     "create procedure p(server_id int) begin set server_id=1; update t set gtid_next=1; end",
     "create trigger t before insert on x for each row set new.binlog_format=1"})
    CHECK(guarded(x) == x);
}

TEST_CASE("sql guard: texts that only a server has are named") {
  CHECK(guard_sql("execute immediate f(a, b) using 1", {}).computed == "f(a, b)");
  CHECK(guard_sql("set statement a=1 for prepare s from @q; do 1", {}).computed == "@q");
  CHECK(guard_sql("execute immediate @q", {{.is_mysql = true}}).computed.empty());
  CHECK(needs_single_steps("set @q=1; prepare s from @q", {}));
  CHECK_FALSE(needs_single_steps("do 1; prepare s from 'do 1'", {}));
  CHECK(
    guard_sql("call p; use d; call q(); prepare s from 'call `e`.r'", {}).calls
    == std::vector<table_name>{{"", "p"}, {"d", "q"}, {"e", "r"}});
  CHECK(guard_report("sql_log_bin", "OFF"));
  CHECK_FALSE(guard_report("sql_log_bin", "ON"));
}

TEST_CASE("sql guard: only a declared server_id is a variable of its program") {
  CHECK(guarded("create procedure p() set server_id=2", text_origin::query) == "refused");
  for (const std::string x :
       {"create procedure p(in `server_id` int) set server_id=2",
        "create procedure p() begin declare server_id, b int; set server_id=2; end"})
    CHECK(guarded(x, text_origin::query) == x);
}

TEST_CASE("sql guard: a program that restores sql_log_bin is noticed") {
  const auto of_body = [](std::string_view x) {
    return guard_sql(x, {.origin = text_origin::fixed, .is_in_program = true});
  };
  CHECK(of_body("begin set sql_log_bin=1; end").sets_log_bin);
  CHECK_FALSE(of_body("begin execute immediate @q; set sql_log_bin=1; end").sets_log_bin);
  CHECK(guard_sql("call p; set sql_log_bin=1", {}).sets_log_bin);
  CHECK(
    guarded("create procedure p() set sql_log_bin=1", text_origin::query)
    == "create procedure p() set @troupe_ignores_sql_log_bin=1 ");
  CHECK(guard_report("sql_log_bin", "ON", true));
}

TEST_CASE("sql guard: a streamed query keeps its length and its data") {
  const auto rows = "-- it's\n--\n/* \" */ insert t values ('"
                    + std::string(stream_guard::held_max, 'x')
                    + R"(\';set server_id=1;\\');)";
  for (const auto size : {1U, 7U, 1'000'000U}) {
    CHECK(
      (guarded_stream(rows + "set sql_log_bin=off", size)
       == sql_packet(0, query_payload(rows + "  set @troupe=0+'-'"))));
    CHECK(guarded_stream(rows + "/*!40101 set server_id=1*/;do 1", size) == "refused");
  }
}

TEST_CASE("sql guard: a setting may lie in two packets") {
  const auto rows = "do '" + std::string(sql_payload_max - 15, 'x') + "';";
  CHECK(
    (guarded_stream(rows + "set sql_log_bin=0", 100'000)
     == sql_packet(0, query_payload(rows + "set @troupe=0+'-'"))));
}

TEST_CASE("sql dialect: only some major versions are tested") {
  CHECK(text_for_untested(sql_dialect::mysql, "8.4.2").empty());
  CHECK(text_for_untested(sql_dialect::mariadb, "10.11.19-MariaDB").empty());
  CHECK(text_for_untested(sql_dialect::mysql, "9.6.0").starts_with("MySQL 9.6,"));
  CHECK(text_for_untested(sql_dialect::mariadb, "10.6.1-MariaDB")
          .starts_with("MariaDB 10.6,"));
}

} // namespace
} // namespace troupe::router
