/// One service host, with a registry that only listens, and a caller played by hand.
#include "registry/registry_wire.hpp"
#include "router/calls/message_calls.hpp"
#include "router/calls/service_host_actor.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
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

caf::behavior
make_registry(caf::event_based_actor*, std::vector<registry::provider_entry>* entries) {
  return {[entries](const registry::put_entry& x) {
    entries->push_back(registry::decode_provider(x.value).value());
    return caf::ok_atom_v;
  }};
}

/// Knows no providers.
caf::behavior make_router(caf::event_based_actor*) {
  return {[](const watch_routes&) {}, [](const unwatch_routes&) {}};
}

/// Knows no shards.
caf::behavior make_silent_data_router(caf::event_based_actor*) {
  return {[](const subscribe_data&) {}};
}

/// Stands for the data client of the node. Notes the keys that it is asked for.
caf::behavior
make_noting_client(caf::event_based_actor*, std::vector<std::string>* keys) {
  return {[keys](const data_read_request& x) {
    keys->push_back(x.keys.empty() ? std::string{"scan"} : x.keys.front());
    return data_reply{};
  }};
}

/// Sends calls to the host, and notes what comes back.
caf::behavior make_caller(
  caf::event_based_actor* self, const service_host_actor& host,
  std::vector<invocation_result>* results) {
  return {
    [self, host](const std::string& method, const std::string& content) {
      auto what = invocation{};
      what.id = {caller_id{uuid{0, 1}}, std::stoull(content)};
      what.remaining = 1min;
      what.method = method;
      what.content = content;
      what.keyed = method == "KeepAgain";
      self->send(host, std::move(what));
    },
    [self, host](const invocation& x) { self->send(host, x); },
    [results](const invocation_result& x) { results->push_back(x); },
  };
}

struct host_fixture {
  host_fixture() {
    auto keep = [this](const invocation& x, const responder& respond) {
      kept.emplace_back(x.content, respond);
    };
    const auto cancel = [this](const call_id& x) { cancelled.push_back(x.number); };
    calls.context = &context;
    calls.router = caf::actor_cast<service_router_actor>(system.spawn(make_router));
    environment.calls = &calls;
    environment.registry
      = caf::actor_cast<registry::registry_actor>(system.spawn(make_registry, &entries));
    environment.node = node_id{uuid{0, 1}};
    environment.incarnation = incarnation{1};
    auto service = service_definition{
      {"", "test.Kept", ""},
      {{"Keep", false, keep, cancel}, {"KeepAgain", true, keep, cancel}}};
    service.delivery["Keep"].at_once = 2;
    host = system.spawn(make_service_host, &environment, service, 1U, random_source{1});
    caller = system.spawn(make_caller, host, &results);
    system.settle();
  }

  void call(int number, const std::string& method = "Keep") {
    caf::anon_send(caller, method, std::to_string(number));
    system.settle();
  }

  /// Sends an attempt of a message for `Keep`, with a minute of time.
  void deliver(std::uint64_t number) {
    auto x = invocation{};
    x.id = {caller_id{uuid{number, 2}}, 1};
    x.remaining = 1min;
    x.method = "Keep";
    x.from = "shop.Order";
    x.keyed = true;
    // The slot, the size of the key, the key "e", and the time.
    set_own_mark(
      x.attachments, sender_attachment, x.id, "000001000000650000000000000000");
    caf::anon_send(caller, x);
    system.settle();
  }

  ~host_fixture() {
    calls.router = nullptr;
    environment.registry = nullptr;
  }

  void answer_first() {
    kept.front().second(kept.front().first);
    kept.erase(kept.begin());
    system.settle();
  }

  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  service_client_environment calls;
  service_host_environment environment;
  std::vector<registry::provider_entry> entries;
  std::vector<std::uint64_t> cancelled;
  std::vector<std::pair<std::string, responder>> kept;
  std::vector<invocation_result> results;
  service_host_actor host;
  caf::actor caller;
};

} // namespace

