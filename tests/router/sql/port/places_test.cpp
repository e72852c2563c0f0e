#include "router/sql/port/places.hpp"
#include "router/sql/protocol/failures.hpp"

#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

std::shared_ptr<const sharding_map> map_with_shop(std::uint64_t version = 1) {
  return std::make_shared<const sharding_map>(sharding_map{
    .version = version,
    .groups = {{"shop", "g1"}, {"shop__00", "g1"}, {"shop__01", "g2"}, {"moved", "g2"}},
    .sharded = {{"shop", {.slots = 2}}}});
}

sql::places three_groups() {
  auto result = sql::places{std::nullopt};
  result.follow(map_with_shop());
  result.listed("g1", {"mysql", "shop", "shop__00", "blog", "twice", "moved"});
  result.listed("g2", {"mysql", "shop", "shop__01", "twice", "moved"});
  result.listed("g3", {"mysql", "sys"});
  return result;
}

TEST_CASE("sql places: the map decides, and otherwise the group that has the database") {
  const auto places = three_groups();
  CHECK(places.find("moved").group == "g2");
  CHECK(places.find("blog").group == "g1");
  CHECK(!places.find("none").group);
  CHECK(!places.find("none").why);
}

TEST_CASE("sql places: a database waits while its servers have a newer map") {
  auto places = three_groups();
  places.listed("g3", {}, {{"shop", 9}});
  CHECK(!places.doubt("shop"));
  places.listed("g2", {}, {{"shop", 2}});
  CHECK(places.doubt("shop"));
  CHECK(places.doubt("shop__00"));
  CHECK(!places.doubt("blog"));
  places.follow(map_with_shop(2));
  CHECK(!places.has_doubts());
}

TEST_CASE("sql places: slots that the map lacks are noticed without marks") {
  auto places = sql::places{"g1"};
  places.add("g1");
  CHECK(places.doubt("blog"));
  places.listed("g1", {"blog", "blog__try", "shop", "shop__02", "shop__try"});
  CHECK(!places.doubt("blog"));
  CHECK(places.doubt("shop"));
}

TEST_CASE("sql places: a name in two groups is refused with both") {
  const auto why = three_groups().find("twice").why;
  REQUIRE(why);
  CHECK(why->code == not_supported);
  CHECK(why->text.starts_with("The groups 'g1' and 'g2' both have a database 'twice'"));
}

TEST_CASE("sql places: a port for one group refuses what the map gives to another") {
  auto places = sql::places{"g1"};
  places.follow(map_with_shop());
  CHECK(places.find("twice").group == "g1");
  CHECK(places.find("shop__00").group == "g1");
  CHECK(places.find("shop__01").why);
  CHECK(places.find("moved").why);
}

TEST_CASE("sql places: each group with a slot has the sharded database") {
  const auto places = three_groups();
  CHECK(places.has("g2", "shop"));
  CHECK(!places.has("g3", "shop"));
  CHECK(!places.has("g2", "blog"));
  CHECK(places.has("g3", "information_schema"));
}

TEST_CASE("sql places: clients see neither slots nor what a move has left") {
  const auto places = three_groups();
  CHECK(places.shows("g1", "shop"));
  CHECK(!places.shows("g1", "shop__00"));
  CHECK(!places.shows("g1", "shop__try"));
  CHECK(!places.shows("g1", "moved"));
  CHECK(places.shows("g1", "blog__old"));
}

TEST_CASE("sql places: a group that has never answered gets no new database") {
  auto places = three_groups();
  CHECK(places.silent_group().empty());
  places.add("g0");
  CHECK(places.silent_group() == "g0");
  CHECK(places.emptiest() == std::vector<std::string>{"g3", "g2", "g1"});
}

TEST_CASE("sql places: an older map does not replace a newer one") {
  auto places = sql::places{std::nullopt};
  places.follow(map_with_shop(7));
  places.follow(map_with_shop(6));
  CHECK(places.map()->version == 7);
}

} // namespace
} // namespace troupe::router
