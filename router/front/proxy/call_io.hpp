/// Answers requests to the front with calls of services.
///
/// The front does not know the cluster. It collects the body of a request, and passes the
/// request to a `front_caller`, whose response it sends. Runs on the loop of the front.
#pragma once

#include "actors/engine/asio_loop.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/request.hpp"
#include "router/http/exchange.hpp"
#include "router/http/handler_io.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router {

struct front_call {
  std::string service;
  std::string method; ///< Of the service.
  http_request request;
  std::uint64_t body_bytes_max = 0; ///< That of the request, if it is too large.
  std::string trace;                ///< 32 hexadecimal digits.

  /// Fields of the request, and `client_address`.
  std::map<std::string, std::string, std::less<>> attachments;

  std::string sender; ///< Tells the senders of equal keys of idempotency apart.
};

/// Must not block.
using front_caller = std::function<void(front_call, http_responder)>;

class call_exchange final : public http_exchange {
public:
  /// @pre the references outlive it, and the route in `about` has a service.
  call_exchange(
    front_reporter& reporter, const front_caller& caller, std::size_t& all_held_bytes,
    const actors::node_clock& clock, actors::event_loop& loop, front_request about,
    http_client& client)
      : reporter_{reporter}, caller_{caller}, all_held_bytes_{all_held_bytes},
        clock_{clock}, loop_{loop}, about_{std::move(about)}, client_{client} {}
  ~call_exchange() override;

  /// Call it first. `path` names the method, unless the route does.
  void prepare(const request_head& head, std::string_view path);

  void receive(std::string_view payload, bool last) override;
  [[nodiscard]] bool wants_body() const override { return !called_; }
  void output_moved() override {}

private:
  void refuse_body();
  void call();
  void respond(const http_response& x);

  front_reporter& reporter_;
  const front_caller& caller_;
  std::size_t& all_held_bytes_; // Bodies in memory, of all exchanges.
  const actors::node_clock& clock_;
  actors::event_loop& loop_;
  front_request about_;
  http_client& client_;
  access_result result_{};
  front_call call_;
  std::size_t held_bytes_ = 0;
  bool called_ = false;
  bool is_head_ = false;
  /// Holds this exchange for responses, which may arrive when it is gone.
  std::shared_ptr<call_exchange*> self_ = std::make_shared<call_exchange*>(this);
};

} // namespace troupe::router
