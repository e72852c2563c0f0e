/// Calls while the providers of a service run different code, and messages of versions that have gone.
#include "registry/registry_wire.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/message_calls.hpp"
#include "router/calls/protobuf_fields.hpp"
#include "router/calls/successors.hpp"
#include "router/calls/unknown_fields.hpp"
#include "router/calls/version_watch.hpp"
#include "tests/router/calls/call_table_cast.hpp"
#include "tests/router/calls/cart_releases.hpp"

#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::router::deploy_test {
namespace {

using namespace std::chrono_literals;

std::string sized_field(std::uint64_t number, const std::string& value) {
  auto result = std::string{};
  append_varint(result, field_tag(number, wire_type::sized));
  append_varint(result, value.size());
  return result + value;
}

call_request timer_call(const std::string& method, const std::string& request) {
  return {
    .method = std::string{timer_method},
    .content
    = sized_field(536'870'911, sized_field(5, method) + sized_field(6, request))};
}

/// Returns the index of the provider of each call as a digit.
template <class Request>
std::string
placements(call_test::subject& caller, int count, const Request& request_with_number) {
  auto result = std::string{};
  for (auto i = 0; i < count; ++i) {
    const auto out = caller.call(request_with_number(i));
    REQUIRE(out.sends.size() == 1);
    result += std::to_string(out.sends[0].provider);
    caller.cancel(caller.last);
  }
  return result;
}

/// Returns the indexes of the providers that get such calls.
std::string receivers_of(const route_info& routes, const call_request& x) {
  auto caller = call_test::subject{{}, cart_routes(routes)};
  const auto all = placements(caller, 100, [&x](int) { return x; });
  const auto distinct = std::set(all.begin(), all.end());
  return {distinct.begin(), distinct.end()};
}

call_request call_of_user(int i) {
  return {.method = "Add", .content = sized_field(1, "user " + std::to_string(i))};
}

struct overlap_fixture : two_releases {
  route_info routes{
    .providers = {former.provider("n1"), next.provider("n2", 9), former.provider("n3")}};
  call_request with_gifts{.method = "Add", .content = next.item(R"({"gifts": 1})")};
};

struct placement_fixture : two_releases {
  /// Places entities, which `master` stores in one of four shards.
  [[nodiscard]] std::string place(int count, const std::string& master) const {
    auto caller
      = call_test::subject{{}, cart_routes({.providers = providers, .entity_field = 1})};
    caller.find_entities_with([master](std::string_view, std::size_t provider_count) {
      return provider_count > 4 ? std::string{} : master;
    });
    return placements(caller, count, call_of_user);
  }

  std::vector<route_provider> providers{
    former.provider("n1:5001"), former.provider("n1:5002"), next.provider("n2:5001"),
    former.provider("n3")};
};

struct succession_fixture : two_releases {
  /// Lets `service` be gone, while these others have providers.
  void gone(
    const std::string& service, std::vector<registry::provider_entry> others,
    const std::string& successor = {}) {
    auto info = route_info{.service = service};
    info.settings.all.successor = successor;
    info.traits.other_versions = std::move(others);
    tables[service] = cart_routes(std::move(info));
  }

  [[nodiscard]] stored_call_route route(const call_request& x = call_of_user(1)) const {
    return route_stored_call("shop.Cart", x, [this](const std::string& service) {
      return tables.contains(service) ? tables.at(service).get() : nullptr;
    });
  }

  std::map<std::string, choice_table_ptr> tables;
};

} // namespace

// -- fields

TEST_CASE_FIXTURE(two_releases, "unknown_bytes: it counts what a release would ignore") {
  const auto unknown = [](const cart_release& to, const std::string& request) {
    return unknown_bytes(to.entry().requests, "Add", request);
  };
  CHECK(
    unknown(former, next.item(R"({"user": "a", "wrap": {"colours": ["RED"]}})")) == 0);
  for (const std::string json :
       {R"({"gifts": 1})", R"({"wrap": {"inner": {"card": "x"}}})",
        R"({"wrap": {"colours": ["RED", "BLUE"]}})"}) {
    CAPTURE(json);
    CHECK(unknown(former, next.item(json)) > 0);
    CHECK(unknown(next, next.item(json)) == 0);
  }
  CHECK(
    unknown(cart_release{{}, "string gifts = 3;"}, next.item(R"({"gifts": 1})")) == 2);
  CHECK(unknown(former, "\x12\x7f") == 0);
}

TEST_CASE_FIXTURE(two_releases, "unknown_bytes: the shapes survive the registry") {
  auto entry = next.entry();
  entry.node = node_id{uuid{0, 1}};
  entry.incarnation = incarnation{1};
  REQUIRE(entry.requests.types.size() == 3);
  CHECK(registry::decode_provider(registry::encode(entry)).value() == entry);
  entry.requests.types.resize(1); // Another node may send any position.
  CHECK(
    unknown_bytes(entry.requests, "Add", next.item(R"({"wrap": {"card": "x"}})")) == 0);
}