TEST_CASE_FIXTURE(
  host_fixture,
  "service_host: one that drains says so, and executes what still arrives") {
  REQUIRE(entries.size() == 1);
  CHECK_FALSE(entries[0].draining);
  auto drained = system.self()->request(host, caf::infinite, atom::drain_v);
  system.settle();
  drained.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
  REQUIRE(entries.size() == 2);
  CHECK(entries[1].draining);
  call(1);
  REQUIRE(kept.size() == 1);
  answer_first();
  REQUIRE(results.size() == 1);
  CHECK(results[0].outcome == outcome::answered);
}

TEST_CASE_FIXTURE(
  host_fixture,
  "service_host: it has finished when the last call has, and takes no more") {
  call(1);
  call(2);
  auto finished
    = system.self()->request(host, caf::infinite, atom::finish_v, duration{10s});
  system.advance(1s);
  call(3);
  REQUIRE(results.size() == 1);
  CHECK(results[0].id.number == 3);
  CHECK(results[0].outcome == outcome::not_executed);
  answer_first();
  CHECK_FALSE(system.self()->has_next_message());
  answer_first();
  CHECK(results.size() == 3);
  finished.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
  system.advance(20s);
  CHECK(results.size() == 3);
}

TEST_CASE_FIXTURE(
  host_fixture, "service_host: who calls for too long is told that nobody will know") {
  call(1);
  auto finished
    = system.self()->request(host, caf::infinite, atom::finish_v, duration{10s});
  system.advance(10s);
  finished.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
  REQUIRE(results.size() == 1);
  CHECK(results[0].outcome == outcome::abandoned);
  CHECK(results[0].code == ec::link_lost);
  answer_first(); // Too late.
  CHECK(results.size() == 1);
}

TEST_CASE_FIXTURE(
  host_fixture, "service_host: a repeat of a call with a key gets the same result") {
  call(1, "KeepAgain");
  call(1, "KeepAgain");
  REQUIRE(kept.size() == 1);
  CHECK(results.empty());
  answer_first();
  CHECK(results.size() == 2);
  call(1, "KeepAgain");
  CHECK(kept.empty());
  REQUIRE(results.size() == 3);
  CHECK(results[2].content == results[0].content);
}

TEST_CASE_FIXTURE(
  host_fixture,
  "service_host: after a lost answer, a stored message runs again, a client's call not") {
  const auto runs_again = [this](std::uint64_t number, const std::string& from) {
    auto x = invocation{};
    x.id = {caller_id{uuid{0, 1}}, number};
    x.remaining = 1min;
    x.method = "Keep";
    x.from = from;
    x.keyed = true;
    caf::anon_send(caller, x);
    system.settle();
    REQUIRE(kept.size() == 1);
    kept.front().second(fail(ec::link_lost, "UNAVAILABLE"), {outcome::abandoned});
    kept.clear();
    system.settle();
    caf::anon_send(caller, x);
    system.settle();
    return !kept.empty();
  };
  CHECK_FALSE(runs_again(1, ""));
  CHECK(runs_again(2, "shop.Item"));
  CHECK(results.size() == 3);
}

TEST_CASE_FIXTURE(
  host_fixture, "service_host: only a success or a refusal ends a message") {
  auto number = std::uint64_t{0};
  const auto runs_again = [&](const expected<std::string>& answer) {
    deliver(++number);
    REQUIRE(kept.size() == 1);
    kept.front().second(answer);
    kept.clear();
    system.settle();
    deliver(number);
    const auto result = !kept.empty();
    kept.clear();
    system.settle();
    return result;
  };
  CHECK(runs_again(fail(ec::internal, "HTTP 503")));
  CHECK(runs_again(fail(ec::not_found, "HTTP 404")));
  CHECK_FALSE(runs_again(fail(ec::app_failed, "no", "declined")));
  CHECK_FALSE(runs_again(std::string(message_reply_bytes_max, 'x')));
  CHECK(results.back().content.size() == message_reply_bytes_max);
  CHECK_FALSE(runs_again(std::string(message_reply_bytes_max + 1, 'x')));
  CHECK(results.back().outcome == outcome::answered);
  CHECK(
    (results.back().content.empty() && results.back().metadata == reply_omitted_mark));
}

