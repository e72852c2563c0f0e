#include "router/sql/port/password_checks_io.hpp"

#include "router/sql/port/servers_io.hpp"
#include "router/sql/protocol/failures.hpp"

#include <utility>

namespace troupe::sql {

namespace {

constexpr auto wrong_password = std::uint16_t{1045};
constexpr auto other_login_method = std::uint16_t{1251};
constexpr auto method_is_off = std::uint16_t{1524};

constexpr auto chosen_account_query = "SELECT CURRENT_USER() AS account LIMIT 1";

} // namespace

void password_checks::check(attempt x) {
  const auto user = x.credentials.user;
  x.deadline = servers_.now() + servers_.config().wait_max;
  users_[user].waiting.push_back(std::move(x));
  go_on(user);
}

void password_checks::wait_for_turn(guesser x) {
  x.deadline = servers_.now() + servers_.config().wait_max;
  guessers_.push_back(std::move(x));
}

void password_checks::sweep() {
  for (auto& x : std::exchange(guessers_, {})) {
    const auto has_turn = known_.may_guess(x.user, x.address, servers_.now());
    if (has_turn || servers_.now() >= x.deadline)
      x.done(has_turn);
    else
      guessers_.push_back(std::move(x));
  }
  auto names = std::vector<std::string>{};
  for (const auto& [user, _] : users_)
    names.push_back(user);
  for (const auto& user : names)
    go_on(user);
}

// `done` may add an attempt, so the queue is looked up anew each time.
void password_checks::go_on(const std::string& user) {
  for (auto at = users_.find(user); at != users_.end() && !at->second.is_busy;
       at = users_.find(user)) {
    auto& waiting = at->second.waiting;
    if (waiting.empty()) {
      users_.erase(at);
    } else if (waiting.front().has_left()) {
      waiting.pop_front();
    } else if (const auto result = verdict_without_server(waiting.front())) {
      const auto done = std::move(waiting.front().done);
      waiting.pop_front();
      done(*result);
    } else {
      const auto server = servers_.group().roles().any_server();
      if (!server)
        return;
      at->second.is_busy = true;
      return ask_server(*server, waiting.front().credentials);
    }
  }
}

std::optional<password_checks::verdict>
password_checks::verdict_without_server(const attempt& x) {
  const auto& user = x.credentials.user;
  for (const auto& each : known_.of(user, x.stamp))
    if (each.key == x.credentials.key && (each.password || !x.credentials.password))
      return each;
  if (!known_.may_guess(user, x.address, servers_.now()))
    return too_many_guesses(user, x.address);
  if (servers_.now() >= x.deadline)
    return no_server_for_login();
  return std::nullopt;
}

void password_checks::ask_server(
  std::size_t server, const sql::credentials& credentials) {
  auto plain = credentials;
  plain.charset = own_charset; // The client's may be one that troupe cannot read.
  servers_.log_in_once(
    server, plain, chosen_account_query,
    [this, server, user = plain.user, secret = known_password{plain.key, plain.password}](
      const std::optional<std::vector<sql_row>>& rows, const sql_error& why) {
      if (!rows || rows->empty())
        return answered(user, why);
      const auto account = value_of(rows->front(), "account");
      // The name is empty if the server has chosen an anonymous account.
      if (!account.starts_with(user + '@'))
        return answered(user, sql_error{wrong_password, {}, {}});
      accepted(
        server, user,
        known_password{secret.key, secret.password, account.substr(user.size() + 1)});
    });
}

// The verdict is about the account as this server has it now. The attempt may have another
// stamp: one from before the account was unlocked, or one that a slave has not reached yet.
void password_checks::accepted(
  std::size_t server, const std::string& user, const known_password& x) {
  servers_.ask_at(server, mysql_account_query(user), [this, user, x](const auto& rows) {
    if (rows)
      answered(user, x, read_mysql_account(*rows).stamp);
    else
      answered(user, sql_error{sql_unreachable, {}, {}});
  });
}

void password_checks::answered(
  const std::string& user, const verdict& x, const std::string& stamp) {
  const auto at = users_.find(user);
  if (at == users_.end())
    return;
  at->second.is_busy = false;
  const auto* why = std::get_if<sql_error>(&x);
  if (why != nullptr && (why->code == sql_unreachable || is_server_full(*why)))
    return; // Until `sweep`.
  const auto first = std::move(at->second.waiting.front());
  at->second.waiting.pop_front();
  if (why != nullptr)
    known_.guessed_wrong(user, first.address, servers_.now());
  else if (stamp == first.stamp)
    known_.add(user, stamp, std::get<known_password>(x));
  // The server's error names the node. If it has no account for the node, it pretends one
  // with any method.
  if (why != nullptr && (why->code == wrong_password || why->code == other_login_method || (why->code == method_is_off && first.credentials.password)))
    first.done(login_denied(user, first.address, !first.credentials.key.empty()));
  else
    first.done(x);
  go_on(user);
}

} // namespace troupe::sql
