/// The metrics that nodes write to the shards are exact across clean restarts.
///
/// SERIES_CALLS is the number of calls: 1,000,000 takes some minutes.
#include "apps/lab/world/ask.hpp"
#include "monitor/series/names.hpp"
#include "monitor/series/query.hpp"
#include "monitor/series/series_reader_actor.hpp"
#include "router/calls/admin.pb.h"
#include "tests/simulation/outside_client.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include <doctest/doctest.h>

namespace troupe::test {
namespace {

using namespace std::chrono_literals;
using monitor::measure;

constexpr auto counter = "test.Count";
constexpr auto method = "Add"; // Nodes also call others, to learn the form of messages.
constexpr auto calls_at_once = std::size_t{64};

class metered_cluster {
public:
  metered_cluster() {
    nodes_.start();
    client_.emplace(nodes_);
  }
  ~metered_cluster() { client_.reset(); }

  node_cluster& nodes() { return nodes_; }

  /// Makes `count` calls, which all succeed.
  void call(std::size_t count) {
    left_ = count;
    for (std::size_t i = 0; i < calls_at_once; ++i)
      call_next();
  }
  void finish_calls() {
    REQUIRE(nodes_.run_until(24h, [this] { return left_ + under_way_ == 0; }));
  }
  [[nodiscard]] std::size_t left() const { return left_; }

  monitor::series_table ask(std::uint32_t minutes, measure what, bool summed) {
    const auto now = nodes_.at(0).clock().wall_time();
    const auto window = monitor::window_of({}, now, minutes, 0, false);
    REQUIRE(window);
    auto query = monitor::series_request{
      .step = window->step,
      .first = window->first,
      .count = window->count,
      .summed = summed,
      .service = counter,
      .what = {{what}, monitor::series_by::total, method}};
    auto result = std::optional<monitor::series_answer>{};
    lab::ask<monitor::series_answer>(
      nodes_.engine().system(), nodes_.at(0).find<monitor::series_reader_actor>(), 10s,
      monitor::read_series{std::move(query), 5s},
      [&](monitor::series_answer x) { result = std::move(x); },
      [](const error& why) { FAIL(render(why)); });
    REQUIRE(nodes_.run_until(10s, [&] { return result.has_value(); }));
    CHECK(result->problems.empty());
    return std::move(result->table);
  }

  std::uint64_t count_calls(measure what) {
    const auto table = ask(24 * 60, what, true);
    const auto& found = table.columns().at("").front().all;
    const auto calls = found.find({what});
    return calls == found.end() ? 0 : calls->second.count();
  }

private:
  std::vector<router::service_definition> offer() {
    const auto count = [this](const auto&, const router::responder& respond) {
      nodes_.engine().after(1ms, [respond] { respond("{}"); });
    };
    return {{{"", counter, ""}, {{method, false, count}}}};
  }

  void call_next() {
    if (left_ == 0)
      return;
    --left_;
    ++under_way_;
    auto command = router::v1::CallCommand{};
    command.set_service(counter);
    command.set_method(method);
    command.set_json("{}");
    client_->ask(command, [this](const error& why) {
      CHECK_FALSE(why);
      --under_way_;
      call_next();
    });
  }

  node_cluster nodes_{{1, 3, [this](auto) { return offer(); }, {}}};
  std::optional<outside_client> client_;
  std::size_t left_ = 0;
  std::size_t under_way_ = 0;
};

} // namespace

TEST_CASE(
  "series: the sum over all minutes is that of all calls, across clean restarts") {
  const auto count = number_from_environment("SERIES_CALLS", 5'000);
  auto x = metered_cluster{};
  x.call(count);
  for (std::size_t restart = 0; restart < 4; ++restart) {
    const auto rest = count - (restart + 1) * count / 5;
    REQUIRE(x.nodes().run_until(24h, [&] { return x.left() <= rest; }));
    x.nodes().leave(restart % 3);
    x.nodes().start_again(restart % 3);
  }
  x.finish_calls();
  x.nodes().run_for(80s); // The running minute ends, and is written.
  CHECK(x.count_calls(measure::caller_time) == count);
  CHECK(x.count_calls(measure::provider_time) == count);
  CHECK(x.ask(10, measure::caller_time, false).incomplete().empty());
}

TEST_CASE("series: a crash loses one minute of the node") {
  auto x = metered_cluster{};
  x.nodes().run_for(130s);
  x.nodes().at(2).crash(lab::crash_kind::process);
  x.nodes().run_for(200s);
  const auto missing = x.ask(5, measure::caller_time, false).incomplete();
  CHECK(missing.size() == 1);
}

} // namespace troupe::test
