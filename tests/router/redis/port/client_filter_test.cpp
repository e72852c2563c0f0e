#include "router/redis/port/client_filter.hpp"

#include <doctest/doctest.h>

using namespace troupe;
using namespace troupe::router;
using namespace troupe::router::redis;

namespace {

client_filter
filter_of(std::vector<std::string> words, const port_client& by = {.id = 1}) {
  words.insert(words.begin(), "client");
  return client_filter{{find_subcommand(*find_command("client"), words[1]), words, by}};
}

client_state listed_client(std::uint64_t id) {
  auto result = client_state{};
  result.id = id;
  result.peer = "h:" + std::to_string(id);
  return result;
}

} // namespace

TEST_CASE("client_filter: all conditions must hold") {
  const auto x = listed_client(2);
  CHECK(filter_of({"list"}).matches(x, {}));
  CHECK(filter_of({"list", "id", "5", "2"}).matches(x, {}));
  CHECK_FALSE(filter_of({"list", "type", "pubsub"}).matches(x, {}));
  CHECK(filter_of({"list", "type", "pubsub"}).matches(x, {.pattern_count = 1}));
  CHECK(filter_of({"kill", "h:2"}).matches(x, {}));
  CHECK_FALSE(filter_of({"kill", "id", "2", "addr", "h:3"}).matches(x, {}));
  CHECK(
    filter_of({"kill", "id", "0"}).refusal()
    == "-ERR client-id should be greater than 0\r\n");
}

TEST_CASE("client_filter: KILL skips the client that asks, unless it says otherwise") {
  CHECK_FALSE(filter_of({"kill", "type", "normal"}).matches(listed_client(1), {}));
  CHECK(filter_of({"kill", "id", "1", "skipme", "no"}).matches(listed_client(1), {}));
}

TEST_CASE("client_filter: an app reaches neither other sets nor other keys") {
  auto x = listed_client(2);
  x.who = {actors::key_role::app, "blog", {}};
  const auto shop = port_client{.who = {actors::key_role::app, "shop", {}}};
  CHECK(filter_of({"list"}, shop).matches(x, {}));
  CHECK_FALSE(filter_of({"kill", "h:2"}, shop).matches(x, {}));
  CHECK(filter_of({"kill", "h:2"}, {.who = {actors::key_role::op, "ann", {}}})
          .matches(x, {}));
  x.database_set = "blog";
  CHECK_FALSE(filter_of({"list"}, shop).matches(x, {}));
}
