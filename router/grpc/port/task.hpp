/// The messages between the gRPC port, which reads a request on the HTTP connection, and the
/// gateway actor, which calls the service. A *task* is one call, and its *ticket* is its id.
#pragma once

#include "actors/access/rights.hpp"
#include "router/grpc/port/request.hpp"
#include "router/grpc/protocol/metadata.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace troupe::router::grpc {

/// The gateway's output for a task. A unary reply sets `message` and `ending`; others one member.
struct rpc_event {
  std::optional<std::string> message{};
  std::optional<grpc::ending> ending{}; ///< The final status and metadata.
  std::optional<std::string> head{};    ///< The lines of a server's initial metadata.
  /// The method takes a stream of requests, and this many of its bytes are passed on.
  std::optional<std::uint64_t> uploaded{};
  /// Ends a task with `lacks_request`: the method takes one request. Resubmit with the whole body.
  bool needs_request = false;
};

[[nodiscard]] inline rpc_event rpc_failure(status why) {
  return {.ending = grpc::ending{std::move(why)}};
}

struct rpc_task {
  std::uint64_t ticket = 0;
  rpc_request what{};    ///< The parsed headers. For health, the service in question.
  std::string content{}; ///< The request message.
  actors::client_identity who{};
  time_point since{}; ///< When the head arrived. The deadline counts from then.
  std::function<void(rpc_event)> tell{}; ///< Sends an event to the port. Thread-safe.
  bool lacks_request = false; ///< No `content` yet, as the body may be a stream.
};

struct rpc_cancel {
  std::uint64_t ticket = 0;
};

/// The next bytes of the body, after the first event with `uploaded`.
struct rpc_upload {
  std::uint64_t ticket = 0;
  std::string bytes{};
  bool is_last = false;
};

/// Flow control of a response stream: lets the service send more messages.
struct rpc_credit {
  std::uint64_t ticket = 0;
  std::uint64_t consumed = 0; ///< The messages sent to the client so far.
};

} // namespace troupe::router::grpc
