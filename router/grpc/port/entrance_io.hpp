/// Connects the gRPC requests of the HTTP port, on the node's loop, with the actors that serve them.
#pragma once

#include "actors/parts/part.hpp"
#include "router/grpc/port/call_exchange.hpp"

#include <array>
#include <memory>

namespace troupe::router::grpc {

class entrance final : public rpc_backend {
public:
  /// @pre `in` has loops, and outlives the entrance.
  explicit entrance(const parts::environment& in);

  /// The node leaves, so streams must end. Any thread may call it.
  void leave() const;

  void start(rpc_task&& x, std::weak_ptr<rpc_exchange*> to) override;
  void cancel(content_form form, rpc_cancel x) override;
  void credit(content_form form, rpc_credit x) override;
  void upload(rpc_upload&& x) override;
  void ended(grpc_code how) override;
  [[nodiscard]] bool is_ready() const override;
  [[nodiscard]] time_point now() const override { return in_.context.clock->now(); }

private:
  const parts::environment& in_;
  std::array<counter*, static_cast<std::size_t>(grpc_code::unauthenticated) + 1> calls_{};
};

} // namespace troupe::router::grpc
