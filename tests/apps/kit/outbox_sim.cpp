/// Messages of entities on simulated nodes that are killed: each counts exactly once.
#include <chrono>
#include <cstdint>

#include <shop.troupe.h>
#include <troupe/test.hpp>

using namespace std::chrono_literals;
using shop::Item;
using shop::Stored;

namespace {

/// Tells the book of all that is put on the shelf, in two ways.
class shelf final : public shop::Shelf {
  troupe::result<Item> Put(const Item& x) override {
    state_.change().set_count(state_->count() + x.count());
    later(book_.Enter(x));
    auto event = Stored{};
    event.set_name(x.name());
    event.set_count(x.count());
    publish(event);
    return *state_;
  }
  troupe::result<Item> Look(const Item&) override { return *state_; }

  troupe::state<Item> state_{*this};
  shop::Book::client book_{*this};
};

/// The field `count` has what was entered, and the count of the first part what was noted.
class book final : public shop::Book {
  troupe::result<Item> Enter(const Item& x) override {
    state_.change().set_count(state_->count() + x.count());
    return *state_;
  }
  troupe::result<Item> Note(const Stored& x) override {
    auto& noted = state_->parts_size() > 0 ? *state_.change().mutable_parts(0)
                                           : *state_.change().add_parts();
    noted.set_count(noted.count() + x.count());
    return *state_;
  }
  troupe::result<Item> Read(const Item&) override { return *state_; }

  troupe::state<Item> state_{*this};
};

Item lamps(std::int64_t count) {
  auto result = Item{};
  result.set_name("lamp");
  result.set_count(count);
  return result;
}

} // namespace

int troupe_app_main(int argc, char** argv) {
  return troupe::app{"shop"}.serve<shelf>().serve<book>().run(argc, argv);
}

TEST_CASE("outbox: each message counts once, although nodes are killed") {
  for (auto seed = 1U; seed <= 10; ++seed) {
    CAPTURE(seed);
    auto cluster = troupe::test_cluster{3, seed};
    const auto options = troupe::call_options{.deadline = 30s}; // Longer than a failover.
    auto put = std::int64_t{0};
    for (auto killed = 1; killed <= 3; ++killed) {
      const auto other = killed % 3 + 1;
      auto shelf = shop::Shelf::client{cluster.node(other)};
      for (auto i = 1; i <= 10; ++i) {
        if (i == 5)
          cluster.kill(killed);
        REQUIRE(cluster.wait(shelf.Put(lamps(i), options)));
        put += i;
      }
      cluster.start(killed);
    }
    auto book = shop::Book::client{cluster.node(1)};
    const auto read = [&] { return *cluster.wait(book.Read(lamps(0), options)); };
    for (auto i = 0; i < 60 && (read().count() < put || read().parts(0).count() < put);
         ++i)
      cluster.run_for(1s);
    cluster.run_for(30s); // Time for a message that would come twice.
    CHECK(read().count() == put);
    CHECK(read().parts(0).count() == put);
  }
}
