#include "cluster/link/handshake.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::cluster {

namespace {

/// n4 joins, and n1 has a cluster. This is what n1 knows.
struct two_ends {
  two_ends() {
    self.cluster = cluster_id{uuid{1, 1}};
    self.self.name = node_name{"n1"};
    self.self.role = theirs.peer.role = link_role::node;
    self.link_address = "10.0.0.1:7400";
    theirs.peer.name = node_name{"n4"};
    theirs.address = "127.0.0.1:7400";
  }

  [[nodiscard]] error from(const std::string& remote) const {
    return judge_addresses(self, theirs, remote);
  }

  local_identity self;
  link_offer theirs;
};

} // namespace

TEST_CASE_FIXTURE(
  two_ends, "reachability: a loopback address cannot join over a network") {
  for (const auto* remote :
       {"10.0.0.4:5000", "[fd00::4]:5000", "[::ffff:10.0.0.4]:5000"}) {
    CHECK(from(remote) == ec::invalid_config);
    CHECK(sentence_of(from(remote)).find("start n4 with --listen") != std::string::npos);
  }
  for (const auto* remote :
       {"127.0.0.1:5000", "[::1]:5000", "[::ffff:127.0.0.1]:5000", "n4:1", ""})
    CHECK_FALSE(from(remote));
  theirs.address = "10.0.0.4:7400";
  CHECK_FALSE(from("10.0.0.4:5000"));
}

TEST_CASE_FIXTURE(two_ends, "reachability: members and clients are not refused") {
  theirs.cluster = self.cluster;
  CHECK_FALSE(from("10.0.0.4:5000"));
  theirs.cluster = {};
  theirs.peer.role = link_role::client;
  CHECK_FALSE(from("10.0.0.4:5000"));
}

TEST_CASE_FIXTURE(
  two_ends, "reachability: only a dialler with the wrong address gives up") {
  self.link_address = "localhost:7400";
  theirs.address = "10.0.0.4:7400";
  CHECK(from("10.0.0.4:5000") == ec::unreachable);
  CHECK(sentence_of(from("10.0.0.4:5000")).starts_with("n1 advertises localhost:7400"));
  theirs.ours = true;
  CHECK(from("10.0.0.4:7400") == ec::invalid_config);
}

} // namespace troupe::cluster
