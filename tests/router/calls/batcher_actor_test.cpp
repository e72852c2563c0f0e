/// What a service host sends when it has several calls or results at once.
#include "actors/remote/remote.hpp"
#include "router/calls/batch_bytes.hpp"
#include "router/calls/call_wire.hpp"
#include "router/calls/service_host_actor.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <functional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <caf/event_based_actor.hpp>
#include <doctest/doctest.h>

namespace troupe::router {
namespace {

using namespace std::chrono_literals;
using message_names = std::vector<std::string>;

/// Stands for a link, and notes each message that it gets.
struct noting_carrier final : actors::remote_carrier {
  void carry(actors::outgoing x) override {
    const auto& [type, bytes, lane] = x.content;
    auto name = type.substr(type.rfind('.') + 1);
    if (name == "calls")
      name += " " + std::to_string(decode_call_batch(bytes).value().calls.size());
    if (name == "results")
      name += " " + std::to_string(decode_result_batch(bytes).value().results.size());
    sent.push_back(std::move(name));
  }
  void watch(const actors::remote_target&, caf::strong_actor_ptr) override {}
  actors::claim claim_room(std::size_t, const caf::strong_actor_ptr&) override {
    return actors::claim::granted;
  }
  [[nodiscard]] std::uint32_t link_version() const override { return version; }

  std::uint32_t version = actors::batch_link_version;
  message_names sent;
};

/// A host whose callers, and the provider of all that it calls, are behind one link.
struct batch_fixture {
  batch_fixture() {
    register_codecs(codecs);
    peer = actors::make_reference(system.engine(), link, codecs, std::string{"peer"});
    const auto others = system.spawn([this](caf::event_based_actor* self) {
      return caf::behavior{
        [this, self](const watch_routes& x) {
          self->send(x.listener, routes(x.service));
        },
        [](const unwatch_routes&) {},
        [](const registry::put_entry&) { return caf::ok_atom_v; }};
    });
    calls.context = &context;
    calls.router = caf::actor_cast<service_router_actor>(others);
    environment.calls = &calls;
    environment.registry = caf::actor_cast<registry::registry_actor>(others);
    auto service = service_definition{{"", "test.Batched", ""}, {}};
    service.make_methods = [this](service_runtime& x) {
      runtime = &x;
      const auto run = [this](const invocation& call, const responder& respond) {
        during(call.id.number);
        respond(call.content);
      };
      return std::vector<method_definition>{{"Run", false, run}};
    };
    host = system.spawn(make_service_host, &environment, service, 1U, random_source{1});
    system.settle();
  }

  ~batch_fixture() {
    calls.router = nullptr;
    environment.registry = nullptr;
  }

  [[nodiscard]] routes_changed routes(const std::string& service) const {
    const auto load = std::make_shared<target_load>(
      std::make_shared<target_group>(balance_config{}, health_config{}), ramp{});
    auto result = std::make_shared<service_routes>();
    result->choices = std::make_shared<const choice_table>(route_info{
      .service = service,
      .providers = {{.name = "n2", .who = {}, .load = load}},
      .retries = std::make_shared<retry_budget>(retry_budget_config{})});
    result->references = {peer};
    return {std::move(result)};
  }

  /// Puts a batch into the host's mailbox. Its calls have the numbers from 1.
  void enqueue(std::size_t count, const std::string& content = {}) const {
    auto batch = call_batch{};
    for (std::size_t i = 1; i <= count; ++i)
      batch.calls.push_back(
        {.id = {caller_id{uuid{0, 1}}, i},
         .trace = {},
         .remaining = 1min,
         .service = {},
         .method = "Run",
         .content = content,
         .takes_batches = true});
    caf::actor_cast<caf::strong_actor_ptr>(host)->enqueue(
      peer, caf::make_message_id(), caf::make_message(std::move(batch)), nullptr);
  }

  message_names sent() {
    system.settle();
    return std::exchange(link->sent, {});
  }

  /// Lets the host learn that its method is short, and the routes of what it calls.
  void warm_up() {
    in_host([this] { call(); });
    enqueue(2);
    system.advance(batcher::hold_max);
    link->sent.clear();
  }

  void in_host(std::function<void()> what) const {
    caf::anon_send(host, service_timer{std::move(what)});
  }

  call_id call() const {
    return runtime->call(
      "test.Other", {.method = "M"}, [](const expected<call_answer>&) {});
  }

