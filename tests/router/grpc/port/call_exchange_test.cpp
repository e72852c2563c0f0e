#include "router/grpc/port/call_exchange.hpp"
#include "router/http/gzip.hpp"
#include "tests/router/grpc/port/noted_backend.hpp"

#include <chrono>
#include <string>

#include <doctest/doctest.h>

namespace troupe::router::test {
using namespace troupe::router::grpc;

namespace {

using namespace std::chrono_literals;

struct noted_client final : http_client {
  void send(const response_part& x) override {
    if (x.head != nullptr)
      head = std::to_string(x.head->status) + "\r\n" + std::string{x.head->fields};
    data += x.data;
    trailers += x.trailers;
  }
  [[nodiscard]] std::size_t unsent_bytes() const override { return data.size(); }
  [[nodiscard]] bool has_whole_request() const override { return is_whole; }
  void skip_body() override {}
  void resume() override {}
  void upgrade() override {}
  void finish() override { is_finished = true; }
  void abort() override {}
  [[nodiscard]] std::string_view address() const override { return {}; }
  [[nodiscard]] bool is_encrypted() const override { return false; }

  std::string head;
  std::string data;
  std::string trailers;
  bool is_finished = false;
  bool is_whole = true;
};

std::string framed(std::string_view payload, std::uint8_t flags = 0) {
  auto result = std::string{};
  append_grpc_message(payload, result, flags);
  return result;
}

struct one_call {
  /// Returns the code of a refusal, or `ok` if the call goes on.
  grpc_code send(
    const std::string& body, const std::string& fields = "",
    const std::string& type = "grpc", const std::string& path = "/a.B/C") {
    const auto text = "POST " + path
                      + " HTTP/1.1\r\nHost: a\r\nContent-Type: application/" + type
                      + "\r\n" + fields + "\r\n";
    auto head = request_head{};
    REQUIRE(parse_request(text, {}, head).is == head_result::state::complete);
    exchange.reset();
    client.is_finished = false;
    exchange = rpc_exchange::begin(head, rpc_dialect_of(head).value(), {}, client, node);
    if (!client.is_finished)
      exchange->receive(body, client.is_whole);
    if (client.is_whole && !node.tasks.empty() && node.tasks.back().lacks_request) {
      const auto query = node.tasks.back();
      node.tasks.pop_back();
      query.tell({.needs_request = true});
    }
    return client.is_finished ? node.codes.back() : grpc_code::ok;
  }

