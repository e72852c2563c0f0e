#include "apps/redis/database_map.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::apps::redis;

TEST_CASE("database_map: other databases keep their numbers, in the set of database 0") {
  const auto map = database_map::parse("shop/1", {"2=skip", "20=5"});
  REQUIRE(map);
  CHECK(*map->target_of(0) == database_name{"shop", 1});
  CHECK(*map->target_of(3) == database_name{"shop", 3});
  CHECK(*map->target_of(20) == database_name{"", 5});
  CHECK(!*map->target_of(2));
  CHECK(map->text() == "--map 0=shop/1 --map 2=skip --map 20=5");
  CHECK(sentence_of(map->target_of(1).error())
          .starts_with("the databases 1 and 0 would both"));
  CHECK(sentence_of(map->target_of(16).error()).starts_with("troupe has no database 16"));
}

TEST_CASE("database_map: the anchor is the first database that is copied") {
  CHECK(database_map::parse("", {})->anchor() == database_name{"", 0});
  CHECK(database_map::parse("skip", {"7=2", "4=3"})->anchor() == database_name{"", 3});
}

TEST_CASE("database_map: a set applies to all targets that name none") {
  CHECK(database_map::parse("3", {}, "-")->text() == "--map 0=3");
  CHECK(!database_map::parse("other/0", {}, "shop"));
  CHECK(
    database_map::parse("", {"1=4", "2=other/2"}, "shop")->text()
    == "--map 0=shop/0 --map 1=shop/4 --map 2=other/2");
  CHECK(
    *database_map::parse("skip", {"1=4"}, "shop")->target_of(2)
    == database_name{"shop", 2});
}

TEST_CASE("database_map: no two targets have the same source") {
  const auto map = database_map::parse("3", {"2=skip", "20=shop/5"});
  CHECK(map->source_of({"", 3}) == 0U);
  CHECK(map->source_of({"", 4}) == 4U);
  CHECK(map->source_of({"shop", 5}) == 20U);
  for (const auto& x :
       {database_name{"", 0}, database_name{"", 2}, database_name{"shop", 4}})
    CHECK(!map->source_of(x));
}

TEST_CASE("database_map: wrong flags are refused") {
  using pairs = std::vector<std::string>;
  for (const auto& x :
       {pairs{"1"}, pairs{"x=1"}, pairs{"-1=1"}, pairs{"1=16"}, pairs{"1=/2"},
        pairs{"1=0"}, pairs{"1=2", "1=3"}, pairs{"0=skip"}})
    CHECK(database_map::parse("", x).error() == ec::invalid_argument);
}
