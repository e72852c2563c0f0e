/// What entities refuse, and what erasing leaves.
#include "apps/kit/entity_service.hpp"
#include "router/actors/entities/entity_host.hpp"
#include "router/actors/entities/entity_rows.hpp"
#include "router/actors/outbox/outgoing_message.hpp"
#include "storage/model/key_slot.hpp"
#include "tests/apps/kit/seat.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"
#include "tests/support/test_context.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>

// Functions of an app that the members of an entity hide.
inline std::string key(const shop::Item& x) { return "own " + x.name(); }
namespace {
bool erase(std::vector<int>& xs) { return std::erase(xs, 3) > 0; }
} // namespace

namespace troupe::apps::test {
namespace {

using namespace std::chrono_literals;

class hiding_shelf final : public shop::Shelf {
  result<shop::Item> Put(const shop::Item& x) override {
    auto numbers = std::vector{1, 2, 1, 3};
    erase(numbers);
    erase(numbers, 1);
    return seat_item(key(x), std::ssize(numbers));
  }
  result<shop::Item> Look(const shop::Item&) override { return seat_item(first_key_); }

  std::string first_key_ = key();
};

class careless_shelf final : public shop::Shelf {
  result<shop::Item> Put(const shop::Item& x) override {
    state_.change() = x;
    if (x.count() == 1)
      static_cast<void>(stock_.Take(x));
    else
      later(stock_.Take(x), on_failure(self_.Put(shop::Item{})));
    return x;
  }
  result<shop::Item> Look(const shop::Item&) override { return *state_; }

  state<shop::Item> state_{*this};
  shop::Stock::client stock_{*this};
  shop::Shelf::client self_{*this};
};

/// Is no entity.
class hasty_desk final : public shop::Desk {
  result<shop::Item> Order(const shop::Item& x) override {
    if (x.count() == 1)
      later(stock_.Take(x));
    auto first = stock_.Take(x);
    auto second = stock_.Read(x);
    co_await first;
    co_return co_await second;
  }

  shop::Stock::client stock_{*this};
};

struct refusal_fixture {
  refusal_fixture() { serve<seat>(); }

  template <class Entity>
  void serve(const router::entity_config& config = {}) {
    methods = define_entities(
                Entity::methods(), [] { return std::make_unique<Entity>(); },
                {"n1", &context}, config)
                .make_methods(runtime);
  }

  /// Returns "ok", or the code of the failure. `id` is that of a call with a key.
  std::string
  ask(const std::string& method, const shop::Item& request, std::uint64_t id = 0) {
    auto x = router::invocation{};
    x.id = {router::caller_id{uuid{1, id}}, id == 0 ? ++call_count : 1};
    x.keyed = id != 0;
    x.method = method;
    x.content = request.SerializeAsString();
    return ask(std::move(x));
  }

  std::string ask(router::invocation x) {
    x.remaining = 3s;
    code = "no answer";
    std::ranges::find(methods, x.method, &router::method_definition::name)
      ->handle(x, router::responder{[this](const expected<std::string>& got) {
                 code = got && reply.ParseFromString(*got) ? "ok"
                                                           : to_failure(got.error()).code;
                 why = got ? "" : sentence_of(got.error());
               }});
    runtime.settle();
    return code;
  }

  [[nodiscard]] std::vector<storage::row> rows_of(
    const std::string& name, storage::space in, const std::string& prefix = {}) const {
    auto result = std::vector<storage::row>{};
    rows.scan(
      {storage::key_slot(name), in}, {}, [&](std::string_view at, const storage::row& x) {
        if (at.starts_with(prefix))
          result.push_back(x);
        return true;
      });
    return result;
  }

  /// The call that the first waiting timer of the entity becomes.
  [[nodiscard]] router::invocation timer_of(const std::string& name) {
    const auto bytes = rows_of(name, storage::space::outbox).at(0).bytes;
    CHECK(bytes.front() == '\0');
    const auto message = router::decode_message(bytes.substr(1)).value();
    auto result = router::invocation{};
    result.id = {router::caller_id{uuid{2, 2}}, ++call_count};
    result.method = message.method;
    result.content = message.content;
    result.from = message.from;
    return result;
  }