  noted_backend node;
  noted_client client;
  std::unique_ptr<http_exchange> exchange;
};

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: the fields of a request become those of its call") {
  send(
    "",
    "TRI-Service-Group: g\r\nTRI-Service-Version: 2\r\nTRI-Service-Timeout: 250\r\n"
    "Lane: a\r\nlane: b\r\nCookie: c=d\r\nCaller: root\r\nIdempotency-Key: k\r\n"
    "traceparent: 00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01\r\n",
    "json; charset=utf-8");
  const auto& what = node.tasks.at(0).what;
  CHECK(what.service() == "g/a.B:2");
  CHECK(what.deadline == duration{250ms});
  CHECK(what.attachments == attachments{{"lane", "a,b"}});
  CHECK(what.key == "k");
  CHECK(what.metadata.starts_with(
    "lane: a\r\nlane: b\r\ncookie: c=d\r\nidempotency-key: k\r\n"));
  CHECK(to_string(what.trace).starts_with("4bf92f35"));
  CHECK(node.tasks.at(0).content == "{}");
}

TEST_CASE_FIXTURE(one_call, "rpc_exchange: a wrong request starts no task") {
  const auto good = framed("x");
  CHECK(send("") == grpc_code::internal);
  CHECK(send(good.substr(0, 5)) == grpc_code::internal);
  CHECK(send(framed(to_gzip("x"), 1)) == grpc_code::internal);
  CHECK(send(good + good) == grpc_code::unimplemented);
  CHECK(send(good, "grpc-encoding: br\r\n") == grpc_code::unimplemented);
  CHECK(send(good, "grpc-timeout: 5\r\n") == grpc_code::invalid_argument);
  CHECK(send(good, "", "grpc", "/a.B/troupe.timer") == grpc_code::unimplemented);
  CHECK(send("{}", "", "json", "/a.B/troupe.keys") == grpc_code::unimplemented);
  CHECK(send(good, "", "grpc", "/\xfc/C") == grpc_code::unimplemented);
  CHECK(
    send("", "Content-Length: 1000001\r\n", "proto") == grpc_code::resource_exhausted);
  CHECK(node.tasks.empty());
  CHECK(client.trailers.empty()); // A failure without messages has only a head.
}

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: too much gzip is refused until time has passed") {
  const auto bomb = framed(to_gzip(std::string(1'000'001, 'x')), 1);
  const auto fields = std::string{"grpc-encoding: gzip\r\n"};
  for (auto i = 0; i <= 40; ++i)
    REQUIRE(send(bomb, fields) == grpc_code::resource_exhausted);
  CHECK(send(bomb, fields) == grpc_code::unavailable);
  CHECK(send(framed("x")) == grpc_code::ok);
  node.clock += 10ms;
  CHECK(send(framed(to_gzip("x"), 1), fields) == grpc_code::ok);
}

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: a stream gets credit when its client has read") {
  send(framed(""));
  node.tasks.at(0).tell({std::string(200'000, 'x')});
  CHECK(node.consumed == 0);
  client.data.clear();
  exchange->output_moved();
  CHECK(node.consumed == 1);
  exchange.reset();
  CHECK(node.cancelled == std::vector{node.tasks.at(0).ticket});
}

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: no attachment has a key of troupe, or is not UTF-8") {
  send(framed(""), "a: \xfc\r\nb: troupe-cluster-key:1\r\nc-bin: AA, AQ==,A,AA=\r\n");
  const auto& what = node.tasks.at(0).what;
  CHECK(what.attachments_error == ec::invalid_argument);
  CHECK(what.attachments.size() == 1);
  CHECK(what.metadata == "a: %FC\r\nc-bin: AA\r\nc-bin: AQ==\r\n");
}

TEST_CASE_FIXTURE(one_call, "rpc_exchange: a stream of requests waits for its window") {
  client.is_whole = false;
  send("a");
  CHECK_FALSE(exchange->wants_body());
  node.tasks.at(0).tell({.uploaded = 0});
  CHECK(node.uploads.at(0).bytes == "a");
  CHECK(exchange->wants_body());
  exchange->receive(std::string(upload_window_bytes, 'b'), false);
  CHECK_FALSE(exchange->wants_body());
  node.tasks.at(0).tell({.uploaded = 2});
  CHECK(exchange->wants_body());
  exchange->receive({}, true);
  CHECK(node.uploads.at(2).is_last);
}

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: the head of a server leaves at once, and once") {
  send(framed(""));
  node.tasks.at(0).tell({.head = "h: 1\r\n"});
  CHECK(client.head.ends_with("\r\nh: 1\r\n"));
  node.tasks.at(0).tell({"", grpc::ending{.head = "h: 1\r\n"}});
  CHECK(client.trailers == "grpc-status: 0\r\n");
}

TEST_CASE_FIXTURE(one_call, "rpc_exchange: reflection takes one request at a time") {
  send(
    framed("1") + framed("2"), "", "grpc",
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo");
  CHECK_FALSE(exchange->wants_body());
  node.tasks.at(0).tell({std::string(100'000, 'x')});
  CHECK(node.tasks.size() == 1);
  client.data.clear();
  exchange->output_moved();
  CHECK(node.tasks.at(1).content == "2");
  node.tasks.at(1).tell({""});
  CHECK(client.trailers == "grpc-status: 0\r\n");
}

TEST_CASE_FIXTURE(
  one_call, "rpc_exchange: Connect gets the details and trailers of a server") {
  send("", "", "proto");
  // The details have the type x/a.D and the value 1.
  node.tasks.at(0).tell(
    {.ending = grpc::ending{
       {grpc_code::aborted, "a\"b"},
       "h: 1\r\n",
       "t: 2\r\ngrpc-status-details-bin: GgoKBXgvYS5EEgEx\r\n"}});
  CHECK(client.head.starts_with("409\r\nh: 1\r\n"));
  CHECK(client.head.ends_with("\r\ntrailer-t: 2\r\n"));
  CHECK(
    client.data
    == R"({"code":"aborted","status":10,"message":"a\"b","details":[{"type":"a.D","value":"MQ"}]})");
}

} // namespace
} // namespace troupe::router::test
