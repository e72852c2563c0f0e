/// Who may call a provider, and how much: the checks of a service host.
#include "actors/base/text.hpp"
#include "actors/parts/alerts.hpp"
#include "registry/registry_wire.hpp"
#include "router/calls/service_host_actor.hpp"
#include "router/rules/app_functions.hpp"
#include "tests/support/test_context.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;

const auto limited_service = std::string{"test.Limited"};

struct limits_fixture {
  limits_fixture() {
    const auto listen = [](caf::event_based_actor*) -> caf::behavior {
      return {
        [](const watch_routes&) {}, [](const unwatch_routes&) {},
        [](const registry::put_entry&) { return caf::ok_atom_v; }};
    };
    calls.context = &context;
    calls.router = caf::actor_cast<service_router_actor>(system.spawn(listen));
    environment.calls = &calls;
    environment.registry
      = caf::actor_cast<registry::registry_actor>(system.spawn(listen));
    environment.node = node_id{uuid{0, 1}};
    environment.incarnation = incarnation{1};
    const auto keep = [this](const invocation& x, const responder& respond) {
      kept.push_back(respond);
      time_left = x.remaining;
    };
    environment.alerts = std::make_shared<parts::alerts>();
    auto service = service_definition{{"", limited_service, ""}, {}};
    service.make_methods = [this, keep](service_runtime& x) {
      runtime = &x;
      return std::vector<method_definition>{{"Keep", false, keep}};
    };
    host = system.spawn(make_service_host, &environment, service, 1U, random_source{1});
    caller = system.spawn([this](caf::event_based_actor* self) -> caf::behavior {
      return {
        [this, self](const std::string& node) {
          auto what = invocation{};
          what.id = {caller_id{uuid{0, 1}}, ++call_count};
          what.remaining = 1min;
          what.method = "Keep";
          what.node = node;
          what.attachments["tenant"] = node;
          self->send(host, std::move(what));
        },
        [this](const invocation_result& x) { results.push_back(x); }};
    });
    system.settle();
  }

  ~limits_fixture() {
    calls.router = nullptr;
    environment.registry = nullptr;
  }

  void set(const std::string& assignment, std::vector<routing_rule> rules = {}) {
    auto changes = settings_changes{};
    REQUIRE_FALSE(changes.set(limited_service, assignment));
    auto routes = std::make_shared<service_routes>();
    routes->choices = std::make_shared<const choice_table>(route_info{
      .service = limited_service,
      .rules = std::move(rules),
      .settings = changes.of(limited_service, {}),
      .retries = std::make_shared<retry_budget>(retry_budget_config{})});
    caf::anon_send(host, routes_changed{std::move(routes)});
    system.settle();
  }

  /// Returns why the call was refused; ec::internal if it was not.
  ec call_from(const std::string& node) {
    const auto before = results.size();
    caf::anon_send(caller, node);
    system.settle();
    return results.size() > before ? results.back().code : ec::internal;
  }

  [[nodiscard]] std::uint64_t count(const std::string& name) {
    auto result = std::uint64_t{0};
    for (const auto& family : context.metrics->snapshot())
      if (family.name == "troupe_router_provider_" + name)
        for (const auto& sample : family.samples)
          result += std::get<std::uint64_t>(sample.value);
    return result;
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  service_client_environment calls;
  service_host_environment environment;
  service_runtime* runtime = nullptr;
  std::uint64_t call_count = 0;
  std::vector<responder> kept;
  duration time_left{}; // Of the last call.
  std::vector<invocation_result> results;
  service_host_actor host;
  caf::actor caller;
};

} // namespace

TEST_CASE_FIXTURE(
  limits_fixture, "service_limits: a provider executes no more calls than it may") {
  set("provider_calls_max=1");
  CHECK(call_from("n1") == ec::internal);
  CHECK(call_from("n1") == ec::provider_limit);
  CHECK(results.back().outcome == outcome::not_executed);
  kept.front()(std::string{"done"});
  system.settle();
  CHECK(call_from("n1") == ec::internal);
  CHECK(kept.size() == 2);
  CHECK(count("refusals_total") == 1);
  CHECK(count("errors_total") == 1);
}

TEST_CASE_FIXTURE(
  limits_fixture, "service_limits: calls in the mailbox count, and so does their wait") {
  set("provider_calls_max=2");
  auto what = invocation{};
  what.remaining = 1s;
  what.method = "Keep";
  for (auto i = 0; i < 3; ++i)
    caf::anon_send(host, what);
  CHECK(count("refusals_total") == 1); // The host has not run yet.
  static_cast<caf::scheduler::test_coordinator&>(system.engine().scheduler())
    .clock()
    .current_time
    += 300ms;
  system.settle();
  REQUIRE(kept.size() == 2);
  CHECK(time_left == 700ms);
  kept.front()(std::string{});
  system.settle();
  const auto all = context.metrics->snapshot();
  const auto times
    = std::ranges::find(all, "troupe_router_provider_call_seconds", &metric_family::name);
  REQUIRE(times != all.end());
  CHECK(std::get<histogram_snapshot>(times->samples.at(0).value).sum() == 300'000'000);
}

TEST_CASE_FIXTURE(
  limits_fixture, "service_limits: an overloaded worker raises an alert while it lasts") {
  const auto refuse = [this](int calls_count) {
    for (auto i = 0; i < calls_count; ++i)
      runtime->report_overload(fail(ec::busy, "the server is overloaded"));
    return environment.alerts->list();
  };
  CHECK(refuse(4).empty());
  system.advance(16s);
  CHECK(refuse(4).empty());
  const auto raised = refuse(1);
  REQUIRE(raised.size() == 1);
  CHECK(raised[0].condition == "provider_overloaded");
  CHECK(raised[0].subject == limited_service);
  CHECK(has_substring(raised[0].text, "the server is overloaded"));
  refuse(5);
  system.advance(16s);
  CHECK(refuse(4).size() == 1);
  system.advance(16s);
  CHECK(environment.alerts->list().empty());
}

TEST_CASE_FIXTURE(
  limits_fixture, "service_limits: a provider serves no more nodes than it may") {
  set("consumer_nodes_max=1");
  CHECK(call_from("n1") == ec::internal);
  CHECK(call_from("n2") == ec::consumer_limit);
  CHECK(call_from("n1") == ec::internal);
  system.advance(61s); // n1 has not called for a minute.
  CHECK(call_from("n2") == ec::internal);
}

TEST_CASE_FIXTURE(
  limits_fixture, "service_limits: callers that a rule forbids are counted") {
  set("retries=0", {{.name = "lobby", .what = access_rule{.callers = {"hello.Lobby"}}}});
  CHECK(call_from("n1") == ec::unauthorized);
  CHECK(kept.empty());
  CHECK(count("refusals_total") == 1);
}

TEST_CASE_FIXTURE(limits_fixture, "service_limits: a filter of the app refuses calls") {
  add_filter("known-tenants", [](const filtered_call& x) {
    return x.attachments.at("tenant") == "n1"
             ? error{}
             : fail(ec::app_failed, "who is this?", "unknown_tenant");
  });
  set("filters=known-tenants");
  CHECK(call_from("n1") == ec::internal);
  CHECK(call_from("n2") == ec::app_failed);
  CHECK(results.back().app_code == "unknown_tenant");
}

} // namespace troupe::router
