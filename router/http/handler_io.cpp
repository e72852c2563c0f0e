#include "router/http/handler_io.hpp"

#include "actors/base/sure_reply.hpp"
#include "actors/base/text.hpp"
#include "actors/engine/asio_loop.hpp"
#include "router/http/response.hpp"

#include <algorithm>

namespace troupe::router {

http_request request_of(const request_head& head) {
  const auto path = head.path();
  auto result
    = http_request{std::string{head.method}, std::string{path}, {}, {}, {}, false};
  result.query = head.target.substr(std::min(path.size() + 1, head.target.size()));
  result.fields.reserve(head.fields.size());
  for (const auto& x : head.fields)
    result.fields.emplace_back(x.name, x.value);
  return result;
}

std::string http_request::field(std::string_view lower_case) const {
  const auto found = std::ranges::find_if(
    fields, [&](const auto& x) { return equals_ignoring_case(x.first, lower_case); });
  return found == fields.end() ? "" : found->second;
}

std::size_t send_response(
  http_client& client, const http_response& x, bool is_head, std::string_view fields) {
  const auto body = is_head ? std::string_view{} : x.body;
  constexpr auto usual_head_bytes = std::size_t{128};
  auto head = std::string{};
  head.reserve(usual_head_bytes);
  append_field("Content-Type", x.content_type, head);
  append_field("Content-Length", x.body.size(), head);
  head += fields;
  for (const auto& [name, value] : x.fields)
    append_field(name, value, head);
  client.send_head({x.status, head}, body);
  return body.size();
}

namespace {

class handler_exchange final : public http_exchange {
public:
  handler_exchange(
    const request_head& head, http_client& client, actors::event_loop& loop,
    std::size_t body_bytes_max, http_handler handler)
      : client_{client}, loop_{loop}, body_bytes_max_{body_bytes_max}, handler_{std::move(
                                                                         handler)},
        request_{request_of(head)}, is_head_{head.method == "HEAD"} {}

  [[nodiscard]] bool wants_body() const override { return !request_.is_too_large; }
  void output_moved() override {}

  void receive(std::string_view payload, bool last) override {
    if (request_.is_too_large)
      return;
    request_.body += payload;
    client_.holds(request_.body.capacity());
    if (request_.body.size() > body_bytes_max_)
      refuse();
    else if (last)
      answer(std::move(request_));
  }

  void refuse() {
    client_.skip_body();
    request_.body.clear();
    request_.is_too_large = true;
    answer(http_request{request_});
  }

  void respond(const http_response& x) {
    send_response(client_, x, is_head_, "Cache-Control: no-store\r\n");
    client_.finish();
  }

private:
  // The response can end this object, so the handler is no part of it any more.
  void answer(http_request&& x) {
    const auto handler = std::move(handler_);
    handler(std::move(x), make_responder());
  }

  // The handler may answer after the exchange has ended, because its client is gone.
  http_responder make_responder() {
    const auto send = [self = std::weak_ptr{self_}, &loop = loop_](http_response x) {
      auto respond = [self, response = std::move(x)] {
        if (const auto exchange = self.lock())
          (*exchange)->respond(response);
      };
      if (actors::event_loop::current() == &loop)
        respond();
      else
        loop.post(std::move(respond));
    };
    return sure_reply(
      send, [self = std::weak_ptr{self_}, &loop = loop_](const auto& reply) {
        if (!self.expired())
          loop.post([reply] {
            reply(
              {502, "text/plain; charset=utf-8", std::string{reply_is_lost} + '\n', {}});
          });
      });
  }

  http_client& client_;
  actors::event_loop& loop_;
  std::size_t body_bytes_max_;
  http_handler handler_;
  http_request request_;
  bool is_head_;
  std::shared_ptr<handler_exchange*> self_ = std::make_shared<handler_exchange*>(this);
};

/// The response is sent already.
class answered_exchange final : public http_exchange {
public:
  [[nodiscard]] bool wants_body() const override { return false; }
  void output_moved() override {}
  void receive(std::string_view, bool) override {}
};

} // namespace

std::unique_ptr<http_exchange> collect_request(
  const request_head& head, http_client& client, actors::event_loop& loop,
  std::size_t body_bytes_max, http_handler handler) {
  auto result = std::make_unique<handler_exchange>(
    head, client, loop, body_bytes_max, std::move(handler));
  if (head.body_bytes > body_bytes_max)
    result->refuse();
  return result;
}

std::unique_ptr<http_exchange> answer_at_once(
  const request_head& head, http_client& client, const http_response& x,
  std::string_view fields) {
  if (head.body != body_kind::none)
    client.skip_body();
  send_response(client, x, head.method == "HEAD", fields);
  client.finish();
  return std::make_unique<answered_exchange>();
}

std::unique_ptr<http_exchange>
http_handler_service::begin(const request_head& head, http_client& client) {
  return collect_request(head, client, loop_, body_bytes_max_, handler_);
}

} // namespace troupe::router
