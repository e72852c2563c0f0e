/// Actors without a .proto file on simulated nodes.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include <shop.troupe.h>
#include <troupe/test.hpp>

using namespace std::chrono_literals;

namespace {
namespace plain {

using shop::Item;
using troupe::result;

// docs/services/actors.md shows this class.
class room final : public troupe::actor {
public:
  explicit room(std::size_t seats) : seats_{seats} {}

  troupe::result<void> join(std::string guest) {
    if (guests_.size() == seats_)
      return troupe::fail("full", name() + " has no free seat");
    guests_.push_back(std::move(guest));
    return {};
  }
  [[nodiscard]] std::vector<std::string> guests() const { return guests_; }

private:
  std::size_t seats_;
  std::vector<std::string> guests_;
};

class tally final : public troupe::actor {
public:
  explicit tally(std::vector<int>* all) : all_{all} {}

  void add(int x) {
    all_->push_back(x);
    total_ += x;
  }
  void add_owned(std::unique_ptr<int> x) { add(*x); }
  [[nodiscard]] int total() const { return total_; }
  void break_down() { throw std::runtime_error{"broken"}; }
  result<void> add_after(std::chrono::milliseconds pause, const int& x) {
    co_await sleep(pause);
    add(x);
  }
  result<std::string> fetch() {
    const auto found = co_await stock_.Read(Item{});
    const auto guests = co_await hall_.ask(&room::guests);
    co_return found.name() + std::to_string(guests.size());
  }

private:
  std::vector<int>* all_;
  int total_ = 0;
  shop::Stock::client stock_{*this};
  troupe::actor_ref<room> hall_{*this};
};

class tenant_stock final : public shop::Stock {
  result<Item> Read(const Item&) override {
    auto reply = Item{};
    reply.set_name(attached().at("tenant"));
    return reply;
  }
  result<Item> Take(const Item& x) override { return x; }
};

using scene = std::function<result<void>(troupe::service&)>;

result<Item> perform(const scene& what, troupe::service& in) {
  co_await what(in);
  co_return Item{};
}

class stage final : public shop::Desk {
public:
  explicit stage(const scene* what) : what_{what} {}

private:
  result<Item> Order(const Item&) override { return perform(*what_, *this); }

  const scene* what_;
};

class entity_stage final : public shop::Shelf {
public:
  explicit entity_stage(const scene* what) : what_{what} {}

private:
  result<Item> Put(const Item&) override { return perform(*what_, *this); }
  result<Item> Look(const Item& x) override { return x; }

  const scene* what_;
};

template <class T>
std::string code_of(const troupe::outcome<T>& x) {
  return x ? "ok" : x.why().code;
}

struct actor_shop {
  /// Runs `what` in a method of a service.
  void play(scene what) {
    current = std::move(what);
    const auto done = cluster.wait(shop::Desk::client{cluster.node(1)}.Order(
      {}, {.deadline = 10min, .attachments = {{"tenant", "blue"}}}));
    REQUIRE_MESSAGE(done, (done ? "" : done.why().why));
  }

