#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/mysql_login.hpp"
#include "router/sql/protocol/password.hpp"
#include "router/sql/protocol/server_login.hpp"
#include "tests/router/sql/protocol/recorded_mysql.hpp"

#include <chrono>
#include <map>
#include <string>
#include <variant>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

// -- troupe as a client

/// Returns the code of the server's error, or 0. Each payload must be the one with which the
/// recorded client has logged in.
int replay_login(
  recorded_mysql& server, const std::string& user, const std::string& password,
  bool has_tls = false) {
  constexpr std::size_t encrypted_bytes = 256;
  server.connect(fmt::format(
    "0 {} {}{}", user, password.empty() ? "-" : password, has_tls ? " tls" : ""));
  const auto greeting = read_sql_greeting(server.from_server());
  REQUIRE(greeting);
  CHECK(greeting->dialect == sql_dialect::mysql);
  auto credentials = sql::credentials{.user = user, .key = {}, .features = feature_bulk};
  credentials.set_password(password);
  auto login = server_login{credentials, *greeting, has_tls};
  const auto first = read_sql_login(server.from_client());
  REQUIRE(first);
  CHECK(login.login().proof == first->proof);
  CHECK(login.login().method == first->method);
  CHECK((login.login().features & ~common_features) == 0);
  while (true) {
    const auto next = login.received(server.from_server());
    if (next.is_done || next.failure)
      return next.failure ? next.failure->code : 0;
    if (next.payload && next.payload->size() == encrypted_bytes) // The padding is random.
      CHECK(server.from_client().size() == encrypted_bytes);
    else if (next.payload)
      CHECK(*next.payload == server.from_client());
  }
}

TEST_CASE("sql mysql: troupe logs in with each method") {
  for (const auto* version : recorded_versions) {
    auto server = recorded_mysql{version, "logins"};
    CHECK(replay_login(server, "first", "a") == 0);
    CHECK(replay_login(server, "first", "a") == 0);
    CHECK(replay_login(server, "first_tls", "a", true) == 0);
    CHECK(replay_login(server, "old", "a") == 0);
    CHECK(replay_login(server, "empty_one", "") == 0);
    CHECK(replay_login(server, "first", "wrong") == 1045);
    CHECK(replay_login(server, "locked", "a") == 3118);
  }
}

TEST_CASE("sql mysql: troupe gives up a login that it cannot finish") {
  auto credentials = sql::credentials{.user = "app", .key = {}};
  credentials.set_password("a");
  const auto greeting = sql::greeting{
    .version = "8.4.2",
    .challenge = std::string(challenge_bytes, 'x'),
    .dialect = sql_dialect::mysql,
    .method = std::string{sha2_method}};
  const auto fails_after = [&](const std::vector<std::string>& payloads) {
    auto login = server_login{credentials, greeting, false};
    auto last = server_login::output{};
    for (const auto& x : payloads)
      last = login.received(x);
    return last.failure && !last.payload;
  };
  CHECK(fails_after({login_request_payload("x", "mysql_clear_password")}));
  CHECK(fails_after({std::string{full_login_needed}, "\1no key"}));
  CHECK(fails_after({"\2authentication_ldap_simple"}));
  CHECK(fails_after(std::vector(9, std::string{fast_login_done})));
}

// -- troupe as a server

using mysql_accounts = std::map<std::string, sql::account>;

mysql_accounts recorded_accounts(const char* version = "8.4") {
  auto server = recorded_mysql{version, "accounts"};
  server.log_in("0 troupe t");
  auto result = mysql_accounts{};
  for (const auto* user :
       {"app", "app ", "admin", "by_role", "old", "empty_one", "safe", "two",
        "by_socket"})
    result[user] = read_mysql_account(server.rows(mysql_account_query(user)));
  return result;
}

TEST_CASE("sql mysql: accounts have their methods, hosts and rights") {
  for (const auto* version : recorded_versions) {
    auto all = recorded_accounts(version);
    CHECK_FALSE(all["app"].ignores_read_only);
    CHECK(all["admin"].ignores_read_only);
    CHECK(all["by_role"].ignores_read_only);
    CHECK(all["app"].rights != all["admin"].rights);
    CHECK(all["app"].stamp != all["safe"].stamp);
    CHECK(all["app "].hosts.empty());
    CHECK(
      all["old"].passwords
      == std::vector<std::string>{"*667F407DE7C6AD07358FA38DAED7828A72014B4E"});
    CHECK(all["two"].hosts.size() == 2);
    CHECK(all["safe"].hosts.at(0).requires_tls);
    CHECK_FALSE(all["empty_one"].hosts.at(0).has_password);
  }
}