// -- the choice of a provider

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: a call goes to the providers that have its method") {
  CHECK(receivers_of(routes, {.method = "Coupon"}) == "1");
  CHECK(receivers_of(routes, timer_call("Coupon", {})) == "1");
  CHECK(receivers_of(routes, {.method = "Add"}) == "012");
  CHECK(receivers_of(routes, {.method = "Nothing"}) == "012");
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: a call goes to the providers that know its fields") {
  CHECK(receivers_of(routes, with_gifts) == "1");
  CHECK(receivers_of(routes, timer_call("Add", with_gifts.content)) == "1");
  CHECK(receivers_of(routes, call_of_user(1)) == "012");
  with_gifts.content += sized_field(9, "known to none");
  CHECK(receivers_of(routes, with_gifts) == "1");
  routes.providers[1].weight = 0;
  CHECK(receivers_of(routes, with_gifts) == "02");
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: a provider that tells no fields is judged by its hash") {
  auto entry = former.entry();
  entry.requests = {};
  routes.providers[0].entry = std::make_shared<const registry::provider_entry>(entry);
  CHECK(receivers_of(routes, with_gifts) == "1");
  routes.providers.pop_back();
  CHECK(receivers_of(routes, with_gifts) == "01");
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: only a rule with force keeps a call from its method") {
  routes.rules = {{.name = "old", .what = parse_condition("=> node=n1").value()}};
  CHECK(receivers_of(routes, {.method = "Add"}) == "0");
  CHECK(receivers_of(routes, {.method = "Coupon"}) == "1");
  routes.rules[0].force = true;
  CHECK(receivers_of(routes, {.method = "Coupon"}) == "0");
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: a broadcast reaches all that have the method") {
  routes.settings.all.mode = cluster_mode::broadcast;
  auto caller = call_test::subject{{}, cart_routes(routes)};
  CHECK(caller.call(with_gifts).sends.size() == 3);
  CHECK(caller.call({.method = "Coupon"}).sends.size() == 1);
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: in a rollback, a retry loses no field of JSON") {
  routes.providers[1].last_resort = true;
  for (const auto was_json : {false, true}) {
    with_gifts.needs_all_fields = was_json;
    auto caller = call_test::subject{{}, cart_routes(routes)};
    const auto first = caller.call(with_gifts).sends.at(0);
    REQUIRE(first.provider == 1);
    const auto out = caller.answered(
      call_test::result_for(first, outcome::not_executed, ec::stopping));
    if (was_json)
      CHECK(out.endings.at(0).result.error() == ec::unreachable);
    else
      CHECK(out.sends.at(0).provider != 1);
  }
}

TEST_CASE_FIXTURE(
  overlap_fixture, "deploy: the retries of a flow try the newest code, and all other") {
  routes.entity_field = 1;
  routes.providers[1]
    = former.provider("n2", 9); // A fix leaves the .proto file as it is.
  routes.providers[1].weight = 1;
  auto caller = call_test::subject{{}, cart_routes(routes)};
  const auto all = placements(caller, 30, [](int failures) {
    auto result = call_of_user(1);
    result.message = std::make_shared<const message_delivery>(
      message_delivery{.flow_failures = static_cast<std::uint32_t>(failures)});
    return result;
  });
  CHECK(all[0] != '1');
  CHECK(all.substr(1, 2) == "11");
  CHECK(std::set(all.begin(), all.end()).size() == 3);
}

// -- the placement of entities

// The digits were computed with the formulas of release 0.4, by a separate program.
TEST_CASE_FIXTURE(
  placement_fixture, "placement: equal weights keep that of release 0.4") {
  SUBCASE("with the usual weight") {}
  SUBCASE("with another one") {
    for (auto& x : providers)
      x.weight = 7;
  }
  SUBCASE("while one warms up") {
    providers[1].load = std::make_shared<target_load>(
      std::make_shared<target_group>(balance_config{}, health_config{}),
      ramp{call_test::calls_start, call_test::calls_start + 1min});
  }
  CHECK(
    place(64, "") == "1330001132213230030001110313032000020113330011001220322031310112");
  CHECK(
    place(64, "n1")
    == "1100001100110010010001110010011000010111010011001100100001010110");
}

TEST_CASE_FIXTURE(
  placement_fixture, "placement: keyed calls of plain services ignore weights") {
  providers[0].weight = 1;
  auto caller = call_test::subject{{}, cart_routes({.providers = providers})};
  auto id = uuid{};
  REQUIRE(parse("abababababababababababababababab", id));
  const auto keyed = [id](int i) {
    return call_request{
      .method = "Add", .id = call_id{caller_id{id}, static_cast<std::uint64_t>(i) + 1}};
  };
  CHECK(
    placements(caller, 64, keyed)
    == "0323110321120310013322331231113032233133202100023232320033102103");
}

