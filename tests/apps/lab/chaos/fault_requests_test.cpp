#include "apps/lab/chaos/fault_requests.hpp"

#include <map>
#include <set>

#include <doctest/doctest.h>

namespace troupe::lab {

namespace {

using namespace std::chrono_literals;

using nodes = std::vector<std::size_t>;

fault_requests make(fault_kind kind, std::size_t target, std::size_t node_count) {
  auto names = std::vector<std::string>{};
  for (std::size_t i = 0; i < node_count; ++i)
    names.push_back("n" + std::to_string(i));
  auto random = random_source{1};
  return make_requests(kind, target, names, random);
}

/// The links that are cut, as "n0 n1", each from the end that got the order.
std::set<std::string> cuts(const fault_requests& x) {
  auto result = std::set<std::string>{};
  for (const auto& request : x.requests) {
    CHECK(request.what.kind == fault_kind::partition);
    for (const auto& peer : request.what.peers)
      result.insert("n" + std::to_string(request.node) + " " + peer.value());
  }
  return result;
}

} // namespace

TEST_CASE("fault_orders: halves cut a minority from the others, at both ends") {
  const auto x = make(fault_kind::halves, 4, 5);
  CHECK(x.targets == nodes{4, 0});
  CHECK(cuts(x).size() == 12);
  CHECK(cuts(x).contains("n4 n1"));
  CHECK(cuts(x).contains("n1 n4"));
  CHECK_FALSE(cuts(x).contains("n4 n0"));
  CHECK_FALSE(cuts(x).contains("n1 n3"));
  CHECK(make(fault_kind::halves, 1, 3).targets == nodes{1});
}

TEST_CASE("fault_orders: a partition leaves nodes on both sides") {
  for (std::size_t count = 2; count < 6; ++count) {
    const auto x = make(fault_kind::partition, 1, count);
    CHECK(x.targets.front() == 1);
    CHECK(x.targets.size() < count);
    CHECK(cuts(x).size() == 2 * x.targets.size() * (count - x.targets.size()));
  }
}

TEST_CASE("fault_orders: isolation and a single link cut as much as they say") {
  CHECK(cuts(make(fault_kind::isolate, 2, 4)).size() == 6);
  const auto x = make(fault_kind::single_link, 2, 4);
  CHECK(cuts(x).size() == 2);
  CHECK(x.targets.size() == 2);
}

TEST_CASE("fault_orders: a ring leaves each node its neighbours") {
  const auto cut = cuts(make(fault_kind::ring, 0, 5));
  CHECK(cut.size() == 10);
  CHECK(cut.contains("n0 n2"));
  CHECK_FALSE(cut.contains("n0 n4"));
  CHECK(make(fault_kind::ring, 0, 3).requests.empty());
}

TEST_CASE("fault_orders: one node cannot be cut off from itself") {
  for (const auto kind :
       {fault_kind::halves, fault_kind::isolate, fault_kind::partition, fault_kind::ring,
        fault_kind::single_link, fault_kind::loss})
    CHECK(make(kind, 0, 1).requests.empty());
}

TEST_CASE("fault_orders: one_way is ordered of the target, for all its links") {
  const auto x = make(fault_kind::one_way, 1, 3);
  REQUIRE(x.requests.size() == 1);
  CHECK(x.requests.front().node == 1);
  CHECK(x.requests.front().what.peers.empty());
}

TEST_CASE("fault_orders: a disturbance is ordered once for each link") {
  for (const auto kind : {fault_kind::loss, fault_kind::delay, fault_kind::reset}) {
    auto links = std::map<std::string, int>{};
    for (const auto& request : make(kind, 0, 4).requests)
      for (const auto& peer : request.what.peers)
        ++links["n" + std::to_string(request.node) + " " + peer.value()];
    CHECK(links.size() == 6);
    CHECK(links.contains("n0 n3"));
    CHECK_FALSE(links.contains("n3 n0"));
  }
}

TEST_CASE("fault_orders: every order is one that a node accepts") {
  for (const auto kind : injected_faults())
    for (const auto& request : make(kind, 1, 5).requests)
      CHECK_FALSE(apps::check(request.what, 1h));
}

} // namespace troupe::lab
