#include "router/sql/protocol/mysql_login.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// MySQL takes no longer ones.
constexpr std::size_t password_bytes_max = 256;

// A second one follows only if the account changes meanwhile, or in another group.
constexpr auto method_switches_max = std::uint8_t{2};

bool has_method(const account& x, std::string_view method) {
  return std::ranges::any_of(
    x.hosts, [method](const auto& each) { return each.method == method; });
}

/// Oracle's library sends a zero byte for an empty password.
bool is_empty_proof(std::string_view x) {
  return x.empty() || x == std::string_view{"\0", 1};
}

constexpr std::size_t password_users_max = 10'000;

// An account may have two passwords, and the node may reach its servers from two addresses.
constexpr std::size_t passwords_of_user_max = 4;

constexpr std::size_t guessers_max = 10'000;
constexpr auto free_guesses = 10;
constexpr auto guess_cost = duration{std::chrono::seconds{1}};

} // namespace

std::span<const known_password>
known_passwords::of(const std::string& user, const std::string& stamp) {
  const auto found = users_.find(user);
  if (found == users_.end())
    return {};
  if (found->second.stamp == stamp)
    return found->second.passwords;
  users_.erase(found);
  return {};
}

void known_passwords::add(
  const std::string& user, const std::string& stamp, known_password x) {
  if (of(user, stamp).empty() && users_.size() >= password_users_max)
    users_.erase(users_.begin()); // Its next login is a full one.
  auto& known = users_[user];
  known.stamp = stamp;
  std::erase_if(known.passwords, [&x](const auto& each) { return each.key == x.key; });
  if (known.passwords.size() >= passwords_of_user_max)
    known.passwords.erase(known.passwords.begin());
  known.passwords.push_back(std::move(x));
}

bool known_passwords::may_guess(
  const std::string& user, const std::string& address, time_point now) const {
  const auto found = guesses_.find({user, address});
  return found == guesses_.end()
         || found->second <= now + (free_guesses - 1) * guess_cost;
}

void known_passwords::guessed_wrong(
  const std::string& user, const std::string& address, time_point now) {
  if (guesses_.size() >= guessers_max) {
    std::erase_if(guesses_, [now](const auto& each) { return each.second <= now; });
    if (
      guesses_.size()
      >= guessers_max / 2) // Checks of one user still wait for each other.
      guesses_.clear();
  }
  auto& until = guesses_[{user, address}];
  until = std::max(until, now) + guess_cost;
}

void mysql_login::received(std::string_view payload) {
  if (stage_ == stage::proof) {
    client_.login.proof = payload;
  } else if (payload == public_key_wanted && !has_sent_key_) {
    stage_ = stage::key_wanted;
  } else if (client_.is_encrypted && !has_sent_key_) {
    password_ = payload.substr(0, payload.size() - (payload.ends_with('\0') ? 1 : 0));
    stage_ = stage::known;
  } else {
    password_ = payload;
    stage_ = stage::sealed;
  }
}

mysql_login::step mysql_login::next(const info& x) {
  // As at a server, an account does not exist for a client that its hosts exclude. Such a
  // client must not learn whether a password is right.
  const auto is_excluded
    = x.checks_hosts && std::ranges::all_of(x.account.hosts, [this](const auto& each) {
        return host_includes(each.host, client_.address) == false;
      });
  const auto none = sql::account{};
  const auto seen = is_excluded ? info{none, x.is_new} : x;
  return stage_ == stage::proof ? take_proof(seen) : take_password(seen);
}

/// Whether the node can tell without a server that the proof is right.
bool mysql_login::can_test_proof(const info& x) const {
  const auto& login = client_.login;
  if (client_.challenge.empty() || is_empty_proof(login.proof))
    return false;
  if (login.method.empty() || login.method == login_method)
    return !x.account.passwords.empty();
  return login.method == sha2_method
         && std::ranges::any_of(
           x.known, [](const auto& each) { return each.password.has_value(); });
}

/// The known password that the client has proved, or null.
const known_password* mysql_login::sha2_password(const info& x) const {
  for (const auto& each : x.known)
    if (
      each.password
      && sha2_proof(*each.password, client_.challenge) == client_.login.proof)
      return &each;
  return nullptr;
}

mysql_login::step mysql_login::take_proof(const info& x) {
  const auto& account = x.account;
  // A right proof waits as well. Otherwise the delay would give away the wrong ones.
  if (!is_counted_ && can_test_proof(x)) {
    if (!x.may_guess)
      return wait_for_turn{};
    is_counted_ = !native_key(account) && sha2_password(x) == nullptr;
    if (is_counted_)
      return wrong_proof{};
  }
  const auto has_native = has_method(account, login_method);
  const auto has_sha2 = has_method(account, sha2_method);
  if (!has_native && !has_sha2 && !account.hosts.empty()) {
    if (!x.is_new)
      return read_account{};
    return refused{sql_error{
      1251, "08004",
      fmt::format(
        "The account '{}' logs in by {}, which troupe does not support. Use ALTER USER ... "
        "IDENTIFIED WITH caching_sha2_password BY '...'",
        client_.login.user, account.hosts.front().method)}};
  }
  if (auto key = native_key(account))
    return check(x, {.key = std::move(*key)});
  // A name without an account gets the same prompts as others.
  const auto method = has_native && !has_sha2 ? login_method : sha2_method;
  const auto& used = client_.login.method;
  if (client_.challenge.empty() || method != (used.empty() ? login_method : used))
    return switches_ > 0 && !x.is_new ? read_account{} : switch_to(method);
  return method == sha2_method ? take_sha2_proof(x) : deny(x);
}

