#include "router/redis/port/info.hpp"
#include "router/redis/values/pattern.hpp"

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;
using namespace std::chrono_literals;

namespace {

struct port_info_fixture {
  port_info port{
    .version = "0.1.0",
    .process_id = 42,
    .port = 7'501,
    .uptime = 25h,
    .connection_count = 3,
    .memory_bytes = 1'536};
  port_client client;
  info_statistics statistics;

  [[nodiscard]] std::string info(const std::vector<std::string_view>& sections) const {
    return info_reply(sections, port, client, statistics);
  }

  [[nodiscard]] bool
  says(std::string_view part, std::string_view section = "default") const {
    return info({section}).find(part) != std::string::npos;
  }
};

} // namespace

TEST_CASE_FIXTURE(port_info_fixture, "port_info: INFO says what clients look for") {
  CHECK(says("# Server\r\nredis_version:7.0.15\r\n"));
  CHECK(says("\r\nrole:master\r\n"));
  CHECK(says("\r\nloading:0\r\n"));
  CHECK(says("\r\nuptime_in_days:1\r\n"));
  CHECK(says("\r\nused_memory:1536\r\nused_memory_human:1.50K\r\n"));
  CHECK(says("\r\nmaxmemory_policy:noeviction\r\n"));
  CHECK(says("\r\n\r\n# Clients\r\nconnected_clients:3\r\n"));
  CHECK(info({}) == info({"stats", "DEFAULT"}));
}

TEST_CASE_FIXTURE(port_info_fixture, "port_info: a shown replica names its master") {
  CHECK_FALSE(says("master_"));
  statistics.master = shown_endpoint{"h", 7'502};
  CHECK(says("\r\nrole:master\r\nmaster_host:h\r\nmaster_port:7502\r\n"
             "master_link_status:up\r\nmaster_sync_in_progress:0\r\n"));
  client.home = slot{1};
  CHECK_FALSE(says("master_"));
}

TEST_CASE_FIXTURE(port_info_fixture, "port_info: INFO has the sections that are named") {
  CHECK(
    info({"KEYSPACE", "cluster", "nosuch"})
    == bulk_reply("# Cluster\r\ncluster_enabled:1\r\n\r\n# Keyspace\r\n"));
  CHECK(info({"nosuch"}) == "$0\r\n\r\n");
  CHECK_FALSE(says("# Commandstats"));
  CHECK(says("# Commandstats", "all"));
  CHECK(info_needs_databases({}));
  CHECK_FALSE(info_needs_databases(std::vector<std::string_view>{"server"}));
  client.origin.protocol = resp_version::three;
  CHECK(info({"nosuch"}) == "=4\r\ntxt:\r\n");
}

TEST_CASE_FIXTURE(
  port_info_fixture, "port_info: a database of one slot is a plain Redis") {
  CHECK(says("redis_mode:cluster"));
  client.home = slot{5};
  CHECK(says("redis_mode:standalone"));
  CHECK(says("cluster_enabled:0"));
}

TEST_CASE_FIXTURE(
  port_info_fixture, "port_info: counts are sums, and the budget is that of the client") {
  const auto cache = database_terms{3, eviction_policy::allkeys_lru, 1'000};
  statistics.databases = {
    {0, {}, {.keys = 2, .expiring = 1}, {.hits = 5, .misses = 1}},
    {1, {.id = 1}, {}, {.misses = 2}},
    {3, cache, {.keys = 7, .bytes = 900}, {.hits = 1, .expired = 4, .evicted = 6}}};
  client.database_number = 3;
  client.origin.database = cache;
  CHECK(
    says("expired_keys:4\r\nevicted_keys:6\r\nkeyspace_hits:6\r\nkeyspace_misses:3\r\n"));
  CHECK(says("db0:keys=2,expires=1,avg_ttl=0\r\ndb3:keys=7,expires=0,avg_ttl=0\r\n"));
  CHECK(says("\nused_memory:900\r\n"));
  CHECK(says("\nmaxmemory:1000\r\n"));
  CHECK(says("\nmaxmemory_policy:allkeys-lru\r\n"));
}

TEST_CASE_FIXTURE(
  port_info_fixture, "port_info: commands and errors of all loops add up") {
  auto stats = command_stats{};
  const auto& get = *find_command("get");
  const auto count = [&get](command_tally& x) {
    x.called(get);
    x.took(get, 3us);
    x.answered(get, "$-1\r\n");
    x.answered(get, "-WRONGTYPE no\r\n");
  };
  auto& tally = stats.add_tally();
  count(tally);
  std::thread{[&] { count(stats.add_tally()); }}.join();
  tally.rejected(&get, "-NOPERM no\r\n");
  tally.rejected(nullptr, "-a:b,c made up by a script\r\n");
  statistics.commands = stats.totals();
  CHECK(says(
    "cmdstat_get:calls=2,usec=6,usec_per_call=3.00,rejected_calls=1,failed_calls=2\r\n",
    "commandstats"));
  CHECK(says(
    "errorstat_ERR:count=1\r\nerrorstat_NOPERM:count=1\r\nerrorstat_WRONGTYPE:count=2"));
  CHECK(says("total_error_replies:4"));

  stats.reset();
  CHECK(stats.totals().commands.empty());
  for (auto i = 0; i < 1'000; ++i)
    tally.rejected(&get, "-E" + std::to_string(i) + " x\r\n");
  CHECK(stats.totals().commands.at("get") == command_counts{.rejected = 1'000});
  CHECK(stats.totals().errors.size() <= 129);
}

TEST_CASE("port_info: patterns match as those of Redis") {
  CHECK(matches_pattern("", ""));
  CHECK(matches_pattern("*", ""));
  CHECK(matches_pattern("**a*", "xxa"));
  CHECK(matches_pattern("a*b*c", "aXbYbZc"));
  CHECK(matches_pattern("a?c", "abc"));
  CHECK(matches_pattern("*.*.c", "a.b.c"));
  CHECK_FALSE(matches_pattern("", "a"));
  CHECK_FALSE(matches_pattern("a?c", "ac"));
  CHECK_FALSE(matches_pattern("a*b", "abc"));
  CHECK_FALSE(matches_pattern("abc", "ab"));
  CHECK_FALSE(matches_pattern("?", ""));
  CHECK(matches_pattern("a[b-d]*[^x]", "acxy"));
  CHECK(matches_pattern("[d-b\\]]", "]"));
  CHECK(matches_pattern("\\*[ab", "*a"));
  CHECK_FALSE(matches_pattern("\\*", "a"));
  CHECK_FALSE(matches_pattern("[^a-c]", "b"));
  CHECK_FALSE(matches_pattern("[", "["));
  CHECK_FALSE(matches_pattern(std::string(50, '*') + "b", std::string(10'000, 'a')));
}

TEST_CASE("port_info: a pattern that takes too long is given up") {
  const auto text = std::string(10'000, 'a');
  auto steps_left = std::size_t{100'000};
  CHECK(matches_pattern("*aa", text, steps_left));
  CHECK(steps_left > 0);
  CHECK_FALSE(matches_pattern("*" + std::string(1'000, 'a') + "b*", text, steps_left));
  CHECK(steps_left == 0);
}
