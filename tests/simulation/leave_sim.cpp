/// Nodes that leave under load: no call fails, and none is executed twice.
///
/// LEAVE_SEEDS is the number of seeds.
#include "apps/node/admin.pb.h"
#include "router/calls/admin.pb.h"
#include "tests/simulation/outside_client.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {
namespace {

using namespace std::chrono_literals;

constexpr auto node_count = std::size_t{5};
constexpr auto in_flight = 64;
constexpr auto long_work = duration{3s};
constexpr auto service = "test.Work";

/// A client keeps `in_flight` calls under way that must not be repeated; each tenth takes
/// three seconds.
class loaded_cluster {
public:
  /// `before_client` runs when the nodes are ready, before the client connects.
  explicit loaded_cluster(
    std::uint64_t seed,
    const std::function<void(node_cluster&)>& before_client = [](node_cluster&) {})
      : random_{seed}, nodes_{
                         {seed, node_count, [this](auto) { return work(); }, patient}} {
    nodes_.start();
    before_client(nodes_);
    client_.emplace(nodes_);
    for (auto i = 0; i < in_flight; ++i)
      call();
  }

  ~loaded_cluster() {
    stopped_ = true;
    CHECK(nodes_.run_until(60s, [this] { return under_way_ == 0; }));
    client_.reset();
  }

  node_cluster& nodes() { return nodes_; }
  outside_client& client() { return *client_; }
  [[nodiscard]] std::size_t answered_count() const { return answered_count_; }
  [[nodiscard]] const std::vector<std::string>& failures() const { return failures_; }

private:
  static void patient(config_set& x) { x.of<router::call_config>().deadline = 30s; }

  std::vector<router::service_definition> work() {
    auto execute = [this](const router::invocation& x, const router::responder& respond) {
      if (!executed_.insert(x.content).second)
        failures_.push_back(x.content + " was executed twice");
      const auto length
        = random_.chance(0.1) ? long_work : random_.between(duration{}, duration{20ms});
      nodes_.engine().after(length, [respond, content = x.content] { respond(content); });
    };
    return {{{"", service, ""}, {{"Once", false, execute}}}};
  }

  void call() {
    ++under_way_;
    const auto id = std::to_string(++call_count_);
    auto command = router::v1::CallCommand{};
    command.set_service(service);
    command.set_method("Once");
    command.set_json(id);
    client_->ask(command, [this, id](const error& why) {
      --under_way_;
      if (why)
        failures_.push_back(id + ": " + render(why));
      else
        ++answered_count_;
      if (!stopped_)
        call();
    });
  }

  random_source random_;
  node_cluster nodes_;
  std::optional<outside_client> client_;
  std::set<std::string> executed_;
  std::vector<std::string> failures_;
  std::size_t call_count_ = 0;
  std::size_t answered_count_ = 0;
  int under_way_ = 0;
  bool stopped_ = false;
};

} // namespace

TEST_CASE("leave: each node in turn leaves under load, and no call fails") {
  for (auto seed = std::uint64_t{1}; seed <= number_from_environment("LEAVE_SEEDS", 3);
       ++seed) {
    CAPTURE(seed);
    auto x = loaded_cluster{seed};
    auto longest = duration{};
    for (std::size_t i = 0; i < node_count; ++i) {
      CAPTURE(i);
      x.nodes().run_for(2s);
      longest = std::max(longest, x.nodes().leave(i));
      x.nodes().start_again(i);
    }
    CHECK(longest >= 1s); // Calls of three seconds were under way.
    CHECK(longest < 8s);
    CHECK(x.failures() == std::vector<std::string>{});
    CHECK(x.answered_count() > 1'000);
    CHECK(x.client().move_count() >= 1);
  }
}

TEST_CASE("leave: a client that connects during the leave moves, and no call fails") {
  for (const auto since : {0ms, 1ms, 5ms, 10ms, 20ms, 50ms}) {
    CAPTURE(since);
    auto x = loaded_cluster{1, [since](node_cluster& nodes) {
                              nodes.at(0).leave();
                              nodes.run_for(since);
                              REQUIRE(nodes.at(0).up());
                            }};
    CHECK(x.nodes().run_until(8s, [&] { return !x.nodes().at(0).up(); }));
    x.nodes().run_for(1s);
    CHECK(x.failures() == std::vector<std::string>{});
    CHECK(x.answered_count() > 1'000);
    CHECK(x.client().move_count() == 1);
  }
}

TEST_CASE("leave: a client that asks for it is answered, and does not delay it") {
  auto nodes = node_cluster{
    {1, 3, [](auto) { return std::vector<router::service_definition>{}; }, {}}};
  nodes.start();
  auto client = outside_client{nodes};
  auto answer = std::optional<error>{};
  client.ask(apps::v1::LeaveCommand{}, [&](const error& why) { answer = why; });
  CHECK(nodes.run_until(2s, [&] { return !nodes.at(0).up(); }));
  REQUIRE(answer);
  CHECK_FALSE(*answer);
}

TEST_CASE("leave: a node can tell another one to leave, and says when it has") {
  auto nodes = node_cluster{
    {1, 3, [](auto) { return std::vector<router::service_definition>{}; }, {}}};
  nodes.start();
  auto client = outside_client{nodes};
  auto answer = std::optional<error>{};
  auto order = apps::v1::LeaveCommand{};
  order.set_node("n2");
  client.ask(order, [&](const error& why) { answer = why; });
  CHECK(nodes.run_until(5s, [&] { return answer.has_value(); }));
  CHECK_FALSE(*answer);
  CHECK(nodes.run_until(2s, [&] { return !nodes.at(1).up(); }));
  CHECK(nodes.at(0).up());
}

} // namespace troupe::test
