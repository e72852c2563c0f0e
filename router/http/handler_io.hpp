/// Lets a function answer HTTP requests that are small enough to hold in memory.
#pragma once

#include "router/http/exchange.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::actors {
class event_loop;
} // namespace troupe::actors

namespace troupe::router {

using http_fields = std::vector<std::pair<std::string, std::string>>;

struct http_request {
  std::string method;
  std::string path;
  std::string query; ///< Without the question mark.
  http_fields fields;
  std::string body;
  /// The body was not read. The connection ends after the response.
  bool is_too_large = false;

  /// Returns the value of the first such field, or an empty text.
  [[nodiscard]] std::string field(std::string_view lower_case) const;
};

/// Copies the head. The body stays empty.
[[nodiscard]] http_request request_of(const request_head& head);

struct http_response {
  unsigned status = 200;
  std::string content_type = "text/plain";
  std::string body;
  http_fields fields; ///< Further ones.
};

/// Sends `x`, without its body if the request was HEAD. `fields` are whole lines. Does not finish
/// the exchange. Returns the bytes of the body.
std::size_t send_response(
  http_client& client, const http_response& x, bool is_head, std::string_view fields);

/// Sends the response. Call it once, on any thread. Does nothing if the client is gone.
using http_responder = std::function<void(http_response)>;

/// Answers a request, at once or later. Called on the loop of the port; must not block. The
/// response to HEAD is that to GET: its body is not sent.
using http_handler = std::function<void(http_request, http_responder)>;

/// Lets `handler` answer when the body of a request has arrived. The handler must refuse
/// requests with a larger body (`is_too_large`).
/// @pre `loop` is that of the port.
[[nodiscard]] std::unique_ptr<http_exchange> collect_request(
  const request_head& head, http_client& client, actors::event_loop& loop,
  std::size_t body_bytes_max, http_handler handler);

/// Answers at once, without the body of the request. `fields` are whole lines.
[[nodiscard]] std::unique_ptr<http_exchange> answer_at_once(
  const request_head& head, http_client& client, const http_response& x,
  std::string_view fields = "Cache-Control: no-store\r\n");

class http_handler_service final : public http_service {
public:
  /// The handler must refuse requests with a larger body (`is_too_large`).
  /// @pre `loop` is that of the port, and outlives the service.
  http_handler_service(
    actors::event_loop& loop, std::size_t body_bytes_max, http_handler handler)
      : loop_{loop}, body_bytes_max_{body_bytes_max}, handler_{std::move(handler)} {}

  [[nodiscard]] std::unique_ptr<http_exchange>
  begin(const request_head& head, http_client& client) override;

private:
  actors::event_loop& loop_;
  std::size_t body_bytes_max_;
  http_handler handler_;
};

} // namespace troupe::router
