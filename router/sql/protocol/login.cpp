#include "router/sql/protocol/login.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/password.hpp"

namespace troupe::sql {

namespace {

constexpr auto protocol_version = std::uint64_t{10};
constexpr auto request_mark = '\xfe';

// A challenge is sent in two parts.
constexpr std::size_t first_part_bytes = 8;

constexpr std::size_t greeting_reserved_bytes = 6;
constexpr std::size_t login_reserved_bytes = 19;

// Of a packet that clients send to troupe, and troupe to servers.
constexpr auto packet_bytes_max = std::uint64_t{1} << 30;

// LONG_FLAG, NO_SCHEMA, ODBC, IGNORE_SPACE, INTERACTIVE, TRANSACTIONS,
// MULTI_RESULTS and PS_MULTI_RESULTS need nothing of troupe.
constexpr auto plain_features = std::uint32_t{
  1U << 2 | 1U << 4 | 1U << 6 | 1U << 8 | 1U << 10 | 1U << 13 | 1U << 17 | 1U << 18};

constexpr auto offered_features = std::uint64_t{
  plain_features | feature_found_rows | feature_with_database | feature_local_files
  | feature_protocol_41 | feature_secure_login | feature_many_statements
  | feature_plugin_login | feature_attributes | feature_long_proof | feature_compression
  | feature_session_tracking | feature_progress | feature_bulk | feature_extended_types};

/// Reads what both replies of a client have in common: user, proof, database and method.
void read_names(reader& in, bool has_database, login_reply& result) {
  result.user = in.text_to_zero();
  result.proof = (result.features & feature_long_proof) != 0
                   ? in.text().value_or(std::string_view{})
                   : in.bytes(in.integer(1));
  result.database
    = has_database && !in.rest().empty() ? in.text_to_zero() : std::string_view{};
}

void read_method(reader& in, login_reply& result) {
  const auto has_method
    = (result.features & feature_plugin_login) != 0 && !in.rest().empty();
  result.method = has_method ? in.text_to_zero() : std::string_view{};
}

} // namespace

std::string greeting_payload(const greeting& x) {
  auto features = offered_features | (x.offers_tls ? std::uint64_t{feature_with_tls} : 0);
  if (x.dialect == sql_dialect::mysql)
    features = (features & common_features) | feature_is_mysql;
  auto result = std::string{};
  append_little_endian(result, protocol_version, 1);
  result += x.version + '\0';
  append_little_endian(result, x.connection, 4);
  result += x.challenge.substr(0, first_part_bytes) + '\0';
  append_little_endian(result, features & 0xffff, 2);
  append_little_endian(result, x.charset, 1);
  append_little_endian(result, x.status, 2);
  append_little_endian(result, features >> 16, 2);
  append_little_endian(result, challenge_bytes + 1, 1);
  result.append(greeting_reserved_bytes, '\0');
  append_little_endian(result, features >> 32, 4);
  result += x.challenge.substr(first_part_bytes) + '\0';
  result += x.method.empty() ? login_method : x.method;
  return result + '\0';
}

std::optional<greeting> read_sql_greeting(std::string_view payload) {
  auto in = reader{payload};
  auto result = greeting{};
  if (in.integer(1) != protocol_version)
    return std::nullopt;
  result.version = in.text_to_zero();
  result.connection = static_cast<std::uint32_t>(in.integer(4));
  result.challenge = in.bytes(first_part_bytes);
  in.bytes(1);
  const auto features = in.integer(2);
  result.offers_tls = (features & feature_with_tls) != 0;
  if ((features & feature_is_mysql) != 0)
    result.dialect = sql_dialect_of(result.version);
  result.charset = static_cast<std::uint8_t>(in.integer(1));
  result.status = static_cast<std::uint16_t>(in.integer(2));
  in.bytes(3 + greeting_reserved_bytes + 4); // Features, and the challenge's length.
  result.challenge += in.bytes(challenge_bytes - first_part_bytes);
  if (in.failed())
    return std::nullopt;
  in.bytes(1);
  result.method = in.text_to_zero(); // Very old servers name none.
  return result;
}

std::optional<bool> wants_sql_tls(std::string_view input) {
  constexpr auto features_end = sql_header_bytes + 4;
  if (input.size() < features_end)
    return std::nullopt;
  const auto features = reader{input.substr(sql_header_bytes)}.integer(4);
  const auto is_request = payload_bytes(input) == tls_request_bytes - sql_header_bytes
                          && (features & feature_with_tls) != 0;
  if (is_request && input.size() < tls_request_bytes)
    return std::nullopt;
  return is_request;
}

std::optional<login_reply> read_sql_login(std::string_view payload) {
  auto in = reader{payload};
  auto result = login_reply{};
  result.features = in.integer(4);
  in.integer(4); // The largest packet that the client accepts.
  result.charset = static_cast<std::uint8_t>(in.integer(1));
  in.bytes(login_reserved_bytes);
  if (const auto upper = in.integer(4); (result.features & feature_is_mysql) == 0)
    result.features |= upper << 32;
  result.features &= offered_features;
  read_names(in, (result.features & feature_with_database) != 0, result);
  read_method(in, result);
  if (in.failed() || (result.features & feature_protocol_41) == 0)
    return std::nullopt;
  return result;
}

std::optional<login_reply>
read_sql_change_of_user(std::string_view payload, const login_reply& former) {
  auto in = reader{payload};
  auto result = login_reply{};
  in.integer(1);
  result.features
    = former.features & ~std::uint64_t{feature_long_proof}; // Of this packet.
  read_names(in, true, result);
  result.charset
    = in.rest().empty() ? former.charset : static_cast<std::uint8_t>(in.integer(2));
  read_method(in, result);
  result.features = former.features;
  return in.failed() ? std::nullopt : std::optional{result};
}

std::string tls_request_payload(const login_reply& x) {
  const auto always = std::uint64_t{
    feature_protocol_41 | feature_secure_login | feature_plugin_login
    | feature_session_tracking};
  const auto never = std::uint64_t{
    feature_compression | feature_attributes | feature_long_proof
    | feature_with_database};
  auto features = (x.features & ~never) | always;
  if (!x.database.empty())
    features |= feature_with_database;
  auto result = std::string{};
  append_little_endian(result, features, 4);
  append_little_endian(result, packet_bytes_max, 4);
  append_little_endian(result, x.charset, 1);
  result.append(login_reserved_bytes, '\0');
  append_little_endian(result, features >> 32, 4);
  return result;
}

std::string login_payload(const login_reply& x) {
  auto result = tls_request_payload(x);
  result += x.user + '\0';
  append_little_endian(result, x.proof.size(), 1);
  result += x.proof;
  if (!x.database.empty())
    result += x.database + '\0';
  result += x.method.empty() ? login_method : x.method;
  return result + '\0';
}

std::string login_request_payload(std::string_view challenge, std::string_view method) {
  auto result = std::string{request_mark};
  result += method;
  result += '\0';
  result += challenge;
  return result + '\0';
}

login_request read_login_request(std::string_view payload) {
  auto in = reader{payload};
  in.integer(1);
  auto result = login_request{};
  result.method = in.text_to_zero();
  result.challenge = in.rest().substr(0, challenge_bytes);
  return result;
}

} // namespace troupe::sql