TEST_CASE_FIXTURE(
  placement_fixture, "placement: a canary takes its share, and nothing else moves") {
  for (auto& x : providers)
    x.weight = 95;
  auto before = place(10'000, "n1");
  providers.push_back(next.provider("n1:5003"));
  for (const auto percent : {5U, 24U}) {
    providers.back().weight = 4 * 95 * percent / (100 - percent);
    const auto after = place(10'000, "n1");
    CHECK(std::abs(std::ranges::count(after, '4') - 100 * long(percent)) <= 150);
    auto moved_elsewhere = 0;
    for (auto i = std::size_t{0}; i < after.size(); ++i)
      moved_elsewhere += after[i] != before[i] && after[i] != '4' ? 1 : 0;
    CHECK(moved_elsewhere == 0);
    before = after;
  }
}

TEST_CASE_FIXTURE(
  placement_fixture, "placement: a sick provider gives up only its own entities") {
  providers[2].weight = 50;
  const auto before = place(1'000, "");
  auto& sick = *providers[2].load;
  sick.group().set_suspended(sick, true, call_test::calls_start);
  const auto after = place(1'000, "");
  for (auto i = std::size_t{0}; i < after.size(); ++i)
    REQUIRE((before[i] == '2' ? after[i] != '2' : after[i] == before[i]));
}

TEST_CASE_FIXTURE(
  placement_fixture, "placement: a canary does not inherit from an ejected majority") {
  providers.resize(2);
  providers[1].weight = 5;
  const auto before = place(1'000, "");
  auto& busy = *providers[0].load;
  busy.group().set_suspended(busy, true, call_test::calls_start);
  CHECK(place(1'000, "") == before);
}

// -- versions that have gone

TEST_CASE_FIXTURE(two_releases, "version_watch: a restart is not the end of a version") {
  const auto start = call_test::calls_start;
  const auto both = std::vector{next.entry("shop.Cart:2"), next.entry("shop.Cart:3")};
  auto watch = version_watch{};
  watch.has_providers(false, start);
  watch.has_providers(false, start + 5s);
  CHECK_FALSE(watch.others_are(both, start + version_gone_after - 1ms));
  CHECK(watch.others_are(both, start + version_gone_after));
  CHECK_FALSE(watch.others_are({both[0]}, start + version_gone_after + 2s));
  CHECK(watch.others() == both);
  CHECK(watch.others_are({both[0]}, start + 2 * version_gone_after));
  CHECK(watch.others() == std::vector{both[0]});
  watch.has_providers(true, start + 1min);
  CHECK(watch.others().empty());
  CHECK_FALSE(watch.is_gone(start + 2min));
}

TEST_CASE_FIXTURE(
  succession_fixture, "successors: the only other version of the group takes over") {
  CHECK(route().service == "shop.Cart");
  gone("shop.Cart", {});
  CHECK(route().service == "shop.Cart");
  gone("shop.Cart", {next.entry("shop.Cart:2"), next.entry("eu/shop.Cart:3")});
  CHECK(route().service == "shop.Cart:2");
  CHECK(route(timer_call("Coupon", {})).service == "shop.Cart:2");
  CHECK(route().advice.empty());
}

TEST_CASE_FIXTURE(
  succession_fixture, "successors: in doubt, a message waits and says why") {
  auto what = call_of_user(1);
  auto why = std::string{};
  SUBCASE("two versions") {
    gone("shop.Cart", {next.entry("shop.Cart:2"), next.entry("shop.Cart:3")});
    why = "several versions could take over (shop.Cart:2, shop.Cart:3)";
  }
  SUBCASE("another group") {
    gone("shop.Cart", {next.entry("eu/shop.Cart")});
    why = "only other groups have providers (eu/shop.Cart)";
  }
  SUBCASE("a missing method") {
    gone("shop.Cart", {former.entry("shop.Cart:2")});
    what = timer_call("Coupon", {});
    why = "shop.Cart:2 has no method Coupon";
  }
  SUBCASE("a missing field") {
    gone("shop.Cart", {former.entry("shop.Cart:2")});
    what.content = next.item(R"({"gifts": 1})");
    why = "shop.Cart:2 would ignore a field of the request";
  }
  SUBCASE("a node of release 0.4") {
    auto entry = former.entry("shop.Cart:2");
    entry.requests = {};
    gone("shop.Cart", {entry});
    why = "shop.Cart:2 does not say which fields it knows";
  }
  CHECK(route(what).service == "shop.Cart");
  CHECK(route(what).advice.starts_with(
    why + "; start shop.Cart again, or decide with 'service set shop.Cart successor="));
}

TEST_CASE_FIXTURE(succession_fixture, "successors: an operator decides") {
  const auto others = std::vector{next.entry("shop.Cart:2")};
  gone("shop.Cart", others, "none");
  CHECK(route().service == "shop.Cart");
  gone("shop.Cart", others, "eu/shop.Cart");
  CHECK(route().service == "eu/shop.Cart");
  gone("eu/shop.Cart", {next.entry("eu/shop.Cart:2")});
  CHECK(route().service == "eu/shop.Cart:2");
  gone("eu/shop.Cart", {}, "shop.Cart"); // A cycle.
  CHECK(route().service == "shop.Cart");
  auto served = route_info{.providers = {former.provider("n1")}};
  served.settings.all.successor = "shop.Cart:2";
  tables["shop.Cart"] = cart_routes(served);
  CHECK(route().service == "shop.Cart");
}

} // namespace troupe::router::deploy_test
