#include "router/issuers/stored_keys.hpp"
#include "tests/cluster/keys/issuer_samples.hpp"

#include <doctest/doctest.h>

namespace troupe::router {

TEST_CASE("stored_keys: the sample of the first format has its keys") {
  const auto file = test::issuer_sample(stored_keys_file);
  const auto sets = key_sets_in(file);
  const auto set = cluster::read_key_document(sets.at("https://login.example.com/keys"));
  REQUIRE(set);
  CHECK(set->keys.size() == 5);
  CHECK(to_file(sets) == file);
}

TEST_CASE("stored_keys: a set with several lines stays one set") {
  const auto sets
    = key_sets_in(to_file({{"a", test::issuer_sample("keys.json")}, {"b", "{}"}}));
  REQUIRE(sets.size() == 2);
  CHECK(cluster::read_key_document(sets.at("a"))->keys.size() == 5);
}

TEST_CASE("stored_keys: other formats and torn lines give no keys") {
  CHECK(key_sets_in("troupe-issuer-keys 2\na {}\n").empty());
  CHECK(key_sets_in("troupe-issuer-keys 1\nab\na {").empty());
}

} // namespace troupe::router