mysql_login::step mysql_login::switch_to(std::string_view method) {
  if ((client_.login.features & feature_plugin_login) == 0)
    return refused{sql_error{
      1251, "08004",
      fmt::format(
        "This client does not support the login method {}; upgrade it", method)}};
  if (switches_ >= method_switches_max)
    return refused{denial()};
  ++switches_;
  is_counted_ = false;
  client_.challenge = draw_challenge(random_);
  client_.login.method = method;
  return ask_client{login_request_payload(client_.challenge, method)};
}

/// The key of `mysql_native_password`, if the client has proved it.
std::optional<std::string> mysql_login::native_key(const sql::account& x) const {
  const auto& login = client_.login;
  if (
    client_.challenge.empty() || (!login.method.empty() && login.method != login_method))
    return std::nullopt;
  for (const auto& stored : x.passwords)
    if (auto key = proven_key(login.proof, client_.challenge, stored))
      return key;
  return std::nullopt;
}

mysql_login::step mysql_login::take_sha2_proof(const info& x) {
  const auto& proof = client_.login.proof;
  if (is_empty_proof(proof)) {
    const auto is_possible = std::ranges::any_of(
      x.account.hosts, [](const auto& each) { return !each.has_password; });
    return is_possible ? check(x, {.password = std::string{}}) : deny(x);
  }
  if (const auto* known = sha2_password(x))
    return admit(x, *known);
  if (!x.is_new)
    return read_account{};
  stage_ = stage::password;
  return ask_client{std::string{full_login_needed}};
}

mysql_login::step mysql_login::take_password(const info& x) {
  const auto* key = stage_ != stage::known ? key_() : nullptr;
  if (stage_ != stage::known && key == nullptr)
    return refused{sql_error{
      1105, "HY000", "The node could not make an RSA key for logins; connect with TLS"}};
  if (stage_ == stage::key_wanted) {
    stage_ = stage::password;
    has_sent_key_ = true;
    return ask_client{more_mark + key->public_key()};
  }
  if (x.account.hosts.empty())
    return deny(x);
  if (!x.may_guess && is_counted_) // Its own proof may have used up the turn.
    return wait_for_turn{};
  if (!x.may_guess)
    return refused{too_many_guesses(client_.login.user, client_.address)};
  if (stage_ == stage::sealed) {
    auto plain = key->password_in(password_, client_.challenge);
    if (!plain)
      return refused{denial(), true};
    password_ = std::move(*plain);
    stage_ = stage::known;
  }
  if (password_.empty() || password_.size() > password_bytes_max)
    return refused{denial(), true};
  return check(x, {password_key(password_), password_});
}

mysql_login::step mysql_login::check(const info& x, const known_password& secret) const {
  for (const auto& each : x.known)
    if (each.key == secret.key && (each.password || !secret.password))
      return admit(x, each);
  return ask_server{credentials_of(x.account, secret)};
}

mysql_login::step
mysql_login::admit(const info& x, const known_password& password) const {
  const auto& login = client_.login;
  const auto& hosts = x.account.hosts;
  const auto chosen = std::ranges::find(hosts, password.host, &account_host::host);
  // The server cannot tell whether the client has TLS, or where it is.
  if (chosen == hosts.end() || (chosen->requires_tls && !client_.is_encrypted))
    return deny(x);
  if (x.checks_hosts)
    if (auto why = host_refusal(login.user, x.account, password.host, client_.address))
      return x.is_new ? step{refused{std::move(*why)}} : read_account{};
  return admitted{
    credentials_of(x.account, password), stage_ == stage::proof
                                           && login.method == sha2_method
                                           && !is_empty_proof(login.proof)};
}

mysql_login::step mysql_login::deny(const info& x) const {
  return x.is_new ? step{refused{denial()}} : read_account{};
}

sql_error mysql_login::denial() const {
  return login_denied(
    client_.login.user, client_.address, !is_empty_proof(client_.login.proof));
}

sql::credentials
mysql_login::credentials_of(const sql::account& x, const known_password& secret) const {
  auto result = client_credentials(client_.login, secret.key, x);
  result.features &= common_features;
  result.is_encrypted = client_.is_encrypted;
  result.password = secret.password;
  return result;
}

sql_error too_many_guesses(std::string_view user, std::string_view address) {
  return {
    1045, "28000",
    fmt::format(
      "Access denied for user '{}'@'{}': too many wrong passwords have come from this "
      "address. Try again in a second",
      user, address)};
}

} // namespace troupe::sql
