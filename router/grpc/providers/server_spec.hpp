/// What a person or a program says about a gRPC server that shall provide services.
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
  std::uint32_t weight = 100;
  std::string group{};
  std::string version{};
  std::vector<std::string> services{}; ///< Empty: all that it has.
  /// Methods that may run twice, besides those of the .proto file: patterns for `Method` or
  /// `package.Service.Method`.
  std::vector<std::string> idempotent{};
  std::string descriptors{}; ///< A FileDescriptorSet. Empty: the server has reflection.
  std::string descriptors_file{};

  friend bool operator==(const server_spec&, const server_spec&) = default;
};

[[nodiscard]] inline std::string without_package(const std::string& service) {
  return service.substr(service.rfind('.') + 1);
}

/// Fails with ec::invalid_argument. Does not look into the descriptors.
[[nodiscard]] error check_spec(const server_spec& x);

} // namespace troupe::router::grpc
