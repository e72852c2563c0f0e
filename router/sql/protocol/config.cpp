#include "router/sql/protocol/config.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::sql {

using namespace std::chrono_literals;

namespace {

std::vector<config_key> keys_of_group() {
  using c = config;
  constexpr auto key = config_section<c>{"sql"};
  return {
    key(
      "listen", &c::listen,
      "Address and port on which MySQL clients connect, for example \"127.0.0.1:3306\". "
      "Empty opens none."),
    key(
      "servers", &c::servers,
      "The MariaDB or MySQL servers behind the port: a master and its slaves, for example "
      "[\"10.0.0.1:3306\", \"10.0.0.2:3306\"]. troupe finds out which one is the master."),
    key(
      "group", &c::group,
      "The supervised group of servers behind the port, instead of sql.servers. The port then "
      "follows what the group's supervisor decides. \"*\" serves all groups."),
    key(
      "user", &c::user,
      "The account with which troupe checks the servers and reads their accounts. "
      "docs/sql/port.md has the statements that create it."),
    key(
      "password_file", &c::password_file,
      "A file whose first line is the password of sql.user. Empty: it has none."),
    key(
      "require_tls", &c::require_tls,
      "Refuses clients without TLS if there are certificates (tls.certificates)."),
    key(
      "clients_max", &c::clients_max, {1, 1'000'000},
      "Largest number of clients. Further ones receive an error."),
    key(
      "connections_max", &c::connections_max, {1, 100'000},
      "Largest number of connections to each server, besides the one for checks. Together "
      "with other nodes and programs, stay below max_connections of the servers."),
    key(
      "connect_deadline", &c::connect_deadline, {10ms, 1min},
      "Time limit for connecting to a server, its login included."),
    key(
      "wait_max", &c::wait_max, {10ms, 10min},
      "How long a statement waits for a master, or for a free connection. Longer hides "
      "longer failovers from clients; shorter tells them sooner."),
    key(
      "own_writes_wait", &c::own_writes_wait, {1ms, 10s},
      "How long a read waits until a slave has the writes that it must see. Then the master "
      "answers it. Longer takes more load from the master; shorter answers sooner.")};
}

std::vector<config_key> keys_of_rules() {
  using c = config;
  constexpr auto key = config_section<c>{"sql"};
  const auto switches
    = std::vector{sql_switch::automatic, sql_switch::on, sql_switch::off};
  return {
    key.choice(
      "reads", &c::reads, {read_freshness::all, read_freshness::own, read_freshness::any},
      "The writes that a read sees: all that are acknowledged, those of its own connection, "
      "or any that a slave has. Weaker levels save a question to the master, and need no "
      "master. A session or a statement can choose another level."),
    key.choice(
      "check_hosts", &c::check_hosts, switches,
      "Checks the host of an account against the client's address. MariaDB servers in "
      "sql.servers need the node in proxy_protocol_networks. Before MySQL, the node checks it, "
      "and the host must include the nodes, too. "
      "auto: as the supervised group was made; off for sql.servers."),
    key.choice(
      "server_tls", &c::server_tls, switches,
      "TLS between the node and the servers. on: always, and a server without TLS is not "
      "used. auto: for clients that use TLS themselves, if the server offers it."),
    key(
      "server_ca", &c::server_ca,
      "A PEM file with the authorities of the servers' certificates. A certificate must then "
      "be for the server's host. Empty: any certificate is accepted.")};
}

std::vector<config_key> keys_of_traffic() {
  using c = config;
  constexpr auto key = config_section<c>{"sql"};
  return {
    key(
      "lag_max", &c::lag_max, {1s, 24h},
      "A slave that is further behind answers no reads, until it has made up for half of "
      "this. Shorter shows clients newer data; longer keeps more slaves in use."),
    key(
      "check_interval", &c::check_interval, {100ms, 1min},
      "Time between two checks of a server. Shorter notices a new master sooner."),
    key(
      "check_deadline", &c::check_deadline, {100ms, 1min},
      "A server that does not answer a check for this long is down, and its connections are "
      "closed. Shorter finds failures sooner; longer tolerates busier servers."),
    key(
      "accounts_interval", &c::accounts_interval, {100ms, 1h},
      "How long the node remembers the rights and the stored password of an account, and how "
      "long a connection to a server can keep a right on a database that was revoked. Longer "
      "saves queries."),
    key(
      "client_deadline", &c::client_deadline, {100ms, 24h},
      "Time limit for a client's login, and for each pause within a command or while it reads "
      "a result. A session can extend it by net_write_timeout and net_read_timeout."),
    key(
      "idle_max", &c::idle_max, {1s, 365 * 24h},
      "Closes the connection of a client that has sent nothing for this long."),
    key(
      "kept_max", &c::kept_max, {100ms, 24h},
      "Closes a connection to a server that no client has for this long. Longer saves "
      "logins; must be below wait_timeout of the servers."),
    key(
      "statement_buffer", &c::statement_buffer, {kib(64), mib(8)},
      "A longer statement goes to the master while it arrives, and cannot be repeated. "
      "Larger repeats more statements and takes more memory."),
    key(
      "answer_buffer", &c::answer_buffer, {kib(1), mib(8)},
      "So much of a slave's answer is kept until it goes to the client. If the slave fails "
      "before that, another server answers without an error. Larger repeats more reads and "
      "takes more memory.")};
}

std::vector<config_key> keys_of_slots() {
  using c = config;
  constexpr auto key = config_section<c>{"sql"};
  return {
    key.choice(
      "transactions", &c::transactions,
      {sql::transactions::one, sql::transactions::several},
      "one: a transaction may write to the slots and databases of one group, so it "
      "is always atomic. several: it may write to more, and commits group by group."),
    key(
      "merge_max", &c::merge_max, {kib(64), mib(64)},
      "A SELECT without the key is refused if the rows that have to be sorted or grouped take "
      "more than this. Larger answers more of them and takes more memory.")};
}

} // namespace

const std::vector<config_key>& config::keys() {
  static const auto result = [] {
    auto all = keys_of_group();
    std::ranges::move(keys_of_rules(), std::back_inserter(all));
    std::ranges::move(keys_of_traffic(), std::back_inserter(all));
    std::ranges::move(keys_of_slots(), std::back_inserter(all));
    return all;
  }();
  return result;
}

error config::validate() const {
  if (auto wrong = check_ranges(keys(), *this))
    return wrong;
  if (is_on() && servers.empty() && group.empty())
    return fail(
      ec::invalid_config,
      "sql.listen needs the servers behind the port: set sql.servers, or sql.group");
  if (!server_ca.empty() && server_tls != sql_switch::on)
    return fail(
      ec::invalid_config,
      "sql.server_ca protects nothing while connections can do without TLS: set "
      "sql.server_tls to \"on\"");
  if (!servers.empty() && !group.empty())
    return fail(
      ec::invalid_config,
      "sql.servers and sql.group exclude each other; a group knows its own servers");
  return {};
}

} // namespace troupe::sql
