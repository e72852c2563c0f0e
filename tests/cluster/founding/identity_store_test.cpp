#include "actors/sim/disk.hpp"
#include "cluster/founding/identity_store.hpp"
#include "tests/support/crashes.hpp"

#include <optional>
#include <string>

#include <doctest/doctest.h>

namespace troupe::cluster {

namespace {

const auto own_name = node_name{"n1"};
const auto stored_charter
  = charter{cluster_id{uuid{7, 7}}, {node_id{uuid{0, 1}}, node_id{uuid{0, 2}}}, "how"};

struct fixture {
  expected<stored_identity>
  begin(const node_name& name = own_name, const std::string& cluster = "mall") {
    return begin_incarnation(disk, name, cluster, random);
  }

  std::uint64_t bytes_of(const std::string& path) {
    auto file = disk.open(path);
    REQUIRE(file);
    return *(*file)->size();
  }

  sim::memory_disk disk;
  random_source random{1};
};

} // namespace

TEST_CASE_FIXTURE(fixture, "identity_store: checking the owner begins no incarnation") {
  CHECK_FALSE(check_owner(disk, own_name, "mall"));
  REQUIRE(begin());
  CHECK_FALSE(check_owner(disk, own_name, "mall"));
  CHECK(check_owner(disk, node_name{"n2"}, "mall") == ec::already_exists);
  CHECK(check_owner(disk, own_name, "shop") == ec::foreign_cluster);
  CHECK(begin()->incarnation == incarnation{2});
}

TEST_CASE_FIXTURE(fixture, "identity_store: an empty disk gets an id and incarnation 1") {
  auto first = begin();
  REQUIRE(first);
  CHECK_FALSE(first->id.value().nil());
  CHECK(first->name == own_name);
  CHECK(first->incarnation == incarnation{1});
  CHECK_FALSE(first->agreed);
}

TEST_CASE_FIXTURE(
  fixture, "identity_store: each start has the same id and the next incarnation") {
  auto first = begin();
  REQUIRE(first);
  for (auto incarnation = std::uint64_t{2}; incarnation < 5; ++incarnation) {
    disk.power_loss(random);
    auto next = begin();
    REQUIRE(next);
    CHECK(next->id == first->id);
    CHECK(next->incarnation == troupe::incarnation{incarnation});
  }
}

TEST_CASE_FIXTURE(fixture, "identity_store: new disks get different ids") {
  auto first = begin();
  disk.wipe();
  auto second = begin();
  REQUIRE((first && second));
  CHECK(first->id != second->id);
}

TEST_CASE_FIXTURE(
  fixture, "identity_store: the next incarnation has the stored charter") {
  REQUIRE(begin());
  CHECK_FALSE(store_charter(disk, stored_charter));
  disk.power_loss(random);
  auto next = begin();
  REQUIRE(next);
  CHECK(next->agreed == stored_charter);
}

TEST_CASE_FIXTURE(fixture, "identity_store: a stored charter cannot be changed") {
  REQUIRE(begin());
  CHECK_FALSE(store_charter(disk, stored_charter));
  CHECK_FALSE(store_charter(disk, stored_charter));
  auto why
    = store_charter(disk, charter{cluster_id{uuid{8, 8}}, stored_charter.founders});
  CHECK(why == ec::foreign_cluster);
  CHECK(render(why).find(to_string(stored_charter.cluster)) != std::string::npos);
  CHECK(begin()->agreed == stored_charter);
}

TEST_CASE_FIXTURE(
  fixture, "identity_store: the disk of another cluster is rejected with both names") {
  REQUIRE(begin());
  auto other = begin(own_name, "fair");
  REQUIRE_FALSE(other);
  CHECK(other.error() == ec::foreign_cluster);
  CHECK(render(other.error()).find("'mall', not 'fair'") != std::string::npos);
  CHECK(begin()->incarnation == incarnation{2});
}

TEST_CASE_FIXTURE(
  fixture, "identity_store: the disk of another node is rejected with both names") {
  REQUIRE(begin());
  auto other = begin(node_name{"n2"});
  REQUIRE_FALSE(other);
  CHECK(other.error() == ec::already_exists);
  CHECK(render(other.error()).find("'n1', not 'n2'") != std::string::npos);
}

TEST_CASE_FIXTURE(fixture, "identity_store: any flipped bit is detected") {
  REQUIRE(begin());
  REQUIRE_FALSE(store_charter(disk, stored_charter));
  for (const auto* path : {"NODE", "CHARTER"})
    for (auto at = std::uint64_t{0}; at < bytes_of(path); ++at) {
      auto bit = static_cast<unsigned>(at % 8);
      disk.flip_bit(path, at, bit);
      auto result = begin();
      REQUIRE_FALSE(result);
      CHECK(result.error() == ec::corrupt);
      CHECK(render(result.error()).find(path) != std::string::npos);
      disk.flip_bit(path, at, bit);
    }
  CHECK(begin()->incarnation == incarnation{2});
}

TEST_CASE_FIXTURE(
  fixture, "identity_store: a damaged charter is not replaced by another") {
  REQUIRE(begin());
  REQUIRE_FALSE(store_charter(disk, stored_charter));
  disk.flip_bit("CHARTER", 9, 3);
  CHECK(store_charter(disk, stored_charter) == ec::corrupt);
}

TEST_CASE_FIXTURE(fixture, "identity_store: a truncated or too long file is damaged") {
  REQUIRE(begin());
  for (auto size :
       {std::uint64_t{0}, std::uint64_t{3}, std::uint64_t{5}, std::uint64_t{70'000}}) {
    REQUIRE_FALSE((*disk.open("NODE"))->truncate(size));
    auto result = begin();
    REQUIRE_FALSE(result);
    CHECK(result.error() == ec::corrupt);
  }
}

TEST_CASE_FIXTURE(fixture, "identity_store: a charter without a node file is damage") {
  REQUIRE(begin());
  REQUIRE_FALSE(store_charter(disk, stored_charter));
  REQUIRE_FALSE(disk.remove("NODE"));
  auto result = begin();
  REQUIRE_FALSE(result);
  CHECK(result.error() == ec::corrupt);
}

TEST_CASE("identity_store: no crash takes back what a node has told others") {
  auto random = random_source{1};
  auto begin
    = [&](disk& files) { return begin_incarnation(files, own_name, "mall", random); };
  auto told = std::optional<stored_identity>{};
  auto work = [&](disk& files) {
    told.reset();
    auto first = begin(files);
    if (!first)
      return;
    told = *first;
    if (store_charter(files, stored_charter))
      return;
    told->agreed = stored_charter;
    if (auto second = begin(files))
      told = *second;
  };
  auto start_again = [&](disk& left, const std::optional<stored_identity>& before) {
    auto next = begin(left);
    REQUIRE(next);
    CHECK((!next->agreed || next->agreed == stored_charter));
    if (before) {
      CHECK(next->id == before->id);
      CHECK(next->incarnation > before->incarnation);
      CHECK((!before->agreed || next->agreed));
    }
    return *next;
  };
  test::for_each_crash({}, work, [&](sim::memory_disk& left) {
    auto next = start_again(left, told);
    test::drop_unsynced(left);
    start_again(left, next);
  });
}

} // namespace troupe::cluster
