/// The way to one gRPC server. It connects when a call needs it, and again after a GOAWAY or
/// when a connection has as many streams as the server allows.
#pragma once

#include "router/grpc/client/call.hpp"

#include <functional>
#include <memory>
#include <string>

namespace troupe::router::grpc {

class channel {
public:
  channel() = default;
  channel(const channel&) = delete;
  channel& operator=(const channel&) = delete;
  virtual ~channel() = default;

  virtual void start(std::shared_ptr<call> x) = 0;

  /// Keeps the deadlines, as exactly as it is called.
  virtual void tick() = 0;

  /// A call has had no answer. Returns whether the server has been silent altogether, and then
  /// closes the connection unless a ping is answered.
  virtual bool suspect() = 0;

  /// Of all that it has ever opened.
  [[nodiscard]] virtual std::size_t connection_count() const = 0;

  /// A connection has failed without a GOAWAY, so the server may have ended.
  std::function<void(const std::string& why)> broken;
};

} // namespace troupe::router::grpc
