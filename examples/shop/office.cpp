// The owner's side of the shop: the list of items, the times of the sale, and the job.
#include "shop.troupe.h"
#include "shop_services.hpp"

#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace shop {

namespace {

using namespace std::chrono_literals;
using troupe::result;

constexpr auto items_max = 50; // A look at the sale asks each of them.
constexpr auto cents_max = 100'000'000U;
constexpr auto stock_max = 1'000'000'000;
constexpr auto day_ms = std::chrono::milliseconds{24h}.count();
constexpr auto hour_ms = std::chrono::milliseconds{1h}.count();

result<void> check(const Sale& x) {
  if (x.hold_ms() < 1 || x.hold_ms() > day_ms)
    return wrong("hold_ms, the time to pay, must be from 1 to 86400000");
  if (x.opens_ms() < 0 || (x.closes_ms() != 0 && x.closes_ms() <= x.opens_ms()))
    return wrong("opens_ms must not be negative, and closes_ms must be later, or 0");
  if (x.keep_expired_ms() < 0)
    return wrong("keep_expired_ms must not be negative");
  if (x.items_size() > items_max)
    return wrong("a shop has at most " + std::to_string(items_max) + " items");
  auto ids = std::set<std::string>{};
  for (const auto& each : x.items()) {
    if (!is_item_id(each.id()))
      return wrong("the id of an item has 1 to 32 of a-z, 0-9 and -");
    if (!ids.insert(each.id()).second)
      return wrong(each.id() + " is named twice");
    if (each.name().empty() || each.name().size() > 100 || each.about().size() > 1'000)
      return wrong(
        each.id() + " needs a name of up to 100 bytes; `about` has up to 1000");
    if (each.cents() > cents_max || each.stock() < 0 || each.stock() > stock_max)
      return wrong(each.id() + " has a price or a stock that is out of range");
  }
  return {};
}

Sale with_former_items(Sale x, const Sale& former) {
  auto named = std::set<std::string>{};
  for (const auto& each : x.items())
    named.insert(each.id());
  for (const auto& each : former.items())
    if (!named.contains(each.id()))
      *x.add_items() = each;
  return x;
}

Terms terms_of(const Product& product, const Sale& sale) {
  auto x = Terms{};
  x.set_item(product.id());
  x.set_name(product.name());
  x.set_cents(product.cents());
  x.set_stock(product.stock());
  x.set_opens_ms(sale.opens_ms());
  x.set_closes_ms(sale.closes_ms());
  x.set_hold_ms(sale.hold_ms());
  x.set_keep_expired_ms(sale.keep_expired_ms() == 0 ? hour_ms : sale.keep_expired_ms());
  return x;
}

ItemId id_of(const Product& product) {
  auto x = ItemId{};
  x.set_item(product.id());
  return x;
}

class office final : public Office {
  result<Sale> Open(const Sale& x) override {
    for (;;) { // Again if another Open has come between.
      const auto former = co_await sales_.get(sale_key);
      const auto sale = former ? with_former_items(x, former->value) : x;
      co_await check(sale);
      // The items come first, so that visitors see none that they cannot order.
      for (const auto& each : sale.items()) {
        const auto terms = terms_of(each, sale);
        co_await items_.Offer(terms, patiently);
      }
      auto job = troupe::schedule(
        *this, "shop-tidy", troupe::every(1min), &Office::client::Tidy, Nothing{});
      co_await job;
      const auto when = former ? troupe::if_version(former->version) : troupe::if_absent;
      const auto is_stored = co_await sales_.put(sale_key, sale, when);
      if (is_stored)
        co_return sale;
    }
  }

  result<Sale> Show(const Nothing& /*x*/) override {
    auto sale = co_await stored_sale();
    auto asked = std::vector<result<Stock>>{};
    for (const auto& each : sale.items())
      asked.push_back(items_.Books(id_of(each), patiently));
    auto next = asked.begin();
    for (auto& each : *sale.mutable_items()) {
      auto books = std::move(*next++);
      const auto stock = co_await books;
      each.set_stock(stock.stock());
      each.set_left(stock.left());
      each.set_held(stock.held());
      each.set_sold(stock.sold());
    }
    co_return sale;
  }

  result<Nothing> Tidy(const Nothing& /*x*/) override {
    const auto sale = co_await stored_sale();
    for (const auto& each : sale.items()) {
      const auto id = id_of(each);
      co_await items_.Tidy(id, patiently);
    }
    co_return Nothing{};
  }

  result<Build> Version(const Nothing& /*x*/) override {
    auto build = Build{};
    build.set_version(version());
    build.set_node(node());
    return build;
  }

  result<Sale> stored_sale() {
    const auto found = co_await sales_.get(sale_key);
    if (!found)
      co_return troupe::fail("no_sale", "there is no sale yet");
    co_return found->value;
  }

  troupe::table<Sale> sales_{*this, sale_table};
  Item::client items_{*this};
};

} // namespace

void serve_office(troupe::app& to) { to.serve<office>(); }

} // namespace shop
