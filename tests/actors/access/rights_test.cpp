#include "actors/access/rights.hpp"

#include <string>

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::actors;

namespace {

rights_list list_of(const std::string& text) {
  auto result = rights_list::parse(text);
  REQUIRE(result);
  return *result;
}

} // namespace

TEST_CASE("rights: a name with a line has the rights in it, and no others") {
  const auto list = list_of("#by ann\nshop read=cart:*,order:7 write=cart:*\n");
  const auto shop = list.of("shop");
  REQUIRE(shop);
  CHECK(shop->cover(right::read, "cart:1"));
  CHECK(shop->cover(right::read, "order:7"));
  CHECK_FALSE(shop->cover(right::read, "order:70"));
  CHECK_FALSE(shop->cover(right::write, "order:7"));
  CHECK_FALSE(shop->cover(right::call, "mall.Cart"));
  CHECK_FALSE(shop->cover(right::operate, "x"));
}

TEST_CASE("rights: a key without a line has those of its role, a token has none") {
  const auto list = list_of("shop read=*\n");
  CHECK(list.of("other") == nullptr);
  CHECK(permits(list.of("other"), right::write, "a"));
  REQUIRE(list.of("ann@login"));
  CHECK_FALSE(list.of("ann@login")->cover(right::read, "a"));
}

TEST_CASE("rights: only the most exact line applies") {
  const auto list = list_of("* read=a\nshop-* read=b\nshop-1 read=c\n*@login call=d");
  CHECK(list.of("x")->cover(right::read, "a"));
  CHECK(list.of("shop-2")->cover(right::read, "b"));
  CHECK_FALSE(list.of("shop-2")->cover(right::read, "a"));
  CHECK(list.of("shop-1")->cover(right::read, "c"));
  CHECK(list.of("ann@login")->cover(right::call, "d"));
}

TEST_CASE("rights: users cannot get the rights of others by their names") {
  const auto list = list_of("* read=*\nshop* write=*\n*@login call=*\n");
  for (const auto* name : {"shop@other", "x@login@other", "shop"})
    CHECK_FALSE(list.of(name)->cover(right::call, "a"));
  CHECK_FALSE(list.of("shop@login")->cover(right::write, "a"));
  CHECK_FALSE(list.of("ann@other")->cover(right::read, "a"));
}

TEST_CASE("rights: they are changed one by one, and written as they are read") {
  auto list = rights_list{};
  REQUIRE_FALSE(list.set("shop", "read=a,b"));
  REQUIRE_FALSE(list.set("shop", "call="));
  CHECK(list.text() == "shop call= read=a,b\n");
  CHECK(list_of(list.text()).text() == list.text());
  CHECK_FALSE(list.unset("shop"));
  CHECK(list.text().empty());
  CHECK(list.unset("shop") == ec::not_found);
}

TEST_CASE("rights: what would change another line of the text is refused") {
  auto list = rights_list{};
  CHECK(list.set("a b", "read=*") == ec::invalid_argument);
  CHECK(list.set("a\nroot", "read=*") == ec::invalid_argument);
  CHECK(list.set("#a", "read=*") == ec::invalid_argument);
  CHECK(list.set("a", "read=x\nroot read=*") == ec::invalid_argument);
  CHECK(list.set("a", "read=x,,y") == ec::invalid_argument);
  CHECK(list.set("a", "reed=x") == ec::invalid_argument);
  CHECK(list.text().empty());
  CHECK(rights_list::parse("a read").error() == ec::invalid_argument);
  CHECK(rights_list::parse("a read=b\na read=c").error() == ec::invalid_argument);
}

TEST_CASE("rights: a right that this program does not know permits nothing") {
  const auto list = list_of("shop fly=* read=a,,b");
  CHECK_FALSE(list.of("shop")->cover(right::read, "a")); // A malformed list neither.
  CHECK(list.text() == "shop fly=* read=a,,b\n");
}

TEST_CASE("rights: the lines of a user's groups add to its rights") {
  const auto list = list_of("*@login read=all\n"
                            "group:staff@login read=staff\n"
                            "group:Domain*Admins@login write=*\n");
  const auto ann = list.of("ann@login", {"staff@login", "Domain Admins@login"});
  CHECK(ann->cover(right::read, "all"));
  CHECK(ann->cover(right::read, "staff"));
  CHECK(ann->cover(right::write, "a"));
  CHECK_FALSE(list.of("bob@login", {"staff@login"})->cover(right::write, "a"));
  CHECK_FALSE(list.of("bob@other", {"staff@login@other"})->cover(right::read, "staff"));
}

TEST_CASE("rights: a line with a user's exact name overrides its groups") {
  const auto list = list_of("ann@login call=\ngroup:staff@login read=*\n");
  CHECK_FALSE(list.of("ann@login", {"staff@login"})->cover(right::read, "a"));
}

TEST_CASE("rights: nobody gets the rights of a group by choosing a name") {
  auto list = list_of("group:staff@login read=*\ngroup:*@login write=*\n");
  const auto sly = list.of("group:staff@login");
  CHECK_FALSE(sly->cover(right::read, "a"));
  CHECK_FALSE(sly->cover(right::write, "a"));
  CHECK(list.set("group:staff", "read=*") == ec::invalid_argument);
}
