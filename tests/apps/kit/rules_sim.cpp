/// Rules for calls on simulated nodes: lanes, shares, and starts without the catalog.
#include "actors/base/disk.hpp"
#include "actors/parts/alerts.hpp"
#include "apps/kit/app_services.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "apps/node/node_config.hpp"
#include "router/calls/config.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/documents/admin.pb.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <shop.troupe.h>

namespace troupe::test::rules {
namespace {

using namespace std::chrono_literals;

/// Adds the node to those that have executed the request.
shop::Item passed(shop::Item x, const std::string& node) {
  x.add_parts()->set_name(node);
  return x;
}

class first_hop final : public shop::Desk {
public:
  explicit first_hop(std::string node) : node_{std::move(node)} {}

  result<shop::Item> Order(const shop::Item& x) override {
    return stock_.Take(passed(x, node_));
  }

private:
  std::string node_;
  shop::Stock::client stock_{*this};
};

class second_hop final : public shop::Stock {
public:
  explicit second_hop(std::string node) : node_{std::move(node)} {}

  result<shop::Item> Read(const shop::Item& x) override { return passed(x, node_); }
  result<shop::Item> Take(const shop::Item& x) override {
    return shelf_.Put(passed(x, node_));
  }

private:
  std::string node_;
  shop::Shelf::client shelf_{*this};
};

class third_hop final : public shop::Shelf {
public:
  explicit third_hop(std::string node) : node_{std::move(node)} {}

  result<shop::Item> Put(const shop::Item& x) override {
    state_.change() = passed(x, node_);
    later(book_.Enter(*state_));
    return *state_;
  }
  result<shop::Item> Look(const shop::Item&) override { return *state_; }

private:
  std::string node_;
  state<shop::Item> state_{*this};
  shop::Book::client book_{*this};
};

class later_hop final : public shop::Book {
public:
  explicit later_hop(std::string node) : node_{std::move(node)} {}

  result<shop::Item> Enter(const shop::Item& x) override {
    state_.change() = passed(x, node_);
    return shop::Item{};
  }
  result<shop::Item> Note(const shop::Stored&) override { return *state_; }
  result<shop::Item> Read(const shop::Item&) override { return *state_; }

private:
  std::string node_;
  state<shop::Item> state_{*this};
};

/// As an app for 7d9aa6a defines it.
router::service_definition former_stock() {
  const auto read = [](const router::invocation&, const router::responder& respond) {
    respond(std::string{});
  };
  return {{"", "shop.Stock", "0"}, {{"Read", true, read}}};
}

std::string node_at(std::size_t index) { return "n" + std::to_string(index + 1); }

std::string path_in(const router::external_answer& x) {
  REQUIRE_MESSAGE(!x.why, render(x.why));
  auto reply = shop::Item{};
  REQUIRE(reply.ParseFromString(x.content));
  auto result = std::string{};
  for (const auto& part : reply.parts())
    result += (result.empty() ? "" : " ") + part.name();
  return result;
}

bool says(const error& why, const std::string& words) {
  return why && sentence_of(why).find(words) != std::string::npos;
}

/// The first three nodes are founders. Further ones store nothing.
class ruled_cluster {
public:
  explicit ruled_cluster(
    std::size_t node_count, const std::string& gray = {}, std::uint64_t seed = 1)
      : nodes{
        {.seed = seed,
         .node_count = node_count,
         .services =
           [](std::size_t index, const apps::service_environment& node) {
             const auto name = node_at(index);
             auto result = apps::services_of(
               app{"shop"}
                 .serve<first_hop>(name)
                 .serve<second_hop>(name)
                 .serve<third_hop>(name)
                 .serve<later_hop>(name)
                 .serve<second_hop>({.group = "eu", .version = "2"}, name))(node);
             result.push_back(former_stock());
             return result;
           },
         .configure =
           [gray](config_set& x) {
             auto& node = x.of<apps::node_config>();
             if (node.name.value() == gray)
               x.of<router::routing_config>().tags = {"lane=gray"};
             if (node.name.value() > "n3")
               node.roles = {cluster::node_role::access};
           },
         .failed = [](const std::string& what) { FAIL(what); }}} {
    nodes.start();
    nodes.run_for(3s);
  }

