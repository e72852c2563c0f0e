#include "router/sql/supervisor/statement_parts.hpp"

#include "router/sql/supervisor/domains.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

std::string replication_user(const sql_order_context& in, sql_server_id id) {
  return sql_text(fmt::format("{}_{}", in.user, id));
}

std::string count_refused(const sql_order& x, const sql_order_context& in) {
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

std::string take_new_id(const sql_order& x, const sql_order_context& in) {
  return fmt::format(
    "SET GLOBAL server_id = {}", server_id_of(in.group->domain, x.to, in.group->epoch));
}

std::string limit_lock_waits(const sql_order_context& in) {
  using std::chrono::seconds;
  const auto patience
    = std::clamp(std::chrono::ceil<seconds>(in.patience), seconds{1}, seconds{3});
  return fmt::format(
    "SET SESSION lock_wait_timeout = {0}, innodb_lock_wait_timeout = {0}",
    patience.count());
}

// Source: COM_BINLOG_DUMP, which is `[0x12][u32 offset][u16 flags][u32 server_id][file]`,
// little-endian. The flag 1 ends it at the binlog's end.
std::string binlog_request(const sql_binlog_place& place) {
  const auto offset = std::min<std::uint64_t>(place.offset, 0xffff'ffffU);
  auto result = std::string{"\x12"};
  for (const auto shift : {0U, 8U, 16U, 24U})
    result += static_cast<char>((offset >> shift) & 0xffU);
  return result + std::string{1, 0, 0, 0, 0, 0} + place.file;
}

sql_member_facts read_common_facts(const sql_row& variables) {
  const auto is_true = [&variables](std::string_view column) {
    const auto text = value_of(variables, column);
    return text == "1" || text == "ON";
  };
  const auto count = [&variables](std::string_view column) {
    return number_of<std::uint64_t>(variables, column).value_or(0);
  };
  auto result = sql_member_facts{};
  result.is_read_only = is_true("read_only");
  result.waits_for_slaves = is_true("waits");
  result.confirms = is_true("confirms");
  result.transactions = count("transactions");
  result.waiting_commits = count("waiting_commits");
  result.confirmed_commits = count("confirmed_commits");
  result.runs_events = is_true("runs_events");
  result.conforms = is_true("conforms");
  result.globals = read_globals(variables);
  return result;
}

std::string replication_trouble(const sql_row& slave) {
  constexpr auto bytes_max = std::size_t{300};
  const auto text = value_of(slave, "Last_SQL_Error");
  return (text.empty() ? value_of(slave, "Last_IO_Error") : text).substr(0, bytes_max);
}

bool has_one_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(
    words, [text](std::string_view x) { return text.find(x) != std::string_view::npos; });
}

} // namespace troupe::router
