#include "cluster/keys/issuer_registry.hpp"
#include "tests/cluster/keys/issuer_samples.hpp"

#include <chrono>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

struct book_fixture {
  book_fixture() {
    issuer.jwks_uri = "https://a/keys";
    book.replace({issuer});
    book.listen({.key_missed = [this](const std::string& x) { missed.push_back(x); }});
  }

  void fetch() {
    book.keys_are(issuer.jwks_uri, *read_public_keys(test::issuer_sample("keys.json")));
  }

  [[nodiscard]] bool accepts(std::int64_t now = 1'500) const {
    return static_cast<bool>(
      book.check(test::sample_tokens().at("ES256"), now, std::chrono::seconds{0}));
  }

  token_issuer issuer = test::sample_issuer();
  issuer_registry book;
  std::vector<std::string> missed;
};

TEST_CASE_FIXTURE(book_fixture, "issuer_book: only an unknown key asks for a fetch") {
  CHECK_FALSE(accepts());
  CHECK(missed == std::vector{issuer.jwks_uri});
  fetch();
  CHECK(accepts());
  CHECK_FALSE(accepts(3'000));
  CHECK(missed.size() == 1);
}

TEST_CASE_FIXTURE(book_fixture, "issuer_book: fetched keys stay as long as their URL") {
  fetch();
  book.replace({issuer});
  CHECK(accepts());
  issuer.jwks_uri = "https://b/keys";
  book.replace({issuer});
  CHECK_FALSE(accepts());
}

TEST_CASE_FIXTURE(book_fixture, "issuer_book: open connections learn of removed keys") {
  fetch();
  const auto before = book.version();
  book.keys_are(issuer.jwks_uri, {});
  CHECK(book.version() > before);
  CHECK_FALSE(accepts());
}

} // namespace
} // namespace troupe::cluster