  std::string code;
  std::string why;
  shop::Item reply;
  std::uint64_t call_count = 0;
  troupe::test::deterministic_system system;
  troupe::test::test_context context{system};
  shared_rows rows;
  shard_runtime runtime{rows};
  std::vector<router::method_definition> methods;
};

} // namespace

TEST_CASE_FIXTURE(
  refusal_fixture,
  "entity_service: a missing key is refused, unless that entity is stored") {
  CHECK(ask("Release", seat_item(""), 1) == "invalid_argument");
  CHECK(why.find("the field 'name'") != std::string::npos);
  CHECK(ask("Look", seat_item("")) == "invalid_argument");
  CHECK(rows_of("", storage::space::app).empty());
  auto listing = router::invocation{};
  listing.method = router::entities_method;
  CHECK(ask(listing) == "ok");
  CHECK(reply.ByteSizeLong() == 0); // Neither a row nor a count.
  auto earlier = router::data_write_request{};
  earlier.in = storage::key_slot("");
  earlier.what = router::to_write({"shop.Seat", ""}, {}, 0);
  static_cast<void>(rows.execute(earlier));
  CHECK(ask("Release", seat_item("")) == "ok");
  CHECK(ask("Forget", seat_item("")) == "ok");
  CHECK(ask("Release", seat_item("")) == "invalid_argument");
}

TEST_CASE_FIXTURE(
  refusal_fixture, "entity_service: a key with another request is refused") {
  for (const auto* method : {"Release", "Fill"}) {
    const auto id = 100 + ++call_count;
    CHECK(ask(method, seat_item("a", 1), id) == "ok");
    serve<seat>();
    CHECK(ask(method, seat_item("a", 2), id) == "key_reused");
    CHECK(ask(method, seat_item("a", 1), id) == "ok");
  }
  CHECK(ask("Look", seat_item("a")) == "ok");
  CHECK(reply.parts_size() == 1);
}

TEST_CASE_FIXTURE(
  refusal_fixture, "entity_service: a wrong timer is refused, and has no effect") {
  for (const auto mistake : {1, 2, 3, 4}) {
    CAPTURE(mistake);
    CHECK(ask("Misuse", seat_item("a", mistake)) == "internal");
    CHECK(why.find("timer") != std::string::npos);
  }
  CHECK(runtime.calls.empty());
  CHECK(runtime.writes_count == 0);
}

TEST_CASE_FIXTURE(
  refusal_fixture, "entity_service: a call that would be lost fails its method") {
  serve<careless_shelf>();
  CHECK(ask("Put", seat_item("a", 1)) == "invalid_argument");
  CHECK(why.find("call it with 'later'") != std::string::npos);
  CHECK(ask("Put", seat_item("a", 2)) == "internal");
  CHECK(why.find("shop.Shelf.Put lacks the key") != std::string::npos);
  CHECK(runtime.calls.empty());
  CHECK(runtime.writes_count == 0);
}

TEST_CASE_FIXTURE(
  refusal_fixture, "entity_service: timers beyond the limit fail their call") {
  serve<seat>({.timers_max = 2});
  auto two = seat_item("a", 1'000);
  two.add_parts()->set_name("b");
  CHECK(ask("Remind", two) == "ok");
  CHECK(ask("Hold", seat_item("a", 1'000)) == "ok");
  CHECK(ask("Hold", seat_item("a", 2'000)) == "ok");
  CHECK(ask("Remind", two) == "too_large");
  CHECK(rows_of("a", storage::space::outbox).size() == 2);
}

TEST_CASE_FIXTURE(
  refusal_fixture, "entity_service: only the present timer takes effect, and only once") {
  CHECK(ask("Hold", seat_item("a", 1)) == "ok");
  const auto replaced = timer_of("a");
  CHECK(ask("Hold", seat_item("a", 2)) == "ok");
  auto foreign = timer_of("a");
  for (const auto* caller : {"", "shop.Desk"}) {
    foreign.from = caller;
    CHECK(ask(foreign) == "unauthorized");
  }
  const auto present = timer_of("a");
  const auto again = timer_of("a");
  for (const auto& x : {replaced, present, again})
    CHECK(ask(x) == "ok");
  CHECK(ask("Look", seat_item("a")) == "ok");
  REQUIRE(reply.parts_size() == 1);
  CHECK(reply.parts(0).count() == 2);
}

TEST_CASE_FIXTURE(
  refusal_fixture,
  "entity_service: erasing takes one write for each page, and all rows") {
  const auto notes = router::row_key({"shop.Seat", "a"}, "");
  CHECK(ask("Fill", seat_item("a", 3'500), 1) == "ok");
  CHECK(ask("Hold", seat_item("a", 1'000)) == "ok");
  CHECK(ask("Forget", failing(seat_item("a"))) == "refused");
  CHECK(rows_of("a", storage::space::app, notes).size() == 3'500);
  const auto before = runtime.writes_count;
  CHECK(ask("Forget", seat_item("a")) == "ok");
  CHECK(runtime.writes_count - before == 4);
  // Neither a repeat nor a call that changes nothing brings it back.
  CHECK(ask("Fill", seat_item("a", 3'500), 1) == "ok");
  CHECK(ask("Pay", seat_item("a"), 2) == "ok");
  CHECK(ask("Forget", seat_item("a"), 3) == "ok");
  CHECK(rows_of("a", storage::space::outbox).empty());
  for (const auto& x : rows_of("a", storage::space::app))
    CHECK(x.expire_at_ms != 0);
  CHECK(ask("Release", seat_item("a")) == "ok");
  CHECK(ask("Look", seat_item("a")) == "ok");
  CHECK(reply.parts_size() == 1);
  CHECK(reply.count() == 0);
  CHECK(rows_of("a", storage::space::app).front().expire_at_ms == 0);
}

TEST_CASE_FIXTURE(
  refusal_fixture,
  "entity_service: key and erase with arguments are the app's functions") {
  serve<hiding_shelf>();
  CHECK(ask("Put", seat_item("a")) == "ok");
  CHECK(reply.name() == "own a");
  CHECK(reply.count() == 1);
  CHECK(ask("Look", seat_item("a")) == "ok");
  CHECK(reply.name() == "a");
}

TEST_CASE_FIXTURE(
  refusal_fixture, "service: 'later' outside of an entity makes no call") {
  methods = define_service(
              shop::Desk::methods(), [] { return std::make_unique<hasty_desk>(); },
              {"n1", &context})
              .make_methods(runtime);
  CHECK(ask("Order", seat_item("a", 1)) == "internal");
  CHECK(why.find("only an entity") != std::string::npos);
  CHECK(runtime.calls.empty());
  CHECK(ask("Order", seat_item("a", 2)) == "no answer");
  REQUIRE(runtime.calls.size() == 2);
  CHECK(runtime.calls[0].first.method == "Take");
  CHECK(runtime.calls[1].first.method == "Read");
}

} // namespace troupe::apps::test
