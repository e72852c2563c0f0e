/// A client and a server of HTTP/2 with a slow network between them. The server has few streams,
/// and leaves or dies at any moment.
#pragma once

#include "router/grpc/client/nghttp2_client.hpp"
#include "router/http/nghttp2_server.hpp"
#include "tests/support/fuzz.hpp"

#include <array>
#include <chrono>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace troupe::router::test {

using namespace troupe::router::grpc;

/// Replies with the request: once, or three times at the path /stream.
class echo_exchange final : public http_exchange {
public:
  echo_exchange(
    const request_head& head, http_client& client, std::set<std::string>& executed)
      : client_{client}, executed_{executed}, streams_{head.target == "/stream"} {}

  [[nodiscard]] bool wants_body() const override { return true; }
  void output_moved() override {}
  void receive(std::string_view payload, bool last) override {
    body_ += payload;
    if (!last)
      return;
    executed_.insert(body_);
    const auto head = response_start{200, "content-type: application/grpc\r\n"};
    client_.send(
      {&head, streams_ ? body_ + body_ + body_ : body_, true, "grpc-status: 0\r\n"});
    client_.finish();
  }

private:
  http_client& client_;
  std::set<std::string>& executed_;
  bool streams_;
  std::string body_;
};

struct connection_world final : http_service {
  struct made_call {
    std::shared_ptr<grpc::call> call;
    std::vector<std::string> messages{};
    int endings = 0;
  };

  connection_world(random_source& source, bool damages)
      : random{source}, has_damage{damages} {}

  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(const request_head& head, http_client& to) override {
    return std::make_unique<echo_exchange>(head, to, executed);
  }

  void start_call() {
    auto& x = calls.emplace_back(made_call{std::make_shared<grpc::call>()});
    x.call->streams = random.below(3) == 0;
    x.call->path = x.call->streams ? "/stream" : "/unary";
    append_grpc_message(
      std::to_string(calls.size())
        + std::string(random.below(40) == 0 ? 300'000 : 0, 'x'),
      x.call->body);
    x.call->changed = [&x](const grpc::call& y) { x.endings += y.is_open() ? 0 : 1; };
    client->start(x.call, now);
  }

  void carry(std::size_t bytes_max) {
    constexpr auto bits = std::to_array<std::string_view>({"\1", "\xff\xff"});
    client->take_output(requests.size() + 1 + bytes_max, requests);
    server->receive(std::string_view{requests}.substr(0, bytes_max), now);
    requests.erase(0, bytes_max);
    server->take_output(replies.size() + 1 + bytes_max, replies);
    const auto part = replies.substr(0, bytes_max);
    client->receive(
      has_damage && random.below(8) == 0 ? damaged(part, bits, random) : part);
    replies.erase(0, bytes_max);
  }

  void read_all() {
    for (auto& x : calls)
      while (auto message = x.call->next())
        x.messages.push_back(std::move(*message));
  }

  void run(bool server_dies) {
    for (auto steps = random.below(60); steps > 0; --steps) {
      while (random.below(2) == 0 && client->takes_calls())
        start_call();
      if (random.below(40) == 0)
        server->leave(now);
      if (random.below(10) == 0 && !calls.empty())
        calls[random.below(calls.size())].call->cancel();
      if (random.below(4) == 0)
        read_all();
      server->tick(now += std::chrono::milliseconds{150});
      carry(random.below(100));
    }
    for (auto i = 0; i < 100 && !server_dies; ++i) {
      carry(1'000'000);
      read_all();
    }
    client->lost("the server has died");
    read_all();
  }

  random_source& random;
  bool has_damage;
  time_point now{};
  std::set<std::string> executed;
  std::deque<made_call> calls;
  std::string requests;
  std::string replies;
  http_client_limits limits{.http2 = http2_limits{.streams_max = 3}};
  std::unique_ptr<http2_server> server
    = http2_server::make(*this, limits, {"", false, [] {}});
  std::unique_ptr<grpc_session> client = grpc_session::make("a", 1'000'000, [] {});
};

} // namespace troupe::router::test
