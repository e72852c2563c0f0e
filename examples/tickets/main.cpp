// A ticket shop. A buyer holds a seat and pays for it. If the hold has expired by then, the
// money goes back.

#include "tickets.troupe.h"

#include <map>

using namespace std::chrono_literals;
using namespace tickets;
using troupe::result;

constexpr auto price = 40;
constexpr auto hold_time = 2s;
constexpr auto buyer_count = 6; // Of the workload.

class seat final : public Seat {
  result<Booking> Hold(const Order& order) override {
    if (!booking_->buyer().empty())
      return troupe::fail("taken", "choose another seat");
    auto& booking = booking_.change();
    booking.set_seat(key());
    booking.set_buyer(order.buyer());
    booking.set_held_at(std::chrono::system_clock::to_time_t(now()));
    later(self_.Release(order), troupe::in(hold_time), "hold"); // Stored with the state.
    return booking;
  }

  result<Booking> Release(const Order& order) override {
    if (is_held_for(order))
      erase();
    return Booking{};
  }

  result<Booking> Sell(const Order& order) override {
    if (!is_held_for(order))
      return troupe::fail("not_held", "the hold has expired");
    booking_.change().set_sold(true);
    cancel_timer("hold");
    return *booking_;
  }

  result<Booking> Read(const Order&) override { return *booking_; }

  bool is_held_for(const Order& order) const {
    return booking_->buyer() == order.buyer() && !booking_->sold();
  }

  troupe::state<Booking> booking_{*this};
  Seat::client self_{*this};
};

class wallet final : public Wallet {
  result<Account> Pay(const Order& order) override {
    account_.change().set_spent(account_->spent() + price);
    later(seats_.Sell(order), troupe::on_failure(self_.Refund(order)));
    return *account_;
  }

  result<Account> Refund(const Order&) override {
    account_.change().set_spent(account_->spent() - price);
    return *account_;
  }

  result<Account> Read(const Order&) override { return *account_; }

  troupe::state<Account> account_{*this};
  Seat::client seats_{*this};
  Wallet::client self_{*this};
};

class hall final : public Hall {
  result<Page> List(const Cursor& cursor) override {
    const auto keys = co_await seats_.keys(cursor.at(), 5);
    auto page = Page{};
    page.mutable_next()->set_at(keys.next);
    for (const auto& name : keys.items) {
      auto order = Order{};
      order.set_seat(name);
      *page.add_bookings() = co_await seats_.Read(order);
    }
    co_return page;
  }

  Seat::client seats_{*this};
};

// What `tickets sim` and `tickets chaos run` do while nodes fail.
class rush final : public troupe::workload {
  result<void> step(int number) override {
    auto order = order_of(number);
    order.set_seat("seat " + std::to_string(random(1, 40)));
    co_await seats_.Hold(order);        // A failed call ends the step.
    co_await sleep(random(0s, 3500ms)); // Some buyers pay too late,
    if (random(1, 5) > 1)               // and some never.
      co_await wallets_.Pay(order);
  }

  // No seat stays held, and each buyer has paid for the seats that were sold to them.
  result<void> check() override {
    auto worth = std::map<std::string, int>{};
    auto cursor = Cursor{};
    do {
      const auto page = co_await hall_.List(cursor);
      for (const auto& x : page.bookings()) {
        expect(x.sold(), x.seat(), " is still held");
        worth[x.buyer()] += price;
      }
      cursor = page.next();
    } while (!cursor.at().empty());
    for (auto number = 0; number < buyer_count; ++number) {
      const auto order = order_of(number);
      const auto account = co_await wallets_.Read(order);
      const auto due = worth[order.buyer()];
      expect(
        account.spent() == due, order.buyer(), " has paid ", account.spent(),
        " for seats worth ", due);
    }
  }

  static Order order_of(int number) {
    auto order = Order{};
    order.set_buyer("buyer " + std::to_string(number));
    return order;
  }

  Seat::client seats_{*this};
  Wallet::client wallets_{*this};
  Hall::client hall_{*this};
};

int main(int argc, char** argv) {
  return troupe::app{"tickets"}
    .serve<seat>()
    .serve<wallet>()
    .serve<hall>()
    .workload<rush>({.clients = buyer_count, .settle_within = 1min})
    .run(argc, argv);
}
