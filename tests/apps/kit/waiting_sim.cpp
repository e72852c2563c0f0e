/// Time, chance, pauses, futures and arguments of constructors on simulated nodes.
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <shop.troupe.h>
#include <troupe/test.hpp>

using namespace std::chrono_literals;

namespace {
namespace waiting {

using shop::Item;

Item order_of(const std::string& name, std::int64_t count = 0) {
  auto result = Item{};
  result.set_name(name);
  result.set_count(count);
  return result;
}

/// Stands for a library with callbacks.
using library = std::function<void(troupe::promise<std::int64_t>)>;

struct notes {
  library lookup;
  std::vector<std::string> endings; // Of the pauses.
  int objects = 0;
};

class clerk final : public shop::Stock {
public:
  clerk(notes& to, std::string greeting) : notes_{to}, greeting_{std::move(greeting)} {
    ++notes_.objects;
  }

private:
  troupe::result<Item> Read(const Item&) override {
    return order_of(greeting_, random(0, std::int64_t{1} << 60));
  }

  troupe::result<Item> Take(const Item& x) override {
    const auto before = now();
    if (x.name() == "lookup") {
      auto found = troupe::future<std::int64_t>{*this};
      notes_.lookup(found.promise());
      const auto number = co_await found;
      co_return order_of(attached().at("tenant"), number);
    }
    const auto slept
      = co_await troupe::outcome_of(sleep(std::chrono::milliseconds{x.count()}));
    notes_.endings.push_back(slept ? "slept" : slept.why().code);
    co_return order_of(
      "", std::chrono::round<std::chrono::milliseconds>(now() - before).count());
  }

  notes& notes_;
  std::string greeting_;
};

class impatient_desk final : public shop::Desk {
  troupe::result<Item> Order(const Item& x) override {
    auto taken = stock_.Take(x);
    co_await sleep(100ms);
    taken.cancel();
    co_return co_await taken;
  }

  shop::Stock::client stock_{*this};
};

class slow_shelf final : public shop::Shelf {
public:
  explicit slow_shelf(std::int64_t step) : step_{step} {}

private:
  troupe::result<Item> Put(const Item& x) override {
    const auto before = state_->count();
    co_await sleep(random(10ms, 50ms));
    const auto seen = co_await stock_.Read(x); // A call after a pause is sent, too.
    state_.change() = order_of(seen.name(), before + step_);
    co_return *state_;
  }
  troupe::result<Item> Look(const Item&) override { return *state_; }

  std::int64_t step_;
  troupe::state<Item> state_{*this};
  shop::Stock::client stock_{*this};
};

struct waiting_shop {
  explicit waiting_shop(std::uint64_t seed = 1)
      : cluster{
        troupe::app{"shop"}
          .serve<clerk>(troupe::instances(2), std::ref(seen), "hello")
          .serve<impatient_desk>()
          .serve<slow_shelf>(5),
        1, seed} {}

  troupe::outcome<Item> look_up() {
    return cluster.wait(
      stock.Take(order_of("lookup"), {.attachments = {{"tenant", "blue"}}}));
  }
  std::int64_t draw() { return cluster.wait(stock.Read({}))->count(); }

  notes seen;
  troupe::test_cluster cluster;
  shop::Stock::client stock{cluster.node(1)};
};

TEST_CASE_FIXTURE(
  waiting_shop, "serve: each object gets the arguments, also after a restart") {
  CHECK(seen.objects == 2);
  cluster.kill(1);
  cluster.start(1);
  CHECK(seen.objects == 4);
  CHECK(cluster.wait(stock.Read({}))->name() == "hello");
}

TEST_CASE("random: a seed gives the same numbers, and no object repeats another's") {
  const auto numbers_of = [](std::uint64_t seed) {
    auto shop = waiting_shop{seed};
    auto result = std::set<std::int64_t>{};
    for (auto i = 0; i < 20; ++i) {
      if (i == 10) {
        shop.cluster.kill(1);
        shop.cluster.start(1);
      }
      result.insert(shop.draw());
    }
    return result;
  };
  const auto first = numbers_of(1);
  CHECK(first.size() == 20);
  CHECK(first == numbers_of(1));
  CHECK(first != numbers_of(2));
}

TEST_CASE_FIXTURE(
  waiting_shop, "sleep: pauses overlap, and take their time on the clock") {
  auto longer = stock.Take(order_of("", 20'000), {.deadline = 1min});
  auto others = std::vector<troupe::result<Item>>{};
  for (auto i = 1; i <= 5; ++i)
    others.push_back(stock.Take(order_of("", std::int64_t{100} * i)));
  for (auto i = 1; i <= 5; ++i)
    CHECK(cluster.wait(std::move(others[i - 1]))->count() == i * 100);
  CHECK(cluster.wait(std::move(longer))->count() == 20'000);
}

TEST_CASE_FIXTURE(waiting_shop, "sleep: ends with the call that it belongs to") {
  static_cast<void>(cluster.wait(stock.Take(order_of("", INT64_MAX))));
  cluster.run_for(100ms);
  CHECK(seen.endings == std::vector<std::string>{"deadline_exceeded"});
  CHECK_FALSE(cluster.wait(shop::Desk::client{cluster.node(1)}.Order(order_of("", 900))));
  cluster.run_for(100ms);
  CHECK(seen.endings.back() == "cancelled");
}

TEST_CASE_FIXTURE(waiting_shop, "sleep: an entity begins no other call meanwhile") {
  auto shelf = shop::Shelf::client{cluster.node(1)};
  auto puts = std::vector<troupe::result<Item>>{};
  for (auto i = 0; i < 4; ++i)
    puts.push_back(shelf.Put(order_of("lamp"), {.deadline = 30s}));
  for (auto& x : puts)
    CHECK(cluster.wait(std::move(x)));
  const auto state = cluster.wait(shelf.Look(order_of("lamp")));
  CHECK(state->count() == 20);
  CHECK(state->name() == "hello");
}

TEST_CASE_FIXTURE(waiting_shop, "future: the first delivery continues the method") {
  seen.lookup = [](const auto& done) {
    done.deliver(7);
    done.deliver(8);
  };
  const auto reply = look_up();
  REQUIRE(reply);
  CHECK(reply->count() == 7);
  CHECK(reply->name() == "blue");
  seen.lookup = [](const auto& done) { done.deliver(troupe::fail("offline", "")); };
  CHECK(look_up().why().code == "offline");
  seen.lookup = [](const auto&) {};
  CHECK(look_up().why().why.find("has ended without one") != std::string::npos);
}

TEST_CASE("future: a promise can outlive its call, its service and its node") {
  auto kept = std::vector<troupe::promise<std::int64_t>>{};
  {
    auto shop = waiting_shop{};
    shop.seen.lookup = [&](const auto& done) { kept.push_back(done); };
    for (auto i = 0; i < 3; ++i)
      CHECK(shop.look_up().why().code == "deadline_exceeded");
    kept.at(0).deliver(1);
    shop.cluster.run_for(1s);
    shop.cluster.kill(1);
    kept.at(1).deliver(1);
    shop.cluster.start(1);
    CHECK(shop.cluster.wait(shop.stock.Read({})));
  }
  kept.at(2).deliver(1);
}

TEST_CASE_FIXTURE(waiting_shop, "future: a simulation waits for another thread") {
  auto worker = std::jthread{};
  seen.lookup
    = [&](const auto& done) { worker = std::jthread{[done] { done.deliver(7); }}; };
  const auto reply = look_up();
  REQUIRE(reply);
  CHECK(reply->count() == 7);
}

} // namespace waiting
} // namespace
