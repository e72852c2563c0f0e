#include "cluster/authority/own_certificate_io.hpp"

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

namespace troupe::cluster {
namespace {

constexpr auto one_day = std::int64_t{86'400};

key_ring ring_with(char random) {
  return *key_ring::parse(cluster_key_line(std::string(32, random)));
}

struct certificate_fixture {
  /// Whether a strict client with this clock and the root of this key accepts the certificate.
  bool is_valid(const std::string& host, std::int64_t at, char key = 'a') {
    const auto text = certificate_authority{ring_with(key).authority()}.root_pem();
    auto* file = BIO_new_mem_buf(text.data(), static_cast<int>(text.size()));
    auto* root = PEM_read_bio_X509(file, nullptr, nullptr, nullptr);
    auto* store = X509_STORE_new();
    X509_STORE_add_cert(store, root);
    const auto shown = own->current();
    auto* check = X509_STORE_CTX_new();
    X509_STORE_CTX_init(check, store, SSL_CTX_get0_certificate(shown->find({})), nullptr);
    X509_STORE_CTX_set_purpose(check, X509_PURPOSE_SSL_SERVER);
    auto* rules = X509_STORE_CTX_get0_param(check);
    X509_VERIFY_PARAM_set_flags(
      rules, X509_V_FLAG_X509_STRICT | X509_V_FLAG_CHECK_SS_SIGNATURE);
    X509_VERIFY_PARAM_set_time(rules, at);
    if (X509_VERIFY_PARAM_set1_ip_asc(rules, host.c_str()) != 1)
      X509_VERIFY_PARAM_set1_host(rules, host.c_str(), 0);
    const auto result = X509_verify_cert(check) == 1;
    X509_STORE_CTX_free(check);
    X509_STORE_free(store);
    X509_free(root);
    BIO_free(file);
    return result;
  }

  std::int64_t now = 20'000 * one_day;
  std::atomic<bool> has_moved = false;
  tls_keys keys{ring_with('a'), [this] { return now; }};
  std::shared_ptr<own_certificate> own = *own_certificate::open(
    keys,
    {std::string(100, 'n'),
     {"shop.test", "0.0.0.0", "fd00::1"},
     std::chrono::days{90},
     [this] {
       return std::vector<std::string>{has_moved ? "10.0.0.2" : "10.0.0.1", "no name"};
     },
     std::chrono::seconds{10}},
    logger{});
};

TEST_CASE_FIXTURE(
  certificate_fixture, "own_certificate: it is for the node's hosts only") {
  for (const auto* host : {"shop.test", "fd00::1", "10.0.0.1"})
    CHECK(is_valid(host, now));
  for (const auto* host : {"other.test", "0.0.0.0", "10.0.0.2"})
    CHECK_FALSE(is_valid(host, now));
  CHECK_FALSE(is_valid("shop.test", now, 'b'));
}

TEST_CASE_FIXTURE(certificate_fixture, "own_certificate: clocks of clients may differ") {
  CHECK(is_valid("shop.test", now - one_day + 1));
  CHECK_FALSE(is_valid("shop.test", now - one_day - 1));
  now += 30 * one_day - 1;
  CHECK(is_valid("shop.test", now + 60 * one_day));
  CHECK_FALSE(is_valid("shop.test", now + 61 * one_day));
}

TEST_CASE_FIXTURE(certificate_fixture, "own_certificate: it is renewed when it is due") {
  const auto first = own->current();
  now += 29 * one_day;
  CHECK(own->current() == first);
  for (const auto days : {1, 1'000, -2'000}) {
    const auto before = own->current();
    now += days * one_day;
    CHECK(own->current() != before);
    CHECK(is_valid("shop.test", now));
  }
}

TEST_CASE_FIXTURE(certificate_fixture, "own_certificate: it follows a new authority") {
  keys.replace(ring_with('b'));
  CHECK(is_valid("shop.test", now, 'b'));
}

TEST_CASE_FIXTURE(certificate_fixture, "own_certificate: it follows new addresses") {
  has_moved = true;
  now += 10;
  const auto first = own->current(); // Wakes the thread.
  const auto end = std::chrono::steady_clock::now() + std::chrono::minutes{1};
  while (own->current() == first && std::chrono::steady_clock::now() < end)
    std::this_thread::yield();
  CHECK(is_valid("10.0.0.2", now));
  CHECK_FALSE(is_valid("10.0.0.1", now));
}

} // namespace
} // namespace troupe::cluster
