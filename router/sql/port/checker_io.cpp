#include "router/sql/port/checker_io.hpp"

#include "router/sql/port/servers_io.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr std::size_t questions_max = 10'000;

// Of an error that a server reports about its replication.
constexpr std::size_t trouble_bytes_max = 200;

constexpr auto check_overdue = "it does not answer a check within sql.check_deadline";

constexpr auto facts_query
  = "SELECT @@global.read_only AS read_only, @@global.server_id AS id, "
    "@@global.gtid_current_pos AS position, @@global.proxy_protocol_networks AS proxies, "
    "SUBSTRING_INDEX(USER(), '@', -1) AS own_host, "
    "CONCAT('lower_case_table_names=', @@global.lower_case_table_names, "
    "' and the system time zone ', TIME_FORMAT(TIMEDIFF(CONVERT_TZ(UTC_TIMESTAMP(), "
    "'+00:00', 'SYSTEM'), UTC_TIMESTAMP()), '%H:%i')) AS fixed_settings, "
    "(SELECT SUM(variable_value) FROM information_schema.global_status WHERE variable_name "
    "IN ('COM_CREATE_VIEW', 'COM_DROP_VIEW', 'COM_RENAME_TABLE', 'COM_ALTER_TABLE', "
    "'COM_DROP_TABLE', 'COM_CREATE_FUNCTION', 'COM_CREATE_PROCEDURE')) AS definitions";

constexpr auto replication_query = "SHOW ALL SLAVES STATUS";

/// Why a slave does not replicate, in one line.
std::string trouble_in(const sql_row& row) {
  for (const auto* const column : {"Last_SQL_Error", "Last_IO_Error"})
    if (const auto text = value_of(row, column); !text.empty())
      return text.substr(0, std::min(text.find('\n'), trouble_bytes_max));
  return "its threads are stopped; use START SLAVE";
}

} // namespace

sql_checker::sql_checker(
  boost::asio::io_context& context, sql_servers& all, std::size_t server)
    : all_{all}, server_{server}, name_{context} {}

// -- checks

void sql_checker::sweep(time_point now) {
  if (checking_ && now >= deadline_)
    return fail(check_overdue, true);
  if (checking_ || now < next_)
    return;
  checking_ = true;
  deadline_ = now + all_.config().check_deadline;
  next_ = now + all_.config().check_interval;
  if (connection_)
    check();
  else
    look_up();
}

void sql_checker::look_up() {
  const auto& server = all_.address_of(server_);
  name_.find(
    server.host, all_.config().check_deadline,
    [this, port = server.port](const actors::lookup_result& found) {
      if (found.timed_out)
        return fail(check_overdue, true);
      if (found.addresses.empty())
        return fail("its name cannot be looked up: " + found.code.message(), false);
      where_ = {found.addresses.front(), port};
      connect();
    });
}

void sql_checker::connect() {
  connecting_ = all_.make_connection(server_, [](const sql_connection&) {});
  all_.secure(*connecting_, all_.own_credentials());
  connecting_->connect(
    where_, all_.own_credentials(), time_point::max(),
    [this](const std::optional<sql_error>& why) {
      const auto connection = std::exchange(connecting_, nullptr);
      if (why && why->code == sql_unreachable)
        return fail(why->text, true);
      if (why)
        return fail("it refuses the login of sql.user: " + why->text, false);
      connection_ = connection;
      connection_->use(this);
      check();
    });
}

void sql_checker::check() {
  ask(facts_query, [this](const auto& rows) {
    if (!checking_)
      return; // The check has failed meanwhile.
    if (rows && !rows->empty())
      take_facts(*rows);
    else
      fail("it refuses a query of sql.user: " + last_error_, false);
  });
}

void sql_checker::take_facts(const std::vector<sql_row>& rows) {
  const auto& row = rows.front();
  if (all_.checks_hosts() && !all_.config().group.empty() && !admits_node(row))
    return;
  const auto definitions = value_of(row, "definitions");
  if (std::exchange(definitions_, definitions) != definitions)
    all_.known_tables().forget();
  const auto read_only = value_of(row, "read_only");
  facts_ = {
    .version = connection_->greeting().version,
    .id = number_of<std::uint32_t>(row, "id").value_or(0),
    .is_read_only = read_only != "0" && read_only != "OFF",
    .position = sql_position{value_of(row, "position")},
    .fixed_settings = value_of(row, "fixed_settings")};
  ask(replication_query, [this](const auto& slaves) {
    if (checking_)
      take_replication(slaves);
  });
}

