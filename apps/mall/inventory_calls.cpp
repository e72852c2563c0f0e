#include "apps/mall/inventory_calls.hpp"

#include "apps/mall/services.hpp"
#include "cluster/membership/admin.pb.h"
#include "router/calls/admin.pb.h"

#include <chrono>
#include <utility>

#include <mall.pb.h>

namespace troupe::mall {

namespace {

expected<std::optional<mall::stock>> to_stock(const ::mall::StockReply& x) {
  return x.on_sale() ? std::optional{mall::stock{x.left(), x.sold()}} : std::nullopt;
}

expected<reservation> to_reservation(const ::mall::ReserveReply& x) {
  switch (x.outcome()) {
    case ::mall::ReserveReply::RESERVED:
      return reservation::reserved;
    case ::mall::ReserveReply::SOLD_OUT:
      return reservation::sold_out;
    case ::mall::ReserveReply::NOT_ON_SALE:
      return reservation::not_on_sale;
    default:
      return fail(ec::malformed, "the inventory replied " + x.ShortDebugString());
  }
}

expected<std::optional<order>> to_order(const ::mall::OrderReply& x) {
  return x.found() ? std::optional{order{x.quantity(), x.buyer()}} : std::nullopt;
}

/// Calls `done` with what `convert` makes of a reply.
template <class Reply, class T>
std::function<void(expected<std::string>)>
reading(expected<T> (*convert)(const Reply&), std::function<void(expected<T>)> done) {
  return [convert, done = std::move(done)](const expected<std::string>& x) {
    auto reply = Reply{};
    if (!x)
      done(x.error());
    else if (reply.ParseFromString(*x))
      done(convert(reply));
    else
      done(fail(ec::malformed, "the reply of the inventory does not parse"));
  };
}

using namespace std::chrono_literals;

constexpr auto connect_deadline = 2s;

// Much longer than call.deadline, so that the node answers first.
constexpr auto call_deadline = 15s;

} // namespace

void inventory_calls::stock(
  const std::string& item, std::optional<std::uint64_t> initial,
  std::function<void(expected<std::optional<mall::stock>>)> done) {
  auto request = ::mall::StockRequest{};
  request.set_item(item);
  if (initial)
    request.set_initial(*initial);
  call("Stock", request.SerializeAsString(), reading(to_stock, std::move(done)));
}

void inventory_calls::reserve(
  const std::string& item, const std::string& name, const order& what,
  std::function<void(expected<reservation>)> done) {
  auto request = ::mall::ReserveRequest{};
  request.set_item(item);
  request.set_order(name);
  request.set_buyer(what.buyer);
  request.set_quantity(what.quantity);
  call("Reserve", request.SerializeAsString(), reading(to_reservation, std::move(done)));
}

void inventory_calls::find_order(
  const std::string& item, const std::string& name,
  std::function<void(expected<std::optional<order>>)> done) {
  auto request = ::mall::OrderRequest{};
  request.set_item(item);
  request.set_order(name);
  call("Order", request.SerializeAsString(), reading(to_order, std::move(done)));
}

error mall_client::connect(const std::string& address) {
  if (auto why = client_.connect(address, connect_deadline))
    return why;
  learn(address);
  return {};
}

void mall_client::learn(const std::string& connected) {
  nodes_.clear();
  if (const auto reply = client_.ask(cluster::v1::MembersQuery{}, connect_deadline))
    for (const auto& x : reply->members())
      if ((x.state() == "alive" || x.state() == "suspect") && x.link() != connected)
        nodes_.push_back(x.link());
  nodes_.push_back(connected);
}

std::string mall_client::node_name() const { return client_.node().name.value(); }

void mall_client::call(
  const char* method, std::string request,
  std::function<void(expected<std::string>)> done) {
  auto command = router::v1::InvokeCommand{};
  command.set_service(inventory_service);
  command.set_method(method);
  command.set_request(std::move(request));
  command.set_idempotent(true);
  client_.ask_later(
    command, call_deadline,
    [done = std::move(done)](const expected<router::v1::InvokeCommand::Reply>& x) {
      if (x)
        done(x->reply());
      else
        done(x.error());
    });
}

} // namespace troupe::mall
