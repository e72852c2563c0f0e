/// Adapts a plain function to the streaming HTTP server, for requests that fit in memory. An
/// *exchange* is the object that handles one request; `http_client` is where it sends the response.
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
  bool is_too_large = false; ///< The body was not read. Closes after the response.

  /// Returns the value of the first header field with this name, or an empty text.
  [[nodiscard]] std::string field(std::string_view lower_case) const;
};

/// Copies the head. The body stays empty.
[[nodiscard]] http_request request_of(const request_head& head);

struct http_response {
  unsigned status = 200;
  std::string content_type = "text/plain";
  std::string body;
  http_fields fields; ///< Headers besides Content-Type and Content-Length.
};

/// Sends `x`, without its body if `is_head`. `fields` are extra header lines, each with CRLF. Call
/// `client.finish()` afterwards. Returns the number of body bytes sent.
std::size_t send_response(
  http_client& client, const http_response& x, bool is_head, std::string_view fields);

/// Sends the response. Call it once, on any thread. Does nothing if the client is gone.
using http_responder = std::function<void(http_response)>;

/// Answers a request, at once or later. Called on the loop of the port; must not block. The
/// response to HEAD is that to GET: its body is not sent.
using http_handler = std::function<void(http_request, http_responder)>;

/// Returns an exchange that buffers the body, and then calls `handler`. The handler must refuse
/// requests whose body exceeds `body_bytes_max` (`is_too_large`).
/// @pre `loop` is the event loop of the HTTP port.
[[nodiscard]] std::unique_ptr<http_exchange> collect_request(
  const request_head& head, http_client& client, actors::event_loop& loop,
  std::size_t body_bytes_max, http_handler handler);

/// Sends `x` and finishes, without reading the request's body. `fields` are header lines with CRLF.
/// Call it in `http_service::begin`, and return the result from there.
[[nodiscard]] std::unique_ptr<http_exchange> answer_at_once(
  const request_head& head, http_client& client, const http_response& x,
  std::string_view fields = "Cache-Control: no-store\r\n");

/// Serves each request of an HTTP port with `collect_request`, whose rules apply to the handler.
class http_handler_service final : public http_service {
public:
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
