/// How fast the registry tells the nodes that want to know: measured with real calls.
///
/// PUSH_SEEDS is the number of seeds.
#include "apps/lab/world/ask.hpp"
#include "tests/simulation/node_cluster.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {
namespace {

using namespace std::chrono_literals;

constexpr auto cluster_size = std::size_t{20};
constexpr auto provider_index = cluster_size - 1;
constexpr auto late_service = "test.Late";

/// All nodes but the last call a service, which the last one provides some seconds after it
/// has joined.
class late_provider {
public:
  explicit late_provider(std::uint64_t seed)
      : random_{seed}, nodes_{
                         {seed, cluster_size, [this](auto i) { return offer(i); }, {}}} {}

  /// The time from the provider's registration to its first call.
  duration measure() {
    nodes_.start();
    REQUIRE(offered_at_);
    REQUIRE(nodes_.run_until(60s, [this] { return called_at_.has_value(); }));
    stopped_ = true;
    return *called_at_ - *offered_at_;
  }

private:
  std::vector<router::service_definition> offer(std::size_t index) {
    // The first of all nodes' lives: the others call from now on.
    if (index != provider_index) {
      call_through(index);
      return {};
    }
    nodes_.engine().sleep(8s); // As an app does that loads its data first.
    offered_at_ = nodes_.engine().now();
    auto note = [this](const router::invocation& x, const router::responder& respond) {
      called_at_ = called_at_.value_or(nodes_.engine().now());
      respond(x.content);
    };
    return {{{"", late_service, ""}, {{"Echo", true, note}}}};
  }

  // Again and again: each node has its own caller.
  void call_through(std::size_t index) {
    nodes_.engine().after(random_.between(duration{1ms}, duration{10ms}), [this, index] {
      const auto& node = nodes_.at(index);
      if (stopped_ || !node.up())
        return;
      if (!lab::takes_calls(node))
        return call_through(index);
      lab::call_service(
        nodes_.engine().system(), node, late_service,
        {.method = "Echo", .content = "x", .deadline = 10s},
        [this, index](const expected<router::call_answer>&) { call_through(index); });
    });
  }

  random_source random_;
  std::optional<duration> offered_at_;
  std::optional<duration> called_at_;
  bool stopped_ = false;
  node_cluster nodes_;
};

} // namespace

TEST_CASE("registry push: a new provider is called by another node within 50 ms") {
  auto delays = std::vector<duration>{};
  for (auto seed = std::uint64_t{1}; seed <= number_from_environment("PUSH_SEEDS", 3);
       ++seed)
    delays.push_back(late_provider{seed}.measure());
  std::ranges::sort(delays);
  const auto at = [&](std::size_t percent) {
    return std::chrono::duration<double, std::milli>{
      delays[(delays.size() - 1) * percent / 100]}
      .count();
  };
  MESSAGE(
    "first call after: p50 " << at(50) << " ms, p99 " << at(99) << " ms, max " << at(100)
                             << " ms");
  CHECK(at(99) < 50);
}

} // namespace troupe::test
