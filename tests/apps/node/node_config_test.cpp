#include "actors/engine/engine_config.hpp"
#include "actors/limits/limits_config.hpp"
#include "apps/node/config_keys.hpp"
#include "apps/node/node_config.hpp"
#include "cluster/link/link_config.hpp"
#include "cluster/membership/membership_config.hpp"
#include "monitor/http/port_config.hpp"
#include "registry/registry_config.hpp"
#include "router/data/calls.hpp"
#include "router/data/data_router_actor.hpp"
#include "router/data/forwards.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/redis/port/pipeline.hpp"
#include "router/redis/port/port_config.hpp"
#include "router/redis/protocol/parser.hpp"
#include "router/sql/protocol/config.hpp"

#include <functional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

using actors::address;
using cluster::link_config;
using monitor::http_port_config;
using router::redis::resp_port_config;

config_set config_of(const std::string& name) {
  auto result = config_set{};
  result.of<node_config>().name = node_name{name};
  complete(result, "host");
  return result;
}

std::vector<founder> three_founders() {
  return {
    {node_name{"n1"}, {"127.0.0.1", 7400}},
    {node_name{"n2"}, {"127.0.0.1", 7402}},
    {node_name{"n3"}, {"127.0.0.1", 7403}}};
}

TEST_CASE("node_config: a part's port for clients needs the role access") {
  auto config = config_of("n1");
  config.of<node_config>().roles = {cluster::node_role::management};
  CHECK_FALSE(check_together(config));
  config.of<sql::config>().listen = {"127.0.0.1", 3400};
  CHECK(render(check_together(config)).find("sql.listen is set") != std::string::npos);
  config.of<router::front::config>().listen = {"127.0.0.1", 8080};
  CHECK(render(check_together(config)).find("front.listen is set") != std::string::npos);
}

TEST_CASE("node_config: the defaults are valid once completed") {
  auto config = config_set{};
  complete(config, "alpha.example.org");
  CHECK_FALSE(validate(config));
  CHECK(config.of<node_config>().name == node_name{"alpha"});
  CHECK(config.of<link_config>().advertise == address{"127.0.0.1", 7400});
  CHECK(config.of<resp_port_config>().advertise == address{"127.0.0.1", 6400});
  CHECK(config.of<http_port_config>().advertise == address{"127.0.0.1", 8400});
}

TEST_CASE("node_config: what is given is not derived") {
  auto config = config_set{};
  config.of<node_config>().name = node_name{"n1"};
  config.of<link_config>().advertise = {"10.0.0.1", 7000};
  complete(config, "alpha");
  CHECK(config.of<node_config>().name == node_name{"n1"});
  CHECK(config.of<link_config>().advertise == address{"10.0.0.1", 7000});
}

