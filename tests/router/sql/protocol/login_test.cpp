#include "actors/base/bytes.hpp"
#include "router/sql/protocol/account.hpp"
#include "router/sql/protocol/login.hpp"
#include "router/sql/protocol/packet.hpp"
#include "router/sql/protocol/password.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

// PASSWORD('a') of MariaDB.
constexpr auto stored = "*667F407DE7C6AD07358FA38DAED7828A72014B4E";

const auto first_challenge = std::string(challenge_bytes, 'x');
const auto second_challenge = std::string(challenge_bytes, 'y');

TEST_CASE("sql login: a proof for one server gives the proof for another") {
  const auto key = password_key("a");
  const auto proof = native_proof(key, first_challenge);
  const auto found = proven_key(proof, first_challenge, stored);
  REQUIRE(found);
  CHECK(native_proof(*found, second_challenge) == native_proof(key, second_challenge));
}

TEST_CASE("sql login: a wrong proof gives nothing") {
  const auto proof = native_proof(password_key("b"), first_challenge);
  CHECK_FALSE(proven_key(proof, first_challenge, stored));
  CHECK_FALSE(proven_key(
    native_proof(password_key("a"), first_challenge), second_challenge, stored));
  CHECK_FALSE(proven_key("", first_challenge, stored));
  CHECK_FALSE(proven_key("", first_challenge, "invalid"));
  CHECK_FALSE(proven_key(proof, first_challenge, ""));
  CHECK(proven_key("", first_challenge, "") == std::string{});
}

TEST_CASE("sql login: a greeting is read as it is written") {
  const auto greeting
    = read_sql_greeting(greeting_payload({"5.5.5-10.11", 77, first_challenge, 45}));
  REQUIRE(greeting);
  CHECK(greeting->version == "5.5.5-10.11");
  CHECK(greeting->connection == 77);
  CHECK(greeting->challenge == first_challenge);
  CHECK(greeting->charset == 45);
  CHECK_FALSE(read_sql_greeting("\x0a"
                                "10.11"));
}

TEST_CASE("sql login: a client asks for TLS before it logs in") {
  auto request = std::string{};
  append_little_endian(request, feature_protocol_41 | feature_with_tls, 4);
  request.resize(32);
  request = sql_packet(1, request);
  REQUIRE(request.size() == tls_request_bytes);
  CHECK(wants_sql_tls(request + "TLS") == true);
  CHECK(wants_sql_tls(std::string_view{request}.substr(0, 35)) == std::nullopt);
  CHECK(wants_sql_tls(std::string_view{request}.substr(0, 7)) == std::nullopt);
  const auto login = login_reply{
    .features = 0,
    .charset = 45,
    .user = "app",
    .proof = {},
    .database = {},
    .method = {}};
  CHECK(wants_sql_tls(sql_packet(1, login_payload(login))) == false);
}

TEST_CASE("sql login: a reply is read as it is written") {
  const auto login = login_reply{
    .features = feature_found_rows,
    .charset = 45,
    .user = "app",
    .proof = "0123",
    .database = "shop",
    .method = {}};
  const auto read = read_sql_login(login_payload(login));
  REQUIRE(read);
  CHECK(read->user == "app");
  CHECK(read->proof == "0123");
  CHECK(read->database == "shop");
  CHECK(read->method == login_method);
  CHECK((read->features & feature_found_rows) != 0);
  CHECK_FALSE(read_sql_login("abc"));
}

TEST_CASE("sql login: another user keeps the features of the connection") {
  const auto former = login_reply{
    .features = feature_found_rows | feature_plugin_login,
    .charset = 45,
    .user = "a",
    .proof = {},
    .database = "x",
    .method = {}};
  const auto payload = std::string{
    "\x11"
    "b\0\2ppshop\0\x21\0other\0",
    19};
  const auto read = read_sql_change_of_user(payload, former);
  REQUIRE(read);
  CHECK(read->user == "b");
  CHECK(read->proof == "pp");
  CHECK(read->database == "shop");
  CHECK(read->charset == 0x21);
  CHECK(read->method == "other");
  CHECK(read->features == former.features);
}

TEST_CASE("sql account: nobody logs in to a locked one") {
  auto random = random_source{1};
  const auto login = client_login{random}; // With the empty password.
  const auto check = [&login](const std::string& password, const std::string& is_locked) {
    const auto account
      = read_mariadb_account({sql_row{{"password", password}, {"is_locked", is_locked}}});
    const auto result = login.check(account, "10.0.0.9");
    const auto* why = std::get_if<sql_error>(&result);
    return why != nullptr ? why->code : 0;
  };
  CHECK(check("", "0") == 0);
  CHECK(check("", "1") == 4151);
  CHECK(check(stored, "1") == 1045); // Who lacks the password learns nothing.
}

TEST_CASE("sql account: after a change of rights, connections cannot be exchanged") {
  auto random = random_source{1};
  const auto login = client_login{random};
  const auto text = [&login](const std::string& rights) {
    const auto account
      = read_mariadb_account({sql_row{{"password", ""}, {"rights", rights}}});
    return std::get<sql::credentials>(login.check(account, "10.0.0.9")).text();
  };
  CHECK(text("1") == text("1"));
  CHECK(text("1") != text("2"));
}

TEST_CASE("sql packet: a length takes as many bytes as it needs") {
  for (const auto x : {0ULL, 250ULL, 251ULL, 65'535ULL, 65'536ULL, 16'777'216ULL}) {
    auto bytes = std::string{};
    put_length(bytes, x);
    CHECK(sql::reader{bytes}.length() == x);
  }
}

TEST_CASE("sql packet: a payload of 16 MB takes two packets") {
  const auto packets = sql_packet(3, std::string(sql_payload_max, 'a'));
  CHECK(packets.size() == sql_payload_max + 2 * sql_header_bytes);
  CHECK(packets.substr(packets.size() - 4) == std::string{"\0\0\0\4", 4});
}

} // namespace
} // namespace troupe::router
