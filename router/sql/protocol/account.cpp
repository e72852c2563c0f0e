#include "router/sql/protocol/account.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"
#include "router/sql/protocol/password.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

constexpr auto access_denied = std::uint16_t{1045};
constexpr auto unsupported_login = std::uint16_t{1251};
constexpr auto account_is_locked = std::uint16_t{4151};

// utf8mb4_0900_ai_ci. Some drivers take the character set of the greeting for theirs.
constexpr auto mysql_greeting_charset = std::uint8_t{255};

// The servers see nothing of these, so clients that differ in them can share connections.
constexpr auto features_of_port = std::uint64_t{
  feature_with_database | feature_compression | feature_attributes | feature_long_proof
  | feature_session_tracking};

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

// `held` has the accounts of the name and their roles. SUPER and CONNECTION_ADMIN override
// read_only. A mandatory role is found by a part of a text, which may find too many.
constexpr auto mysql_account_text = std::string_view{
  "WITH RECURSIVE held(name, host) AS (SELECT User, Host FROM mysql.user WHERE User={0} OR "
  "(User <> '' AND LOCATE(User, @@global.mandatory_roles) > 0) UNION SELECT e.FROM_USER, "
  "e.FROM_HOST FROM mysql.role_edges e JOIN held h ON e.TO_USER=h.name AND e.TO_HOST=h.host), "
  "fixed AS (SELECT SUM(Super_priv='Y') AS overrides, SUM(CRC32(CONCAT_WS(',', name, "
  "Select_priv, Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, Reload_priv, "
  "Shutdown_priv, Process_priv, File_priv, Grant_priv, References_priv, Index_priv, "
  "Alter_priv, Show_db_priv, Super_priv, Create_tmp_table_priv, Lock_tables_priv, "
  "Execute_priv, Repl_slave_priv, Repl_client_priv, Create_view_priv, Show_view_priv, "
  "Create_routine_priv, Alter_routine_priv, Create_user_priv, Event_priv, Trigger_priv, "
  "Create_tablespace_priv, Create_role_priv, Drop_role_priv, User_attributes))) AS digest "
  "FROM held JOIN mysql.user g ON g.User=held.name AND g.Host=held.host), "
  "named AS (SELECT IFNULL(SUM(PRIV='CONNECTION_ADMIN'), 0) AS overrides, "
  "IFNULL(SUM(CRC32(PRIV)), 0) AS digest FROM held JOIN mysql.global_grants g ON "
  "g.USER=held.name AND g.HOST=held.host) "
  "SELECT u.Host AS host, plugin, ssl_type AS tls, authentication_string AS password, "
  "User_attributes->>'$.additional_password' AS former_password, "
  "fixed.overrides + named.overrides AS ignores_read_only, "
  "fixed.digest + named.digest + (SELECT IFNULL(SUM(CRC32(DEFAULT_ROLE_USER)), 0) FROM "
  "mysql.default_roles WHERE USER={0}) AS rights, "
  "SHA2(CONCAT_WS(',', HEX(u.Host), HEX(plugin), HEX(authentication_string), "
  "HEX(account_locked), HEX(password_expired), HEX(ssl_type), SHA2(User_attributes, 256), "
  "password_last_changed + INTERVAL NULLIF(IFNULL(password_lifetime, "
  "@@global.default_password_lifetime), 0) DAY < NOW()), 256) AS stamp "
  "FROM mysql.user u, fixed, named WHERE u.User={0} AND LENGTH(u.User)=LENGTH({0}) "
  "ORDER BY u.Host"};

std::optional<std::uint32_t> small_number_in(std::string_view text, std::uint32_t most) {
  const auto result = parse_number<std::uint32_t>(text);
  return result <= most ? result : std::nullopt;
}

std::optional<std::uint32_t> ipv4_in(std::string_view text) {
  auto result = std::uint32_t{0};
  for (auto i = 0; i < 4; ++i) {
    const auto end = i < 3 ? text.find('.') : text.size();
    const auto part = small_number_in(text.substr(0, end), 255);
    if (!part || end == std::string_view::npos)
      return std::nullopt;
    result = result << 8 | *part;
    text.remove_prefix(std::min(text.size(), end + 1));
  }
  return result;
}

/// `10.0.0.0/255.255.255.0` or `10.0.0.0/24`.
bool network_includes(std::string_view network, std::string_view address) {
  const auto slash = network.find('/');
  const auto base = ipv4_in(network.substr(0, slash));
  const auto own = ipv4_in(address);
  auto mask = ipv4_in(network.substr(slash + 1));
  if (const auto bits = small_number_in(network.substr(slash + 1), 32); bits && *bits > 0)
    mask = ~std::uint32_t{0} << (32 - *bits);
  return base && own && mask && *mask != 0 && (*own & *mask) == *base;
}

