#include "router/front/proxy/whole_request.pb.h"
#include "router/front/proxy/whole_request_wire.hpp"
#include "tests/support/source_path.hpp"

#include <fstream>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router {
using namespace troupe::router::front;

namespace {

http_fields
pairs_of(const google::protobuf::RepeatedPtrField<whole_request::Field>& all) {
  auto result = http_fields{};
  for (const auto& x : all)
    result.emplace_back(x.name(), x.value());
  return result;
}

expected<http_response> response_with(unsigned status, const http_fields& fields) {
  auto x = whole_request::Response{};
  x.set_status(status);
  x.set_body("text");
  for (const auto& [name, value] : fields) {
    auto& field = *x.add_fields();
    field.set_name(name);
    field.set_value(value);
  }
  return whole_response_from_wire(x.SerializeAsString());
}

/// Without comments and blanks.
std::string messages_in(const std::string& path) {
  auto file = std::ifstream{test::source_path(path)};
  auto result = std::string{};
  for (auto line = std::string{}; std::getline(file, line);)
    result += line.substr(0, line.find("//"));
  std::erase(result, ' ');
  return result.substr(result.find("message"));
}

TEST_CASE("whole_request: the front has the messages that apps import") {
  CHECK(
    messages_in("router/front/proxy/whole_request.proto")
    == messages_in("apps/kit/include/troupe/http.proto"));
}

TEST_CASE("whole_request: a method gets fields and cookies, but no key of the cluster") {
  const auto sent = http_request{
    "HEAD",
    "/a\xff",
    "b=%20",
    {{"X-Any", "\xfe"},
     {"Cookie", "a=1;  b=c=d; ; =x; e"},
     {"cookie", "troupe-key=k; f="}},
    "body"};
  auto got = whole_request::Request{};
  REQUIRE(got.ParseFromString(whole_request_to_wire(sent, true)));
  CHECK(got.method() == "GET");
  CHECK(got.path() == "/a\xff");
  CHECK(got.query() == "b=%20");
  CHECK(got.body() == "body");
  CHECK(got.encrypted());
  CHECK(pairs_of(got.fields()) == http_fields{{"x-any", "\xfe"}});
  CHECK(pairs_of(got.cookies()) == http_fields{{"a", "1"}, {"b", "c=d"}, {"f", ""}});
}

TEST_CASE("whole_request: a client cannot choose the host that a method sees") {
  auto fields = http_fields{
    {"Host", "other"},
    {"X-Forwarded-Host", "other"},
    {"X_Forwarded-Host", "other"},
    {"X-Original-URL", "/"},
    {"A", "1"}};
  auto of_proxy = fields;
  correct_origin(fields, "shop", false);
  CHECK(fields == http_fields{{"A", "1"}, {"host", "shop"}});
  correct_origin(of_proxy, "shop", true);
  CHECK(
    of_proxy == http_fields{{"X-Forwarded-Host", "other"}, {"A", "1"}, {"host", "shop"}});
}

TEST_CASE("whole_request: a method sets any field except those of the connection") {
  const auto x = response_with(
    303, {{"Set-Cookie", "a=1"},
          {"Content-Length", "1"},
          {"transfer-encoding", "chunked"},
          {"Content-Type", "text/html"},
          {"Set-Cookie", "b=2"}});
  REQUIRE(x);
  CHECK(x->status == 303);
  CHECK(x->content_type == "text/html");
  CHECK(x->fields == http_fields{{"Set-Cookie", "a=1"}, {"Set-Cookie", "b=2"}});
  CHECK(x->body == "text");
  CHECK(response_with(204, {})->body.empty());
}

TEST_CASE("whole_request: a response that HTTP cannot carry is an error") {
  CHECK_FALSE(response_with(0, {}));
  CHECK_FALSE(response_with(101, {}));
  CHECK_FALSE(response_with(600, {}));
  CHECK_FALSE(response_with(200, {{"Location", "/\r\nSet-Cookie: a=1"}}));
  CHECK_FALSE(response_with(200, {{"A b", "1"}}));
  CHECK_FALSE(response_with(200, {{"A", std::string(33'000, 'x')}}));
  CHECK_FALSE(whole_response_from_wire("\xff"));
}

} // namespace
} // namespace troupe::router
