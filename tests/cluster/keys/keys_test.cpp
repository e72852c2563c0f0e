#include "cluster/keys/keys.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::cluster {
namespace {

const auto line = cluster_key_line(std::string(32, 'a'));
const auto other_line = cluster_key_line(std::string(32, 'b'));

key_ring ring_of(const std::string& text) {
  auto result = key_ring::parse(text);
  REQUIRE(result);
  return *result;
}

std::string trouble_of(const std::string& text) {
  const auto result = key_ring::parse(text);
  REQUIRE_FALSE(result);
  return sentence_of(result.error());
}

} // namespace

TEST_CASE("keys: nodes with the same cluster key know each other") {
  const auto keys = ring_of("# of the shop\n" + line + "\n");
  CHECK(keys.is_of_node());
  const auto peer = ring_of(line).find(keys.own().identity);
  REQUIRE(peer);
  CHECK(peer->owner.role == key_role::node);
  CHECK(peer->psk.matches(keys.own().psk.reveal()));
  const auto stranger = ring_of(other_line).find(keys.own().identity);
  CHECK(stranger.error() == ec::unauthorized);
}

TEST_CASE("keys: a person's key is derived, and nodes need not store it") {
  auto alice = key_owner{key_role::op, "alice", 1'000, 2'000};
  const auto text = ring_of(line).make(alice);
  REQUIRE(text);
  const auto hers = ring_of(*text);
  CHECK_FALSE(hers.is_of_node());
  const auto known = ring_of(line).find(hers.own().identity);
  REQUIRE(known);
  alice.cluster_key = ring_of(line).cluster_keys()[0];
  CHECK(known->owner == alice);
  CHECK(known->psk.matches(hers.own().psk.reveal()));
  CHECK(hers.make(alice).error() == ec::invalid_argument); // Only nodes make keys.
}

TEST_CASE("keys: nobody can change what a key permits") {
  auto text = *ring_of(line).make({key_role::viewer, "bob", 1, 0});
  const auto viewer = ring_of(text);
  text.replace(text.find("viewer"), 6, "operator");
  const auto forged = ring_of(text);
  const auto known = ring_of(line).find(forged.own().identity);
  REQUIRE(known);
  CHECK_FALSE(known->psk.matches(forged.own().psk.reveal()));
}

TEST_CASE("keys: nodes accept each other's keys while a new one replaces the old one") {
  const auto random = std::string(32, 'b');
  auto files = std::vector{ring_of(line)};
  for (auto i = 0; i < 3; ++i)
    files.push_back(ring_of(files.back().next_file(random)));
  const auto& known = files[1];
  CHECK(known.own().identity == files[0].own().identity);
  CHECK(known.find(ring_of(other_line).own().identity));
  CHECK(files[2].own().identity == ring_of(other_line).own().identity);
  CHECK(files[3].cluster_keys() == ring_of(other_line).cluster_keys());
  for (std::size_t i = 1; i < files.size(); ++i) {
    CHECK(files[i].find(files[i - 1].own().identity));
    CHECK(files[i - 1].find(files[i].own().identity));
  }
  const auto old = key_owner{.cluster_key = files[0].cluster_keys()[0]};
  CHECK(files[2].accepts(old));
  CHECK_FALSE(files[3].accepts(old));
}

TEST_CASE("keys: errors name the line and not the key") {
  CHECK(trouble_of(line + "\ntroupe-cluster-key:123").starts_with("line 2 of the keys"));
  CHECK(
    trouble_of("password:" + line.substr(19)).find("unknown kind") != std::string::npos);
  CHECK(trouble_of("").find("one cluster key") != std::string::npos);
  CHECK(
    trouble_of(line + "\n" + *ring_of(line).make({key_role::op, "x", 1, 0}))
      .find("one cluster key")
    != std::string::npos);
  CHECK(ring_of(line).make({key_role::op, "a/b", 1, 0}).error() == ec::invalid_argument);
}

TEST_CASE("keys: a replacement that was interrupted can be undone at each step") {
  const auto start = ring_of(line);
  const auto former = start.cluster_keys();
  const auto first = ring_of(start.next_file(std::string(32, 'b')));
  CHECK(ring_of(first.undo_file()).cluster_keys() == former);
  const auto second = ring_of(first.next_file({}));
  CHECK(second.cluster_keys()[0] != former[0]);
  const auto back = ring_of(second.undo_file());
  CHECK(back.cluster_keys() == std::vector{former[0], second.cluster_keys()[0]});
  CHECK(ring_of(back.next_file({})).cluster_keys() == former);
}

} // namespace troupe::cluster
