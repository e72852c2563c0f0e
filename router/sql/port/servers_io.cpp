#include "router/sql/port/servers_io.hpp"

#include "router/sql/port/checker_io.hpp"
#include "router/sql/port/errors.hpp"
#include "router/sql/protocol/failures.hpp"
#include "router/sql/protocol/packet.hpp"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include <boost/asio/post.hpp>

namespace troupe::sql {

namespace {

constexpr auto proxy_refused = std::uint16_t{1130};

bool serves(server_health x) {
  return x == server_health::master || x == server_health::slave;
}

metric_labels labels_of(const actors::address& server, const char* kind = nullptr) {
  auto result = metric_labels{{"server", to_string(server)}};
  if (kind != nullptr)
    result.emplace("kind", kind);
  return result;
}

histogram& statement_seconds(
  metrics_registry& registry, const actors::address& server, const char* kind) {
  return registry.make_histogram(
    "troupe_router_sql_statement_seconds",
    "Time from a statement to the end of its answer, for each server.",
    labels_of(server, kind));
}

} // namespace

server_metrics::server_metrics(metrics_registry& registry, const actors::address& server)
    : name{to_string(server)}, read_seconds{statement_seconds(registry, server, "read")},
      write_seconds{statement_seconds(registry, server, "write")},
      failures{registry.make_counter(
        "troupe_router_sql_server_failures_total",
        "Statements during which the connection to the server was lost.",
        labels_of(server))},
      lag_seconds{registry.make_gauge(
        "troupe_router_sql_lag_seconds", "How far a slave is behind its master.",
        labels_of(server))},
      serves{registry.make_gauge(
        "troupe_router_sql_server_serves",
        "1 for the master and for slaves that answer reads, otherwise 0.",
        labels_of(server))} {}

counter& make_refusals(metrics_registry& registry) {
  return registry.make_counter(
    "troupe_router_sql_refusals_total",
    "Statements that the port has answered with an error of its own, as without a master.");
}

servers::servers(
  boost::asio::io_context& context, const actors::node_clock& clock,
  metrics_registry& metrics, const sql::config& config, std::string_view password,
  std::shared_ptr<const server_tls> tls, logger log)
    : context_{context}, clock_{clock}, registry_{metrics}, config_{config},
      log_{std::move(log)}, poller_{context}, own_{config.user, {}, 0, own_charset},
      group_{0, config.lag_max}, tls_{std::move(tls)},
      newest_{context, [this](auto done) { send_newest(std::move(done)); }},
      new_defaults_{context, [this](auto done) { send_defaults(std::move(done)); }} {
  own_.set_password(password);
  for (const auto& x : config.servers)
    static_cast<void>(number_of(x));
}

servers::~servers() = default;

/// The number of a server, which may be new.
std::size_t servers::number_of(const actors::address& x) {
  const auto found = std::ranges::find(addresses_, x);
  const auto result = static_cast<std::size_t>(found - addresses_.begin());
  if (found != addresses_.end())
    return result;
  addresses_.push_back(x);
  pools_.emplace_back(config_.connections_max);
  metrics_.emplace_back(registry_, x);
  checkers_.push_back(std::make_unique<checker>(context_, *this, result));
  used_.push_back(0);
  group_.add();
  return result;
}

void servers::follow(const published_roles& x) {
  const auto numbers_of = [this](const std::vector<actors::address>& all) {
    auto result = std::vector<std::size_t>{};
    for (const auto& each : all)
      result.push_back(number_of(each));
    return result;
  };
  group_checks_hosts_ = x.checks_hosts;
  auto decision = sql::decision{
    .epoch = x.epoch,
    .readers = numbers_of(x.readers),
    .members = numbers_of(x.servers),
    .failure = x.failure};
  if (x.master)
    decision.master = number_of(*x.master);
  const auto before = group_.roles();
  const auto states_before = states();
  const auto was_switching = group_.is_switching();
  group_.follow(std::move(decision), now());
  if (was_switching && !group_.failure().empty())
    log_.error("no database server may become the master", "why", group_.failure());
  roles_changed(before, states_before);
  for (const auto& checker : checkers_)
    checker->hurry();
}

// -- connections for clients

void servers::seek(std::shared_ptr<connection_waiter> who) {
  if (!serve(who))
    enqueue(std::move(who));
}

std::optional<std::size_t>
servers::reader_for(const position& own, const server_connection* present) {
  // A new connection comes from a slave that has one, if possible.
  std::ranges::transform(pools_, used_.begin(), [present](const sql::pool& x) {
    return present == nullptr && x.is_full() ? std::numeric_limits<std::size_t>::max()
                                             : x.used();
  });
  return group_.reader_for(
    own, used_, present != nullptr ? std::optional{present->server()} : std::nullopt);
}

std::optional<std::size_t> servers::server_for(const connection_needs& x) {
  const auto reader = x.of_master ? std::nullopt : reader_for(x.own, nullptr);
  return reader ? reader : group_.roles().master;
}

/// Returns false if the client has to wait.
bool servers::serve(const std::shared_ptr<connection_waiter>& who) {
  const auto& needs = who->needs();
  const auto server = server_for(needs);
  if (!server || pools_[*server].is_full())
    return false;
  using enum sql::pool::advice;
  const auto advice
    = pools_[*server].choose(needs.credentials.text(), needs.has_database);
  if (advice.what == open) {
    // The client waits for one of the connections that there are.
    auto* account = poller_.account();
    if (pools_[*server].size() > 0 && account != nullptr && !account->admits_server())
      return false;
    connect(*server, who);
    return true;
  }
  const auto connection = connections_.at(advice.connection);
  const auto replaces = advice.what == replace;
  auto* former = connection->user();
  busy(*connection);
  if (former == nullptr || !former->must_save(*connection)) {
    hand_over(connection, replaces, who);
    return true;
  }
  former->save(*connection, [this, connection, replaces, who](bool is_free) {
    if (is_free && !who->has_left())
      hand_over(connection, replaces, who);
    else if (is_free)
      idle(*connection);
    else if (!who->has_left() && !closed_)
      seek(who);
  });
  return true;
}

void servers::hand_over(
  const std::shared_ptr<server_connection>& x, bool replaces,
  const std::shared_ptr<connection_waiter>& who) {
  auto* former = x->user();
  x->use(nullptr);
  x->state.session = 0;
  if (former != nullptr)
    former->connection_taken(*x);
  if (!replaces && !x->state.is_spoiled)
    return who->found(x);
  x->close();
  connect(x->server(), who);
}

void servers::secure(server_connection& x, const sql::credentials& credentials) const {
  const auto is_required = config_.server_tls == sql_switch::on;
  if (
    is_required
    || (config_.server_tls == sql_switch::automatic && credentials.is_encrypted))
    x.secure(tls_, addresses_[x.server()].host, is_required);
}

bool servers::checks_hosts() const {
  return config_.check_hosts == sql_switch::automatic
           ? group_checks_hosts_
           : config_.check_hosts == sql_switch::on;
}

bool servers::is_master_busy() const { return !has_room(true); }

std::vector<std::uint32_t> servers::threads_at(std::string_view server) const {
  auto result = std::vector<std::uint32_t>{};
  for (const auto& [_, x] : connections_)
    if (metrics_[x->server()].name == server)
      result.push_back(x->greeting().connection);
  return result;
}

std::shared_ptr<server_connection>
servers::make_connection(std::size_t server, server_connection::closed_callback closed) {
  return std::make_shared<server_connection>(
    context_, poller_, server, ++last_number_, std::move(closed));
}

void servers::connect(std::size_t server, const std::shared_ptr<connection_waiter>& who) {
  const auto connection = make_connection(server, [this](server_connection& x) {
    pools_[x.server()].remove(x.number());
    checkers_[x.server()]->session_closed(x.greeting().connection);
    connections_.erase(x.number());
    serve_waiting_soon();
  });
  const auto& credentials = who->needs().credentials;
  connections_.emplace(connection->number(), connection);
  pools_[server].add(connection->number(), credentials.text());
  secure(*connection, credentials);
  connection->connect(
    checkers_[server]->where(), credentials, now() + config_.connect_deadline,
    [this, connection, who](const std::optional<sql_error>& why) {
      connection->rights_since = now();
      if (!why)
        checkers_[connection->server()]->session_opened(
          connection->greeting().connection);
      if (why)
        connect_failed(connection->server(), who, *why);
      else if (who->has_left())
        idle(*connection);
      else
        who->found(connection);
    });
}

// The client does not notice when another server, or the same one later, is as good.
void servers::connect_failed(
  std::size_t server, const std::shared_ptr<connection_waiter>& who,
  const sql_error& why) {
  if (closed_)
    return;
  if (why.code == sql_unreachable)
    failed(server, why.text, false);
  const auto lacks_proxy
    = why.code == proxy_refused && why.text.starts_with("Proxy header");
  if (
    why.code == sql_unreachable || is_server_full(why)
    || (lacks_proxy && !config_.group.empty()))
    later_.push_back(who);
  else if (lacks_proxy && !who->has_left())
    who->not_found(
      {why.code, why.state,
       why.text
         + ". Add this address to proxy_protocol_networks of the servers, or switch "
           "sql.check_hosts off"});
  else if (!who->has_left())
    who->not_found(why);
}

void servers::kill(
  const server_connection& target, const sql::credentials& credentials,
  bool with_connection, const std::function<bool()>& is_needed) {
  const auto server = target.server();
  const auto thread = std::to_string(target.greeting().connection);
  log_in_once(
    server, credentials, (with_connection ? "KILL CONNECTION " : "KILL QUERY ") + thread,
    [this, server, thread, is_needed](const auto&, const sql_error& why) {
      if (why.code == 0 || why.code == unknown_thread || (is_needed && !is_needed()))
        return;
      // A server without free connections refuses each of them.
      if (now() < next_kill_warning_)
        return;
      next_kill_warning_ = now() + std::chrono::seconds{1};
      log_.warn(
        "KILL failed at a database server; the statement may still run", "server",
        metrics_[server].name, "thread", thread, "why", why.text);
    },
    is_needed);
}

void servers::orphan_killed(
  std::size_t server, const orphan& x, bool has_succeeded, const std::string& why) {
  if (has_succeeded)
    return log_.info(
      "ended a session of a silent node at a database server", "server",
      metrics_[server].name, "thread", x.session, "node", x.node);
  // Another node may have been faster.
  if (why.empty() || why.starts_with("Unknown thread") || now() < next_kill_warning_)
    return;
  next_kill_warning_ = now() + std::chrono::seconds{1};
  log_.warn(
    "a session of a silent node keeps its locks; KILL it, and grant sql.user the right to do so",
    "server", metrics_[server].name, "thread", x.session, "node", x.node, "why", why);
}

void servers::abandon(server_connection& x, std::shared_ptr<const void> token) {
  x.idle_since = {}; // Otherwise `sweep` would take it for unused.
  x.close_after_answer(std::move(token));
  x.end_by(now() + std::chrono::minutes{1}, "the statement does not end");
  kill(x, x.credentials(), false);
}

void servers::log_in_once(
  std::size_t server, const sql::credentials& credentials, const std::string& query,
  std::function<void(const std::optional<std::vector<sql_row>>&, const sql_error&)> done,
  std::function<bool()> is_needed) {
  const auto finish
    = [this, done = std::move(done)](const auto& rows, const sql_error& why) {
        if (!closed_)
          done(rows, why);
      };
  // A connection closes before it reports a failed login, and reports no later loss.
  const auto awaits_answer = std::make_shared<bool>(false);
  const auto connection
    = make_connection(server, [this, awaits_answer, finish](const server_connection& x) {
        connections_.erase(x.number());
        if (*awaits_answer)
          finish(std::nullopt, {sql_unreachable, "08S01", "it does not answer"});
      });
  connections_.emplace(connection->number(), connection);
  secure(*connection, credentials);
  connection->connect(
    checkers_[server]->where(), credentials, now() + config_.connect_deadline,
    [this, connection, awaits_answer, finish, query,
     is_needed = std::move(is_needed)](const std::optional<sql_error>& why) {
      if (why)
        return finish(std::nullopt, *why);
      *awaits_answer = true;
      if (is_needed && !is_needed())
        return connection->close();
      connection->end_by(now() + config_.connect_deadline, "it does not answer");
      connection->ask(
        query_payload(query), answer_kind::result,
        [connection, awaits_answer,
         finish](const sql_answer& answer, const std::string& bytes) {
          *awaits_answer = false;
          connection->close();
          finish(read_sql_rows(bytes), answer.outcome().failure.value_or(sql_error{}));
        });
    });
}

void servers::idle(server_connection& x, bool is_precious) {
  x.idle_since = now();
  pools_[x.server()].idle(
    x.number(), x.user() != nullptr, !x.state.database.empty(), is_precious);
  serve_waiting_soon();
}

// A routine or a trigger may have taken a lock, and prepared statements count against a limit.
void servers::clean(const std::shared_ptr<server_connection>& x) {
  x->use(nullptr);
  x->state.session = 0; // The next session of the same client has the same number.
  const auto needs_reset = x->state.is_dirty || !x->state.statements.empty();
  if (
    x->state.is_spoiled || x->state.transaction != 0
    || (needs_reset && defaults_.has_init_connect))
    return x->close();
  if (!needs_reset)
    return idle(*x);
  busy(*x);
  x->idle_since = now();
  x->ask(
    command_payload(command::reset), answer_kind::result,
    [this, x](const sql_answer& answer, const std::string&) {
      if (answer.outcome().failure)
        return x->close();
      x->state.reset();
      idle(*x);
    });
}

// -- clients that wait

void servers::enqueue(std::shared_ptr<connection_waiter> who) {
  auto& queue = who->needs().of_master ? wait_for_master_ : wait_for_slave_;
  queue.push_back(std::move(who));
}

// Later, because the caller is in the middle of a command.
void servers::serve_waiting_soon() {
  const auto nobody_waits = wait_for_master_.empty() && wait_for_slave_.empty();
  if (nobody_waits || std::exchange(will_serve_, true))
    return;
  boost::asio::post(context_, [this] {
    will_serve_ = false;
    serve_waiting(true, false);
    serve_waiting(false, false);
  });
}

/// Whether the first client that waits can probably get a connection.
bool servers::has_room(bool for_master) const {
  const auto& roles = group_.roles();
  if (for_master || roles.readers.empty())
    return roles.master && !pools_[*roles.master].is_full();
  return std::ranges::any_of(
    roles.readers, [this](std::size_t i) { return !pools_[i].is_full(); });
}

/// Serves clients in their order while there is room. There may be thousands, so only
/// `sweep` looks at `all`: at those whose time is over, and reads that need the master.
void servers::serve_waiting(bool for_master, bool all) {
  const auto at = now();
  auto& queue = for_master ? wait_for_master_ : wait_for_slave_;
  for (auto left = queue.size(); left > 0 && !queue.empty(); --left) {
    if (!all && !has_room(for_master))
      return;
    auto who = std::move(queue.front());
    queue.pop_front();
    if (who->has_left())
      continue;
    if (at >= who->needs().deadline)
      who->not_found(explain(who->needs()));
    else
      seek(std::move(who));
  }
}

sql_error servers::explain(const connection_needs& x) {
  if (const auto server = server_for(x))
    return {
      1040, "08004",
      "All connections to " + metrics_[*server].name
        + " are busy. Raise sql.connections_max, or max_connections of the server"};
  auto why = std::string{x.of_master ? "No server accepts writes" : "No server answers"};
  if (!group_.failure().empty())
    why += ". " + std::string{group_.failure()};
  for (std::size_t i = 0; i < metrics_.size(); ++i) {
    const auto& row = group_.row(i);
    if (!group_.is_member(i))
      continue;
    why += (i == 0 ? ": " : "; ") + metrics_[i].name + " is "
           + std::string{to_string(row.state)};
    if (!row.remedy.empty())
      why += " (" + row.remedy + ")";
  }
  return {1105, "08S01", why};
}

// -- checks

void servers::ask(const std::string& query, const rows_callback& done) {
  if (const auto server = group_.roles().any_server())
    return checkers_[*server]->ask(query, done);
  done(std::nullopt);
}

// The query may wait for the lock of a table. On the checker's connection, that would make the
// server look dead.
bool servers::look_up(const table_name& table, std::function<void()> done) {
  const auto server = group_.roles().any_server();
  if (!server || std::exchange(looks_up_, true))
    return false;
  log_in_once(
    *server, own_, sql::known_tables::query_for(table),
    [this, table, done = std::move(done)](const auto& rows, const sql_error&) {
      looks_up_ = false;
      known_tables_.learn(config_.user, table, rows, is_mysql());
      done();
    });
  return true;
}

std::string servers::last_error() const {
  const auto server = group_.roles().any_server();
  return server ? checkers_[*server]->last_error() : std::string{};
}

void servers::ask_for_account(const std::string& query, const rows_callback& done) {
  ask(query, [this, done](const auto& rows) {
    auto why = rows ? std::string{} : last_error();
    if (!why.empty() && account_failure_.empty())
      log_.warn("a database server refuses the query for accounts", "why", why);
    account_failure_ = std::move(why);
    done(rows);
  });
}

void servers::ask_at(
  std::size_t server, std::string_view query, const rows_callback& done) {
  checkers_[server]->ask(query, done);
}

std::vector<std::string> servers::warnings_of(std::size_t server) const {
  auto result = std::vector<std::string>{};
  if (group_.row(server).state != server_health::master)
    return result;
  if (!account_failure_.empty())
    result.push_back("the last query for an account has failed: " + account_failure_);
  if (!checks_hosts())
    result.emplace_back(
      "the hosts of accounts are not checked, so each account that may come from a node is "
      "open to all clients; set sql.check_hosts = \"on\"");
  if (checkers_[server]->hides_sessions())
    result.emplace_back(
      "sql.user cannot see the variables and locks of sessions, so clients that have used "
      "tables do not share connections; set performance_schema=ON, and GRANT SELECT ON "
      "performance_schema.*");
  return result;
}

/// `done` gets the answer; nothing if there is none, or another server is the master by then.
template <class Done>
void servers::ask_master(std::string_view query, Done done) {
  const auto master = group_.roles().master;
  if (!master)
    return done({});
  checkers_[*master]->send(
    query, [this, master, done = std::move(done)](std::string_view answer) {
      done(group_.roles().master == master ? answer : std::string_view{});
    });
}

void servers::send_newest(master_query<position>::callback done) {
  ask_master(
    is_mysql() ? master_position::mysql_query : master_position::query,
    [this, done = std::move(done)](std::string_view answer) {
      done(position_.read(answer, now()));
    });
}

void servers::send_defaults(master_query<sql::defaults>::callback done) {
  ask_master(
    defaults_query(group_.dialect()),
    [this, done = std::move(done)](std::string_view answer) {
      const auto rows = read_sql_rows(answer);
      if (!rows || rows->empty())
        return done(nullptr);
      const auto* row = &rows->front();
      if (const auto read_only = value_of(*row, "ro");
          read_only != "0" && read_only != "OFF")
        return done(nullptr);
      const auto has_mode = [modes = value_of(*row, "modes")](const char* x) {
        return modes.find(x) != std::string::npos;
      };
      defaults_ = {
        static_cast<std::uint16_t>(
          (value_of(*row, "commits") == "1" ? status_autocommit : 0)
          | (has_mode("NO_BACKSLASH_ESCAPES") ? status_no_escapes : 0)
          | (has_mode("ANSI_QUOTES") && !is_mysql() ? status_ansi_quotes : 0)),
        {value_of(*row, "variables"), value_of(*row, "db") == "1",
         value_of(*row, "state") == "1", "OFF", value_of(*row, "gtids")},
        !value_of(*row, "init").empty()};
      done(&defaults_);
    });
}

/// Ends what clients have at a former master: their transactions, locks and variables.
/// It may never answer the writes in progress, because no slave acknowledges them.
void servers::dismiss_clients(std::size_t former_master) {
  const auto why = std::string{"another server is the master now"};
  const auto& pool = pools_[former_master];
  for (const auto& [number, x] : std::unordered_map{connections_}) {
    if (x->server() != former_master || x->user() == nullptr || !pool.is_busy(number))
      continue;
    if (x->answer().ended())
      x->fail(why);
    else
      x->end_by(now() + config_.check_deadline, why);
  }
}

void servers::master_refuses(std::size_t server) {
  if (group_.roles().master != server)
    return;
  failed(server, "it has become read-only", false);
  checkers_[server]->hurry();
}

void servers::checked(std::size_t server, server_info info) {
  if (checkers_[server]->take_lack_of_process())
    log_.warn(
      "sql.user lacks the privilege PROCESS, so the sessions of a node that loses power keep their "
      "locks; grant it PROCESS and CONNECTION ADMIN, and restart the nodes",
      "server", metrics_[server].name);
  const auto before = group_.roles();
  const auto states_before = states();
  group_.checked(server, std::move(info), now());
  roles_changed(before, states_before);
}

void servers::failed(std::size_t server, const std::string& why, bool is_lost) {
  if (closed_)
    return;
  const auto before = group_.roles();
  const auto states_before = states();
  // A new server has no account for the checks until the supervisor has prepared it.
  const auto is_expected = !is_lost && group_.is_set_aside(server);
  group_.failed(
    server, is_expected ? "it is not ready yet; see 'sql status'" : why, now());
  roles_changed(before, states_before);
  if (!is_lost)
    return;
  for (const auto& [_, x] : std::unordered_map{connections_})
    if (x->server() == server)
      x->fail(why);
}

std::vector<server_health> servers::states() const {
  auto result = std::vector<server_health>{};
  for (std::size_t i = 0; i < metrics_.size(); ++i)
    result.push_back(group_.row(i).state);
  return result;
}

void servers::roles_changed(
  const sql::roles& before, const std::vector<server_health>& states) {
  const auto& roles = group_.roles();
  for (std::size_t i = 0; i < states.size(); ++i) {
    const auto& row = group_.row(i);
    metrics_[i].serves.set(serves(row.state) ? 1 : 0);
    metrics_[i].lag_seconds.set(to_seconds(row.lag.value_or(duration{0})));
    if (row.state == states[i])
      continue;
    if (serves(row.state))
      log_.info(
        "a database server is used", "server", metrics_[i].name, "as",
        to_string(row.state));
    else if (group_.is_switching() || group_.is_set_aside(i)) // The supervisor knows.
      log_.info(
        "a database server is not used", "server", metrics_[i].name, "state",
        to_string(row.state), "why", row.remedy);
    else
      log_.warn(
        "a database server is not used", "server", metrics_[i].name, "state",
        to_string(row.state), "why", row.remedy);
  }
  if (before.master && !roles.master && group_.is_switching())
    log_.info("statements wait while another database server becomes the master");
  else if (before.master && !roles.master)
    log_.error("no database server accepts writes; statements wait for a new master");
  if (!before.readers.empty() && roles.readers.empty() && roles.master && size() > 1)
    log_.error("no slave answers reads any more; the master has to answer all");
  if (roles.master && last_master_ != roles.master)
    if (const auto former = std::exchange(last_master_, roles.master))
      dismiss_clients(*former);
  if (roles != before)
    serve_waiting_soon();
}

void servers::sweep() {
  const auto at = now();
  for (std::size_t i = 0; i < checkers_.size(); ++i)
    if (group_.is_member(i))
      checkers_[i]->sweep(at);
  for (const auto& [_, x] : std::unordered_map{connections_}) {
    x->check(at);
    if (
      x->user() == nullptr && x->idle_since != time_point{}
      && at - x->idle_since >= config_.kept_max)
      x->close();
  }
  for (auto& who : std::exchange(later_, {}))
    enqueue(std::move(who));
  serve_waiting(true, true);
  serve_waiting(false, true);
  passwords_.sweep();
  for (const auto& x : std::exchange(at_sweep_, {}))
    x();
}

void servers::close() {
  closed_ = true;
  wait_for_master_.clear();
  wait_for_slave_.clear();
  later_.clear();
  passwords_.close();
  for (const auto& x : checkers_)
    x->close();
  for (const auto& [_, x] : std::unordered_map{connections_})
    x->close();
  poller_.close();
}

} // namespace troupe::sql