/// Of two hosts that include an address, MySQL takes the one with the lower rank. The order
/// within a rank has changed between its versions.
int rank_of_host(std::string_view host) {
  if (host.empty())
    return 3;
  if (host == "%")
    return 2;
  return host.find_first_of("%_") != std::string_view::npos ? 1 : 0;
}

} // namespace

std::string mariadb_account_query(std::string_view user) {
  const auto name = utf8_literal(user);
  return std::string{query_begin} + name + std::string{query_middle} + name;
}

account read_mariadb_account(const std::vector<sql_row>& rows) {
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

credentials client_credentials(
  const login_reply& login, std::string key, const sql::account& account) {
  return {
    login.user, std::move(key), login.features & ~features_of_port, login.charset,
    account.rights};
}

sql_error
login_denied(std::string_view user, std::string_view address, bool has_password) {
  return {
    access_denied, "28000",
    "Access denied for user '" + std::string{user} + "'@'" + std::string{address}
      + "' (using password: " + (has_password ? "YES" : "NO") + ")"};
}

// Whoever has seen a challenge and its answer must not meet the same challenge again.
// Every client sees one, so a hash hides the generator's state. Zero bytes would end it early.
std::string draw_challenge(random_source& random) {
  auto result = password_key(to_string(random.draw_uuid()));
  for (auto& x : result)
    x = static_cast<char>(1 + static_cast<unsigned char>(x) % 127);
  return result;
}

std::string client_login::greeting(
  std::string_view version, std::uint32_t client, bool offers_tls, std::uint16_t status,
  sql_dialect dialect) {
  dialect_ = dialect;
  challenge_ = draw_challenge(random_);
  const auto is_mysql = dialect == sql_dialect::mysql;
  return sql_packet(
    0, greeting_payload(
         {std::string{version}, client, challenge_,
          is_mysql ? mysql_greeting_charset : own_charset, offers_tls, status, dialect,
          std::string{is_mysql ? sha2_method : login_method}}));
}

std::string client_login::ask_again(std::uint8_t number) {
  challenge_ = draw_challenge(random_);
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
      return client_credentials(login_, *key, x);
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
  return login_denied(login_.user, address, !login_.proof.empty());
}

// -- MySQL

bool is_user_name(std::string_view x) {
  constexpr auto bytes_max = std::size_t{128} * 3; // MariaDB's.
  if (x.size() > bytes_max)
    return false;
  while (!x.empty()) {
    const auto size = utf8_size(x);
    if (size == 0 || size > 3)
      return false;
    x.remove_prefix(size);
  }
  return true;
}

std::string mysql_account_query(std::string_view user) {
  return fmt::format(mysql_account_text, utf8_literal(user));
}

account read_mysql_account(const std::vector<sql_row>& rows) {
  auto result = account{};
  for (const auto& row : rows) {
    auto entry = account_host{
      .host = value_of(row, "host"),
      .method = value_of(row, "plugin"),
      .has_password = !value_of(row, "password").empty(),
      .requires_tls = !value_of(row, "tls").empty()};
    if (entry.method == login_method) {
      result.passwords.push_back(value_of(row, "password"));
      if (auto former = value_of(row, "former_password"); !former.empty())
        result.passwords.push_back(std::move(former));
    }
    result.hosts.push_back(std::move(entry));
    result.stamp += value_of(row, "stamp");
    result.rights = value_of(row, "rights");
    result.ignores_read_only = value_of(row, "ignores_read_only") != "0";
  }
  return result;
}

std::optional<bool> host_includes(std::string_view host, std::string_view address) {
  if (host.empty() || pattern_matches(host, address))
    return true;
  if (host == "localhost")
    return address == "127.0.0.1" || address == "::1";
  if (host.find('/') != std::string_view::npos)
    return network_includes(host, address);
  const auto is_of_addresses = host.find(':') != std::string_view::npos
                               || host.find_first_not_of("0123456789.%_") == host.npos;
  return is_of_addresses ? std::optional{false} : std::nullopt;
}

std::optional<sql_error> host_refusal(
  std::string_view user, const account& x, std::string_view chosen,
  std::string_view address) {
  const auto refusal = [&](std::string_view why) {
    return sql_error{
      1045, "28000",
      fmt::format(
        "Access denied for user '{0}'@'{1}': MySQL gives this node the account '{0}'@'{2}', "
        "{3}. Use one account whose host includes the addresses of nodes and clients",
        user, address, chosen, why)};
  };
  if (host_includes(chosen, address) != true)
    return refusal("which does not include this address");
  for (const auto& other : x.hosts)
    if (
      other.host != chosen && rank_of_host(other.host) <= rank_of_host(chosen)
      && host_includes(other.host, address) != false && chosen != address)
      return refusal(fmt::format("and might give this client '{}'", other.host));
  return std::nullopt;
}

} // namespace troupe::sql
