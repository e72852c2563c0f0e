#include "cluster/authority/authority.hpp"
#include "cluster/keys/keys.hpp"
#include "tests/support/source_path.hpp"

#include <chrono>
#include <fstream>
#include <sstream>
#include <string>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

key_ring parsed_ring(const std::string& file) {
  auto result = key_ring::parse(file);
  REQUIRE(result);
  return *result;
}

key_ring first_ring() { return parsed_ring(cluster_key_line(std::string(32, 'a'))); }

key_ring next_ring(const key_ring& x, char random = 'b') {
  return parsed_ring(x.next_file(std::string(32, random)));
}

std::string root_of(const key_ring& x) {
  return certificate_authority{x.authority()}.root_pem();
}

TEST_CASE("authority: a cluster key gives the root that clients have installed") {
  auto sample = std::ostringstream{};
  sample << std::ifstream{test::source_path("tests/data/authority-root.txt")}.rdbuf();
  CHECK(root_of(first_ring()) == sample.str());
  CHECK(root_of(parsed_ring(cluster_key_line(std::string(32, 'b')))) != sample.str());
}

TEST_CASE("authority: it stays through each step of two rotations, and their undoing") {
  const auto root = root_of(first_ring());
  auto ring = first_ring();
  for (const auto random : std::string{"bbbccc"}) {
    ring = next_ring(ring, random);
    CHECK(root_of(ring) == root);
    CHECK(root_of(parsed_ring(ring.file())) == root);
    if (ring.cluster_keys().size() == 2)
      CHECK(root_of(parsed_ring(ring.undo_file())) == root);
  }
  CHECK(ring.cluster_keys() != first_ring().cluster_keys());
}

TEST_CASE("authority: a new one follows from the new cluster key alone") {
  const auto rotated = next_ring(next_ring(next_ring(first_ring())));
  CHECK(
    rotated.with_new_authority().file() == cluster_key_line(std::string(32, 'b')) + "\n");
}

TEST_CASE("authority: its line is a comment for releases, and must be whole") {
  const auto file = next_ring(next_ring(first_ring())).file();
  CHECK(file.find("\n#troupe-authority:") != file.npos);
  CHECK_FALSE(key_ring::parse(file.substr(0, file.size() - 2)));
}

TEST_CASE("authority: the key of a client does not have its secret") {
  const auto client = parsed_ring(*first_ring().make({key_role::op, "ann", 1, 0}));
  CHECK(client.authority().reveal().empty());
  CHECK_FALSE(first_ring().find("certificate authority"));
}

TEST_CASE("authority: a certificate is due after a third of its life") {
  const auto x = certificate_spec{"n1", {"a"}, 100'000, std::chrono::seconds{900}};
  CHECK_FALSE(x.is_due(100'299));
  CHECK(x.is_due(100'300));
  CHECK_FALSE(x.is_due(100'000 - 3'600));
  CHECK(x.is_due(100'000 - 3'601));
}

TEST_CASE("authority: hosts are DNS names or addresses of one machine") {
  CHECK(certificate_host("Shop.Example.com.") == "shop.example.com");
  CHECK(certificate_host("[FD00::1]") == "fd00::1");
  for (const auto* x :
       {"*.example.com", "10.0.0.1", "10.0.0.1.example.com", "db_1", "::1"})
    CHECK(certificate_host(x) == x);
  for (const auto* x :
       {"", "*", "0.0.0.0", "::", "[::]", "10.0.0", "10.0.0.256", "a:80", "10.0.0.1:80",
        "https://a", "a b", "a,DNS:b", "a..b", "a.*.b", "m\xc3\xbcller.de"})
    CHECK_MESSAGE(!certificate_host(x), std::string{x});
}

} // namespace
} // namespace troupe::cluster
