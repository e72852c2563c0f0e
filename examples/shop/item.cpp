// An item. Its stock and its orders change in one write, so nothing is sold twice.
//
// One timer serves all holds, because an entity with thousands of timers is slow. The rows `hold`
// sort by their end, and the timer is set for the first one.
#include "shop.troupe.h"
#include "shop_services.hpp"

#include <algorithm>
#include <chrono>
#include <string>

namespace shop {

namespace {

using troupe::result;

constexpr auto quantity_max = 10U;
constexpr auto rows_at_once = std::size_t{250}; // Other calls of the item wait meanwhile.

// The clock of the timer's node may be ahead of ours.
constexpr auto timer_pause_min = std::chrono::milliseconds{20};

bool is_order_key(std::string_view x) {
  return x.size() >= 8 && x.size() <= 64 && std::ranges::all_of(x, [](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z')
                  || (c >= '0' && c <= '9') || c == '-' || c == '_';
         });
}

std::string due_key(const Order& x) {
  const auto time = std::to_string(x.expires_ms());
  return std::string(20 - time.size(), '0') + time + "/" + x.id();
}

Due due_of(const Order& x) {
  auto due = Due{};
  due.set_order(x.id());
  due.set_expires_ms(x.expires_ms());
  return due;
}

class item final : public Item {
  result<Stock> Offer(const Terms& x) override {
    if (const auto taken = shelf_->held() + shelf_->sold(); x.stock() < taken)
      return wrong(
        key() + " needs a stock of at least " + std::to_string(taken)
        + ", because so many are held or sold");
    *shelf_.change().mutable_terms() = x;
    return stock();
  }

  result<Stock> Books(const ItemId& /*x*/) override {
    if (!shelf_->has_terms())
      return no_item();
    return stock();
  }

  result<Order> Place(const NewOrder& x) override {
    if (!is_order_key(x.key()))
      co_return wrong("the key of an order has 8 to 64 letters, digits, - and _");
    if (x.quantity() < 1 || x.quantity() > quantity_max)
      co_return wrong("order 1 to " + std::to_string(quantity_max) + " pieces");
    if (x.customer().id().empty())
      co_return wrong("an order needs a customer");
    if (!shelf_->has_terms())
      co_return no_item();
    const auto id = prefix_of(x.customer().id()) + x.key();
    const auto before = co_await orders_.get(id);
    if (before && before->quantity() != x.quantity())
      co_return troupe::fail("key_reused", "another order has this key");
    if (before)
      co_return *before;

    const auto& terms = shelf_->terms();
    const auto time = ms_of(now());
    const auto pieces = static_cast<std::int32_t>(x.quantity());
    if (time < terms.opens_ms())
      co_return troupe::fail("not_open", "the sale has not begun yet");
    if (terms.closes_ms() != 0 && time >= terms.closes_ms())
      co_return troupe::fail("closed", "the sale is over");
    if (stock().left() < pieces)
      co_return troupe::fail("sold_out", "not enough pieces are left");

    auto order = Order{};
    order.set_id(id);
    order.set_item(key());
    order.set_item_name(terms.name());
    order.set_buyer(x.customer().name());
    order.set_quantity(x.quantity());
    order.set_cents(terms.cents() * x.quantity());
    order.set_state(Order::HELD);
    order.set_placed_ms(time);
    order.set_expires_ms(time + terms.hold_ms());
    orders_.put(id, order);
    holds_.put(due_key(order), due_of(order));
    shelf_.change().set_held(shelf_->held() + pieces);
    if (shelf_->timer_ms() == 0 || order.expires_ms() < shelf_->timer_ms())
      expire_at(order.expires_ms());
    co_return order;
  }

