/// Passes gRPC calls (*tasks*) from the HTTP port's event loop to the actors that serve them, and
/// their replies back. `form` (Protobuf or JSON) selects the actor.
#pragma once

#include "actors/parts/part.hpp"
#include "router/grpc/port/call_exchange.hpp"

#include <array>
#include <memory>

namespace troupe::router::grpc {

class entrance final : public rpc_backend {
public:
  /// @pre `in`, the node's environment, has event loops and outlives the entrance.
  explicit entrance(const parts::environment& in);

  /// Tells the actors to end their streams, because the node shuts down. Thread-safe.
  void leave() const;

  void start(rpc_task&& x, std::weak_ptr<rpc_exchange*> to) override;
  void cancel(content_form form, rpc_cancel x) override;
  void credit(content_form form, rpc_credit x) override; ///< Flow control of replies.
  void upload(rpc_upload&& x) override;                  ///< More of a request stream.
  void ended(grpc_code how) override; ///< Counts a call in the metrics.
  [[nodiscard]] bool is_ready() const override;
  [[nodiscard]] time_point now() const override { return in_.context.clock->now(); }

private:
  const parts::environment& in_;
  std::array<counter*, static_cast<std::size_t>(grpc_code::unauthenticated) + 1> calls_{};
};

} // namespace troupe::router::grpc
