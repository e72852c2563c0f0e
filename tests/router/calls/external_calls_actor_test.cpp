/// The actor, with a service router and a provider that are played by hand.
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/outside_attachments.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <memory>
#include <optional>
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

/// A provider that answers calls as it is told to, and keeps them.
struct fake_provider {
  caf::behavior behavior(caf::event_based_actor* self) {
    return {
      [this](const cancellation& x) { cancelled.push_back(x.id); },
      [this, self](const invocation& x) { take(self, x); },
      [this, self](const call_batch& x) {
        for (const auto& each : x.calls)
          take(self, each);
      }};
  }

  void take(caf::event_based_actor* self, const invocation& x) {
    auto result = invocation_result{.id = x.id, .attempt = x.attempt};
    if (x.method == describe_method) {
      ++describe_count;
    } else {
      calls.push_back(x);
      if (silent)
        return;
      if (answer) {
        result.content = *answer;
      } else {
        result.outcome = outcome::failed;
        result.code = code_of(answer.error());
        result.why = sentence_of(answer.error());
        result.app_code = subject_of(answer.error());
      }
    }
    self->send(caf::actor_cast<caf::actor>(self->current_sender()), std::move(result));
  }

  std::vector<invocation> calls;
  expected<std::string> answer{std::string{"{}"}};
  int describe_count = 0;
  bool silent = false;
  std::vector<call_id> cancelled;
};

struct external_calls_fixture {
  external_calls_fixture() {
    const auto actor = system.spawn(
      [this](caf::event_based_actor* self) { return provider.behavior(self); });
    const auto load = std::make_shared<target_load>(
      std::make_shared<target_group>(balance_config{}, health_config{}), ramp{});
    // It says that each service has this provider.
    const auto router = system.spawn(
      [actor, load](caf::event_based_actor* self) -> caf::behavior {
        return {
          [=](const watch_routes& x) {
            auto routes = service_routes{};
            routes.choices = std::make_shared<const choice_table>(route_info{
              .service = x.service,
              .providers = {{.name = "n1", .who = {}, .load = load}},
              .settings = {{.deadline = 3s}, {}},
              .retries = std::make_shared<retry_budget>(retry_budget_config{})});
            routes.references = {caf::actor_cast<caf::strong_actor_ptr>(actor)};
            self->send(
              x.listener,
              routes_changed{std::make_shared<const service_routes>(std::move(routes))});
          },
          [](const unwatch_routes&) {}};
      });
    environment.context = &context;
    environment.router = caf::actor_cast<service_router_actor>(router);
    subject = system.spawn(make_external_calls, &environment, "", random_source{1});
  }
  ~external_calls_fixture() { environment.router = nullptr; }

  external_answer call(external_call what) {
    auto result = std::optional<external_answer>{};
    caf::anon_send(
      subject,
      external_request{std::move(what), [&](const external_answer& x) { result = x; }});
    system.settle();
    REQUIRE(result);
    return *result;
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  fake_provider provider;
  service_client_environment environment;
  external_calls_actor subject;
};

} // namespace

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: a service without a description gets JSON") {
  const auto answer = call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK_FALSE(answer.why);
  CHECK(answer.content == "{}");
  CHECK(answer.attempts == 1);
  REQUIRE(provider.calls.size() == 1);
  CHECK(provider.calls[0].form == content_form::json);
  CHECK(provider.calls[0].trace == answer.trace);
  CHECK(provider.calls[0].remaining == 3s);
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: descriptions are fetched every few seconds") {
  call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK(provider.describe_count == 1);
  system.advance(5s);
  call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK(provider.describe_count == 2);
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: Protobuf is passed on as it is") {
  call(
    {.service = "old.Shop",
     .request
     = {.method = "Buy", .content = "\x01\x02", .idempotent = true, .deadline = 7s}});
  CHECK(provider.describe_count == 0);
  REQUIRE(provider.calls.size() == 1);
  CHECK(provider.calls[0].content == "\x01\x02");
  CHECK(provider.calls[0].remaining == 7s);
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: a cancelled call ends at its provider, too") {
  provider.silent = true;
  auto result = std::optional<external_answer>{};
  const auto ticket = uuid{1, 2};
  caf::anon_send(
    subject, external_request{
               {.service = "old.Shop",
                .request = {.method = "Buy", .content = {}},
                .ticket = ticket},
               [&](const external_answer& x) { result = x; }});
  system.settle();
  REQUIRE(provider.calls.size() == 1);
  CHECK_FALSE(result);
  caf::anon_send(subject, cancel_external_call{ticket});
  system.settle();
  REQUIRE(result);
  CHECK(result->why == ec::cancelled);
  CHECK(provider.cancelled == std::vector{provider.calls[0].id});
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: only the call itself has the id of a repeat") {
  const auto id = call_id{caller_id{uuid{1, 2}}, 3};
  const auto answer = call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json, .id = id},
     .key = "k"});
  CHECK_FALSE(answer.why);
  CHECK(provider.describe_count == 1);
  REQUIRE(provider.calls.size() == 1);
  CHECK(provider.calls[0].id == id);
}

