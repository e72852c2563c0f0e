/// The configuration of an external gRPC server whose services the cluster offers to its callers.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::grpc {

inline constexpr auto descriptors_bytes_max = std::size_t{4} << 20U;

struct server_spec {
  std::string address;             ///< HOST:PORT
  std::vector<std::string> tags{}; ///< NAME=VALUE
  std::uint32_t weight = 100;      ///< The server's relative share of the calls.
  std::string group{};             ///< With `version`, names a variant of the services.
  std::string version{};
  std::vector<std::string> services{}; ///< The services to offer. Empty: all.
  /// Methods that may run twice, besides those of the .proto file: patterns for `Method` or
  /// `package.Service.Method`.
  std::vector<std::string> idempotent{};
  std::string descriptors{}; ///< A FileDescriptorSet. Empty: the server has reflection.
  std::string descriptors_file{}; ///< A path from which to load `descriptors`.

  friend bool operator==(const server_spec&, const server_spec&) = default;
};

[[nodiscard]] inline std::string without_package(const std::string& service) {
  return service.substr(service.rfind('.') + 1);
}

/// Validates `x`, except the content of its descriptors. Fails with ec::invalid_argument.
[[nodiscard]] error check_spec(const server_spec& x);

} // namespace troupe::router::grpc
