#include "cluster/keys/published_keys.hpp"
#include "tests/cluster/keys/issuer_samples.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

using test::issuer_sample;

std::string
replaced_all(std::string text, const std::string& old, const std::string& by) {
  for (auto at = text.find(old); at != text.npos; at = text.find(old, at + by.size()))
    text.replace(at, old.size(), by);
  return text;
}

std::string without_pem_lines(const std::string& pem) {
  const auto begin = pem.find('\n') + 1;
  return pem.substr(begin, pem.find("-----END") - begin);
}

/// "ann@login", or why the sample token of this algorithm is refused.
std::string verdict_with(const std::string& keys, const std::string& algorithm) {
  const auto read = read_public_keys(keys);
  if (!read)
    return sentence_of(read.error());
  auto issuer = test::sample_issuer();
  issuer.keys = *read;
  const auto user = check_token(
    test::sample_tokens().at(algorithm), {issuer}, 1'500, std::chrono::seconds{0});
  return user ? user->name : sentence_of(user.error());
}

void check_key_refused(const std::string& keys, const std::string& why) {
  const auto read = read_public_keys(keys);
  REQUIRE_MESSAGE(!read, keys);
  CHECK_MESSAGE(
    sentence_of(read.error()).find(why) != why.npos, sentence_of(read.error()));
}

TEST_CASE("published_keys: a set of JSON Web Keys checks the tokens of all algorithms") {
  auto issuer = test::sample_issuer();
  issuer.keys = *read_public_keys(issuer_sample("keys.json"));
  CHECK(issuer.keys.size() == 5); // The sixth is for encryption.
  REQUIRE(test::sample_tokens().size() == 10);
  for (auto each : test::sample_tokens()) {
    CHECK(verdict_with(issuer_sample("keys.json"), each.first) == "ann@login");
    auto& digit = each.second[each.second.rfind('.') + 9];
    digit = digit == 'A' ? 'B' : 'A';
    CHECK_FALSE(check_token(each.second, {issuer}, 1'500, std::chrono::seconds{0}));
  }
}

TEST_CASE("published_keys: a key is the same in each form that people paste") {
  for (const auto* file : {"spki.txt", "pkcs1.txt", "certificate.txt"}) {
    const auto pem = issuer_sample(file);
    const auto bare = without_pem_lines(pem);
    for (const auto& text :
         {pem, replaced_all(pem, "\n", "\r\n    "), replaced_all(pem, "\n", ""),
          "Key of login\n" + pem, bare, replaced_all(bare, "\n", "")})
      CHECK_MESSAGE(verdict_with(text, "PS256") == "ann@login", text);
  }
  const auto chain
    = replaced_all(without_pem_lines(issuer_sample("certificate.txt")), "\n", "");
  CHECK(
    verdict_with(R"({"kty":"RSA","x5c":[")" + chain + "\"]}", "RS256") == "ann@login");
}

TEST_CASE("published_keys: only the first certificate of a chain signs tokens") {
  const auto certificate = issuer_sample("certificate.txt");
  CHECK(read_public_keys(certificate + certificate)->size() == 1);
  CHECK(
    read_public_keys(issuer_sample("spki.txt") + issuer_sample("pkcs1.txt"))->size()
    == 2);
}

TEST_CASE("published_keys: alg and kid of a key restrict its tokens") {
  const auto set = issuer_sample("keys.json");
  const auto only = replaced_all(set, R"("use": "sig")", R"("alg": "RS256")");
  CHECK(verdict_with(only, "RS256") == "ann@login");
  CHECK(
    verdict_with(only, "PS256")
    == "the token was not signed with a key of login, which is not for PS256");
  CHECK(
    verdict_with(replaced_all(set, R"("kid": "rsa")", R"("kid": "new")"), "RS256")
    == "the token was not signed with a key of login that this node knows");
}

TEST_CASE("published_keys: the message says why a text is no key") {
  check_key_refused("https://a/keys", "write it as jwks_uri");
  check_key_refused("a key!", "this is no public key");
  check_key_refused("AAAA", "no valid public key");
  check_key_refused("-----BEGIN PUBLIC KEY-----\nAAAA", "-----END is missing");
  check_key_refused("MC4CAQAwBQYDK2VwBCIEI" + std::string(43, 'A'), "private key");
  check_key_refused("{'kty': 1}", "no valid JSON");
  check_key_refused(R"({"kty":"RSA","n":"AQAB","e":"AQAB","d":"AQAB"})", "private key");
  check_key_refused(R"({"kty":"RSA","n":"AQAB","e":"AQAB"})", "2048 bits");
  check_key_refused(R"({"kty":"oct","k":"AQAB"})", "shared secret");
  check_key_refused(
    R"({"kty":"EC","crv":"P-256","x":"AQ","y":"AQ"})", "no valid public key");
  check_key_refused(R"({"kty":"OKP","crv":"X25519","x":"AQ"})", "Ed25519");
  check_key_refused(R"({"kty":"RSA","key_ops":["encrypt"]})", "not for signatures");
  check_key_refused(R"({"keys":[]})", "is empty");
  check_key_refused(R"({"keys":7})", "no list");
  check_key_refused(R"({"keys":[7,{"kty":"oct"}]})", "shared secret");
  check_key_refused(R"({"jwks_uri":"https://a"})", "write its jwks_uri");
}

TEST_CASE("published_keys: deep JSON and long lists are refused") {
  const auto deep = std::string(100'000, '[') + std::string(100'000, ']');
  CHECK_FALSE(read_key_document(R"({"keys":)" + deep + "}"));
  auto many = std::string{R"({"keys":[0)"};
  for (auto i = std::size_t{0}; i < issuer_keys_max; ++i)
    many += ",0";
  check_key_refused(many + "]}", "more than 100 keys");
}

TEST_CASE("published_keys: only loopback may do without https") {
  for (const auto* url :
       {"https://a", "https://a:1/b?c=@", "http://localhost/a", "http://127.0.0.2:80/a",
        "http://[::1]:80/a", "http://[::1]/a"})
    CHECK_MESSAGE(!check_key_url(url), std::string{url});
  for (const auto* url :
       {"", "a/keys", "file:///a", "https://", "https://a b", "https://u:p@a", "http://a",
        "http://127.0.0.1.example.com", "http://localhost.example.com",
        "http://localhost:80@a", "http://a#@localhost", "http://localhost\\.a"})
    CHECK_MESSAGE(check_key_url(url) == ec::invalid_argument, std::string{url});
}

} // namespace
} // namespace troupe::cluster