TEST_CASE_FIXTURE(external_calls_fixture, "external_calls: failures keep their trace") {
  provider.answer = fail(ec::app_failed, "no lamps are left", "sold_out");
  const auto answer = call(
    {.service = "old.Shop",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK(render(answer.why) == "sold_out: no lamps are left");
  CHECK_FALSE(answer.trace.value().nil());
  const auto wrong = call(
    {.service = "a b",
     .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK(wrong.why == ec::invalid_argument);
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: calls with one key are one call") {
  const auto order = [](std::string key) {
    return external_call{
      .service = "old.Shop",
      .request = {.method = "Buy", .content = "x"},
      .key = std::move(key)};
  };
  call(order("k1"));
  call(order("k1"));
  call(order("k2"));
  REQUIRE(provider.calls.size() == 3);
  CHECK(provider.calls[0].id == provider.calls[1].id);
  CHECK(provider.calls[0].id.caller != provider.calls[2].id.caller);
}

TEST_CASE_FIXTURE(
  external_calls_fixture,
  "external_calls: calls have the name of the client, if proven") {
  const auto order = [](std::string name) {
    return external_call{
      .service = "old.Shop",
      .request = {.method = "Buy", .content = "x", .attachments = {{"caller", "boss"}}},
      .key = "k", // Clients can claim anything.
      .who = {.name = std::move(name)}};
  };
  call(order("ann"));
  call(order("bob"));
  call(order(""));
  REQUIRE(provider.calls.size() == 3);
  CHECK(caller_of(provider.calls[0]) == "ann");
  CHECK(caller_of(provider.calls[2]).empty());
  // Nobody gets the reply to somebody else by choosing the same key.
  CHECK(provider.calls[0].id != provider.calls[1].id);
  CHECK(provider.calls[0].id != provider.calls[2].id);
}

TEST_CASE_FIXTURE(
  external_calls_fixture,
  "external_calls: the rights of the client must cover the service") {
  const auto rights = actors::rights_list::parse("ann call=old.*")->of("ann");
  const auto order = [&](std::string service) {
    return external_call{
      .service = std::move(service),
      .request = {.method = "Buy", .content = "{}", .form = content_form::json},
      .who = {.name = "ann", .rights = rights}};
  };
  CHECK_FALSE(call(order("old.Shop")).why);
  CHECK(call(order("new.Shop")).why == ec::unauthorized);
  CHECK(provider.calls.size() == 1);
}

TEST_CASE_FIXTURE(
  external_calls_fixture, "external_calls: all spellings of a name are one service") {
  const auto rights = actors::rights_list::parse("ann call=old.Shop")->of("ann");
  for (const auto* name : {"/old.Shop:", "old.Shop", "old.Shop:"})
    CHECK_FALSE(
      call({.service = name,
            .request = {.method = "Buy", .content = "{}", .form = content_form::json},
            .who = {.name = "ann", .rights = rights}})
        .why);
  REQUIRE(provider.calls.size() == 3);
  CHECK(provider.calls[0].service == "old.Shop");
  CHECK(provider.describe_count == 1);
}

TEST_CASE_FIXTURE(
  external_calls_fixture,
  "external_calls: thousands of wrong names do not block others") {
  for (auto i = 0; i < 1'500; ++i)
    call(
      {.service = "no.Such" + std::to_string(i),
       .request = {.method = "Buy", .content = "{}", .form = content_form::json}});
  CHECK_FALSE(
    call({.service = "old.Shop",
          .request = {.method = "Buy", .content = "{}", .form = content_form::json}})
      .why);
}

} // namespace troupe::router
