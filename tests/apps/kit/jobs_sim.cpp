/// Jobs of simulated nodes whose clocks are wrong, and whose masters are killed.
#include "apps/kit/app_services.hpp"
#include "apps/lab/world/ask.hpp"
#include "apps/lab/world/node_cluster.hpp"
#include "router/actors/entities/config.hpp"
#include "router/actors/jobs/job_changes.hpp"
#include "router/actors/jobs/jobs_actor.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <doctest/doctest.h>
#include <shop.troupe.h>

using namespace std::chrono_literals;
using troupe::jobs::job_spec;

namespace {

/// An entity that counts how often it was told of each run.
class diary final : public shop::Book {
  troupe::result<shop::Item> Enter(const shop::Item&) override {
    const auto& run = attached().at("job-run");
    auto& parts = *state_.change().mutable_parts();
    const auto known = std::ranges::find(parts, run, &shop::Item::name);
    auto& entry = known == parts.end() ? *parts.Add() : *known;
    entry.set_name(run);
    entry.set_count(entry.count() + 1);
    return shop::Item{};
  }
  troupe::result<shop::Item> Note(const shop::Stored&) override { return *state_; }
  troupe::result<shop::Item> Read(const shop::Item&) override { return *state_; }

  troupe::state<shop::Item> state_{*this};
};

shop::Item item(const std::string& name, std::int64_t count = 0) {
  auto result = shop::Item{};
  result.set_name(name);
  result.set_count(count);
  return result;
}

constexpr auto time_to_pay = 20s;

// docs/services/jobs.md shows this class.
class till final : public shop::Till {
public:
  till() { // Each node does this; the job exists once.
    troupe::schedule(
      *this, "stocktaking", troupe::cron("0 6 * * mon-fri", "Europe/Berlin"),
      &shop::Book::client::Enter, item("everything"));
  }

  troupe::result<shop::Item> Reserve(const shop::Item& x) override {
    co_await troupe::schedule(
      *this, "release-" + x.name(), troupe::in(time_to_pay), &shop::Book::client::Enter,
      x);
    co_return x;
  }

  troupe::result<shop::Item> Pay(const shop::Item& x) override {
    const auto in_time = co_await troupe::unschedule(*this, "release-" + x.name());
    if (!in_time)
      co_return troupe::fail("too_late", "others can buy it now");
    co_return x;
  }
};

class jobs_cluster {
public:
  explicit jobs_cluster(
    std::size_t node_count, std::uint64_t seed = 1, std::chrono::minutes retention = 1min)
      : nodes_{
        {.seed = seed,
         .node_count = node_count,
         .services =
           [](std::size_t, const troupe::apps::service_environment& node) {
             return troupe::apps::services_of(
               troupe::app{"shop"}.serve<diary>().serve<till>())(node);
           },
         .configure =
           [retention](troupe::config_set& x) {
             x.of<troupe::router::entity_config>().retention = retention;
           },
         .failed = [](const std::string& what) { FAIL(what); }}} {
    nodes_.start();
  }

  troupe::lab::node_cluster& nodes() { return nodes_; }

  void set_clocks(std::chrono::sys_seconds x) {
    const auto now = nodes_.at(0).clock().wall_time().time_since_epoch();
    clocks_ahead_ += x.time_since_epoch() - now;
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      nodes_.at(i).clock().set_wall_offset(clocks_ahead_);
  }

  /// Lets an entity with the job's name count the runs.
  void add(const std::string& name, job_spec order) {
    order.service = "shop.Book";
    order.method = "Enter";
    order.content = R"({"name":")" + name + R"("})";
    order.retries = 1'000;
    order.retention = 1h;
    auto added = false;
    ask<troupe::jobs::found_job>(
      troupe::jobs::change_job{
        name,
        [order](auto present, auto now, auto& zones) {
          return troupe::jobs::order_job(order, std::move(present), false, now, zones);
        }},
      [&](const auto&) { added = true; });
    REQUIRE(nodes_.run_until(30s, [&] { return added; }));
  }

  shop::Item
  call(const std::string& service, const std::string& method, const shop::Item& x) {
    const auto answer = try_call(service, method, x);
    REQUIRE_FALSE(answer.why);
    auto result = shop::Item{};
    REQUIRE(result.ParseFromString(answer.content));
    return result;
  }

