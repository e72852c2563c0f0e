#include "cluster/keys/issuer_file.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

/// A table of nine lines.
std::string issuer_table(const std::string& name, const std::string& issuer) {
  return "[[issuer]]\nname = '" + name + "'\nissuer = '" + issuer
         + "'\naudience = 'shop'\npublic_key = '''\n"
           "-----BEGIN PUBLIC KEY-----\n"
           "MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEwJdC6/89pE4P7GjBcUSJVzgw78Ep\n"
           "Oif/JkZ2GD+fzjl78GxlsJWM4b8W2uUSJkjyxUAmIqcR5ndOBz4Ooxgn0w==\n"
           "-----END PUBLIC KEY-----'''\n";
}

std::string issuer_complaint(const std::string& text) {
  const auto issuers = parse_issuer_file(text, "f");
  REQUIRE(!issuers);
  CHECK(issuers.error() == ec::invalid_argument);
  return sentence_of(issuers.error());
}

TEST_CASE("issuer_file: an issuer may have two tables") {
  const auto table = issuer_table("login", "https://a");
  const auto issuers = parse_issuer_file(table + table, "f");
  REQUIRE(issuers);
  REQUIRE(issuers->size() == 2);
  CHECK(issuers->back().name == "login");
  CHECK(issuers->back().issuer == "https://a");
  CHECK(issuers->back().audience == "shop");
  CHECK(issuers->back().key.algorithm() == "ES256");
}

TEST_CASE("issuer_file: a mistake is reported with its place") {
  CHECK(issuer_complaint("[issuer]") == "f:1:2: each issuer begins with [[issuer]]");
  CHECK(issuer_complaint("[[issuer]]") == "f:1:1: an issuer needs name = \"...\"");
  CHECK(
    issuer_complaint("[[issuer]]\nnmae = 'a'")
    == "f:2:1: unknown key 'nmae'; did you mean 'name'?");
  CHECK(issuer_complaint(issuer_table("a", "")).starts_with("f:3:10: an issuer needs"));
  CHECK(issuer_complaint(issuer_table("a b", "x")).starts_with("f:2:8: a name consists"));
  CHECK(issuer_complaint(issuer_table("a", "x") + issuer_table("a", "y"))
          .starts_with("f:10:1: another issuer has this name"));
}

} // namespace
} // namespace troupe::apps