  /// @param is_rollback Stores the text unchecked, as a release would have.
  void set(const std::string& name, const std::string& text, bool is_rollback = false) {
    auto order = apps::v1::SetDocument{};
    order.set_name(name);
    order.set_text(text);
    order.set_is_rollback(is_rollback);
    auto is_set = false;
    lab::ask<parts::admin_reply>(
      nodes.engine().system(), nodes.at(0).find<parts::admin_actor>(), 30s,
      parts::admin_request{
        parts::method_of(apps::v1::SetDocument::descriptor()), order.SerializeAsString(),
        20s},
      [&](const parts::admin_reply&) { is_set = true; },
      [](const error& why) { FAIL(render(why)); });
    REQUIRE(nodes.run_until(30s, [&] { return is_set; }));
    nodes.run_for(3s);
  }

  router::external_answer call(
    std::size_t through, const std::string& service, const std::string& method,
    const std::string& key = "x", router::attachments attached = {}) {
    auto request = shop::Item{};
    request.set_name(key);
    auto result = std::optional<router::external_answer>{};
    auto asked = router::call_request{
      .method = method,
      .content = request.SerializeAsString(),
      .attachments = std::move(attached)};
    lab::ask<router::external_answer>(
      nodes.engine().system(), nodes.at(through).find<router::external_calls_actor>(),
      60s, router::external_call{.service = service, .request = std::move(asked)},
      [&](const router::external_answer& x) { result = x; },
      [](const error& why) { FAIL(render(why)); });
    REQUIRE(nodes.run_until(60s, [&] { return result.has_value(); }));
    return *result;
  }

  bool has_alert(std::size_t index, const std::string& condition) {
    const auto all = nodes.at(index).find<std::shared_ptr<parts::alerts>>()->list();
    return std::ranges::count(all, condition, &parts::alert::condition) > 0;
  }

  void cut_power() {
    for (auto i = std::size_t{0}; i < nodes.size(); ++i)
      nodes.at(i).crash(lab::crash_kind::power);
    nodes.run_for(1s);
  }

  void boot(std::initializer_list<std::size_t> indexes) {
    for (const auto i : indexes)
      nodes.at(i).boot();
    REQUIRE(nodes.run_until(60s, [&] {
      return std::ranges::all_of(indexes, [&](auto i) { return nodes.at(i).ready(); });
    }));
  }

