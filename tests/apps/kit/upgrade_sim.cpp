/// Nodes that change their program: versions of an interface, and the types of stored data.
#include "apps/kit/app_services.hpp"
#include "apps/kit/service_object.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "apps/node/node_config.hpp"
#include "router/calls/external_calls_actor.hpp"

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <caf/send.hpp>
#include <shop.troupe.h>
#include <troupe/test.hpp>

namespace upgrade_sim {

namespace {

using namespace std::chrono_literals;
using shop::Item;
using troupe::result;

Item named(const std::string& name, std::int64_t count = 0) {
  auto item = Item{};
  item.set_name(name);
  item.set_count(count);
  return item;
}

/// Answers with its label.
class labelled final : public shop::Stock {
public:
  explicit labelled(std::string label) : label_{std::move(label)} {}

private:
  result<Item> Read(const Item&) override { return named(label_); }
  result<Item> Take(const Item&) override { return named(label_); }

  std::string label_;
};

class consumer final : public shop::Desk {
public:
  explicit consumer(const std::string& version) : stock_{*this, {.version = version}} {}

private:
  result<Item> Order(const Item& x) override { return stock_.Take(x); }

  shop::Stock::client stock_;
};

/// A request with the count 0 makes the entity add 100 through a message to itself.
template <class State>
class counting final : public shop::Shelf {
  result<Item> Put(const Item& x) override {
    if (x.count() == 0)
      later(self_.Put(named(x.name(), 100)));
    state_.change().set_count(state_->count() + x.count());
    return named(x.name(), state_->count());
  }
  result<Item> Look(const Item& x) override { return named(x.name(), state_->count()); }

  troupe::state<State> state_{*this};
  shop::Shelf::client self_{*this};
};

/// Adds 1 after as many seconds as the request says.
class postponing final : public shop::Shelf {
  result<Item> Put(const Item& x) override {
    if (x.count() > 0)
      later(self_.Put(named(x.name())), troupe::in(std::chrono::seconds{x.count()}));
    else
      state_.change().set_count(state_->count() + 1);
    return x;
  }
  result<Item> Look(const Item& x) override { return named(x.name(), state_->count()); }

  troupe::state<Item> state_{*this};
  shop::Shelf::client self_{*this};
};

class publisher final : public shop::Shelf {
  result<Item> Put(const Item& x) override {
    auto event = shop::Stored{};
    event.set_name(x.name());
    publish(event);
    return x;
  }
  result<Item> Look(const Item& x) override { return x; }
};

/// Adds its step for each event.
class subscriber final : public shop::Book {
public:
  explicit subscriber(int step) : step_{step} {}

private:
  result<Item> Note(const shop::Stored&) override {
    state_.change().set_count(state_->count() + step_);
    return *state_;
  }
  result<Item> Enter(const Item& x) override { return x; }
  result<Item> Read(const Item& x) override { return named(x.name(), state_->count()); }

  int step_;
  troupe::state<Item> state_{*this};
};

/// Has a table of this type, and writes to it as soon as it exists.
template <class Row>
class eager final : public shop::Till {
public:
  eager() { static_cast<void>(rows_.put(Row::descriptor()->name(), Row{})); }

private:
  result<Item> Reserve(const Item& x) override {
    const auto found = co_await rows_.get(x.name());
    co_return named(found ? "found" : "absent");
  }
  result<Item> Pay(const Item& x) override { return x; }

  troupe::table<Row> rows_{*this, "visitor"};
};

/// Field 1 is a number here, and a text in `Item`.
using retyped_item = shop::Count;

/// A cluster whose nodes each have a program of their own. The first three store the data.
class mixed_cluster {
public:
  mixed_cluster(std::size_t count, const troupe::app& first)
      : programs_(count, troupe::apps::services_of(first)),
        nodes{
          {.node_count = count,
           .services =
             [this](std::size_t i, const troupe::apps::service_environment& node) {
               return programs_[i](node);
             },
           .configure =
             [](troupe::config_set& x) {
               if (auto& node = x.of<troupe::apps::node_config>();
                   node.name.value() > "n3")
                 node.roles = {troupe::cluster::node_role::access};
             },
           .failed = [this](const std::string& what) { problems.push_back(what); }}} {
    nodes.start();
    nodes.run_for(5s);
  }

  void replace(std::size_t index, const troupe::app& program) {
    if (nodes.at(index).up())
      nodes.leave(index);
    programs_[index] = troupe::apps::services_of(program);
    nodes.start_again(index);
    nodes.run_for(5s);
  }

  /// `done` gets the name and count of the reply, or why there is none.
  void call(
    std::size_t through, const std::string& service, const std::string& method,
    const Item& request, const std::function<void(const std::string&)>& done) {
    caf::anon_send(
      nodes.at(through).find<troupe::router::external_calls_actor>(),
      troupe::router::external_request{
        {.service = service,
         .request = {.method = method, .content = request.SerializeAsString()}},
        [done](const troupe::router::external_answer& x) {
          auto reply = Item{};
          done(
            !x.why && reply.ParseFromString(x.content)
              ? reply.name() + " " + std::to_string(reply.count())
              : "failed: " + troupe::sentence_of(x.why));
        }});
  }

