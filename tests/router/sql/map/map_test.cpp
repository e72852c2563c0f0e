#include "router/sql/map/map.hpp"
#include "router/sql/map/map_wire.hpp"

#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::sql;

namespace {

using namespace std::string_view_literals;

sharding_map shop_map() {
  using enum table_layout::kind;
  auto result = sharding_map{.version = 7};
  result.groups = {{"shop", "g1"}, {"shop__00", "g1"}, {"shop__01", "g2"}};
  result.held = {"shop__01"};
  auto& shop = result.sharded["shop"];
  shop = {.slots = 2, .job = 3, .jobs_begun = 4};
  shop.tables["orders"] = {
    split,
    "user",
    "",
    {{"id", table_column::kind::integer, 64, true, true, false, false},
     {"User", table_column::kind::text, 20, false, false, true, false},
     {"token", table_column::kind::bytes, 16, false, false, false, true}}};
  shop.tables["countries"] = {.what = global};
  shop.tables["log"] = {.what = apart, .schema = "shop__t1"};
  shop.tables["mail"] = shop.tables["log"];
  result.sharded["a_"].slots = slots_max;
  return result;
}

TEST_CASE("sql map: the slot of a key is what a server computes") {
  // From SELECT CRC32(key) % slots at MariaDB 10.11.
  CHECK(slot_of_key("42", 32) == 8);
  CHECK(slot_of_key("-7", 32) == 31);
  CHECK(slot_of_key("18446744073709551615", 256) == 26);
  CHECK(slot_of_key({}, 32) == 0);
  CHECK(slot_of_key("Zoë", 100) == 78);
  CHECK(slot_of_key("\0\xff"sv, 7) == 6);
}

TEST_CASE("sql map: names of schemas") {
  CHECK(slot_schema("shop", 7, 32) == "shop__07");
  CHECK(slot_schema("shop", 99, 100) == "shop__99");
  CHECK(slot_schema("shop", 7, 101) == "shop__007");
  CHECK(slot_schema("shop", 255, 256) == "shop__255");
  CHECK(trial_schema("shop") == "shop__try");
  CHECK(quoted_name("a`b") == "`a``b`");
}

TEST_CASE("sql map: finds databases, tables and columns") {
  const auto map = shop_map();
  CHECK(map.find("blog") == nullptr);
  CHECK(map.find("blog", "orders") == nullptr);
  CHECK(map.find("shop", "Orders") == nullptr);
  const auto* orders = map.find("shop", "orders");
  REQUIRE(orders != nullptr);
  CHECK(orders->column("uSER") == &orders->columns[1]);
  CHECK(orders->column("use") == nullptr);
  CHECK(orders->id_column() == orders->columns.data());
  CHECK(map.find("shop", "log")->id_column() == nullptr);
  CHECK(map.group_of("shop__01") == "g2");
  CHECK(map.group_of("blog").empty());
  CHECK(map.database_of("shop__try") == "shop");
  CHECK(map.database_of("a___000") == "a_");
  CHECK(map.database_of("shop").empty());
  CHECK(map.database_of("blog__01").empty());
  CHECK(
    map.schemas_of("shop")
    == std::vector<std::string>{"shop__00", "shop__01", "shop__t1"});
  CHECK(map.schemas_of("blog").empty());
}

TEST_CASE("sql map: is read as it was written") {
  const auto bytes = print_sql_map(shop_map());
  const auto read = read_sql_map(bytes);
  REQUIRE(read);
  CHECK(*read == shop_map());
  CHECK(print_sql_map(*read) == bytes);
  CHECK(*read_sql_map("") == sharding_map{});
}

TEST_CASE("sql map: what cannot be routed is not read") {
  CHECK(!read_sql_map("\xff\xff"));
  for (const auto slots : {0U, slots_max + 1}) {
    auto map = shop_map();
    map.sharded["shop"].slots = slots;
    CHECK(!read_sql_map(print_sql_map(map)));
  }
  auto map = shop_map();
  map.sharded["shop"].tables["log"].what = table_layout::kind{9};
  CHECK(!read_sql_map(print_sql_map(map)));
  map = shop_map();
  map.sharded["shop"].tables["orders"].columns[0].what = table_column::kind{9};
  CHECK(!read_sql_map(print_sql_map(map)));
}

TEST_CASE("sql map: a statement changes its slot only where it names the schema") {
  const auto text = slot_text{
    "SELECT '`s__00`.', `s__00` FROM `s__00`.a /* `s__00`.b */, `s__00` . c",
    "s__00",
    {}};
  CHECK(text.in("s") == "SELECT '`s__00`.', `s__00` FROM `s`.a /* `s__00`.b */, `s` . c");
  CHECK(slot_text{}.in("s").empty());
}

} // namespace
} // namespace troupe::router