/// Whether the server believes this node where its clients come from. If not, tells it to,
/// and checks again. A server forgets that when it restarts.
bool sql_checker::admits_node(const sql_row& facts) {
  auto failure = boost::system::error_code{};
  const auto seen = boost::asio::ip::make_address(value_of(facts, "own_host"), failure);
  const auto own = failure ? connection_->own_address() : seen.to_string();
  auto proxies = value_of(facts, "proxies");
  std::ranges::replace(proxies, ' ', ',');
  if (proxies == "*" || (',' + proxies + ',').find(',' + own + ',') != std::string::npos)
    return true;
  ask(
    fmt::format(
      "SET GLOBAL proxy_protocol_networks = CONCAT_WS(',', "
      "NULLIF(@@global.proxy_protocol_networks, ''), '{}')",
      own),
    [this](const auto& rows) {
      if (checking_ && rows)
        check();
      else if (checking_)
        fail("it refuses to set proxy_protocol_networks: " + last_error_, false);
    });
  return false;
}

/// There is one row for each master that the server follows.
void sql_checker::take_replication(const std::optional<std::vector<sql_row>>& rows) {
  if (!rows)
    return fail(
      "sql.user may not see its replication; use GRANT SLAVE MONITOR ON *.*: "
        + last_error_,
      false);
  facts_.is_slave = !rows->empty();
  facts_.trouble = "it has no master";
  if (facts_.is_slave)
    facts_.lag = duration{0};
  for (const auto& row : *rows)
    if (const auto id = number_of<std::uint32_t>(row, "Master_Server_Id").value_or(0))
      facts_.sources.push_back(id); // 0: it has not connected yet.
  for (const auto& row : *rows) {
    const auto seconds = number_of<std::int64_t>(row, "Seconds_Behind_Master");
    if (!seconds) {
      facts_.lag.reset();
      facts_.trouble = trouble_in(row);
      break;
    }
    facts_.lag = std::max(*facts_.lag, duration{std::chrono::seconds{*seconds}});
  }
  checking_ = false;
  all_.checked(server_, std::move(facts_));
}

// -- questions

void sql_checker::ask(std::string_view query, rows_callback done) {
  send(query, [done = std::move(done)](std::string_view x) { done(read_sql_rows(x)); });
}

void sql_checker::send(std::string_view query, answer_callback done) {
  if (!connection_ || questions_.size() >= questions_max)
    return done({});
  questions_.emplace_back(sql_query_payload(query), std::move(done));
  run_next();
}

void sql_checker::run_next() {
  if (busy_ || questions_.empty() || !connection_)
    return;
  busy_ = true;
  connection_->ask(
    questions_.front().first, sql_answer_kind::result,
    [this](const sql_answer& answer, const std::string& bytes) {
      busy_ = false;
      // Many logins may be ahead of a check, and each answer shows that the server works.
      deadline_ = all_.now() + all_.config().check_deadline;
      const auto done = std::move(questions_.front().second);
      questions_.pop_front();
      last_error_ = answer.outcome().failure.value_or(sql_error{}).text;
      done(bytes);
      run_next();
    });
}

// -- failures

void sql_checker::connection_lost(sql_connection& /*x*/, const sql_error& why) {
  fail(why.text, false); // Somebody may have ended this connection only.
}

void sql_checker::fail(const std::string& why, bool is_lost) {
  checking_ = busy_ = false;
  definitions_.clear();
  name_.cancel();
  for (const auto& x :
       {std::exchange(connection_, nullptr), std::exchange(connecting_, nullptr)})
    if (x)
      x->close();
  for (const auto& [_, done] : std::exchange(questions_, {}))
    done({});
  if (!closed_)
    all_.failed(server_, why, is_lost);
}

void sql_checker::close() {
  closed_ = true;
  fail({}, false);
}

} // namespace troupe::router
