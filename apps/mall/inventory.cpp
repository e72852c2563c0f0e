#include "apps/kit/app_services.hpp"
#include "apps/mall/services.hpp"

#include <mall.troupe.h>
#include <shop_services.hpp>
#include <troupe/app.hpp>
#include <troupe/entity.hpp>

namespace troupe::mall {

namespace {

/// One item. Its stock and its orders are stored together, so nothing is sold twice.
class item final : public ::mall::Inventory {
  result<::mall::StockReply> Stock(const ::mall::StockRequest& x) override {
    if (x.has_initial() && !stock_->on_sale()) {
      stock_.change().set_on_sale(true);
      stock_.change().set_left(x.initial());
    }
    return *stock_;
  }

  result<::mall::ReserveReply> Reserve(const ::mall::ReserveRequest& x) override {
    if (x.quantity() == 0)
      co_return troupe::fail(code::invalid_argument, "the quantity is 0; buy at least 1");
    auto reply = ::mall::ReserveReply{};
    reply.set_outcome(::mall::ReserveReply::RESERVED);
    if (co_await orders_.get(x.order()))
      co_return reply; // A repeated order.
    if (!stock_->on_sale()) {
      reply.set_outcome(::mall::ReserveReply::NOT_ON_SALE);
      co_return reply;
    }
    if (stock_->left() < x.quantity()) {
      reply.set_outcome(::mall::ReserveReply::SOLD_OUT);
      co_return reply;
    }
    stock_.change().set_left(stock_->left() - x.quantity());
    stock_.change().set_sold(stock_->sold() + x.quantity());
    auto order = ::mall::OrderReply{};
    order.set_found(true);
    order.set_buyer(x.buyer());
    order.set_quantity(x.quantity());
    orders_.put(x.order(), order);
    co_return reply; // Sent once a majority has stored the changes.
  }

  result<::mall::OrderReply> Order(const ::mall::OrderRequest& x) override {
    co_return (co_await orders_.get(x.order())).value_or(::mall::OrderReply{});
  }

  state<::mall::StockReply> stock_{*this};
  rows<::mall::OrderReply> orders_{*this, "order"};
};

} // namespace

apps::service_maker inventory() { return apps::services_of(app{"mall"}.serve<item>()); }

apps::service_maker inventory_and_shop() {
  auto all = app{"mall"};
  shop::serve_all(all.serve<item>());
  serve_wallets(all);
  return apps::services_of(all);
}

} // namespace troupe::mall