/// A port whose servers accept the password "a", or the empty one of `empty_one`.
struct mysql_door {
  mysql_accounts accounts = recorded_accounts();
  known_passwords known{};
  random_source random{1};
  bool has_tls = false;
  bool may_guess = true;
  bool checks_hosts = false;
  int wrong_proofs = 0;
  std::string first_method{sha2_method};

  /// Returns the steps of a login, with blanks between them.
  std::string log_in(const std::string& user, const std::string& password) {
    static const auto key = rsa_key::make();
    auto challenge = std::string(challenge_bytes, 'x');
    const auto proof = [&](std::string_view method) {
      return method == sha2_method ? sha2_proof(password, challenge)
                                   : native_proof(password_key(password), challenge);
    };
    auto login = mysql_login{
      {{feature_plugin_login, 255, user, proof(first_method), {}, first_method},
       challenge,
       "10.0.0.9",
       has_tls},
      random,
      [] { return &*key; }};
    const auto& account = accounts[user];
    auto result = std::string{};
    auto is_new = false;
    while (result.size() < 100) {
      const auto info = mysql_login::info{
        account, is_new, known.of(user, account.stamp), may_guess, checks_hosts};
      auto next = login.next(info);
      if (std::holds_alternative<mysql_login::wrong_proof>(next)) {
        ++wrong_proofs;
        next = login.next(info);
      }
      if (std::holds_alternative<mysql_login::wait_for_turn>(next))
        return result + "waits";
      if (const auto* x = std::get_if<mysql_login::ask_server>(&next)) {
        if (x->credentials.key != password_key(user == "empty_one" ? "" : "a"))
          return result + "server refuses";
        const auto entry = known_password{
          x->credentials.key, x->credentials.password, account.hosts.at(0).host};
        next = login.admit(info, entry);
        known.add(user, account.stamp, entry);
        result += "server ";
      }
      if (const auto* x = std::get_if<mysql_login::admitted>(&next))
        return result + (x->is_fast ? "fast" : "ok");
      if (const auto* x = std::get_if<mysql_login::refused>(&next))
        return result + std::to_string(x->why.code);
      const auto* question = std::get_if<mysql_login::ask_client>(&next);
      if (question == nullptr) {
        REQUIRE_FALSE(std::exchange(is_new, true));
      } else if (question->payload.starts_with('\xfe')) {
        const auto request = read_login_request(question->payload);
        challenge = request.challenge;
        login.received(proof(request.method));
        result += "switch ";
      } else if (question->payload == full_login_needed) {
        login.received(has_tls ? password + '\0' : std::string{public_key_wanted});
        result += "full ";
      } else {
        login.received(
          encrypted_password(password, challenge, question->payload.substr(1)).value());
        result += "rsa ";
      }
    }
    return result;
  }
};

TEST_CASE("sql mysql: only the first login of a client needs the password and a server") {
  auto x = mysql_door{};
  CHECK(x.log_in("app", "a") == "full rsa server ok");
  CHECK(x.log_in("app", "a") == "fast");
  CHECK(x.log_in("app", "b") == "full rsa server refuses");
  x.first_method = login_method;
  CHECK(x.log_in("app", "a") == "switch fast");
  x.has_tls = true;
  CHECK(x.log_in("admin", "a") == "switch full server ok");
}

TEST_CASE("sql mysql: a password is forgotten when the account changes") {
  auto x = mysql_door{};
  CHECK(x.log_in("app", "a") == "full rsa server ok");
  x.accounts["app"].stamp += '1';
  CHECK(x.log_in("app", "a") == "full rsa server ok");
}

TEST_CASE("sql mysql: no server is asked about what cannot be right") {
  auto x = mysql_door{};
  CHECK(x.log_in("nobody", "a") == "full rsa 1045");
  CHECK(x.log_in("app", "") == "1045");
  CHECK(x.log_in("old", "b") == "switch 1045");
  CHECK(x.log_in("by_socket", "a") == "1251");
  x.has_tls = true;
  CHECK(x.log_in("app", std::string(257, 'a')) == "full 1045");
  x.may_guess = false;
  CHECK(x.log_in("app", "a") == "full 1045");
}