  std::string ask(
    const std::string& service, const std::string& method, const Item& x,
    std::size_t through = 0) {
    auto answer = std::optional<std::string>{};
    call(through, service, method, x, [&](const std::string& y) { answer = y; });
    REQUIRE(nodes.run_until(1min, [&] { return answer.has_value(); }));
    return *answer;
  }

private:
  std::vector<troupe::apps::service_maker> programs_;

public:
  std::vector<std::string> problems;
  troupe::lab::node_cluster nodes;
};

TEST_CASE("versions: a call reaches only its own group and version") {
  auto cluster
    = troupe::test_cluster{troupe::app{"shop"}
                             .serve<labelled>({.version = "1"}, "one")
                             .serve<labelled>({.version = "2"}, "two")
                             .serve<labelled>({.group = "eu", .version = "2"}, "eu")};
  const auto label
    = [&](const troupe::client_options& to, const troupe::call_options& how = {}) {
        auto stock = shop::Stock::client{cluster.node(1), to};
        const auto reply = cluster.wait(stock.Take({}, how));
        return reply ? reply->name() : reply.why().code;
      };
  CHECK(label({.version = "1"}) == "one");
  CHECK(label({.version = "2"}) == "two");
  CHECK(label({.group = "eu", .version = "2"}) == "eu");
  CHECK(label({.version = "1"}, {.to = troupe::client_options{.version = "2"}}) == "two");
  CHECK(label({}) == "unreachable");
  CHECK(label({.group = "eu"}) == "unreachable");
  CHECK_THROWS_WITH(label({.version = "*"}), doctest::Contains{"cannot be the version"});
}

TEST_CASE("versions: an app with a wrong or repeated version does not run") {
  const auto exit_code = [](const troupe::app& x) {
    auto services = troupe::apps::service_maker{};
    troupe::apps::wanted_services = &services;
    const auto code = x.run(0, nullptr);
    troupe::apps::wanted_services = nullptr;
    return code;
  };
  auto app = troupe::app{"shop"};
  CHECK(exit_code(app.serve<labelled>({.version = "1"}, "")) == 0);
  CHECK(exit_code(app.serve<labelled>({.version = "1"}, "")) == 1);
  CHECK(exit_code(troupe::app{"shop"}.serve<labelled>({.group = "a/b"}, "")) == 1);
}

TEST_CASE("versions: all versions of an entity share its state, and each calls itself") {
  auto cluster
    = troupe::test_cluster{troupe::app{"shop"}
                             .serve<counting<Item>>({.version = "1"})
                             .serve<counting<Item>>({.group = "eu", .version = "2"})};
  auto one = shop::Shelf::client{cluster.node(1), {.version = "1"}};
  auto two = shop::Shelf::client{cluster.node(2), {.group = "eu", .version = "2"}};
  for (auto i = 1; i <= 5; ++i) {
    CHECK(cluster.wait(one.Put(named("lamp", 1)))->count() == 2 * i - 1);
    CHECK(cluster.wait(two.Put(named("lamp", 1)))->count() == 2 * i);
  }
  REQUIRE(cluster.wait(two.Put(named("lamp"))));
  cluster.run_for(5s);
  CHECK(cluster.wait(one.Look(named("lamp")))->count() == 110);
}

TEST_CASE("versions: an event goes only to the version that has started last") {
  const auto program = [](const std::string& version, int step) {
    return troupe::app{"shop"}.serve<publisher>().serve<subscriber>(
      {.version = version}, step);
  };
  auto cluster = mixed_cluster{3, program("1", 1)};
  const auto count_after_event = [&] {
    REQUIRE(cluster.ask("shop.Shelf", "Put", named("lamp")) == "lamp 0");
    cluster.nodes.run_for(30s);
    return cluster.ask("shop.Book:1", "Read", named("lamp"));
  };
  CHECK(count_after_event() == "lamp 1");
  cluster.replace(1, program("2", 10));
  CHECK(count_after_event() == "lamp 11");
  cluster.replace(1, program("1", 1));
  CHECK(count_after_event() == "lamp 12");
}

TEST_CASE(
  "versions: each timer of a version that has gone fires once, in its successor") {
  const auto program = [](const std::string& version) {
    return troupe::app{"shop"}.serve<postponing>({.version = version});
  };
  auto cluster = mixed_cluster{3, program("1")};
  const auto count = [&] { return cluster.ask("shop.Shelf:2", "Look", named("lamp")); };
  for (auto seconds = 1; seconds <= 100; ++seconds)
    REQUIRE(
      cluster.ask("shop.Shelf:1", "Put", named("lamp", seconds)).starts_with("lamp"));
  cluster.replace(0, program("2"));
  cluster.replace(1, program("2"));
  SUBCASE("at once") { cluster.replace(2, program("2")); }
  SUBCASE("but not while there are two candidates") {
    cluster.replace(2, program("3"));
    const auto before = count();
    cluster.nodes.run_for(2min);
    CHECK(count() == before);
    CHECK(before != "lamp 100");
    cluster.replace(2, program("2"));
  }
  cluster.nodes.run_for(20s);
  cluster.nodes.at(1).crash(troupe::lab::crash_kind::process);
  cluster.nodes.at(1).boot();
  cluster.nodes.run_for(2min);
  CHECK(count() == "lamp 100");
  CHECK(cluster.problems.empty());
}

// The recipe of docs/operate/upgrading.md. Node 0 takes the calls of the clients.
TEST_CASE(
  "versions: half of the providers, all consumers, the other half, and no call fails") {
  const auto provider = [](const std::string& version) {
    return troupe::app{"stock"}.serve<labelled>({.version = version}, version);
  };
  const auto desk = [](const std::string& version) {
    return troupe::app{"desk"}.serve<consumer>(version);
  };
  auto cluster = mixed_cluster{5, troupe::app{"empty"}};
  for (const auto i : {1U, 2U}) {
    cluster.replace(i, provider("1"));
    cluster.replace(i + 2, desk("1"));
  }
  auto answers = std::map<std::string, int>{};
  auto sent = 0;
  auto goes_on = true;
  auto order = std::function<void()>{};
  order = [&] {
    if (!goes_on)
      return;
    ++sent;
    cluster.call(
      0, "shop.Desk", "Order", {}, [&](const std::string& x) { ++answers[x]; });
    cluster.nodes.engine().after(20ms, order);
  };
  order();
  cluster.replace(1, provider("2"));
  CHECK(answers.size() == 1); // No consumer of version 1 has met version 2.
  cluster.replace(3, desk("2"));
  cluster.replace(4, desk("2"));
  const auto by_former = answers["1 0"];
  cluster.replace(2, provider("2"));
  goes_on = false;
  cluster.nodes.run_for(5s);
  for (const auto& x : answers)
    CHECK((x.first == "1 0" || x.first == "2 0" ? "" : x.first) == std::string{});
  CHECK(answers["1 0"] == by_former);
  CHECK(by_former > 200);
  CHECK(by_former + answers["2 0"] == sent);
  CHECK(cluster.problems.empty());
}

TEST_CASE(
  "stored types: a program that would misread a state ends, and the former one returns") {
  const auto first = troupe::app{"shop"}.serve<counting<shop::Stored>>();
  auto cluster = mixed_cluster{3, first};
  REQUIRE(cluster.ask("shop.Shelf", "Put", named("lamp", 7)) == "lamp 7");
  cluster.replace(
    1, troupe::app{"shop"}.serve<counting<Item>>()); // It has one more field.
  CHECK(cluster.problems.empty());
  cluster.replace(1, troupe::app{"shop"}.serve<counting<retyped_item>>());
  cluster.nodes.run_for(30s);
  CHECK_FALSE(cluster.nodes.at(1).up());
  REQUIRE_FALSE(cluster.problems.empty());
  CHECK(
    doctest::String{cluster.problems[0].c_str()}
    == doctest::Contains{"field 1 of shop.Count is stored as 'string name'"});
  cluster.problems.clear();
  cluster.replace(1, first);
  CHECK(cluster.ask("shop.Shelf", "Look", named("lamp")) == "lamp 7");
  CHECK(cluster.problems.empty());
}

TEST_CASE("stored types: a service is provided after a restart without the catalog") {
  auto survivor = std::size_t{0};
  SUBCASE("with one of its replicas") { survivor = 1; }
  SUBCASE("with none") { survivor = 3; }
  auto cluster = mixed_cluster{4, troupe::app{"shop"}.serve<eager<Item>>()};
  for (auto i = std::size_t{0}; i < cluster.nodes.size(); ++i)
    cluster.nodes.at(i).crash(troupe::lab::crash_kind::process);
  cluster.nodes.run_for(1s);
  cluster.nodes.at(survivor).boot();
  cluster.nodes.run_for(8s);
  CHECK(cluster.ask("shop.Till", "Pay", named("lamp", 3), survivor) == "lamp 3");
}

TEST_CASE("stored types: a program that is refused has not written to its table") {
  auto cluster = mixed_cluster{3, troupe::app{"shop"}.serve<eager<Item>>()};
  cluster.replace(1, troupe::app{"shop"}.serve<eager<retyped_item>>());
  cluster.nodes.run_for(30s);
  CHECK_FALSE(cluster.nodes.at(1).up());
  CHECK(cluster.ask("shop.Till", "Reserve", named("Item")) == "found 0");
  CHECK(cluster.ask("shop.Till", "Reserve", named("Count")) == "absent 0");
}

} // namespace

} // namespace upgrade_sim
