#include "apps/kit/entity_service.hpp"
#include "storage/model/key_slot.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"
#include "tests/support/test_context.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <shop.troupe.h>

namespace troupe::apps {
namespace {

using namespace std::chrono_literals;
using shop::Item;

/// Puts things on a shelf, and remembers each of them.
class shelf final : public shop::Shelf {
  result<Item> Put(const Item& x) override {
    if (x.count() > 100)
      throw std::runtime_error{"too heavy"};
    state_.change().set_count(state_->count() + x.count());
    if (state_->count() < 0)
      co_return fail("empty", "nothing is left");
    const auto part = "part " + std::to_string(x.count());
    auto before = co_await parts_.get(part);
    auto row = before.value_or(Item{});
    row.set_count(row.count() + 1);
    parts_.put(part, row);
    if (x.count() == 5)
      static_cast<void>(co_await desk_.Order(x));
    co_return *state_;
  }

  result<Item> Look(const Item& x) override {
    auto reply = *state_;
    if (x.count() > 0) {
      auto part = co_await parts_.get("part " + std::to_string(x.count()));
      reply.set_count(part ? part->count() : 0);
    }
    co_return reply;
  }

  state<Item> state_{*this};
  rows<Item> parts_{*this, "part"};
  shop::Desk::client desk_{*this};
};

/// A node with the service.
struct shelf_node {
  shelf_node(test::shared_rows& rows, const actors::actor_context& context)
      : runtime{rows} {
    auto service = define_entities(
      shop::Shelf::methods(), [] { return std::make_unique<shelf>(); }, {"n1", &context});
    methods = service.make_methods(runtime);
  }

  void
  call(const std::string& method, std::uint64_t id, std::int64_t count, int attempt = 1) {
    auto request = Item{};
    request.set_name("lamp");
    request.set_count(count);
    auto x = router::invocation{};
    x.id = {router::caller_id{uuid{1, 1}}, id};
    x.attempt = static_cast<std::uint32_t>(attempt);
    x.answered_below = trims ? id : 0;
    x.remaining = 3s;
    x.method = method;
    x.content = request.SerializeAsString();
    methods.at(method == "Put" ? 0 : 1)
      .handle(x, router::responder{[this, id](const expected<std::string>& got) {
                auto reply = Item{};
                ++answers_count;
                if (got && reply.ParseFromString(*got))
                  answers[id] = std::to_string(reply.count());
                else
                  answers[id] = to_failure(got.error()).code;
              }});
  }

  /// Calls, and returns the count in the reply, or the code of the failure.
  std::string
  ask(const std::string& method, std::uint64_t id, std::int64_t count, int attempt = 1) {
    call(method, id, count, attempt);
    runtime.settle();
    return answers.at(id);
  }

  test::shard_runtime runtime;
  std::vector<router::method_definition> methods;
  std::map<std::uint64_t, std::string> answers;
  int answers_count = 0;
  bool trims = false; ///< Each call says that all before it have ended.
};

struct entity_fixture {
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  test::shared_rows rows;
  shelf_node a{rows, context};
  shelf_node b{rows, context};
};

} // namespace

TEST_CASE_FIXTURE(entity_fixture, "entity_service: the state outlives the node") {
  CHECK(a.ask("Put", 1, 2) == "2");
  CHECK(a.ask("Put", 2, 3) == "5");
  CHECK(a.ask("Put", 3, 3) == "8");
  CHECK(b.ask("Look", 4, 0) == "8");
  CHECK(b.ask("Look", 5, 3) == "2");
}

TEST_CASE_FIXTURE(
  entity_fixture, "entity_service: two nodes with the same entity lose no change") {
  CHECK(a.ask("Put", 1, 1) == "1");
  CHECK(b.ask("Put", 2, 1) == "2");
  CHECK(a.ask("Put", 3, 1) == "3"); // Its copy was outdated.
  CHECK(b.ask("Look", 4, 0) == "3");
}

TEST_CASE_FIXTURE(entity_fixture, "entity_service: a call that is repeated counts once") {
  CHECK(a.ask("Put", 1, 7) == "7");
  CHECK(a.ask("Put", 2, 1) == "8");
  CHECK(b.ask("Put", 1, 7, 2) == "7");
  CHECK(b.ask("Look", 3, 0) == "8");
  CHECK(b.ask("Put", 1, 7) == "7"); // Even if nobody says that it is repeated.
  CHECK(b.ask("Look", 4, 0) == "8");
}

TEST_CASE_FIXTURE(
  entity_fixture, "entity_service: the stored rows do not grow with calls") {
  a.trims = b.trims = true;
  for (std::uint64_t i = 1; i <= 1'000; ++i)
    REQUIRE((i % 100 == 0 ? b : a).ask("Put", i, 1) == std::to_string(i));
  auto rows_count = 0;
  auto bytes = std::size_t{0};
  rows.scan(
    {storage::key_slot("lamp"), storage::space::app}, {},
    [&](std::string_view, const storage::row& x) {
      ++rows_count;
      bytes += x.bytes.size();
      return true;
    });
  CHECK(rows_count == 3); // The state, the part, and the recent replies.
  CHECK(bytes < 100);
  CHECK(a.ask("Put", 1'000, 1) == "1000");
  CHECK(a.ask("Put", 999, 1) == "deadline_exceeded");
  CHECK(b.ask("Put", 3, 1, 2) == "deadline_exceeded");
  CHECK(b.ask("Look", 1'001, 0) == "1000");
}

TEST_CASE_FIXTURE(
  entity_fixture, "entity_service: a call that comes twice at once answers both askers") {
  a.call("Put", 1, 7);
  a.call("Put", 1, 7, 2);
  CHECK(a.answers_count == 0);
  a.runtime.settle();
  CHECK(a.answers_count == 2);
  CHECK(a.answers.at(1) == "7");
}

TEST_CASE_FIXTURE(
  entity_fixture,
  "entity_service: what a failed or throwing method has changed is gone") {
  CHECK(a.ask("Put", 1, 2) == "2");
  CHECK(a.ask("Put", 2, -9) == "empty");
  CHECK(a.ask("Put", 3, 101) == "internal");
  CHECK(a.ask("Put", 4, 1) == "3");
}

TEST_CASE_FIXTURE(
  entity_fixture, "entity_service: calls that arrive during a write share the next one") {
  CHECK(a.ask("Look", 1, 0) == "0");
  const auto before = a.runtime.writes_count;
  for (std::uint64_t i = 2; i < 22; ++i)
    a.call("Put", i, 1);
  a.runtime.settle();
  CHECK(a.answers.at(21) == "20");
  CHECK(a.runtime.writes_count - before < 20);
}

TEST_CASE_FIXTURE(
  entity_fixture, "entity_service: an entity cannot call what must not run twice") {
  CHECK(a.ask("Put", 1, 5) == "invalid_argument");
  CHECK(a.runtime.calls.empty());
  CHECK(a.ask("Look", 2, 0) == "0");
}

} // namespace troupe::apps