TEST_CASE_FIXTURE(host_fixture, "service_host: at_once limits messages, and no calls") {
  CHECK(entries.at(0).delivery.at("Keep").at_once == 2);
  for (const auto number : {1U, 2U, 1U, 3U})
    deliver(number);
  CHECK(kept.size() == 2);
  REQUIRE(results.size() == 1); // The repeat has joined the first attempt.
  CHECK(results[0].outcome == outcome::not_executed);
  CHECK(
    detail_of(fail(results[0].code, "", results[0].app_code)) == attempt_detail::no_room);
  call(1);
  CHECK(kept.size() == 3);
  answer_first();
  deliver(3);
  CHECK(kept.size() == 3);
}

TEST_CASE_FIXTURE(
  host_fixture,
  "service_host: a withdrawn server finishes its messages, but not its calls") {
  deliver(1);
  call(7);
  auto finished = system.self()->request(host, caf::infinite, withdraw_server{10s});
  system.advance(50s);
  REQUIRE(results.size() == 1);
  CHECK((results[0].id.number == 7 && results[0].outcome == outcome::abandoned));
  CHECK_FALSE(system.self()->has_next_message());
  SUBCASE("it ends") {
    answer_first();
    CHECK(results.at(1).outcome == outcome::answered);
  }
  SUBCASE("its time is over") {
    system.advance(12s);
    CHECK(results.at(1).outcome == outcome::abandoned);
  }
  finished.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
}

TEST_CASE_FIXTURE(
  host_fixture, "service_host: entities read tables through the client of their node") {
  auto keys = std::vector<std::string>{};
  auto shards = data_client_environment{};
  shards.context = &context;
  shards.router
    = caf::actor_cast<data_router_actor>(system.spawn(make_silent_data_router));
  environment.shards = &shards;
  environment.data
    = caf::actor_cast<data_client_actor>(system.spawn(make_noting_client, &keys));
  auto service = service_definition{{"", "test.Entity", ""}, {}};
  service.entity_field = 1;
  service.make_methods = [](service_runtime& runtime) {
    const auto ignore = [](const expected<data_reply>&) {};
    auto request = data_read_request{};
    request.time_left = 5s;
    runtime.read(request, ignore);
    request.what = storage::row_fetch{};
    for (const auto* key : {"etest.Entity/", "tprices/lamp"}) {
      request.keys = {std::string{key}};
      runtime.read(request, ignore);
    }
    return std::vector<method_definition>{
      {"Look", true, [](const invocation&, const responder&) {}}};
  };
  const auto entities
    = system.spawn(make_service_host, &environment, service, 1U, random_source{2});
  system.settle();
  CHECK(keys == std::vector<std::string>{"scan", "tprices/lamp"});
  caf::anon_send_exit(entities, caf::exit_reason::kill);
  system.settle();
  environment.data = nullptr;
  environment.shards = nullptr;
}

TEST_CASE_FIXTURE(
  host_fixture, "service_host: a method hears that its call is cancelled") {
  call(1);
  caf::anon_send(host, cancellation{{caller_id{uuid{0, 1}}, 1}});
  caf::anon_send(host, cancellation{{caller_id{uuid{0, 1}}, 2}});
  system.settle();
  CHECK(cancelled == std::vector<std::uint64_t>{1});
}

TEST_CASE_FIXTURE(host_fixture, "service_host: an unknown method is an error") {
  call(1, "Kep");
  REQUIRE(results.size() == 1);
  CHECK(results[0].outcome == outcome::failed);
  CHECK(results[0].code == ec::not_found);
}

} // namespace troupe::router
