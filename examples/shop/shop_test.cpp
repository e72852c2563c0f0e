#include "shop.troupe.h"
#include "shop_services.hpp"

#include <chrono>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

#include <google/protobuf/util/json_util.h>
#include <troupe/test.hpp>

namespace {

using namespace std::chrono_literals;
using shop::Order;
using troupe::http::Request;
using troupe::http::Response;

template <class Message>
Message from_json(const std::string& text) {
  auto x = Message{};
  REQUIRE_MESSAGE(google::protobuf::util::JsonStringToMessage(text, &x).ok(), text);
  return x;
}

std::string code_of(const Response& x) {
  return x.status() == 200 ? "ok" : from_json<shop::Refusal>(x.body()).code();
}

Order order_in(const Response& x) {
  REQUIRE_MESSAGE(x.status() == 200, x.body());
  return from_json<Order>(x.body());
}

std::string field_of(const Response& x, const std::string& name) {
  for (const auto& field : x.fields())
    if (field.name() == name)
      return field.value();
  return {};
}

/// Counts the events of each paid order.
class warehouse final : public shop::Warehouse {
public:
  explicit warehouse(std::map<std::string, int>& paid) : paid_{paid} {}

private:
  troupe::result<shop::Nothing> Ship(const shop::OrderPaid& x) override {
    ++paid_[x.order().id()];
    return shop::Nothing{};
  }

  std::map<std::string, int>& paid_;
};

/// A cluster with a sale of five lamps, which are held for 10 s.
struct open_shop {
  explicit open_shop(std::uint64_t seed = 1) : cluster{app, 3, seed} {
    REQUIRE(open(R"("hold_ms": 10000, "keep_expired_ms": 30000)", 5));
  }

  troupe::app make_app() {
    auto x = troupe::app{"shop"};
    shop::serve_all(x.serve<warehouse>(std::ref(events)));
    return x;
  }

  troupe::outcome<shop::Sale>
  open(const std::string& times, int stock, const std::string& id = "lamp") {
    const auto sale = from_json<shop::Sale>(
      "{" + times + R"(, "items": [{"id": ")" + id
      + R"(", "name": "Lamp", "cents": 4900, "stock": )" + std::to_string(stock) + "}]}");
    return cluster.wait(
      shop::Office::client{cluster.node(node)}.Open(sale, shop::patiently));
  }

  /// Without a body, it is a GET.
  troupe::result<Response>
  send(const std::string& session, const std::string& path, const std::string& body) {
    auto x = Request{};
    x.set_method(body.empty() ? "GET" : "POST");
    x.set_path("/api/" + path);
    x.set_body(body);
    auto& cookie = *x.add_cookies();
    cookie.set_name("session");
    cookie.set_value(session);
    return shop::Web::client{cluster.node(node)}.Serve(x, shop::patiently);
  }

  /// Repeats the request as the page does.
  Response
  ask(const std::string& session, const std::string& path, const std::string& body = {}) {
    for (auto attempt = 0; attempt < 20; ++attempt) {
      const auto response = cluster.wait(send(session, path, body));
      if (response && response->status() != 503)
        return *response;
      cluster.run_for(500ms);
    }
    throw std::runtime_error{"the shop does not answer " + path};
  }

  static std::string login_of(const std::string& name, const std::string& password) {
    return R"({"name": ")" + name + R"(", "password": ")" + password + "\"}";
  }

  static std::string
  order_of(const std::string& key, int quantity = 1, const std::string& more = {}) {
    return R"({"item": "lamp", "key": ")" + key + R"(", "quantity": )"
           + std::to_string(quantity) + more + "}";
  }

  /// Returns the id of the session.
  std::string sign_up(const std::string& name) {
    const auto cookie
      = field_of(ask("", "signup", login_of(name, "password1")), "Set-Cookie");
    REQUIRE(cookie.starts_with("session="));
    return cookie.substr(8, cookie.find(';') - 8);
  }

  Response pay(const std::string& session, const Order& x) {
    return ask(session, "pay", R"({"id": ")" + x.id() + "\"}");
  }

  shop::OrderPage orders(const std::string& session) {
    return from_json<shop::OrderPage>(ask(session, "orders").body());
  }

  std::string user(const std::string& session) {
    return from_json<shop::Visitor>(ask(session, "me").body()).name();
  }

  /// Left, held and sold lamps.
  std::vector<int> books() {
    const auto x = from_json<shop::Sale>(ask("", "sale").body()).items(0);
    return {x.left(), x.held(), x.sold()};
  }

  std::map<std::string, int> events;
  troupe::app app = make_app();
  troupe::test_cluster cluster;
  int node = 1;
};

} // namespace

