#include "tests/router/front/proxy/fixture.hpp"

#include <mutex>
#include <optional>
#include <utility>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

/// A front with one service, which remembers its last call and answers it with its request.
class calls_fixture : public front_fixture {
public:
  calls_fixture() {
    callbacks.call = [this](front::call x, const http_responder& respond) {
      const auto status = x.request.is_too_large ? 413U : 200U;
      auto body = x.request.body;
      {
        const auto lock = std::lock_guard{mutex_};
        last_ = std::move(x);
      }
      respond({status, "application/json", std::move(body), {{"X-Made", "1"}}});
    };
  }

  front::route& add_service(std::string location) {
    auto route = front::route{};
    route.location = std::move(location);
    route.service = "shop.Cart";
    return rules.routes.emplace_back(std::move(route));
  }

  [[nodiscard]] front::call last() {
    const auto lock = std::lock_guard{mutex_};
    REQUIRE(last_);
    return *last_;
  }

private:
  std::mutex mutex_;
  std::optional<front::call> last_;
};

TEST_CASE_FIXTURE(calls_fixture, "proxy_port: a route can lead to a service") {
  add_service("/cart/").attached_fields = {"authorization", "x-none"};
  rules.routes.back().response_fields = {{"x-rule", "2"}};
  open();
  const auto answer = exchange(
    "POST /cart/Add HTTP/1.1\r\nHost: a\r\nConnection: close\r\nAuthorization: me\r\n"
    "Content-Length: 2\r\ntraceparent: "
    "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n\r\n{}");
  CHECK(answer.starts_with("HTTP/1.1 200 OK\r\n"));
  CHECK(says(answer, "\r\nContent-Type: application/json\r\n"));
  CHECK(says(answer, "X-Made: 1\r\n"));
  CHECK(says(answer, "x-rule: 2\r\n"));
  CHECK(answer.ends_with("\r\n\r\n{}"));
  const auto call = last();
  CHECK(call.service == "shop.Cart");
  CHECK(call.method == "Add");
  CHECK(to_string(call.trace) == "4bf92f3577b34da6a3ce929d0e0e4736");
  CHECK(
    call.attachments
    == std::map<std::string, std::string, std::less<>>{
      {"authorization", "me"}, {"client_address", "127.0.0.1"}});
  CHECK(call.sender == "authorization=me\n");
}

TEST_CASE_FIXTURE(calls_fixture, "proxy_port: a route can name the method") {
  add_service("/add").how = front::route::match::exact;
  rules.routes.back().method = "Add";
  open();
  CHECK(exchange(post("/add", "{}")).ends_with("\r\n\r\n{}"));
  CHECK(last().method == "Add");
  CHECK(last().sender == "client_address=127.0.0.1\n");
}

TEST_CASE_FIXTURE(
  calls_fixture, "proxy_port: the body for a service has a limit, with chunks too") {
  add_service("/cart/").body_max = kib(1);
  open();
  const auto large = std::string(1'025, 'x');
  CHECK(says(exchange(post("/cart/Add", large.substr(1))), " 200 "));
  CHECK(says(exchange(post("/cart/Add", large)), " 413 "));
  CHECK(says(
    exchange(
      "POST /cart/Add HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n401\r\n"
      + large + "\r\n"),
    " 413 "));
}

TEST_CASE_FIXTURE(
  calls_fixture, "proxy_port: a service gets the body limit of another reading") {
  add_service("/cart/").body_max = kib(1);
  auto& other = add_service("/");
  other.method = "Add";
  other.like_nginx = true;
  open();
  const auto large = std::string(1'025, 'x');
  CHECK(says(exchange(post("/other;x/Add", large)), " 200 "));
  CHECK(says(exchange(post("/cart;x/Add", large)), " 413 "));
}

} // namespace
} // namespace troupe::router
