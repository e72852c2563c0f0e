#include "router/sql/port/checker_io.hpp"

#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/queries.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr std::size_t queries_max = 10'000;

constexpr auto check_overdue = "it does not answer a check within sql.check_deadline";

} // namespace

checker::checker(boost::asio::io_context& context, servers& all, std::size_t server)
    : all_{all}, server_{server}, name_{context} {}

// -- checks

void checker::sweep(time_point now) {
  if (checking_ && now >= deadline_)
    return fail(check_overdue, true);
  update_claims();
  search_orphans(now);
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

void checker::look_up() {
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

void checker::connect() {
  connecting_ = all_.make_connection(server_, [](const server_connection&) {});
  all_.secure(*connecting_, all_.own_credentials());
  connecting_->connect(
    where_, all_.own_credentials(), time_point::max(),
    [this](const std::optional<sql_error>& why) {
      const auto connection = std::exchange(connecting_, nullptr);
      const auto& version = connection->greeting().version;
      if (why && !version.empty())
        if (auto failure = version_failure(connection->dialect(), version);
            !failure.empty())
          return refuse(std::move(failure));
      if (why && why->code == sql_unreachable)
        return fail(why->text, true);
      if (why)
        return fail("it refuses the login of sql.user: " + why->text, false);
      connection_ = connection;
      connection_->use(this);
      claims_.reconnected(connection_->greeting().connection);
      hidden_due_ = {};
      check();
      test_process_right();
    });
}

void checker::check() {
  ask(info_query(connection_->dialect()), [this](const auto& rows) {
    if (!checking_)
      return; // The check has failed meanwhile.
    if (rows && !rows->empty())
      take_info(*rows);
    else
      fail("it refuses a query of sql.user: " + last_error_, false);
  });
}

void checker::take_info(const std::vector<sql_row>& rows) {
  const auto& row = rows.front();
  const auto dialect = connection_->dialect();
  const auto is_mysql = dialect == sql_dialect::mysql;
  if (
    !is_mysql && all_.checks_hosts() && !all_.config().group.empty() && !admits_node(row))
    return;
  info_ = read_server_info(row, dialect, connection_->greeting().version);
  if (is_mysql)
    ask_mysql();
  else
    take_definitions(value_of(row, "definitions"));
  ask(replication_query(dialect), [this](const auto& slaves) {
    if (checking_)
      take_replication(slaves);
  });
}

void checker::ask_mysql() {
  send(mysql_definitions_query(), [this](std::string_view answer) {
    take_definitions(std::string{answer});
  });
  // Somebody may grant or revoke the right at any time.
  if (all_.now() < hidden_due_)
    return;
  hidden_due_ = all_.now() + all_.config().accounts_interval;
  ask(mysql_hidden_query(0), [this](const auto& rows) {
    // What it finds does not matter, because this connection has the claims.
    hides_sessions_ = !rows || rows->empty() || value_of(rows->front(), "thread").empty();
  });
}

void checker::take_definitions(const std::string& x) {
  if (std::exchange(definitions_, x) != x)
    all_.known_tables().forget();
}

/// Whether the server believes this node where its clients come from. If not, tells it to,
/// and checks again. A server forgets that when it restarts.
bool checker::admits_node(const sql_row& info) {
  auto failure = boost::system::error_code{};
  const auto seen = boost::asio::ip::make_address(value_of(info, "own_host"), failure);
  const auto own = failure ? connection_->own_address() : seen.to_string();
  auto proxies = value_of(info, "proxies");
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

void checker::take_replication(const std::optional<std::vector<sql_row>>& rows) {
  if (!rows)
    return fail(
      fmt::format(
        "sql.user may not see its replication; use GRANT {} ON *.*: {}",
        replication_right(info_.dialect), last_error_),
      false);
  read_replication(*rows, info_);
  checking_ = false;
  all_.checked(server_, std::move(info_));
}

/// The server is one that troupe cannot use.
void checker::refuse(std::string why) {
  checking_ = false;
  all_.checked(server_, {.unsupported = std::move(why)});
}

// -- the sessions of this node, and of nodes that are gone

// Without the privilege, SHOW PROCESSLIST omits other accounts, but this query fails. A connection
// keeps the global privileges that it had at its login.
void checker::test_process_right() {
  ask(
    "SELECT COUNT(*) FROM information_schema.INNODB_BUFFER_POOL_STATS",
    [this](const auto& rows) {
      if (rows)
        lacks_process_ = has_told_lack_ = false;
      else if (last_error_.find("PROCESS") != std::string::npos)
        lacks_process_ = true;
    });
}

bool checker::take_lack_of_process() {
  return lacks_process_ && !std::exchange(has_told_lack_, true);
}

void checker::session_opened(server_thread x) {
  claims_.opened(x);
  update_claims();
}

void checker::update_claims() {
  if (!connection_ || is_claiming_)
    return;
  const auto query = claims_.query(all_.now());
  if (query.empty())
    return;
  is_claiming_ = true;
  ask(query, [this](const auto& rows) {
    is_claiming_ = false;
    if (const auto former = claims_.answered(rows, all_.now()))
      send(fmt::format("KILL CONNECTION {}", *former), [](std::string_view) {});
    update_claims();
  });
}

void checker::search_orphans(time_point now) {
  if (!connection_ || now < search_due_)
    return;
  search_due_ = time_point::max();
  ask(orphan_search::list_query, [this](const auto& list) {
    const auto query = orphans_.listed(
      list.value_or(std::vector<sql_row>{}), all_.config().user,
      all_.config().check_deadline);
    if (query.empty())
      return end_search({});
    ask(query, [this](const auto& holders) {
      end_search(orphans_.answered(holders.value_or(std::vector<sql_row>{}), all_.now()));
    });
  });
}

void checker::end_search(const std::vector<orphan>& found) {
  search_due_ = all_.now() + orphan_search_interval;
  for (const auto& x : found)
    ask(fmt::format("KILL CONNECTION {}", x.session), [this, x](const auto& answer) {
      all_.orphan_killed(server_, x, answer.has_value(), last_error_);
    });
}

// -- queries

void checker::ask(std::string_view query, rows_callback done) {
  send(query, [done = std::move(done)](std::string_view x) { done(read_sql_rows(x)); });
}

void checker::send(std::string_view query, answer_callback done) {
  if (!connection_ || waiting_.size() >= queries_max)
    return done({});
  waiting_.emplace_back(query_payload(query), std::move(done));
  run_next();
}

void checker::run_next() {
  if (busy_ || waiting_.empty() || !connection_)
    return;
  busy_ = true;
  connection_->ask(
    waiting_.front().first, answer_kind::result,
    [this](const sql_answer& answer, const std::string& bytes) {
      busy_ = false;
      // Many logins may be ahead of a check, and each answer shows that the server works.
      deadline_ = all_.now() + all_.config().check_deadline;
      const auto done = std::move(waiting_.front().second);
      waiting_.pop_front();
      last_error_ = answer.outcome().failure.value_or(sql_error{}).text;
      done(bytes);
      run_next();
    });
}

// -- failures

void checker::connection_lost(server_connection& /*x*/, const sql_error& why) {
  fail(why.text, false); // Somebody may have ended this connection only.
}

void checker::fail(const std::string& why, bool is_lost) {
  checking_ = busy_ = false;
  definitions_.clear();
  last_error_.clear();
  orphans_ = {}; // The server may restart, and reuse its ids.
  name_.cancel();
  for (const auto& x :
       {std::exchange(connection_, nullptr), std::exchange(connecting_, nullptr)})
    if (x)
      x->close();
  for (const auto& [_, done] : std::exchange(waiting_, {}))
    done({});
  if (closed_)
    return;
  next_ = std::min(next_, claims_.reconnect_by(all_.now()));
  all_.failed(server_, why, is_lost);
}

void checker::close() {
  closed_ = true;
  fail({}, false);
}

} // namespace troupe::sql
