/// The load balancer's gateway from HTTP to the cluster's RPC services. The load balancer does not
/// know the cluster: a `call_exchange` collects the body of one request, passes the request to a
/// `service_caller`, and sends the response or a stream of events. Runs on an event loop of the
/// load balancer.
#pragma once

#include "actors/engine/asio_loop.hpp"
#include "router/calls/event_stream_io.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/route_walk.hpp"
#include "router/http/exchange.hpp"
#include "router/http/handler_io.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router::front {

struct call {
  std::string service;
  std::string method; ///< The service's method.
  http_request request;
  std::uint64_t body_bytes_max = 0; ///< The route's limit, for the error message.
  trace_context trace;

  /// Call metadata: the request headers that the route selects, and `client_address`.
  std::map<std::string, std::string, std::less<>> attachments;

  std::string sender; ///< Separates the idempotency keys of different clients.

  // For a route with `whole_request`, whose method gets the whole HTTP request, not only the body.
  bool is_whole = false;
  bool is_encrypted = false;
  bool may_repeat = false; ///< Retry even if the call may have been executed.

  // For a request that `reads_events`.
  /// Replaces the responder, unless the client is refused. Call it within the `service_caller`.
  std::function<void(event_source)> send_events{};
  bool is_shared
    = false; ///< The route lets the page in the field Origin read its responses.
  std::function<bool(const std::string& service)> may_stay{}; ///< See `event_source`.
};

/// Whether the request asks a route's service for a stream, as server-sent events.
[[nodiscard]] bool reads_events(const front::route& route, const request_head& x);

/// Makes the call, and passes its result to the responder. Must not block.
using service_caller = std::function<void(call, http_responder)>;

class call_exchange final : public http_exchange {
public:
  /// `all_held_bytes` counts all exchanges' buffered bodies. Above 256 MiB, requests get 503.
  /// @pre the references outlive the exchange, and the route of `client` has a service.
  call_exchange(
    const service_caller& caller, std::atomic<std::size_t>& all_held_bytes,
    actors::event_loop& loop, downstream& client)
      : caller_{caller}, all_held_bytes_{all_held_bytes}, loop_{loop}, client_{client} {}
  ~call_exchange() override;

  /// Call this before the other functions. If the route names no method, the rest of the path does.
  /// `is_from_proxy` says that the client is a trusted proxy. If `head` announces too large a body,
  /// the call begins without waiting for that body, and has `is_too_large` set.
  void prepare(const request_head& head, const route_walk& walk, bool is_from_proxy);

  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override { return !called_; }
  void output_moved() override;
  void client_ended() override;
  void server_leaves() override;

private:
  void prepare_events(const request_head& head, const request_info& info);
  void refuse_body();
  void call();
  void respond(const http_response& x);

  const service_caller& caller_;
  std::atomic<std::size_t>& all_held_bytes_; // Bodies in memory, of all exchanges.
  actors::event_loop& loop_;
  downstream& client_;
  front::call call_;
  std::size_t held_bytes_ = 0;
  bool called_ = false;
  bool is_head_ = false;
  std::unique_ptr<http_exchange> events_; // Sends the response, if that is a stream.
  /// Holds this exchange for responses, which may arrive when it is gone.
  std::shared_ptr<call_exchange*> self_ = std::make_shared<call_exchange*>(this);
};

/// Does the work of a `service_caller`: sends `x` through `calls` on behalf of `who`, and responds.
void call_for_front(
  const external_calls_actor& calls, call x, actors::client_identity who,
  const http_responder& respond);

} // namespace troupe::router::front