  result<Order> Pay(const OrderId& x) override {
    auto order = std::optional<Order>{};
    if (x.id().starts_with(prefix_of(x.customer())))
      order = co_await orders_.get(x.id());
    if (!order)
      co_return troupe::fail("no_order", "you have no such order");
    if (order->state() == Order::PAID)
      co_return *order;
    // The timer can be late.
    if (order->state() == Order::EXPIRED || ms_of(now()) >= order->expires_ms())
      co_return troupe::fail("expired", "the time to pay is over");

    order->set_state(Order::PAID);
    order->set_paid_ms(ms_of(now()));
    end_hold(*order);
    shelf_.change().set_sold(
      shelf_->sold() + static_cast<std::int32_t>(order->quantity()));
    auto event = OrderPaid{};
    *event.mutable_order() = *order;
    publish(event); // Stored by the same write.
    co_return *order;
  }

  result<OrderPage> Orders(const OrderQuery& x) override {
    const auto prefix = x.customer().empty() ? "" : prefix_of(x.customer());
    const auto found = co_await orders_.list(prefix, x.cursor(), rows_at_once);
    auto page = OrderPage{};
    for (const auto& row : found.items)
      *page.add_orders() = row.value;
    page.set_next(found.next);
    co_return page;
  }

  result<Nothing> Expire(const ItemId& /*x*/) override {
    if (shelf_->timer_ms() == 0)
      co_return Nothing{};
    const auto time = ms_of(now());
    const auto found = co_await holds_.list({}, {}, rows_at_once);
    for (const auto& row : found.items) {
      if (row.value.expires_ms() > time) {
        expire_at(row.value.expires_ms());
        co_return Nothing{};
      }
      auto order = co_await orders_.get(row.value.order());
      order.value().set_state(Order::EXPIRED);
      end_hold(*order);
      expired_.put(row.key, row.value);
    }
    if (found.next.empty())
      shelf_.change().set_timer_ms(0);
    else
      expire_at(time);
    co_return Nothing{};
  }

  result<Nothing> Tidy(const ItemId& x) override {
    const auto until = ms_of(now()) - shelf_->terms().keep_expired_ms();
    const auto found = co_await expired_.list({}, {}, rows_at_once);
    for (const auto& row : found.items) {
      if (row.value.expires_ms() > until)
        co_return Nothing{};
      orders_.erase(row.value.order());
      expired_.erase(row.key);
    }
    if (!found.next.empty())
      later(self_.Tidy(x), troupe::in(timer_pause_min), "tidy");
    co_return Nothing{};
  }

  /// Stores an order that is no longer held.
  void end_hold(const Order& x) {
    orders_.put(x.id(), x);
    holds_.erase(due_key(x));
    shelf_.change().set_held(shelf_->held() - static_cast<std::int32_t>(x.quantity()));
  }

  void expire_at(std::int64_t time) {
    auto self = ItemId{};
    self.set_item(key());
    const auto pause = std::chrono::milliseconds{time - ms_of(now())};
    later(self_.Expire(self), troupe::in(std::max(pause, timer_pause_min)), "holds");
    shelf_.change().set_timer_ms(time);
  }

  [[nodiscard]] Stock stock() const {
    auto x = Stock{};
    x.set_stock(shelf_->terms().stock());
    x.set_held(shelf_->held());
    x.set_sold(shelf_->sold());
    x.set_left(x.stock() - x.held() - x.sold());
    return x;
  }

  /// The ids of a customer's orders begin with this.
  [[nodiscard]] std::string prefix_of(const std::string& customer) const {
    return key() + "." + customer + ".";
  }

  static troupe::failure no_item() {
    return troupe::fail("no_item", "the shop has no such item");
  }

  troupe::state<Shelf> shelf_{*this};
  troupe::rows<Order> orders_{*this, "order"};
  troupe::rows<Due> holds_{*this, "hold"};
  troupe::rows<Due> expired_{*this, "expired"};
  Item::client self_{*this};
};

} // namespace

void serve_items(troupe::app& to) { to.serve<item>(); }

} // namespace shop