TEST_CASE_FIXTURE(open_shop, "shop: a paid order stays sold and is published once") {
  const auto ann = sign_up("ann");
  const auto order = order_in(ask(ann, "order", order_of("click-01", 2)));
  CHECK(order.cents() == 9'800);
  CHECK(books() == std::vector{3, 2, 0});
  CHECK(order_in(pay(ann, order)).state() == Order::PAID);
  CHECK(order_in(pay(ann, order)).state() == Order::PAID);
  cluster.run_for(12s);
  CHECK(books() == std::vector{3, 0, 2});
  CHECK(events == std::map<std::string, int>{{order.id(), 1}});
}

TEST_CASE_FIXTURE(
  open_shop, "shop: one key is one order, and no more is held than is left") {
  const auto ann = sign_up("ann");
  const auto first = order_in(ask(ann, "order", order_of("click-01", 4)));
  CHECK(order_in(ask(ann, "order", order_of("click-01", 4))).id() == first.id());
  CHECK(code_of(ask(ann, "order", order_of("click-01", 1))) == "key_reused");
  CHECK(code_of(ask(ann, "order", order_of("click-02", 2))) == "sold_out");
  CHECK(code_of(ask(ann, "order", order_of("click-03", 1))) == "ok");
  CHECK(books() == std::vector{0, 5, 0});
  CHECK_FALSE(open(R"("hold_ms": 10000)", 4));
}

TEST_CASE_FIXTURE(
  open_shop, "shop: each hold expires at its own time, and the job deletes it") {
  const auto ann = sign_up("ann");
  const auto first = order_in(ask(ann, "order", order_of("click-01")));
  cluster.run_for(4s);
  order_in(ask(ann, "order", order_of("click-02")));
  REQUIRE(open(R"("hold_ms": 1000, "keep_expired_ms": 30000)", 5));
  order_in(ask(ann, "order", order_of("click-03", 3)));
  cluster.run_for(2s);
  CHECK(books() == std::vector{3, 2, 0});
  cluster.run_for(5s);
  CHECK(books() == std::vector{4, 1, 0});
  CHECK(code_of(pay(ann, first)) == "expired");
  CHECK(order_in(ask(ann, "order", order_of("click-01"))).state() == Order::EXPIRED);
  cluster.run_for(4s);
  CHECK(books() == std::vector{5, 0, 0});
  CHECK(orders(ann).orders_size() == 3);
  cluster.run_for(50s);
  CHECK(orders(ann).orders_size() == 0);
  CHECK(events.empty());
}

TEST_CASE_FIXTURE(open_shop, "shop: more holds expire at once than one call reads") {
  REQUIRE(open(R"("hold_ms": 3000)", 300));
  const auto ann = sign_up("ann");
  auto placed = std::vector<troupe::result<Response>>{};
  for (auto i = 0; i < 300; ++i)
    placed.push_back(send(ann, "order", order_of("click-" + std::to_string(100 + i))));
  for (auto& each : placed)
    REQUIRE(cluster.wait(std::move(each))->status() == 200);
  CHECK(orders(ann).orders_size() == 300);
  cluster.kill(2); // No timer runs without a majority.
  cluster.kill(3);
  cluster.run_for(4s);
  cluster.start(2);
  cluster.run_for(15s);
  CHECK(books() == std::vector{300, 0, 0});
}

TEST_CASE_FIXTURE(open_shop, "shop: a customer sees and pays only their own orders") {
  const auto ann = sign_up("ann");
  const auto bob = sign_up("bob");
  const auto order = order_in(ask(ann, "order", order_of("click-01")));
  const auto anns_id = order.id().substr(5, 16);
  CHECK(orders(bob).orders_size() == 0);
  CHECK(code_of(pay(bob, order)) == "no_order");
  CHECK(code_of(pay("", order)) == "logged_out");
  const auto claim = R"({"id": ")" + order.id() + R"(", "customer": ")" + anns_id + "\"}";
  CHECK(code_of(ask(bob, "pay", claim)) == "no_order");
  const auto as_ann = R"(, "customer": {"name": "ann", "id": ")" + anns_id + "\"}";
  const auto own = order_in(ask(bob, "order", order_of("click-01", 1, as_ann)));
  CHECK(own.buyer() == "bob");
  CHECK(own.id() != order.id());
}