  troupe::router::external_answer
  try_call(const std::string& service, const std::string& method, const shop::Item& x) {
    auto result = std::optional<troupe::router::external_answer>{};
    troupe::lab::ask<troupe::router::external_answer>(
      nodes_.engine().system(), nodes_.at(0).find<troupe::router::external_calls_actor>(),
      60s,
      troupe::router::external_call{
        .service = service,
        .request = {.method = method, .content = x.SerializeAsString(), .deadline = 30s}},
      [&](const troupe::router::external_answer& answer) { result = answer; },
      [](const troupe::error& why) { FAIL(troupe::render(why)); });
    REQUIRE(nodes_.run_until(60s, [&] { return result.has_value(); }));
    return *result;
  }

  /// How often each run took effect, by its due time in seconds since 1970.
  std::map<std::int64_t, std::int64_t> runs_of(const std::string& name) {
    auto result = std::map<std::int64_t, std::int64_t>{};
    const auto found = call("shop.Book", "Read", item(name));
    for (const auto& part : found.parts())
      result[std::stoll(part.name().substr(part.name().rfind('/') + 1)) / 1'000]
        = part.count();
    return result;
  }

  /// Of those that the master of the shard has, and whose name contains `part`.
  std::size_t job_count(const std::string& part) {
    auto result = std::optional<std::size_t>{};
    troupe::lab::ask<troupe::jobs::job_list>(
      nodes_.engine().system(),
      nodes_.at(master().value()).find<troupe::jobs::jobs_actor>(), 60s,
      troupe::jobs::list_jobs{part, 100},
      [&](const troupe::jobs::job_list& found) { result = found.jobs.size(); },
      [](const troupe::error& why) { FAIL(troupe::render(why)); });
    REQUIRE(nodes_.run_until(30s, [&] { return result.has_value(); }));
    return *result;
  }

  /// The node that runs the jobs. There is one shard besides the catalog.
  std::optional<std::size_t> master() {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (!nodes_.at(i).up())
        continue;
      const auto now = nodes_.at(i).find<const troupe::router::snapshot_cell*>()->read();
      if (now->map->master_of(troupe::shard_id{1}) == std::optional{now->self})
        return i;
    }
    return std::nullopt;
  }

private:
  template <class Answer, class Request>
  void ask(Request x, const std::function<void(Answer&)>& answered) {
    troupe::lab::ask<Answer>(
      nodes_.engine().system(), nodes_.at(0).find<troupe::jobs::jobs_actor>(), 60s,
      std::move(x), answered,
      [](const troupe::error& why) { FAIL(troupe::render(why)); });
  }

  troupe::lab::node_cluster nodes_;
  troupe::duration clocks_ahead_{};
};

job_spec each_minute(troupe::jobs::job_action how) {
  auto result = job_spec{};
  result.cron = "* * * * *";
  result.missed = troupe::jobs::missed_runs::fire_now;
  result.overlap = troupe::jobs::overlap_rule::queue; // A failover may take long.
  result.action = how;
  return result;
}

void check_each_minute(const std::map<std::int64_t, std::int64_t>& runs, int minutes) {
  REQUIRE(runs.size() >= static_cast<std::size_t>(minutes));
  auto due = runs.begin()->first;
  for (const auto& [when, times] : runs) {
    CHECK(when == due);
    CHECK(times == 1);
    due += 60;
  }
}

} // namespace

TEST_CASE("jobs: an entity executes a run once after all nodes were down for a day") {
  auto cluster = jobs_cluster{3};
  auto& nodes = cluster.nodes();
  nodes.run_for(5s);
  // At each step from the start of the runs to their ends.
  for (auto delay = 0ms; delay < 40ms; delay += 4ms) {
    CAPTURE(delay.count());
    const auto name = std::to_string(delay.count());
    auto order = job_spec{};
    order.at
      = std::chrono::ceil<std::chrono::seconds>(nodes.at(0).clock().wall_time() + 1s);
    cluster.add(name, order);
    order.action = troupe::jobs::job_action::message;
    cluster.add("message-" + name, order);
    nodes.run_for(order.at + delay - nodes.at(0).clock().wall_time());
    for (std::size_t i = 0; i < 3; ++i)
      nodes.at(i).crash(troupe::lab::crash_kind::power);
    nodes.run_for(24h);
    nodes.start();
    nodes.run_for(5s);
    check_each_minute(cluster.runs_of(name), 1);
    check_each_minute(cluster.runs_of("message-" + name), 1);
  }
}