  std::vector<int> added;
  scene current;
  troupe::test_cluster cluster{
    troupe::app{"shop"}
      .spawn<tally>({.mailbox_max = 100}, &added)
      .spawn<room>(std::size_t{2})
      .serve<tenant_stock>()
      .serve<stage>(&current)
      .serve<entity_stage>(&current),
    1};
};

TEST_CASE_FIXTURE(
  actor_shop, "actors: messages run in order, until the mailbox is full") {
  play([](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    for (auto i = 1; i <= 99; ++i)
      CHECK(sum.tell(&tally::add, i));
    auto total = sum.ask(&tally::total);
    CHECK(code_of(sum.tell(&tally::add, 1000)) == "busy");
    const auto refused = co_await troupe::outcome_of(sum.ask(&tally::total));
    CHECK(code_of(refused) == "busy");
    const auto known = co_await total;
    CHECK(known == 4950);
    CHECK(sum.tell(&tally::add_owned, std::make_unique<int>(100)));
  });
  cluster.run_for(1s);
  CHECK(added.size() == 100);
  CHECK(std::ranges::is_sorted(added));
}

TEST_CASE_FIXTURE(actor_shop, "actors: methods that wait take room in the mailbox") {
  play([](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    for (auto i = 0; i < 100; ++i)
      CHECK(sum.tell(&tally::add_after, 1s, 1));
    co_await in.sleep(500ms);
    CHECK(code_of(sum.tell(&tally::add, 1)) == "busy");
    co_await in.sleep(1s);
    const auto total = co_await sum.ask(&tally::total);
    CHECK(total == 100);
  });
}

TEST_CASE_FIXTURE(
  actor_shop, "actors: one calls services and others for the first caller") {
  play([](troupe::service& in) -> result<void> {
    const auto hall = troupe::actor_ref<room>{in};
    const auto sum = troupe::actor_ref<tally>{in};
    co_await hall.ask(&room::join, "ann");
    const auto text = co_await sum.ask(&tally::fetch);
    CHECK(text == "blue1");
  });
}

TEST_CASE_FIXTURE(
  actor_shop, "actors: a new object takes the mailbox after an exception") {
  play([](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    sum.tell(&tally::add, 1);
    auto waiting = sum.ask(&tally::add_after, 1min, 2);
    auto broken = sum.ask(&tally::break_down);
    sum.tell(&tally::add, 4);
    const auto total = co_await sum.ask(&tally::total);
    CHECK(total == 4);
    const auto thrown = co_await troupe::outcome_of(broken);
    CHECK(thrown.why() == troupe::fail("internal", "broken"));
    const auto lost = co_await troupe::outcome_of(waiting);
    CHECK(code_of(lost) == "internal");
  });
  CHECK(added == std::vector{1, 4});
}

TEST_CASE_FIXTURE(actor_shop, "actors: a request that has expired is not executed") {
  play([](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    sum.tell(&tally::break_down); // The restart takes longer.
    const auto late = co_await troupe::outcome_of(sum.ask(1ms, &tally::add, 1));
    CHECK(code_of(late) == "deadline_exceeded");
    const auto slow = co_await troupe::outcome_of(sum.ask(5s, &tally::add_after, 6s, 2));
    CHECK(code_of(slow) == "deadline_exceeded");
  });
  cluster.run_for(10s);
  CHECK(added.empty());
}

TEST_CASE_FIXTURE(actor_shop, "actors: one that fails again and again ends alone") {
  play([this](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    const auto hall = troupe::actor_ref<room>{in};
    for (auto i = 0; i < 6; ++i)
      sum.tell(&tally::break_down);
    const auto waited = co_await troupe::outcome_of(sum.ask(&tally::total));
    CHECK(code_of(waited) == "unreachable");
    CHECK(code_of(sum.tell(&tally::add, 1)) == "not_found");
    co_await hall.ask(&room::join, "ann");
    CHECK(sum.spawn(&added));
    co_await sum.ask(&tally::add, 2);
  });
  CHECK(added == std::vector{2});
}

TEST_CASE_FIXTURE(actor_shop, "actors: those with names are spawned and stopped") {
  play([](troupe::service& in) -> result<void> {
    const auto attic = troupe::actor_ref<room>{in, "attic"};
    CHECK(code_of(attic.tell(&room::join, "nobody")) == "not_found");
    CHECK(attic.spawn(1U));
    CHECK(attic.spawn(9U)); // It exists.
    attic.tell(&room::join, "ann");
    auto second = attic.ask(&room::join, "bob");
    auto before = attic.ask(&room::guests);
    CHECK(attic.stop());
    CHECK(code_of(attic.stop()) == "not_found");
    CHECK(attic.spawn(1U));
    const auto after = co_await attic.ask(&room::guests);
    CHECK(after.empty());
    const auto refused = co_await troupe::outcome_of(second);
    CHECK(refused.why().why == "attic has no free seat");
    const auto guests = co_await before;
    CHECK(guests == std::vector<std::string>(1, "ann"));
    CHECK(code_of(troupe::actor_ref<room>(in, "a\nb").spawn(1U)) == "invalid_argument");
  });
}

TEST_CASE_FIXTURE(actor_shop, "actors: a node has a limited number of them") {
  play([](troupe::service& in) -> result<void> {
    auto count = 2;
    while (count < 2000 && troupe::actor_ref<room>(in, std::to_string(count)).spawn(1U))
      ++count;
    CHECK(count == 1000);
    const auto further = troupe::actor_ref<room>{in, "further"};
    CHECK(code_of(further.spawn(1U)) == "busy");
    CHECK(troupe::actor_ref<room>(in, "2").stop());
    co_await in.sleep(1s);
    CHECK(further.spawn(1U));
    co_await further.ask(&room::join, "ann");
  });
}

TEST_CASE_FIXTURE(actor_shop, "actors: an entity can only read from them") {
  current = [](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    CHECK_THROWS_AS(sum.tell(&tally::add, 1), std::logic_error);
    CHECK_THROWS_AS(sum.stop(), std::logic_error);
    CHECK_THROWS_AS(static_cast<void>(sum.ask(&tally::add, 1)), std::logic_error);
    co_await sum.ask(&tally::total);
  };
  auto lamp = Item{};
  lamp.set_name("lamp");
  CHECK(cluster.wait(shop::Shelf::client{cluster.node(1)}.Put(lamp, {.deadline = 30s})));
  CHECK(added.empty());
}

TEST_CASE_FIXTURE(actor_shop, "actors: they end with their node, and start with it") {
  const auto leave_work = [](troupe::service& in) -> result<void> {
    const auto sum = troupe::actor_ref<tally>{in};
    const auto total = co_await sum.ask(&tally::total);
    CHECK(total == 0);
    sum.tell(&tally::add, 1);
    sum.tell(&tally::add_after, 1h, 2);
    co_await sum.ask(&tally::total);
  };
  play(leave_work);
  cluster.kill(1);
  cluster.start(1);
  play(leave_work);
  CHECK(added == std::vector{1, 1});
}

} // namespace plain
} // namespace
