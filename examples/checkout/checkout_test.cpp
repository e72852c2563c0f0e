#include "checkout.troupe.h"

#include <chrono>
#include <cstdlib>
#include <map>
#include <set>
#include <stdexcept>
#include <string>

#include <troupe/test.hpp>

using namespace checkout;
using namespace std::chrono_literals;

// These are in main.cpp.
troupe::app app_without_payments();
std::string signature_of(const std::string& body, const std::string& secret);

namespace {

struct bank {
  std::set<std::string> keys;
  std::map<std::string, int> cents; // By order.
};

// A charge takes 20 s, and its first answer is lost.
class fake_payments final : public Payments {
public:
  explicit fake_payments(bank* of) : bank_{*of} {}

private:
  troupe::result<Receipt> Charge(const Bill& x) override {
    co_await sleep(20s);
    if (x.card() == "declined")
      co_return troupe::fail("declined", "the card is declined");
    if (bank_.keys.insert(troupe::message_id_of(*this)).second) {
      bank_.cents[x.order()] += x.cents();
      throw std::runtime_error{"the connection is lost"};
    }
    co_return Receipt{};
  }

  troupe::result<google::protobuf::Empty> Refund(const Bill& x) override {
    bank_.cents.erase(x.order());
    return google::protobuf::Empty{};
  }

  bank& bank_;
};

struct shop {
  shop() {
    setenv("WEBHOOK_SECRET", "secret", 1);
    lamps.set_item("lamp");
    lamps.set_count(10);
    lamps.set_cents(500);
    REQUIRE(cluster.wait(stock.Add(lamps, patient)));
  }

  OrderId buy(const std::string& order, const std::string& card = "good") {
    auto purchase = Purchase{};
    purchase.set_order(order);
    purchase.set_item("lamp");
    purchase.set_card(card);
    REQUIRE(cluster.wait(orders.Checkout(purchase, patient)));
    auto id = OrderId{};
    id.set_order(order);
    return id;
  }

  unsigned approve(const OrderId& id, const std::string& secret = "secret") {
    auto request = troupe::http::Request{};
    request.set_method("POST");
    request.set_body(R"({"order": ")" + id.order() + "\"}");
    auto& signature = *request.add_fields();
    signature.set_name("x-signature");
    signature.set_value(signature_of(request.body(), secret));
    return cluster.wait(webhook.Receive(request, patient))->status();
  }

  std::string end_of(const OrderId& id) {
    const auto got = cluster.wait(orders.Result(id, patient));
    return got ? "paid" : got.why().code;
  }

  Shelf shelf() { return *cluster.wait(stock.Read(lamps, patient)); }

  bank accounts;
  troupe::app app = app_without_payments().serve<fake_payments>(&accounts);
  troupe::test_cluster cluster{app, 3};
  Order::client orders{cluster.node(1)};
  Stock::client stock{cluster.node(1)};
  Webhook::client webhook{cluster.node(1)};
  troupe::call_options patient{.deadline = 5min};
  Supply lamps;
};

} // namespace

TEST_CASE_FIXTURE(shop, "checkout: each order is charged once, although nodes die") {
  for (auto node = 1; node <= 3; ++node) {
    const auto id = buy(std::to_string(node));
    REQUIRE(approve(id) == 204);
    cluster.run_for(10s);
    cluster.kill(node);
    cluster.start(node);
    CHECK(end_of(id) == "paid");
    CHECK(accounts.cents[id.order()] == 500);
  }
  CHECK(shelf().shipped() == 3);
}

TEST_CASE_FIXTURE(shop, "checkout: an order that does not ship is undone") {
  const auto declined = buy("declined", "declined");
  const auto cancelled = buy("cancelled");
  const auto forged = buy("forged");
  CHECK(approve(declined) == 204);
  CHECK(approve(cancelled) == 204);
  CHECK(approve(forged, "guess") == 403);
  cluster.run_for(10s); // The charge is under way.
  REQUIRE(cluster.wait(orders.Cancel(cancelled, patient)));
  cluster.run_for(15min);
  CHECK(end_of(declined) == "declined");
  CHECK(end_of(cancelled) == "flow_cancelled");
  CHECK(end_of(forged) == "timed_out");
  CHECK(accounts.keys.size() == 1);
  CHECK(accounts.cents.empty());
  CHECK(shelf().available() == 10);
}