TEST_CASE("node_config: each contradiction is refused by a sentence that names the key") {
  struct row {
    std::string sentence;
    std::function<void(config_set&)> change;
  };
  const auto rows = std::vector<row>{
    {"node.name is 'a b'; allowed are",
     [](config_set& x) { x.of<node_config>().name = node_name{"a b"}; }},
    {"node.name is '-a'; allowed are",
     [](config_set& x) { x.of<node_config>().name = node_name{"-a"}; }},
    {"node.name is ''; allowed are",
     [](config_set& x) { x.of<node_config>().name = node_name{}; }},
    {"node.name is 'aaa",
     [](config_set& x) { x.of<node_config>().name = node_name{std::string(65, 'a')}; }},
    {"node.data_dir is empty",
     [](config_set& x) { x.of<node_config>().data_dir.clear(); }},
    {"limits.memory is 100 MiB; allowed is 0, auto, or 256 MiB to 4 TiB",
     [](config_set& x) { x.of<actors::limits_config>().memory = mib(100); }},
    {"engine.loops is 1025; allowed is 0 to 1024",
     [](config_set& x) { x.of<actors::engine_config>().loop_count = 1025; }},
    {"cluster.name is ''",
     [](config_set& x) { x.of<node_config>().cluster_name.clear(); }},
    {"link.listen is empty", [](config_set& x) { x.of<link_config>().listen = {}; }},
    {"resp.listen is 127.0.0.1:0; the port",
     [](config_set& x) { x.of<resp_port_config>().listen.port = 0; }},
    {"http.advertise is a:0; the port",
     [](config_set& x) {
       x.of<http_port_config>().advertise = {"a", 0};
     }},
    {"link.advertise is 0.0.0.0:7400, which nobody can dial",
     [](config_set& x) { x.of<link_config>().advertise.host = "0.0.0.0"; }},
    {"link.advertise is [::]:7400, which nobody can dial",
     [](config_set& x) { x.of<link_config>().advertise.host = "::"; }},
    {"http.listen is 127.0.0.1:7400, the same as link.listen",
     [](config_set& x) { x.of<http_port_config>().listen = x.of<link_config>().listen; }},
    {"cluster.founders lists n1=127.0.0.1:7409, but this node advertises 127.0.0.1:7400",
     [](config_set& x) { x.of<node_config>().founders[0].link.port = 7409; }},
    {"cluster.founders lists n1=127.0.0.1:7400, the address of this node, whose name is "
     "n9",
     [](config_set& x) { x.of<node_config>().name = node_name{"n9"}; }},
    {"cluster.founders lists n3=127.0.0.1:7402 and n2=127.0.0.1:7402",
     [](config_set& x) { x.of<node_config>().founders[2].link.port = 7402; }},
    {"cluster.founders lists n2=127.0.0.1:7403 and n2=127.0.0.1:7402",
     [](config_set& x) { x.of<node_config>().founders[2].name = node_name{"n2"}; }},
    {"cluster.founders lists n2=0.0.0.0:7402, which nobody",
     [](config_set& x) { x.of<node_config>().founders[1].link.host = "0.0.0.0"; }},
    {"cluster.founders is 127.0.0.1:0; the port",
     [](config_set& x) { x.of<node_config>().founders[1].link.port = 0; }},
    {"cluster.founders is ''; allowed",
     [](config_set& x) { x.of<node_config>().founders[1].name = node_name{}; }},
    {"cluster.join is a:0; the port",
     [](config_set& x) {
       x.of<node_config>().join = {{"a", 0}};
     }},
    {"cluster.join is 127.0.0.1:7400, this node itself",
     [](config_set& x) {
       x.of<node_config>().founders.clear();
       x.of<node_config>().join = {x.of<link_config>().advertise};
     }},
    {"node.leave_max is 0 s; allowed is 1 s to 1 h",
     [](config_set& x) { x.of<node_config>().leave_max = {}; }},
    {"node.hand_over is 16 s; allowed is 100 ms to 15 s",
     [](config_set& x) { x.of<node_config>().hand_over = std::chrono::seconds{16}; }},
    {"link.silence_max is", [](config_set& x) { x.of<link_config>().silence_max = {}; }},
    {"membership.probe_interval is",
     [](config_set& x) { x.of<cluster::membership_config>().probe_interval = {}; }},
    {"registry.gossip_fanout",
     [](config_set& x) { x.of<registry::registry_config>().gossip_fanout = 0; }},
    {"resp.deadline is", [](config_set& x) { x.of<resp_port_config>().deadline = {}; }},
    {"resp.in_flight_max",
     [](config_set& x) {
       x.of<router::redis::resp_pipeline_config>().in_flight_max = 0;
     }},
    {"resp.bulk_max",
     [](config_set& x) { x.of<router::redis::resp_limits>().bulk_max = {}; }},
    {"resp.request_max is 13 MiB, and data.request_max 13 MiB; a command must fit",
     [](config_set& x) { x.of<router::redis::resp_limits>().request_max = mib(13); }},
    {"data.request_max is 16 MiB, and link.frame_bytes_max 16 MiB; a request must fit",
     [](config_set& x) { x.of<router::data_calls_config>().request_max = mib(16); }},
    {"data.retry_max",
     [](config_set& x) { x.of<router::data_calls_config>().retry_max = {}; }},
    {"data.transit_max",
     [](config_set& x) { x.of<router::forwards_config>().transit_max = {}; }},
    {"data.closings_interval",
     [](config_set& x) { x.of<router::data_router_config>().closings_interval = {}; }},
  };
  for (const auto& x : rows) {
    CAPTURE(x.sentence);
    auto config = config_of("n1");
    config.of<node_config>().founders = three_founders();
    REQUIRE_FALSE(validate(config));
    x.change(config);
    const auto failure = validate(config);
    REQUIRE(failure == ec::invalid_config);
    CAPTURE(sentence_of(failure));
    CHECK(sentence_of(failure).starts_with(x.sentence));
  }
}

TEST_CASE("node_config: a node told nothing founds a cluster of one") {
  const auto config = config_of("n1");
  CHECK(
    founders_of(config)
    == std::vector{founder{node_name{"n1"}, address{"127.0.0.1", 7400}}});
  CHECK(is_founder(config));
  CHECK(seeds_of(config).empty());
}

TEST_CASE("node_config: a listed founder founds and dials the others") {
  auto config = config_of("n1");
  config.of<node_config>().founders = three_founders();
  CHECK(is_founder(config));
  CHECK(founders_of(config) == three_founders());
  CHECK(
    seeds_of(config)
    == std::vector{address{"127.0.0.1", 7402}, address{"127.0.0.1", 7403}});
}

TEST_CASE("node_config: a node that is not listed joins through founders and join") {
  auto config = config_of("n4");
  config.of<link_config>()
    = link_config{.listen = {"127.0.0.1", 7404}, .advertise = {"127.0.0.1", 7404}};
  config.of<node_config>().founders = three_founders();
  config.of<node_config>().join = {{"127.0.0.1", 7402}, {"10.0.0.9", 7400}};
  CHECK_FALSE(validate(config));
  CHECK_FALSE(is_founder(config));
  CHECK(
    seeds_of(config)
    == std::vector{
      address{"127.0.0.1", 7400}, address{"127.0.0.1", 7402}, address{"127.0.0.1", 7403},
      address{"10.0.0.9", 7400}});
}

TEST_CASE("node_config: a node with join alone founds nothing") {
  auto config = config_of("n1");
  config.of<node_config>().join = {{"127.0.0.1", 7400}, {"10.0.0.9", 7400}};
  CHECK_FALSE(validate(config));
  CHECK(founders_of(config).empty());
  CHECK_FALSE(is_founder(config));
  CHECK(seeds_of(config) == std::vector{address{"10.0.0.9", 7400}});
}

} // namespace
} // namespace troupe::apps
