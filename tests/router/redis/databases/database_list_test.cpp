#include "router/redis/databases/database_list.hpp"
#include "router/redis/databases/database_ports.hpp"
#include "router/redis/databases/directory.hpp"

#include <string>

#include <doctest/doctest.h>

namespace troupe::router {

using namespace troupe::router::redis;

TEST_CASE("database_list: the common set needs no text") {
  const auto list = database_list::parse("");
  REQUIRE(list);
  CHECK(list->find("", 0) == database_place{});
  CHECK(list->find("", 15) == database_place{{.id = 15}, slot_of_database(15)});
  CHECK_FALSE(list->find("", 16));
  CHECK_FALSE(list->find("shop", 0));
}

TEST_CASE("database_list: a size has the value that it has in Redis, or is refused") {
  const auto bytes_of = [](const char* text) {
    auto list = database_list{};
    return list.change("", 1, "max_bytes", text) ? 0 : list.find("", 1)->terms.bytes_max;
  };
  CHECK(bytes_of("2m") == 2'000'000);
  CHECK(bytes_of("2 MB") == 2 << 20);
  CHECK(bytes_of("1.5 MiB") == 3 << 19);
  CHECK(bytes_of("1.5m") == 0);
}

TEST_CASE("database_list: reads its own text") {
  auto list = database_list{};
  REQUIRE_FALSE(list.add_set("shop"));
  REQUIRE_FALSE(list.bind("app", "shop"));
  REQUIRE_FALSE(list.change("shop", 0, "max_bytes", "2MB"));
  REQUIRE_FALSE(list.change("shop", 0, "policy", "allkeys-lfu"));
  REQUIRE_FALSE(list.change("shop", 0, "ack", "async"));
  REQUIRE_FALSE(list.change("", 0, "followed", "yes"));
  const auto read = database_list::parse(list.text() + "later kind of line\n");
  REQUIRE(read);
  CHECK(read->set_of("app") == "shop");
  CHECK(read->set_of("other").empty());
  CHECK(read->find("", 0)->is_followed);
  CHECK(
    read->find("shop", 0)
    == database_place{
      {16, eviction_policy::allkeys_lfu, 2 << 20},
      slot_of_database(16),
      storage::ack_mode::async});
}

TEST_CASE("database_list: refuses what its text could not hold") {
  auto list = database_list{};
  CHECK(list.add_set("a b") == ec::invalid_argument);
  CHECK(list.bind("a\nset 1 b", "") == ec::invalid_argument);
  CHECK(list.bind("app", "shop") == ec::not_found);
  CHECK(list.change("", 0, "max_bytes", "1") == ec::invalid_argument);
  CHECK(list.change("", 1, "max_bytes", "99999999999gb") == ec::invalid_argument);
  CHECK(list.change("", 1, "policy", "lru") == ec::invalid_argument);
  CHECK(list.change("", 16, "ack", "async") == ec::invalid_argument);
  CHECK(list.text().empty());
  for (auto i = 1U; i < database_sets_max; ++i)
    REQUIRE_FALSE(list.add_set("s" + std::to_string(i)));
  CHECK(list.add_set("more") == ec::too_large);
  for (const auto* text :
       {"set 2 a", "set 1 a\nset 2 a", "key a b", "database 16 ack=semi"})
    CHECK_FALSE(database_list::parse(text));
}

TEST_CASE("database_directory: knows the set of a key only after it has a list") {
  auto directory = database_directory{};
  CHECK(directory.set_of("") == "");
  CHECK_FALSE(directory.set_of("app"));
  CHECK(directory.replace(*database_list::parse("set 1 shop\nkey app shop"), 5));
  CHECK_FALSE(directory.replace({}, 4));
  CHECK(directory.set_of("app") == "shop");
}

TEST_CASE("database_ports_config: takes a set and an address") {
  const auto config = database_ports_config{{"shop=127.0.0.1:6380"}};
  REQUIRE_FALSE(config.validate());
  CHECK(config.ports().at(0).set == "shop");
  CHECK(config.ports().at(0).where.port == 6380);
  for (const auto* wrong : {"127.0.0.1:6380", "=127.0.0.1:6380", "shop=6380"})
    CHECK(database_ports_config{{wrong}}.validate() == ec::invalid_config);
}

} // namespace troupe::router