  actors::message_codecs codecs;
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  std::shared_ptr<noting_carrier> link = std::make_shared<noting_carrier>();
  caf::strong_actor_ptr peer;
  service_client_environment calls;
  service_host_environment environment;
  service_runtime* runtime = nullptr;
  std::function<void(std::uint64_t)> during = [](std::uint64_t) {};
  service_host_actor host;
};

} // namespace

TEST_CASE_FIXTURE(batch_fixture, "batcher: the results of a turn share one message") {
  warm_up();
  enqueue(40);
  enqueue(24);
  CHECK(sent() == message_names{"results 64"});
}

TEST_CASE_FIXTURE(batch_fixture, "batcher: a batch has a limit in number and in bytes") {
  warm_up();
  enqueue(100);
  enqueue(100);
  CHECK(sent() == message_names{"results 128", "results 72"});
  enqueue(3, std::string(batch_bytes_max / 3, 'x'));
  CHECK(sent() == message_names{"results 2", "results 1"});
  enqueue(2, std::string(batch_bytes_max, 'x'));
  CHECK(sent() == message_names{"results 1", "results 1"});
}

TEST_CASE_FIXTURE(
  batch_fixture, "batcher: a lone call leaves at once, and many together") {
  warm_up();
  in_host([this] {
    call();
    CHECK(link->sent == message_names{"calls 1"});
    for (auto i = 1; i < 64; ++i)
      call();
  });
  CHECK(sent() == message_names{"calls 1", "calls 1", "calls 1", "calls 1", "calls 60"});
}

TEST_CASE_FIXTURE(batch_fixture, "batcher: a node of an earlier version gets no batch") {
  warm_up();
  for (const auto version : {0U, 1U, 2U}) {
    link->version = version;
    in_host([this] {
      for (auto i = 0; i < 9; ++i)
        call();
    });
    CHECK(sent() == message_names(9, "invocation"));
  }
}

TEST_CASE_FIXTURE(batch_fixture, "batcher: what goes to one receiver stays in order") {
  warm_up();
  during = [this](std::uint64_t number) {
    if (number == 3)
      runtime->cancel(call());
  };
  enqueue(4);
  CHECK(sent() == message_names{"results 2", "calls 1", "cancellation", "results 2"});
}

TEST_CASE_FIXTURE(batch_fixture, "batcher: a method that blocks holds no result back") {
  warm_up();
  during = [this](std::uint64_t number) {
    if (number != 3)
      return;
    CHECK(link->sent.empty());
    system.advance(batcher::hold_max);
    CHECK(link->sent == message_names{"results 2"});
  };
  enqueue(4);
  CHECK(sent() == message_names{"results 2", "results 2"});
}

TEST_CASE_FIXTURE(
  batch_fixture, "batcher: no result waits for a method of unknown cost") {
  during = [this](std::uint64_t number) { CHECK(link->sent.size() == number - 1); };
  enqueue(3);
  CHECK(sent() == message_names(3, "results 1"));
}

TEST_CASE_FIXTURE(
  batch_fixture, "batcher: a host has finished only when it holds nothing") {
  warm_up();
  system.advance(1min); // Its own call ends.
  enqueue(5);
  auto finished
    = system.self()->request(host, caf::infinite, atom::finish_v, duration{10s});
  in_host([this] { CHECK(link->sent == message_names{"results 5"}); });
  system.settle();
  finished.receive([](caf::ok_atom) {}, [](const error& why) { FAIL(render(why)); });
}

TEST_CASE_FIXTURE(batch_fixture, "batcher: a host that ends sends what it holds") {
  warm_up();
  enqueue(5);
  in_host([] { throw std::runtime_error{"a bug"}; });
  CHECK(sent() == message_names{"results 5"});
}

TEST_CASE("host_entrance: a batch is split by the time that its calls take") {
  auto system = troupe::test::deterministic_system{};
  auto context = troupe::test::test_context{system};
  auto entrance = host_entrance{nullptr};
  entrance.open(&context, "test.Split", nullptr);
  entrance.serve({{"Run", false, {}}}, 1'000);
  const auto sizes_after = [&](duration took) {
    for (auto i = 0; i < 2; ++i) {
      entrance.load().begins(0, {});
      entrance.load().returned(0, time_point{took});
    }
    auto call = invocation{};
    call.method = "Run";
    auto batch = call_batch{std::vector(5, call)};
    auto result = std::vector<std::size_t>{};
    for (const auto& part : entrance.arrives(batch, nullptr))
      result.push_back(part.calls.size());
    result.push_back(batch.calls.size());
    return result;
  };
  CHECK(sizes_after(1us) == std::vector<std::size_t>{5});
  CHECK(sizes_after(100us) == std::vector<std::size_t>{2, 2, 1});
  CHECK(sizes_after(1s) == std::vector<std::size_t>(5, 1));
}

} // namespace troupe::router
