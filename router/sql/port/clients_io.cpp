#include "router/sql/port/clients_io.hpp"

#include "router/sql/protocol/command.hpp"

#include <chrono>
#include <utility>

namespace troupe::router {

namespace {

constexpr std::size_t accounts_max = 10'000;

std::string address_of(const boost::asio::ip::tcp::socket& socket) {
  auto failure = boost::system::error_code{};
  const auto peer = socket.remote_endpoint(failure);
  return failure ? std::string{} : peer.address().to_string();
}

/// Ends what a connection executes, by another connection of the same user, if it is still
/// needed when that one is ready.
void end_statement(
  sql_servers& servers, const sql_connection& x, const std::string& verb,
  std::function<bool()> is_needed) {
  const auto statement = std::string{static_cast<char>(sql_command::query)} + verb
                         + std::to_string(x.greeting().connection);
  servers.connect_once(
    x.server(), x.credentials(),
    [statement, is_needed = std::move(is_needed)](
      const std::shared_ptr<sql_connection>& connection) {
      if (connection && !is_needed())
        connection->close();
      else if (connection)
        connection->ask(
          statement, sql_answer_kind::result,
          [connection](const sql_answer&, const std::string&) { connection->close(); });
    });
}

} // namespace

void sql_clients::serve(boost::asio::ip::tcp::socket socket, std::size_t /*listener*/) {
  do
    ++last_number_;
  while (last_number_ == 0 || all_.contains(last_number_));
  const auto client
    = std::make_shared<sql_client>(*this, last_number_, address_of(socket));
  if (all_.size() >= servers_.config().clients_max)
    return client->refuse(
      std::move(socket),
      {1040, "08004", "Too many connections to troupe; raise sql.clients_max"});
  all_.emplace(last_number_, client);
  metrics_.clients.set(static_cast<double>(all_.size()));
  client->start(std::move(socket));
}

void sql_clients::refuse(boost::asio::ip::tcp::socket socket) {
  std::make_shared<sql_client>(*this, 0, address_of(socket))
    ->refuse(
      std::move(socket),
      {1040, "08004",
       "Too many connections to troupe; raise the node's limit of file descriptors"});
}

void sql_clients::find_account(
  const std::string& user, bool must_be_new, account_callback done) {
  const auto found = accounts_.find(user);
  const auto is_fresh
    = found != accounts_.end()
      && servers_.now() - found->second.read_at < servers_.config().accounts_interval;
  if (is_fresh && !must_be_new)
    return done(found->second.account);
  ask({user, std::move(done), servers_.now() + servers_.config().wait_max});
}

// While the master changes, other servers may answer, or none for a while.
void sql_clients::ask(account_question x) {
  const auto query = sql_account_query(x.user);
  servers_.ask(query, [this, x = std::move(x)](const auto& rows) {
    if (!rows && servers_.now() < x.deadline)
      return unanswered_.push_back(x);
    if (!rows)
      return x.done(std::nullopt);
    const auto account = read_sql_account(*rows);
    if (accounts_.size() >= accounts_max)
      accounts_.clear();
    accounts_.insert_or_assign(x.user, known_account{account, servers_.now()});
    x.done(account);
  });
}

std::optional<sql_error> sql_clients::kill(const sql_client& by, sql_kill x) {
  const auto found = all_.find(x.connection);
  if (found == all_.end() || found->second->executor() == nullptr)
    return sql_error{1094, "HY000", "Unknown thread id: " + std::to_string(x.connection)};
  const auto target = found->second;
  if (target->executor()->credentials().user != by.executor()->credentials().user)
    return sql_error{
      1095, "HY000", "You are not owner of thread " + std::to_string(x.connection)};
  if (const auto* connection = target->executor()->active()) {
    // Meanwhile another client may have got the connection.
    const auto is_needed = [target, x, number = connection->number()] {
      const auto* now = target->executor()->active();
      return !x.is_query || (now != nullptr && now->number() == number);
    };
    end_statement(servers_, *connection, x.is_query ? "KILL QUERY " : "KILL ", is_needed);
  }
  if (!x.is_query)
    target->close();
  return std::nullopt;
}

void sql_clients::forget(const sql_client& x) {
  all_.erase(x.number());
  metrics_.clients.set(static_cast<double>(all_.size()));
  report_ended();
}

duration sql_clients::sweep_interval() const { return std::chrono::milliseconds{50}; }

void sql_clients::sweep() {
  servers_.sweep();
  const auto now = servers_.now();
  for (const auto& [_, x] : std::unordered_map{all_})
    x->check(now);
  for (auto& x : std::exchange(unanswered_, {}))
    ask(std::move(x));
}

void sql_clients::leave() {
  for (const auto& [_, x] : std::unordered_map{all_})
    x->leave();
}

void sql_clients::close() {
  unanswered_.clear();
  for (const auto& [_, x] : std::unordered_map{all_})
    x->close();
  servers_.close();
}

} // namespace troupe::router
