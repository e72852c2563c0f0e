/// Who may call a service: the lists of rules, and services that decide.
#include "router/calls/authorizer.pb.h"
#include "router/calls/description_wire.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/service_host_actor.hpp"
#include "tests/support/test_context.hpp"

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

const auto guarded_service = std::string{"test.Guarded"};

/// A provider of test.Guarded, and the authorizer iam.Access, which admits ann.
struct access_fixture {
  access_fixture() {
    const auto authorizer = system.spawn([this](caf::event_based_actor* self) {
      return caf::behavior{
        [](const cancellation&) {},
        [this, self](const invocation& x) {
          if (!silent)
            answer(self, x);
        },
        [this, self](const call_batch& x) {
          for (const auto& each : x.calls)
            if (!silent)
              answer(self, each);
        }};
    });
    const auto load = std::make_shared<target_load>(
      std::make_shared<target_group>(balance_config{}, health_config{}), ramp{});
    const auto router = system.spawn(
      [this, authorizer, load](caf::event_based_actor* self) -> caf::behavior {
        return {
          [=, this](const watch_routes& x) {
            if (x.service == guarded_service)
              return;
            auto next = service_routes{};
            next.choices = std::make_shared<const choice_table>(route_info{
              .service = x.service,
              .providers = {{.name = "n1", .who = {}, .load = load}},
              .retries = retries});
            next.references = {caf::actor_cast<caf::strong_actor_ptr>(authorizer)};
            self->send(
              x.listener,
              routes_changed{std::make_shared<const service_routes>(std::move(next))});
          },
          [](const unwatch_routes&) {},
          [](const registry::put_entry&) { return caf::ok_atom_v; }};
      });
    calls.context = &context;
    calls.router = caf::actor_cast<service_router_actor>(router);
    environment.calls = &calls;
    environment.registry = caf::actor_cast<registry::registry_actor>(router);
    const auto run
      = [](const invocation&, const responder& respond) { respond(std::string{"done"}); };
    auto service = service_definition{
      {"", guarded_service, ""},
      {{"Keep", false, run},
       {std::string{describe_method}, true, run},
       {"troupe.keys", true, run},
       {"troupe.entities", true, run}}};
    service.entity_field = 1;
    host = system.spawn(make_service_host, &environment, service, 1U, random_source{1});
    caller = system.spawn([this](caf::event_based_actor* self) -> caf::behavior {
      return {
        [this, self](const std::string& name) {
          auto what = invocation{};
          what.id = {caller_id{uuid{0, 1}}, ++call_count};
          what.remaining = 1min;
          what.method = method;
          what.form = form;
          what.from = from;
          set_caller(what.attachments, name);
          self->send(host, std::move(what));
        },
        [this](const invocation_result& x) { results.push_back(x); }};
    });
    system.settle();
  }

  ~access_fixture() {
    calls.router = nullptr;
    environment.registry = nullptr;
  }

  void answer(caf::event_based_actor* self, const invocation& x) {
    auto query = v1::AuthorizeRequest{};
    REQUIRE(query.ParseFromString(x.content));
    rpcs.push_back(query.caller() + " " + query.service() + "." + query.method());
    auto reply = v1::AuthorizeReply{};
    reply.set_allowed(query.caller() == "ann");
    self->send(
      caf::actor_cast<caf::actor>(self->current_sender()),
      invocation_result{
        .id = x.id, .attempt = x.attempt, .content = reply.SerializeAsString()});
  }

  void admit(std::vector<std::string> callers, std::vector<std::string> methods = {}) {
    auto next = service_routes{};
    next.choices = std::make_shared<const choice_table>(route_info{
      .service = guarded_service,
      .rules
      = {{.name = "some", .what = access_rule{std::move(callers), std::move(methods)}}},
      .retries = retries});
    caf::anon_send(
      host, routes_changed{std::make_shared<const service_routes>(std::move(next))});
    system.settle();
  }

  /// Returns the error of a call; "done" if there is none.
  std::string call_from(const std::string& name) {
    results.clear();
    caf::anon_send(caller, name);
    system.settle();
    if (results.empty())
      return "waits";
    const auto& x = results.back();
    return x.outcome == outcome::answered ? x.content : x.why;
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::shared_ptr<retry_budget> retries
    = std::make_shared<retry_budget>(retry_budget_config{});
  service_client_environment calls;
  service_host_environment environment;
  bool silent = false;
  std::string method = "Keep";
  content_form form = content_form::protobuf;
  std::string from;
  std::vector<std::string> rpcs;
  std::uint64_t call_count = 0;
  std::vector<invocation_result> results;
  service_host_actor host;
  caf::actor caller;
};

} // namespace

TEST_CASE_FIXTURE(
  access_fixture, "service_access: a rule admits people and programs by their names") {
  admit({"shop", "*@login"});
  CHECK(call_from("shop") == "done");
  CHECK(call_from("ann@login") == "done");
  CHECK(call_from("bob") == "the rule 'some' does not allow bob to call Keep");
  CHECK(call_from("") == "the rule 'some' does not allow anonymous to call Keep");
  method = describe_method; // JSON calls are translated with its reply.
  CHECK(call_from("bob") == "done");
}

TEST_CASE_FIXTURE(
  access_fixture,
  "service_access: an authorizer decides, and is asked once for a while") {
  admit({"shop", "ask:iam.Access"});
  CHECK(call_from("shop") == "done");
  CHECK(rpcs.empty());
  for (auto i = 0; i < 2; ++i) {
    CHECK(call_from("ann") == "done");
    CHECK(call_from("bob") == "iam.Access does not allow bob to call Keep");
  }
  CHECK(
    rpcs == std::vector<std::string>{"ann test.Guarded.Keep", "bob test.Guarded.Keep"});
  system.advance(11s);
  CHECK(call_from("ann") == "done");
  CHECK(rpcs.size() == 3);
}

TEST_CASE_FIXTURE(
  access_fixture, "service_access: calls fail if the authorizer does not answer") {
  admit({"ask:iam.Access"});
  silent = true;
  CHECK(call_from("ann") == "waits");
  system.advance(2s);
  REQUIRE(results.size() == 1);
  CHECK(results[0].code == ec::unauthorized);
  CHECK(results[0].why.starts_with("iam.Access does not answer"));
}

TEST_CASE_FIXTURE(
  access_fixture, "service_access: people and programs list keys only by a rule for it") {
  const auto refusal = std::string{"shop may list keys only if a rule has"};
  for (const auto* each : {"troupe.entities", "troupe.keys"}) {
    method = each;
    CHECK(call_from("shop").starts_with(refusal));
    CHECK(call_from("") == "done"); // The cluster key.
  }
  for (const auto& methods : {std::vector<std::string>{}, {"*"}, {"Keep"}}) {
    admit({"*"}, methods);
    CHECK(call_from("shop").starts_with(refusal));
  }
  from = "test.Report"; // On behalf of shop.
  CHECK(call_from("shop") == "done");
  admit({"shop", "anonymous"}, {"troupe.keys"});
  CHECK(
    call_from("shop")
    == "the rule 'some' does not allow test.Report to call troupe.keys");
  from.clear();
  CHECK(call_from("shop") == "done");
  CHECK(call_from("bob") == "the rule 'some' does not allow bob to call troupe.keys");
  form = content_form::json; // HTTP and Redis, also through the load balancer.
  CHECK(call_from("").starts_with("troupe.keys cannot be called with JSON"));
}

} // namespace troupe::router
