// The HTTP API of the shop. It finds out who asks, and calls the other services for that customer.
// Each request can be repeated, on any node.
#include "shop.troupe.h"
#include "shop_services.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/util/json_util.h>
#include <troupe/json.hpp>
#include <troupe/sessions.hpp>

namespace shop {

namespace {

using namespace std::chrono_literals;
using troupe::result;
using troupe::http::Request;
using troupe::http::Response;

constexpr auto session_cookie = "session";
constexpr auto orders_of_item_max = 1'000;

// -- HTTP

void add_field(Response& to, const std::string& name, const std::string& value) {
  auto& field = *to.add_fields();
  field.set_name(name);
  field.set_value(value);
}

Response json_of(const google::protobuf::Message& x, unsigned status = 200) {
  auto options = google::protobuf::util::JsonPrintOptions{};
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  auto response = Response{};
  const auto made
    = google::protobuf::util::MessageToJsonString(x, response.mutable_body(), options);
  response.set_status(made.ok() ? status : 500);
  response.set_content_type("application/json");
  return response;
}

template <class Message>
result<Message> body_of(const Request& x) {
  auto message = Message{};
  if (!troupe::parse_json(x.body(), message).empty())
    return wrong("the body is not the JSON that this request needs");
  return message;
}

Response refusal_of(const troupe::failure& x) {
  static const auto statuses = std::map<std::string, unsigned>{
    {"invalid_argument", 400}, {"logged_out", 401}, {"wrong_password", 401},
    {"no_item", 404},          {"no_order", 404},   {"no_path", 404},
    {"no_sale", 404},          {"closed", 409},     {"expired", 409},
    {"key_reused", 409},       {"name_taken", 409}, {"not_open", 409},
    {"sold_out", 409},         {"internal", 500}};
  const auto found = statuses.find(x.code);
  const auto status = found != statuses.end() ? found->second : 503;
  auto refusal = Refusal{};
  refusal.set_code(x.code);
  // The sentences of troupe name nodes and shards, which are not for visitors.
  refusal.set_why(status < 500 ? x.why : "the shop cannot answer now; try again");
  return json_of(refusal, status);
}

std::string session_id_of(const Request& x) {
  for (const auto& cookie : x.cookies())
    if (cookie.name() == session_cookie)
      return cookie.value();
  return {};
}

/// An empty id deletes the cookie.
void set_session_id(Response& to, const std::string& id, const Request& asked) {
  add_field(
    to, "Set-Cookie",
    std::string{session_cookie} + "=" + id + "; Path=/; HttpOnly; SameSite=Lax"
      + (id.empty() ? "; Max-Age=0" : "") + (asked.encrypted() ? "; Secure" : ""));
}

// -- The API

class web final : public Web {
  result<Response> Serve(const Request& x) override {
    auto answer = co_await troupe::outcome_of(route(x));
    if (!answer && answer.why().code == troupe::code::internal)
      log().error("a request has failed", "why", answer.why().why);
    auto response = answer ? std::move(*answer) : refusal_of(answer.why());
    // Only the sale is the same for all visitors.
    if (!answer || x.path() != "/api/sale")
      add_field(response, "Cache-Control", "no-store");
    add_field(response, "Shop-Version", version());
    add_field(response, "Shop-Node", node());
    co_return response;
  }

  result<Response> route(const Request& x) {
    const auto line = x.method() + " " + x.path();
    if (line == "GET /api/sale")
      return show_sale();
    if (line == "GET /api/door") // Its route is behind the waiting room.
      return json_of(Nothing{});
    if (line == "GET /api/me")
      return show_visitor(x);
    if (line == "POST /api/signup" || line == "POST /api/login")
      return log_in(x);
    if (line == "POST /api/logout")
      return log_out(x);
    if (line == "POST /api/order")
      return place(x);
    if (line == "POST /api/pay")
      return pay(x);
    if (line == "GET /api/orders")
      return list_orders(x);
    return troupe::fail("no_path", "the shop has no such path, or not with this method");
  }

  result<Response> show_sale() {
    auto asked = office_.Show(Nothing{}, patiently);
    const auto sale = co_await asked;
    co_return json_of(sale);
  }

