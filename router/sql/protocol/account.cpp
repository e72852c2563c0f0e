#include "router/sql/protocol/account.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/password.hpp"
#include "router/sql/protocol/sha2_password.hpp"

#include <algorithm>
#include <utility>

namespace troupe::sql {

namespace {

constexpr auto access_denied = std::uint16_t{1045};
constexpr auto unsupported_login = std::uint16_t{1251};
constexpr auto account_is_locked = std::uint16_t{4151};

// utf8mb4_0900_ai_ci. Some drivers take the character set of the greeting for theirs.
constexpr auto mysql_greeting_charset = std::uint8_t{255};

// The servers see nothing of these, so clients that differ in them can share connections.
constexpr auto features_of_port = std::uint64_t{
  sql_with_database | sql_compression | sql_attributes | sql_long_proof
  | sql_session_tracking};

// Roles hand their rights on, and everybody has those of PUBLIC. The bits of `access` are
// SUPER, which included the second one before MariaDB 10.11, and READ_ONLY ADMIN.
constexpr auto query_begin = std::string_view{
  "WITH RECURSIVE held(name, host) AS (SELECT User, Host FROM mysql.user WHERE User="};
constexpr auto query_middle = std::string_view{
  " AND is_role='N' UNION SELECT 'PUBLIC', '' UNION SELECT r.Role, '' FROM "
  "mysql.roles_mapping r JOIN held h ON r.User=h.name AND r.Host=h.host) "
  "SELECT plugin, authentication_string AS password, ssl_type AS tls, "
  "IFNULL(JSON_VALUE(p.Priv, '$.account_locked'), 0) AS is_locked, ignores_read_only, "
  "rights FROM mysql.user u JOIN mysql.global_priv p ON p.User=u.User AND p.Host=u.Host "
  "CROSS JOIN (SELECT SUM(IF(CAST(JSON_VALUE(g.Priv, '$.access') AS UNSIGNED) "
  "& ((1 << 15) | (1 << 33)), 1, 0)) AS ignores_read_only, SUM(CRC32(g.Priv)) AS rights "
  "FROM held JOIN mysql.global_priv g ON g.User=held.name AND g.Host=held.host) r "
  "WHERE is_role='N' AND u.User="};

} // namespace

std::string sql_account_query(std::string_view user) {
  const auto name = sql_literal(user);
  return std::string{query_begin} + name + std::string{query_middle} + name;
}

account read_sql_account(const std::vector<sql_row>& rows) {
  auto result = account{};
  for (const auto& row : rows) {
    const auto method = value_of(row, "plugin");
    auto& passwords
      = value_of(row, "is_locked") == "1" ? result.locked_passwords : result.passwords;
    if (method.empty() || method == login_method)
      passwords.push_back(value_of(row, "password"));
    else
      result.other_method = method;
    if (!value_of(row, "tls").empty())
      result.tls_passwords.push_back(value_of(row, "password"));
    result.rights = value_of(row, "rights");
    result.ignores_read_only = value_of(row, "ignores_read_only") != "0";
  }
  return result;
}

void credentials::set_password(std::string_view x) {
  key = password_key(x);
  password = x;
}

std::string credentials::text() const {
  return user + '\0' + key + '\0' + std::to_string(features) + '\0'
         + std::to_string(charset) + '\0' + rights + '\0' + address
         + (is_encrypted ? 'e' : 'p');
}

credentials
sql_credentials_of(const sql_login& login, std::string key, const sql::account& account) {
  return {
    login.user, std::move(key), login.features & ~features_of_port, login.charset,
    account.rights};
}

sql_error
sql_access_denied(std::string_view user, std::string_view address, bool has_password) {
  return {
    access_denied, "28000",
    "Access denied for user '" + std::string{user} + "'@'" + std::string{address}
      + "' (using password: " + (has_password ? "YES" : "NO") + ")"};
}

// Whoever has seen a challenge and its answer must not meet the same challenge again.
// Zero bytes would end it early.
std::string draw_sql_challenge(random_source& random) {
  auto result = std::string{};
  while (result.size() < challenge_bytes)
    result += static_cast<char>(random.between(1, 127));
  return result;
}

std::string client_login::greeting(
  std::string_view version, std::uint32_t client, bool offers_tls, std::uint16_t status,
  sql_dialect dialect) {
  dialect_ = dialect;
  challenge_ = draw_sql_challenge(random_);
  const auto is_mysql = dialect == sql_dialect::mysql;
  return sql_packet(
    0, greeting_payload(
         {std::string{version}, client, challenge_,
          is_mysql ? mysql_greeting_charset : own_charset, offers_tls, status, dialect,
          std::string{is_mysql ? sha2_method : login_method}}));
}

std::string client_login::ask_again(std::uint8_t number) {
  challenge_ = draw_sql_challenge(random_);
  has_names_ = true;
  return sql_packet(
    static_cast<std::uint8_t>(number + 1), login_request_payload(challenge_));
}

std::optional<std::string>
client_login::received(std::string_view payload, std::uint8_t number) {
  if (std::exchange(has_names_, false)) {
    login_.proof = payload;
    return std::nullopt;
  }
  auto read = read_sql_login(payload);
  malformed_ = !read;
  if (malformed_)
    return std::nullopt;
  login_ = std::move(*read);
  if (
    dialect_ == sql_dialect::mysql || login_.method.empty()
    || login_.method == login_method)
    return std::nullopt;
  return ask_again(number);
}

std::optional<std::string>
client_login::change_user(std::string_view payload, std::uint8_t number) {
  auto read = read_sql_change_of_user(payload, login_);
  malformed_ = !read;
  if (malformed_)
    return std::nullopt;
  login_ = std::move(*read);
  if (dialect_ == sql_dialect::mariadb)
    return ask_again(number);
  challenge_.clear();
  return std::nullopt;
}

std::variant<credentials, sql_error>
client_login::check(const account& x, std::string_view address, bool may_need_tls) const {
  for (const auto& stored : x.passwords) {
    if (!may_need_tls && has_element(x.tls_passwords, stored))
      continue;
    if (const auto key = proven_key(login_.proof, challenge_, stored))
      return sql_credentials_of(login_, *key, x);
  }
  for (const auto& stored : x.locked_passwords)
    if (proven_key(login_.proof, challenge_, stored))
      return sql_error{
        account_is_locked, "HY000",
        "The account '" + login_.user + "' is locked; use ALTER USER ... ACCOUNT UNLOCK"};
  if (x.passwords.empty() && !x.other_method.empty())
    return sql_error{
      unsupported_login, "08004",
      "The account '" + login_.user + "' logs in by " + x.other_method
        + ", and troupe supports mysql_native_password only. Use ALTER USER ... IDENTIFIED "
          "VIA mysql_native_password USING PASSWORD('...')"};
  return sql_access_denied(login_.user, address, !login_.proof.empty());
}

} // namespace troupe::sql