TEST_CASE("sql mysql: native and empty passwords need no full login") {
  auto x = mysql_door{};
  CHECK(x.log_in("old", "a") == "switch server ok");
  CHECK(x.log_in("old", "a") == "switch ok");
  CHECK(x.log_in("empty_one", "") == "server ok");
  CHECK(x.log_in("empty_one", "") == "ok");
}

TEST_CASE("sql mysql: a known password does not replace TLS") {
  auto x = mysql_door{.has_tls = true};
  CHECK(x.log_in("safe", "a") == "full server ok");
  x.has_tls = false;
  CHECK(x.log_in("safe", "a") == "1045");
}

TEST_CASE("sql mysql: proofs that the node tests are guesses, too") {
  auto x = mysql_door{};
  CHECK(x.log_in("app", "a") == "full rsa server ok");
  CHECK(x.log_in("app", "a") == "fast");
  CHECK(x.wrong_proofs == 0);
  CHECK(x.log_in("app", "b") == "full rsa server refuses");
  CHECK(x.log_in("old", "b") == "switch 1045");
  CHECK(x.wrong_proofs == 2);
  x.may_guess = false;
  for (const auto* password : {"a", "b"}) {
    CHECK(x.log_in("app", password) == "waits");
    CHECK(x.log_in("old", password) == "switch waits");
  }
}

TEST_CASE("sql mysql: an excluded host does not learn whether a password is right") {
  auto x = mysql_door{};
  x.accounts["app"].hosts.at(0).host = "10.0.1.%";
  CHECK(x.log_in("app", "a") == "full rsa server ok");
  x.checks_hosts = true;
  CHECK(x.log_in("app", "a") == "full rsa 1045");
  CHECK(x.log_in("app", "b") == "full rsa 1045");
}

TEST_CASE("sql mysql: the name of a user is short and well-formed") {
  for (const auto* name : {"", "app", "o'\\", "\xc3\xbc", "\xe2\x82\xac"})
    CHECK(is_user_name(name));
  for (const auto* name :
       {"\xfc", "\x80", "\xc3", "\xc3x", "\xc0\x80", "\xe0\x80\x80", "\xed\xa0\x80",
        "\xf0\x9f\x98\x80"})
    CHECK_FALSE(is_user_name(name));
  CHECK(is_user_name(std::string(384, 'a')));
  CHECK_FALSE(is_user_name(std::string(385, 'a')));
}

TEST_CASE("sql mysql: after ten wrong passwords, one is checked each second") {
  auto x = known_passwords{};
  const auto now = time_point{} + std::chrono::hours{1};
  auto count = 0;
  for (; count < 100 && x.may_guess("app", "10.0.0.9", now); ++count)
    x.guessed_wrong("app", "10.0.0.9", now);
  CHECK(count == 10);
  CHECK(x.may_guess("app", "10.0.0.8", now));
  CHECK(x.may_guess("other", "10.0.0.9", now));
  CHECK(x.may_guess("app", "10.0.0.9", now + std::chrono::seconds{1}));
}

TEST_CASE("sql mysql: the host of an account includes addresses") {
  for (const auto* host :
       {"", "%", "10.0.1.9", "10.0.%", "10._.%.9", "10.0.0.0/255.255.0.0", "10.0.1.8/30"})
    CHECK(host_includes(host, "10.0.1.9") == true);
  for (const auto* host :
       {"localhost", "10.0.1.99", "10.0.1", "10.1.%", "10.0.0.0/24", "10.0.1.9/24",
        "::1"})
    CHECK(host_includes(host, "10.0.1.9") == false);
  CHECK(host_includes("%.example.com", "10.0.1.9") == std::nullopt);
}

TEST_CASE(
  "sql mysql: a client is refused if it might have another account than the node") {
  const auto admits = [](const std::vector<std::string>& hosts) {
    auto account = sql::account{};
    for (const auto& x : hosts)
      account.hosts.push_back({x, {}});
    return !host_refusal("app", account, hosts.front(), "10.0.1.9");
  };
  CHECK(admits({"%"}));
  CHECK(admits({"10.0.%", "%", "localhost", "10.1.%"}));
  CHECK(admits({"10.0.1.9", "10.0.1.0/24"}));
  CHECK_FALSE(admits({"10.0.0.%", "%"}));
  CHECK_FALSE(admits({"node.example.com"}));
  CHECK_FALSE(admits({"%", "10.0.1.%"}));
  CHECK_FALSE(admits({"%", "web.example.com"}));
}

} // namespace
} // namespace troupe::router
