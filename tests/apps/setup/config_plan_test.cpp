#include "apps/node/config_file.hpp"
#include "apps/setup/config_plan.hpp"

#include <doctest/doctest.h>

namespace troupe::apps {
namespace {

config_settings planned_from(
  const std::string& file, const std::string& host,
  const std::string& wildcard = "0.0.0.0") {
  const auto given = parse_config(file, "given.toml");
  REQUIRE(given);
  const auto plan = plan_settings(
    *given, {"shop", "/a \"b\"", "/data"}, {host, wildcard}, "db.example");
  const auto stored = parse_config(print_config(plan), "shop.toml");
  REQUIRE(stored);
  REQUIRE(config_of(*stored));
  return *stored;
}

std::string planned_value(const config_settings& x, std::string_view key) {
  return x.find(key) == nullptr ? "none" : x.find(key)->value;
}

} // namespace

TEST_CASE("config_plan: all ports listen everywhere, and advertise the address") {
  const auto plan = planned_from("", "10.0.0.1");
  CHECK(planned_value(plan, "node.name") == "db");
  CHECK(planned_value(plan, "cluster.key_file") == "/a \"b\"/cluster/cluster.key");
  CHECK(planned_value(plan, "resp.listen") == "0.0.0.0:6400");
  CHECK(planned_value(plan, "resp.standalone_port") == "6455");
  CHECK(planned_value(plan, "link.advertise") == "10.0.0.1:7400");
  CHECK(planned_value(plan, "http.advertise") == "none"); // It follows the link.
  CHECK(to_string(local_link_of(*config_of(plan))) == "127.0.0.1:7400");
  CHECK(
    to_string(local_link_of(*config_of(planned_from("", "fd00::1", "::"))))
    == "[::1]:7400");
  CHECK(planned_value(planned_from("", "127.0.0.2"), "http.listen") == "127.0.0.2:8400");
  CHECK(planned_value(planned_from("", "localhost"), "resp.listen") == "127.0.0.1:6400");
}

TEST_CASE("config_plan: a new address replaces that of the node, and no other") {
  const auto file_at = [](const std::string& host) {
    return "link.advertise = '" + host + ":7400' # Ours.\nhttp.advertise = \"" + host
           + ":8400\"\nresp.advertise = '110.0.0.1:7400'\n";
  };
  const auto text = file_at("10.0.0.1");
  CHECK(
    with_host(text, planned_from(text, "10.0.0.1"), {"10.0.0.12"})
    == file_at("10.0.0.12"));
}

TEST_CASE(
  "config_plan: ports listen for IPv6 if the name needs it, also after a change") {
  const auto plan = planned_from("", "six.example", "::");
  CHECK(planned_value(plan, "link.listen") == "[::]:7400");
  CHECK(planned_value(plan, "resp.listen") == "[::]:6400");
  CHECK(planned_value(plan, "link.advertise") == "six.example:7400");
  const auto before = planned_from("", "10.0.0.1");
  CHECK(
    with_host(print_config(before), before, {"six.example", "::"}) == print_config(plan));
}

TEST_CASE("config_plan: given settings stay") {
  const auto plan = planned_from(
    "node.data_dir = '/big'\nlink.listen = '0.0.0.0:1'\nresp.listen = '127.0.0.1:2'\n"
    "tls.automatic = false\n",
    "10.0.0.1");
  CHECK(planned_value(plan, "node.data_dir") == "/big");
  CHECK(planned_value(plan, "link.advertise") == "10.0.0.1:1");
  CHECK(planned_value(plan, "resp.advertise") == "none");
  CHECK(planned_value(plan, "tls.automatic") == "false");
  CHECK(host_in(plan) == "10.0.0.1");
}

TEST_CASE("config_plan: a node that is set up by hand is not taken over") {
  CHECK(check_given(*parse_config("cluster.join = ['a:1']", "x")) == ec::invalid_config);
  CHECK_FALSE(check_given(*parse_config("node.zone = 'a'", "x")));
}

TEST_CASE("config_plan: a host name that no node can have is replaced") {
  CHECK(name_for_host("(none)") == "node");
  CHECK(name_for_host("") == "node");
}

} // namespace troupe::apps
