#include "apps/kit/service_object.hpp"
#include "tests/router/actors/entities/shard_runtime.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <shop.troupe.h>
#include <troupe/table.hpp>

namespace troupe::apps {
namespace {

using namespace std::chrono_literals;
using shop::Item;

constexpr auto from_slaves = std::int64_t{1'000};

/// Counts orders. A count of 0 deletes the row, a negative one writes it only once, and
/// `from_slaves` reads it.
class counting_desk final : public shop::Desk {
  result<Item> Order(const Item& x) override {
    auto reply = Item{};
    if (x.count() == from_slaves) {
      static_cast<void>(co_await orders_.get(x.name()));
      static_cast<void>(co_await orders_.get(x.name(), own_writes));
      const auto found = co_await orders_.get(x.name(), max_age(2s));
      reply.set_count(found ? found->value.count() : 0);
    } else if (x.count() == 0)
      reply.set_count(co_await orders_.erase(x.name()) ? 0 : -1);
    else if (x.count() < 0)
      reply.set_count(co_await orders_.put(x.name(), x, if_absent) ? 1 : 0);
    else
      reply.set_count(co_await orders_.update(x.name(), [&](Item& row) {
        row.set_count(row.count() + x.count());
        return row.count();
      }));
    co_return reply;
  }

  table<Item> orders_{*this, "order"};
};

struct desk_node {
  explicit desk_node(test::shared_rows& rows) : runtime{rows} {
    methods = define_service(
                shop::Desk::methods(), [] { return std::make_unique<counting_desk>(); },
                {"n1", nullptr})
                .make_methods(runtime);
  }

  void order(std::int64_t count) {
    auto request = Item{};
    request.set_name("lamp");
    request.set_count(count);
    auto x = router::invocation{};
    x.remaining = 3s;
    x.content = request.SerializeAsString();
    methods.at(0).handle(x, router::responder{[this](const expected<std::string>& got) {
                           auto reply = Item{};
                           REQUIRE(got);
                           REQUIRE(reply.ParseFromString(*got));
                           answer = reply.count();
                         }});
  }

  test::shard_runtime runtime;
  std::vector<router::method_definition> methods;
  std::optional<std::int64_t> answer;
};

} // namespace

TEST_CASE("table: an update begins again if another node was faster") {
  auto rows = test::shared_rows{};
  auto a = desk_node{rows};
  auto b = desk_node{rows};
  a.order(1);
  CHECK(a.runtime.step()); // Has read.
  b.order(2);
  b.runtime.settle();
  CHECK(b.answer == 2);
  a.runtime.settle();
  CHECK(a.answer == 3);
  CHECK(a.runtime.writes_count == 2);
}

TEST_CASE("table: any replica may answer a read of rows that are not the newest") {
  using storage::read_level;
  auto rows = test::shared_rows{};
  auto x = desk_node{rows};
  x.order(5);
  x.runtime.settle();
  x.order(from_slaves);
  for (const auto level : {read_level::lease, read_level::session, read_level::slave}) {
    CHECK(x.runtime.last_terms.level == level);
    CHECK(x.runtime.step());
  }
  CHECK(x.runtime.last_terms.lag_max == duration{2s});
  CHECK(x.answer == 5);
}

TEST_CASE("table: a row is written under a condition") {
  auto rows = test::shared_rows{};
  auto x = desk_node{rows};
  const auto order = [&](std::int64_t count) {
    x.order(count);
    x.runtime.settle();
    return x.answer.value();
  };
  CHECK(order(-4) == 1);
  CHECK(order(-5) == 0); // It exists.
  CHECK(order(1) == -3);
  CHECK(order(0) == 0);
  CHECK(order(-5) == 1);
}

} // namespace troupe::apps