  result<Response> show_visitor(const Request& x) {
    const auto who = co_await find_customer(x);
    co_return visitor_named(who ? who->name() : "");
  }

  result<Response> log_in(const Request& x) {
    const auto login = co_await body_of<Login>(x);
    auto asked = x.path() == "/api/signup" ? accounts_.SignUp(login, patiently)
                                           : accounts_.LogIn(login, patiently);
    const auto who = co_await asked;
    // A login always gets a new id: somebody else may know the one that the browser has.
    auto ended = sessions_.end(session_id_of(x));
    co_await ended;
    auto begun = sessions_.begin({{"user", who.name()}, {"customer", who.id()}});
    const auto id = co_await begun;
    auto response = visitor_named(who.name());
    set_session_id(response, id, x);
    co_return response;
  }

  result<Response> log_out(const Request& x) {
    auto ended = sessions_.end(session_id_of(x));
    co_await ended;
    auto response = visitor_named("");
    set_session_id(response, "", x);
    co_return response;
  }

  result<Response> place(const Request& x) {
    const auto who = co_await customer(x);
    auto wanted = co_await body_of<NewOrder>(x);
    if (!is_item_id(wanted.item()))
      co_return troupe::fail("no_item", "the shop has no such item");
    *wanted.mutable_customer() = who; // Whatever the body says.
    const auto order = co_await items_.Place(wanted, patiently);
    co_return json_of(order);
  }

  // A real shop would ask its payment provider here, with the order's id as the key for repeats.
  result<Response> pay(const Request& x) {
    const auto who = co_await customer(x);
    auto wanted = co_await body_of<OrderId>(x);
    wanted.set_item(wanted.id().substr(0, wanted.id().find('.')));
    wanted.set_customer(who.id());
    if (!is_item_id(wanted.item()))
      co_return troupe::fail("no_order", "you have no such order");
    const auto order = co_await items_.Pay(wanted, patiently);
    co_return json_of(order);
  }

  result<Response> list_orders(const Request& x) {
    const auto who = co_await customer(x);
    const auto row = co_await sales_.get(sale_key);
    auto asked = std::vector<result<OrderPage>>{};
    if (row)
      for (const auto& each : row->value.items())
        asked.push_back(orders_of(each.id(), who.id()));
    auto all = OrderPage{};
    for (auto& each : asked) {
      const auto page = co_await each;
      all.MergeFrom(page);
    }
    auto& orders = *all.mutable_orders();
    std::stable_sort(orders.begin(), orders.end(), [](const Order& a, const Order& b) {
      return a.placed_ms() > b.placed_ms();
    });
    co_return json_of(all);
  }

  result<OrderPage> orders_of(std::string item, std::string customer_id) {
    auto query = OrderQuery{};
    query.set_item(std::move(item));
    query.set_customer(std::move(customer_id));
    auto all = OrderPage{};
    do {
      const auto page = co_await items_.Orders(query, patiently);
      all.mutable_orders()->MergeFrom(page.orders());
      query.set_cursor(page.next());
    } while (!query.cursor().empty() && all.orders_size() < orders_of_item_max);
    co_return all;
  }

  result<std::optional<Customer>> find_customer(const Request& x) {
    auto asked = sessions_.find(session_id_of(x));
    auto session = co_await asked;
    auto who = std::optional<Customer>{};
    if (session && !(*session)["customer"].empty()) {
      who.emplace().set_id((*session)["customer"]);
      who->set_name((*session)["user"]);
    }
    co_return who;
  }

  result<Customer> customer(const Request& x) {
    const auto who = co_await find_customer(x);
    if (!who)
      co_return troupe::fail("logged_out", "log in first");
    co_return *who;
  }

  [[nodiscard]] Response visitor_named(const std::string& name) const {
    auto visitor = Visitor{};
    visitor.set_name(name);
    visitor.set_now_ms(ms_of(now()));
    visitor.set_version(version());
    return json_of(visitor);
  }

  troupe::sessions sessions_{*this, 30min};
  troupe::table<Sale> sales_{*this, sale_table};
  Accounts::client accounts_{*this};
  Item::client items_{*this};
  Office::client office_{*this};
};

} // namespace

void serve_web(troupe::app& to) { to.serve<web>(); }

} // namespace shop
