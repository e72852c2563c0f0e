#include "router/sql/protocol/server_login.hpp"

#include "router/sql/protocol/password.hpp"

#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// The longest login has a switch of the method, the demand for the password, a key and OK.
constexpr auto login_packets_max = std::uint8_t{8};

server_login::output login_refused(std::string why) {
  return {.failure = sql_error{1251, "08004", std::move(why)}};
}

} // namespace

server_login::server_login(
  const sql::credentials& credentials, const sql::greeting& greeting, bool is_encrypted)
    : credentials_{&credentials}, dialect_{greeting.dialect}, is_encrypted_{is_encrypted},
      uses_sha2_{credentials.password && greeting.method == sha2_method},
      challenge_{greeting.challenge} {}

std::string server_login::proof() const {
  return uses_sha2_ ? sha2_proof(*credentials_->password, challenge_)
                    : native_proof(credentials_->key, challenge_);
}

login_reply server_login::login() const {
  auto features = credentials_->features;
  if (is_encrypted_)
    features |= feature_with_tls;
  if (dialect_ == sql_dialect::mysql)
    features = (features & common_features) | feature_is_mysql;
  return {
    .features = features,
    .charset = credentials_->charset,
    .user = credentials_->user,
    .proof = proof(),
    .database = {},
    .method = std::string{uses_sha2_ ? sha2_method : std::string_view{}}};
}

server_login::output server_login::received(std::string_view payload) {
  if (payload.starts_with('\xff'))
    return {.failure = read_sql_error(payload)};
  if (payload.starts_with('\0'))
    return {.is_done = true};
  if (++packets_ > login_packets_max)
    return login_refused("The server does not end the login");
  if (payload.starts_with('\xfe'))
    return switch_method(payload);
  if (uses_sha2_ && payload.starts_with(more_mark))
    return take_more(payload);
  return login_refused(fmt::format(
    "The server wants more than a password of '{}'; use an account with one factor",
    credentials_->user));
}

server_login::output server_login::switch_method(std::string_view payload) {
  auto request = read_login_request(payload);
  uses_sha2_ = request.method == sha2_method && credentials_->password;
  if (!uses_sha2_ && request.method != login_method)
    return login_refused(fmt::format(
      "The server wants the login method '{}' of '{}', and troupe supports {} only{}",
      request.method, credentials_->user,
      dialect_ == sql_dialect::mysql && credentials_->password
        ? "caching_sha2_password and mysql_native_password"
        : login_method,
      dialect_ == sql_dialect::mysql ? ". It may also have no such account for this host"
                                     : ""));
  challenge_ = std::move(request.challenge);
  return {.payload = proof()};
}

server_login::output server_login::take_more(std::string_view payload) {
  const auto& password = *credentials_->password;
  if (std::exchange(wants_key_, false)) {
    if (auto sealed = encrypted_password(password, challenge_, payload.substr(1)))
      return {.payload = std::move(sealed)};
    return login_refused(
      "The server has no RSA key that can encrypt this password; use TLS to the server "
      "(sql.server_tls)");
  }
  if (payload == fast_login_done)
    return {};
  if (payload != full_login_needed)
    return login_refused("The server has sent an unknown step of caching_sha2_password");
  wants_key_ = !is_encrypted_;
  return {.payload = wants_key_ ? std::string{public_key_wanted} : password + '\0'};
}

} // namespace troupe::sql
