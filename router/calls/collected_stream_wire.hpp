/// Collects a server-streaming RPC into one JSON reply, for clients such as the operator's shell.
#pragma once

#include "router/calls/description_wire.hpp"
#include "router/calls/service_client.hpp"

#include <cstddef>
#include <memory>
#include <string>

namespace troupe::router {

inline constexpr auto collected_messages_max = std::size_t{1'000};
inline constexpr auto collected_bytes_max = std::size_t{1} << 20;

/// Calls `method`, and collects its messages until the stream ends, the deadline has passed, or a
/// limit above is reached. `done` gets `{"messages":[...],"ended":true}`, with `false` if the
/// stream was cut, or the failure of the stream.
/// @pre `what` has a deadline, and `method` is a part of `description`.
void collect_stream(
  service_client& through, const std::string& service, call_request what,
  std::shared_ptr<const service_description> description,
  const google::protobuf::MethodDescriptor& method, call_ended done);

} // namespace troupe::router
