#include "apps/local/wait_ready.hpp"

#include <cstdint>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

using status_reply = v1::StatusQuery::Reply;
using shards_reply = storage::v1::ShardsQuery::Reply;

status_reply status_of(std::uint64_t number) {
  auto result = status_reply{};
  result.set_name("n" + std::to_string(number));
  result.set_id("id" + std::to_string(number));
  result.set_incarnation(1);
  result.set_cluster_id("c1");
  result.set_phase("ready");
  return result;
}

/// Three nodes, each of which sees all alive.
std::vector<node_view> whole_cluster() {
  auto members = cluster::v1::MembersQuery::Reply{};
  for (std::uint64_t i = 1; i <= 3; ++i) {
    const auto status = status_of(i);
    auto& row = *members.add_members();
    row.set_name(status.name());
    row.set_id(status.id());
    row.set_incarnation(status.incarnation());
    row.set_state("alive");
  }
  auto result = std::vector<node_view>{};
  for (std::uint64_t i = 1; i <= 3; ++i)
    result.push_back({"n" + std::to_string(i), status_of(i), members});
  return result;
}

TEST_CASE("readiness: nothing is missing when each sees all others alive") {
  CHECK_FALSE(missing_among(whole_cluster()));
}

TEST_CASE("readiness: a node that does not answer is named") {
  auto nodes = whole_cluster();
  nodes[1].status.reset();
  const auto missing = missing_among(nodes);
  CHECK(sentence_of(missing) == "n2 does not answer");
  CHECK(subject_of(missing) == "n2");
}

TEST_CASE("readiness: a node that is not ready is named with its phase") {
  auto nodes = whole_cluster();
  nodes[2].status->set_phase("joining");
  CHECK(sentence_of(missing_among(nodes)) == "n3 is joining");
}

TEST_CASE("readiness: another node on a node's port is named") {
  auto nodes = whole_cluster();
  nodes[0].status->set_name("x9");
  CHECK(sentence_of(missing_among(nodes)) == "n1 is not there: on its port answers x9");
}

TEST_CASE("readiness: two clusters are not one") {
  auto nodes = whole_cluster();
  nodes[2].status->set_cluster_id("c2");
  const auto foreign = foreign_among(nodes);
  CHECK(foreign == ec::foreign_cluster);
  CHECK(sentence_of(foreign).starts_with("n1 is in cluster c1, but n3 is in c2; "));
  CHECK(sentence_of(foreign).find("move away the data directory") != std::string::npos);
}

TEST_CASE("readiness: a node without a cluster is of no other cluster") {
  auto nodes = whole_cluster();
  CHECK_FALSE(foreign_among(nodes));
  CHECK_FALSE(foreign_among({}));
  nodes[0].status->clear_cluster_id();
  nodes[1].status.reset();
  CHECK_FALSE(foreign_among(nodes));
  nodes = whole_cluster();
  nodes[2].status->set_name("x9"); // Not the node that was asked for.
  nodes[2].status->set_cluster_id("c2");
  CHECK_FALSE(foreign_among(nodes));
}

TEST_CASE(
  "readiness: a member that is missing, not alive or of another incarnation is missing") {
  auto nodes = whole_cluster();
  nodes[1].members.mutable_members()->RemoveLast();
  CHECK(sentence_of(missing_among(nodes)) == "n2 does not see n3 alive");
  nodes = whole_cluster();
  nodes[1].members.mutable_members(2)->set_state("suspect");
  CHECK(sentence_of(missing_among(nodes)) == "n2 does not see n3 alive");
  nodes = whole_cluster();
  nodes[2].status->set_incarnation(2);
  CHECK(sentence_of(missing_among(nodes)) == "n1 does not see n3 alive");
  nodes = whole_cluster();
  nodes[0].members.mutable_members(1)->set_id("another");
  CHECK(sentence_of(missing_among(nodes)) == "n1 does not see n2 alive");
}

/// The catalog and two shards, all with a master.
shards_reply whole_shards() {
  auto result = shards_reply{};
  for (std::uint32_t i = 0; i <= 2; ++i) {
    auto& row = *result.add_shards();
    row.set_shard(i);
    row.set_master("n1");
  }
  return result;
}

TEST_CASE("readiness: nothing is missing when the catalog and each shard has a master") {
  CHECK_FALSE(missing_in_shards(whole_shards(), 2));
}

TEST_CASE("readiness: a shard that has no master, or is not there, is named") {
  auto shards = whole_shards();
  CHECK(sentence_of(missing_in_shards(shards, 3)) == "shard 3 has no master");
  shards.mutable_shards(0)->clear_master();
  CHECK(sentence_of(missing_in_shards(shards, 2)) == "shard 0 has no master");
}

TEST_CASE("readiness: what the shards wait for is reported as the catalog words it") {
  auto shards = whole_shards();
  shards.set_waiting("3 replicas were asked for, 2 nodes are alive");
  CHECK(sentence_of(missing_in_shards(shards, 2)) == shards.waiting());
}

} // namespace
} // namespace troupe::apps