TEST_CASE("jobs: each run takes effect once, although clocks differ and masters die") {
  // A master whose clock is ten minutes behind starts finished runs anew (`turn_back`). An entity
  // recognises those only within its retention.
  auto cluster = jobs_cluster{3, 1, 2h};
  auto& nodes = cluster.nodes();
  for (std::size_t i = 0; i < 3; ++i)
    nodes.at(i).clock().set_wall_offset((static_cast<int>(i) - 1) * 5min);
  cluster.add("call", each_minute(troupe::jobs::job_action::call));
  cluster.add("message", each_minute(troupe::jobs::job_action::message));
  // JOBS_MINUTES is for longer runs. An hour takes some minutes.
  const auto* given = std::getenv("JOBS_MINUTES");
  const auto minutes = given != nullptr ? std::atoi(given) : 8;
  auto kills = 0;
  for (auto minute = 1; minute <= minutes; ++minute) {
    // Between any two steps of a run: each time some steps later.
    const auto master = cluster.master();
    REQUIRE(master);
    const auto& clock = nodes.at(*master).clock();
    const auto next_minute = std::chrono::ceil<std::chrono::minutes>(
      clock.wall_time().time_since_epoch() + 1s);
    nodes.run_for(next_minute - clock.wall_time().time_since_epoch());
    const auto steps
      = nodes.engine().step_count() + static_cast<std::uint64_t>(minute) * 7;
    nodes.run_until(20s, [&] { return nodes.engine().step_count() >= steps; });
    if (minute % 2 == 0)
      continue;
    ++kills;
    nodes.at(*master).crash(troupe::lab::crash_kind::process);
    nodes.run_for(5s);
    nodes.start_again(*master);
    REQUIRE(nodes.run_until(30s, [&] { return cluster.master().has_value(); }));
  }
  CHECK(kills == (minutes + 1) / 2);
  for (std::size_t i = 0; i < 3; ++i)
    nodes.at(i).clock().set_wall_offset(0s);
  nodes.run_for(12min); // The last master may have been ahead.
  check_each_minute(cluster.runs_of("call"), minutes);
  check_each_minute(cluster.runs_of("message"), minutes);
}

TEST_CASE("jobs: a call that a service has scheduled is made once") {
  auto cluster = jobs_cluster{3};
  auto& nodes = cluster.nodes();
  cluster.call("shop.Till", "Reserve", item("lamp"));
  cluster.call("shop.Till", "Reserve", item("chair"));
  nodes.run_for(10s);
  cluster.call("shop.Till", "Reserve", item("lamp")); // Later than before.
  cluster.call("shop.Till", "Pay", item("chair"));
  CHECK(cluster.try_call("shop.Till", "Pay", item("chair")).why);
  nodes.run_for(15s);
  CHECK(cluster.runs_of("lamp").empty());
  const auto master = cluster.master();
  REQUIRE(master);
  nodes.at(*master).crash(troupe::lab::crash_kind::process);
  nodes.run_for(5s);
  nodes.start_again(*master);
  nodes.run_for(30s);
  const auto runs = cluster.runs_of("lamp");
  REQUIRE(runs.size() == 1);
  CHECK(runs.begin()->second == 1);
  CHECK(cluster.runs_of("chair").empty());
  CHECK(cluster.job_count("stocktaking") == 1);
}

TEST_CASE("jobs: the clocks of Berlin change twice a year") {
  using std::chrono::sys_days;
  using std::chrono::year;
  const auto to_summer = std::chrono::sys_seconds{sys_days{year{2024} / 3 / 31}};
  const auto to_winter = std::chrono::sys_seconds{sys_days{year{2024} / 10 / 27}};
  auto cluster = jobs_cluster{1};
  cluster.set_clocks(to_summer - 1min);
  cluster.nodes().run_for(15s); // Until the node has accepted the new time.
  auto night = job_spec{};
  night.zone = "Europe/Berlin";
  night.cron = "30 2 * * *";
  auto often = night;
  often.cron = "*/5 * * * *";
  cluster.add("night", night);
  cluster.add("often", often);
  cluster.nodes().run_for(3h);
  cluster.set_clocks(to_winter - 1min);
  cluster.nodes().run_for(3h);
  auto nights = cluster.runs_of("night");
  // Between these two days, the clocks of the simulation jump: one run stands for all.
  nights.erase(
    nights.upper_bound((to_summer + 3h).time_since_epoch().count()),
    nights.lower_bound(to_winter.time_since_epoch().count()));
  const auto seconds = [](auto x) { return x.time_since_epoch().count(); };
  CHECK(
    nights
    == std::map<std::int64_t, std::int64_t>{
      {seconds(to_summer + 1h), 1}, {seconds(to_winter + 30min), 1}});
  const auto all = cluster.runs_of("often");
  for (const auto day : {to_summer, to_winter})
    for (auto due = day; due < day + 2h + 55min; due += 5min) {
      CAPTURE(seconds(due));
      CHECK(all.contains(seconds(due)));
    }
  for (const auto& [due, times] : all)
    CHECK(times == 1);
}
