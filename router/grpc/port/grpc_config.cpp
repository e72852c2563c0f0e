#include "router/grpc/port/grpc_config.hpp"

namespace troupe::router::grpc {

const std::vector<config_key>& config::keys() {
  constexpr auto key = config_section<config>{"grpc"};
  static const auto result = std::vector{
    key(
      "message_max", &config::message_max, {kib(1), mib(64)},
      "Largest request of a gRPC, Connect or Triple client, before and after decompression. "
      "Larger lets a call use more memory."),
    key(
      "deadline", &config::deadline,
      {std::chrono::milliseconds{1}, std::chrono::hours{24}},
      "Time limit of a unary call to a gRPC server, if neither its client nor its service "
      "has one. Longer allows slow calls; shorter ends those that hang sooner.")};
  return result;
}

} // namespace troupe::router::grpc