  lab::node_cluster nodes;
};

constexpr auto nobody_reads = "[[rule]]\nname = 'closed'\nservice = 'shop.Stock'\n"
                              "methods = ['Read']\ncallers = ['nobody']\n";

} // namespace

// Each node is the gray one once, so that it also is the entrance, and delivers the messages.
TEST_CASE(
  "rules: a tag holds over three hops and a message, and others stay off its lane") {
  for (auto index = std::size_t{0}; index < 3; ++index) {
    const auto gray = node_at(index);
    CAPTURE(gray);
    auto x = ruled_cluster{3, gray};
    x.set("rules", "[[rule]]\nname = 'lanes'\ntag = 'lane'\nattached = 'lane'\n");
    auto all_gray = gray;
    for (auto hop = 1; hop < 4; ++hop)
      all_gray += ' ' + gray;
    for (auto i = std::size_t{0}; i < 18; ++i) {
      const auto key = "item " + std::to_string(i);
      const auto lane = std::string{i < 6 ? "gray" : i < 12 ? "" : "blue"};
      auto attached = router::attachments{};
      if (!lane.empty())
        attached.emplace("lane", lane);
      CHECK(path_in(x.call(i % 3, "shop.Desk", "Order", key, attached)).size() == 8);
      x.nodes.run_for(1s);
      const auto path = path_in(x.call(0, "shop.Book", "Read", key));
      CAPTURE(path);
      CHECK(path.size() == all_gray.size());
      CHECK((lane == "gray" ? path == all_gray : path.find(gray) == std::string::npos));
    }
  }
}

TEST_CASE("rules: a share of 10 % gets 8 to 12 % of the calls, the same in each run") {
  const auto count_of = [](std::uint64_t seed) {
    auto x = ruled_cluster{3, "n2", seed};
    x.set(
      "rules", "[[rule]]\nname = 'try'\ncondition = '=> tag.lane=gray'\npercent = 10\n");
    auto result = std::map<std::string, int>{};
    for (auto i = std::size_t{0}; i < 1'000; ++i)
      ++result[path_in(x.call(i % 3, "shop.Stock", "Read"))];
    return result;
  };
  const auto first = count_of(1);
  CHECK(count_of(1) == first);
  for (const auto& counts : {first, count_of(2)}) {
    MESSAGE("the gray provider got ", counts.at("n2"), " of 1,000 calls");
    CHECK(counts.at("n2") >= 80);
    CHECK(counts.at("n2") <= 120);
    CHECK(std::min(counts.at("n1"), counts.at("n3")) > 350);
  }
}

TEST_CASE("rules: they and the settings apply after a restart without the catalog") {
  auto x = ruled_cluster{5};
  x.set("rules", nobody_reads);
  x.set("service", "shop.Desk filters=unknown\n");
  x.cut_power();
  x.boot({3, 4});
  for (auto i = std::size_t{0}; i < 20; ++i) {
    CHECK(says(x.call(3 + i % 2, "shop.Stock", "Read").why, "the rule 'closed'"));
    CHECK(says(x.call(3 + i % 2, "shop.Desk", "Order").why, "no filter 'unknown'"));
    x.nodes.run_for(500ms);
  }
  CHECK_FALSE(x.has_alert(3, "rules_unknown"));
}

TEST_CASE("rules: a node that has never read the catalog refuses calls until it has") {
  auto x = ruled_cluster{5};
  x.cut_power();
  x.nodes.at(4).wipe();
  x.boot({0, 3, 4}); // One founder lets it join, and is no majority of the catalog.
  x.nodes.run_for(12s);
  const auto refused = x.call(4, "shop.Stock", "Read").why;
  CHECK(says(refused, "node n5 has never read the rules"));
  CHECK(x.has_alert(4, "rules_unknown"));
  for (auto i = 0; i < 20; ++i) {
    const auto answer = x.call(3, "shop.Stock", "Read");
    CHECK(path_in(answer) != "n5");
    CHECK(answer.attempts == 1);
  }
  x.boot({1, 2});
  x.nodes.run_for(15s);
  CHECK_FALSE(x.has_alert(4, "rules_unknown"));
  x.set("rules", "[[rule]]\nname = 'last'\ncondition = '=> node=n5'\n");
  CHECK(path_in(x.call(4, "shop.Stock", "Read")) == "n5");
}

TEST_CASE("rules: a founder that has missed the end of the founding reads the catalog") {
  auto x = ruled_cluster{4};
  x.set("rules", nobody_reads);
  auto& files = *x.nodes.at(2).find<disk*>();
  for (const auto* name : {"CHARTER", "call-policy"})
    REQUIRE_FALSE(files.remove(name));
  for (const auto i : {0U, 1U, 2U})
    x.nodes.at(i).crash(lab::crash_kind::process);
  x.nodes.run_for(1s);
  x.nodes.at(2).boot();
  x.nodes.run_for(30s);
  CHECK(x.has_alert(2, "rules_unknown"));
}

TEST_CASE("rules: a new version is closed to those who may not call its interface") {
  auto x = ruled_cluster{3};
  CHECK_FALSE(x.call(0, "eu/shop.Stock:2", "Read").why);
  x.set("rules", nobody_reads);
  CHECK(says(x.call(0, "eu/shop.Stock:2", "Read").why, "the rule 'closed'"));
  CHECK_FALSE(x.call(0, "shop.Stock:0", "Read").why); // As in the releases.
}

TEST_CASE("rules: a provider without them refuses a call that must go to it") {
  auto x = ruled_cluster{5};
  x.set("rules", "[[rule]]\nname = 'last'\ncondition = '=> node=n5'\nforce = true\n");
  x.cut_power();
  x.nodes.at(4).wipe();
  x.boot({0, 3, 4});
  x.nodes.run_for(12s);
  CHECK(says(x.call(3, "shop.Stock", "Read").why, "node n5 has never read the rules"));
}

TEST_CASE("rules: those of a release keep their meaning, and are reported") {
  auto x = ruled_cluster{3};
  const auto text = std::string{
    "[[rule]]\nname = 'low'\nservice = 'shop.Stock'\ncondition = 'request.name=1~100 =>'\n"};
  x.set("rules", text, true);
  CHECK_FALSE(x.call(1, "shop.Stock", "Read", "50").why);
  CHECK(says(x.call(1, "shop.Stock", "Read", "1~100").why, "the rule 'low'"));
  CHECK(x.has_alert(1, "rules_outdated"));
  x.set("rules", text);
  CHECK(says(x.call(1, "shop.Stock", "Read", "50").why, "the rule 'low'"));
  CHECK_FALSE(x.call(1, "shop.Stock", "Read", "101").why);
  CHECK_FALSE(x.has_alert(1, "rules_outdated"));
  x.cut_power();
  x.boot({0, 1, 2});
  x.nodes.run_for(3s);
  CHECK(says(x.call(1, "shop.Stock", "Read", "50").why, "the rule 'low'"));
}

} // namespace troupe::test::rules