TEST_CASE_FIXTURE(
  open_shop, "shop: only the password opens an account, and a logout ends it") {
  const auto ann = sign_up("ann");
  CHECK(user(ann) == "ann");
  CHECK(code_of(ask("", "signup", login_of("ann", "password2"))) == "name_taken");
  CHECK(code_of(ask("", "login", login_of("ann", "password2"))) == "wrong_password");
  CHECK(code_of(ask("", "login", login_of("bob", "password1"))) == "wrong_password");
  const auto again = sign_up("ann");
  CHECK(again != ann);
  CHECK(field_of(ask(ann, "logout", "{}"), "Set-Cookie").ends_with("Max-Age=0"));
  CHECK(user(ann).empty());
  CHECK(user(again) == "ann");
}

TEST_CASE_FIXTURE(open_shop, "shop: orders are taken only while the sale is open") {
  const auto ann = sign_up("ann");
  const auto now = from_json<shop::Visitor>(ask("", "me").body()).now_ms();
  REQUIRE(open(
    R"("hold_ms": 10000, "opens_ms": )" + std::to_string(now + 2'000)
      + R"(, "closes_ms": )" + std::to_string(now + 4'000),
    9, "kettle")); // The lamp stays, with the new times.
  CHECK(code_of(ask(ann, "order", order_of("click-01"))) == "not_open");
  cluster.run_for(2s);
  const auto order = order_in(ask(ann, "order", order_of("click-01")));
  cluster.run_for(2s);
  CHECK(code_of(ask(ann, "order", order_of("click-02"))) == "closed");
  CHECK(code_of(pay(ann, order)) == "ok");
}

TEST_CASE_FIXTURE(open_shop, "shop: wrong requests are refused, and change nothing") {
  const auto ann = sign_up("ann");
  for (const auto& body :
       {order_of("short"), order_of("with/a/slash"), order_of("click-01", 0),
        order_of("click-01", 11), order_of("click-01", -1), std::string{"[1"}})
    CHECK(ask(ann, "order", body).status() == 400);
  for (const auto& body :
       {login_of("", "password1"), login_of("a\\nb", "password1"),
        login_of("ann ", "password1"), login_of("bob", "short"),
        login_of("bob", std::string(73, 'x')), login_of("bob", "pass\\u0000word")})
    CHECK(ask("", "signup", body).status() == 400);
  const auto* other = R"({"item": "desk", "key": "click-01", "quantity": 1})";
  CHECK(code_of(ask(ann, "order", other)) == "no_item");
  CHECK(code_of(ask(ann, "pay", "{}")) == "no_order");
  CHECK(code_of(ask(ann, "order")) == "no_path");
  CHECK_FALSE(open(R"("hold_ms": 0)", 5));
  CHECK_FALSE(open(R"("hold_ms": 1000)", 5, "Lamp.1"));
  CHECK(books() == std::vector{5, 0, 0});
}

TEST_CASE("shop: a node that dies during a purchase causes no second order") {
  for (auto round = 0; round < 6; ++round) {
    CAPTURE(round);
    auto x = open_shop{static_cast<std::uint64_t>(round + 1)};
    const auto ann = x.sign_up("ann");
    const auto victim = round % 3 + 1;
    static_cast<void>(x.send(ann, "order", open_shop::order_of("click-01")));
    x.cluster.run_for(std::chrono::milliseconds{1 + 2 * round});
    x.cluster.kill(victim);
    x.node = victim % 3 + 1;
    const auto order = order_in(x.ask(ann, "order", open_shop::order_of("click-01")));
    CHECK(order_in(x.pay(ann, order)).state() == Order::PAID);
    CHECK(x.orders(ann).orders_size() == 1);
    CHECK(x.books() == std::vector{4, 0, 1});
  }
}
