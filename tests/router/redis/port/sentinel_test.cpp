#include "router/redis/port/sentinel.hpp"
#include "tests/router/redis/port/pipeline_fixture.hpp"

#include <string>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace troupe::test;

namespace {

/// Only n1 and n4 have a port for the set `shop`.
struct sentinel_fixture : pipeline_fixture {
  sentinel_fixture() {
    info.sentinel = &sentinel;
    starts(1, "resp:=:7501 resp:shop=shop.example:6380");
    starts(2, "resp:=:7502");
    starts(3, "resp:=:7503");
    starts(4, "resp:=:7504 resp:shop=:6384");
  }

  void starts(unsigned number, const char* meta, unsigned life = 1) {
    auto member = cluster::member{};
    member.node = {node_of(number), node(number).name, incarnation{life}};
    member.meta = meta;
    peers.member_is(member);
  }

  data_node& node(unsigned number) { return nodes.at(node_of(number)); }

  void lose_masters() {
    for (auto& [shard, route] : shards)
      route.master.reset();
  }

  std::string named(unsigned by = 1) {
    view = seen_by(by);
    return ask("SENTINEL get-master-addr-by-name jobs");
  }

  static std::string at(const char* port, const char* host = "127.0.0.1") {
    return "*2\r\n" + bulk_reply(host) + bulk_reply(port);
  }

  std::string events() {
    view = seen_by(1);
    auto result = std::string{};
    for (const auto& [set, event] : watch.map_is(view.map(), view.self(), sentinel))
      for (const auto& text : event.texts)
        result.append(set).append(event.channel).append(" ").append(text).append("\n");
    return result;
  }

  peer_ports peers;
  sentinel_info sentinel{peers, {"mymaster", "jobs"}};
  master_watch watch;
};

} // namespace

TEST_CASE_FIXTURE(sentinel_fixture, "sentinel: all nodes name the catalog's master") {
  for (auto i = 1U; i <= 4; ++i)
    CHECK(named(i) == at("7503"));
}

TEST_CASE_FIXTURE(sentinel_fixture, "sentinel: passes over a node that cannot serve") {
  SUBCASE("it is dead") { node(3).present = false; }
  SUBCASE("it runs release 0.3") { starts(3, "resp_cluster=0", 2); }
  SUBCASE("it is no master any more") { shards.at(shard_id{0}).master.reset(); }
  shards.at(shard_id{1}).master = node_of(2);
  CHECK(named() == at("7502"));
}

TEST_CASE_FIXTURE(
  sentinel_fixture, "sentinel: names only reachable ports of the same set") {
  restart({.database_set = "shop"});
  node(4).endpoints.resp = "[fd00::4]:7504";
  starts(3, "resp:shop=127.0.0.1:6383", 2);
  CHECK(named() == at("6380", "shop.example"));
  CHECK(ask("SENTINEL sentinels jobs").starts_with("*1\r\n"));
  node(1).present = false;
  CHECK(named(4) == at("6384", "fd00::4"));
  CHECK(ask("SENTINEL sentinels jobs").find("s_down") != std::string::npos);
}

TEST_CASE_FIXTURE(
  sentinel_fixture, "sentinel: a node that knows no master names nobody") {
  lose_masters();
  CHECK(named() == "*-1\r\n");
  CHECK(ask("SENTINEL masters") == "*0\r\n");
  CHECK(ask("SENTINEL master jobs").starts_with("-ERR this node knows no master"));
}

TEST_CASE_FIXTURE(
  sentinel_fixture, "sentinel: announces a change once, under each name") {
  CHECK(events().empty());
  lose_masters();
  CHECK(events().empty());
  shards.at(shard_id{0}).master = node_of(2);
  CHECK(
    events()
    == "+sdown master mymaster 127.0.0.1 7503\n"
       "+sdown master jobs 127.0.0.1 7503\n"
       "+switch-master mymaster 127.0.0.1 7503 127.0.0.1 7502\n"
       "+switch-master jobs 127.0.0.1 7503 127.0.0.1 7502\n");
  CHECK(events().empty());
}

TEST_CASE_FIXTURE(sentinel_fixture, "sentinel: refuses a name that is not configured") {
  sentinel.names.clear();
  CHECK(named().ends_with("add it to resp.sentinel_names\r\n"));
  CHECK(ask("SENTINEL get-master-addr-by-name mymaster") == at("7503"));
}

TEST_CASE("sentinel: a node announces addresses that clients can dial") {
  auto self = cluster::member{};
  self.endpoints = {"10.0.0.1:7400", "public:6400", ""};
  CHECK(announce_port(self, {"a", {"10.0.0.1", 1}}, "10.0.0.1"));
  CHECK(announce_port(self, {"b", {"0.0.0.0", 2}}, "10.0.0.1"));
  CHECK(announce_port(self, {"c", {"fd00::1", 3}}, "10.0.0.1"));
  self.endpoints.resp = "127.0.0.1:6400";
  CHECK(announce_port(self, {"d", {"0.0.0.0", 4}}, "127.0.0.1"));
  CHECK_FALSE(announce_port(self, {"e", {std::string(500, 'h'), 5}}, "127.0.0.1"));
  CHECK(self.meta == "resp:a=:1 resp:b=:2 resp:c=[fd00::1]:3 resp:d=10.0.0.1:4");
}

TEST_CASE_FIXTURE(
  sentinel_fixture, "sentinel: tells a client without a key what to set") {
  const auto check = key_check{};
  login = &check;
  CHECK(named().ends_with("the password of the sentinels.\r\n"));
}

TEST_CASE_FIXTURE(sentinel_fixture, "sentinel: a node is leaving until it starts again") {
  auto change_count = 0;
  peers.watch([&] { ++change_count; });
  peers.leaves(node_of(3), incarnation{1});
  starts(3, "resp:=:7503");
  CHECK(named() == at("7501"));
  starts(3, "resp:=:7513", 2);
  peers.leaves(node_of(3), incarnation{1});
  CHECK(named() == at("7513"));
  CHECK(change_count == 2);
}
