#include "router/sql/supervisor/statement_parts.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/supervisor/domains.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::sql {

std::string replication_user(const order_context& in, sql_server_id id) {
  return sql_text(fmt::format("{}_{}", in.user, id));
}

std::string count_refused(const server_command& x, const order_context& in) {
  auto refused = std::vector<std::string>{};
  for (const auto& member : in.group->members)
    if (member.id != x.to && !x.slaves.contains(member.id))
      refused.push_back(replication_user(in, member.id));
  if (refused.empty())
    return {};
  return fmt::format(
    "SELECT COUNT(*) AS count FROM information_schema.processlist WHERE user IN ({})",
    fmt::join(refused, ", "));
}

std::string sync_received(bool at_once) {
  return fmt::format("SET GLOBAL sync_relay_log = {}", at_once ? 1 : 10'000);
}

std::string take_new_id(const server_command& x, const order_context& in) {
  return fmt::format(
    "SET GLOBAL server_id = {}", server_id_of(in.group->domain, x.to, in.group->epoch));
}

std::string limit_lock_waits(const order_context& in) {
  using std::chrono::seconds;
  const auto timeout
    = std::clamp(std::chrono::ceil<seconds>(in.timeout), seconds{1}, seconds{3});
  return fmt::format(
    "SET SESSION lock_wait_timeout = {0}, innodb_lock_wait_timeout = {0}",
    timeout.count());
}

// Source: COM_BINLOG_DUMP, which is `[0x12][u32 offset][u16 flags][u32 server_id][file]`,
// little-endian. The flag 1 ends it at the binlog's end.
std::string binlog_request(const binlog_place& place) {
  const auto offset = std::min<std::uint64_t>(place.offset, 0xffff'ffffU);
  auto result = std::string{"\x12"};
  append_little_endian(result, offset, 4);
  return result + std::string{1, 0, 0, 0, 0, 0} + place.file;
}

void correct_settings(const server_command& x, sql_script& out) {
  auto values = sql_globals{};
  for (const auto& each : x.wrong_settings)
    if (each.wanted.remedy == sql::remedy::set)
      values.emplace(each.wanted.name, each.wanted.value);
  for (auto& each : set_globals(values))
    out.statements.push_back(std::move(each));
}

// A server computes all status variables for each table that a query names, so there is one.
// It is a subquery, because beside an aggregate MariaDB returns 0 for each boolean variable.
std::string common_columns(sql_dialect x) {
  const auto is_mysql = x == sql_dialect::mysql;
  return fmt::format(
    "@@global.read_only AS read_only, @@global.server_id AS id, "
    "@@global.rpl_semi_sync_{0}_enabled AS waits, @@global.rpl_semi_sync_{1}_enabled AS confirms, "
    "@@global.event_scheduler AS runs_events, "
    "(SELECT COUNT(*) FROM information_schema.innodb_trx) AS transactions, "
    "counts.*{4}, {5} FROM (SELECT "
    "{2}wait_sessions'{3} AS waiting_commits, {2}yes_tx'{3} AS confirmed_commits, "
    "{2}no_tx'{3} AS unconfirmed_commits, {2}clients'{3} AS confirming_slaves, "
    "{2}status'{3} AS waits_now FROM {6}_schema.global_status "
    "WHERE variable_name LIKE 'Rpl_semi_sync_{0}%') AS counts",
    is_mysql ? "source" : "master", is_mysql ? "replica" : "slave",
    "MAX(IF(variable_name LIKE '%", ", variable_value, NULL))", global_columns(x),
    precondition_columns(x), is_mysql ? "performance" : "information");
}

member_info read_common_info(const sql_row& variables) {
  const auto is_true = [&variables](std::string_view column) {
    const auto text = value_of(variables, column);
    return text == "1" || text == "ON";
  };
  const auto count = [&variables](std::string_view column) {
    return number_of<std::uint64_t>(variables, column).value_or(0);
  };
  auto result = member_info{};
  result.is_read_only = is_true("read_only");
  result.waits_for_slaves = is_true("waits");
  result.confirms = is_true("confirms");
  result.transactions = count("transactions");
  result.waiting_commits = count("waiting_commits");
  result.confirmed_commits = count("confirmed_commits");
  result.runs_events = is_true("runs_events");
  result.conforms = value_of(variables, "conforms") != "0";
  result.server_id = number_of<std::uint32_t>(variables, "id").value_or(0);
  result.confirming_slaves = count("confirming_slaves");
  result.unconfirmed_commits = count("unconfirmed_commits");
  result.has_given_up
    = result.waits_for_slaves && value_of(variables, "waits_now") == "OFF";
  result.globals = read_globals(variables);
  return result;
}

std::string replication_failure(const sql_row& slave) {
  constexpr auto bytes_max = std::size_t{300};
  const auto text = value_of(slave, "Last_SQL_Error");
  return (text.empty() ? value_of(slave, "Last_IO_Error") : text).substr(0, bytes_max);
}

} // namespace troupe::sql
