/// Runs a gRPC server as a provider: holds its lease at a node, restarts it when it hangs, and
/// withdraws it before it stops.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "router/grpc/providers/server_spec.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps {

/// The flags of the command `run`.
struct server_run_options {
  actors::address node{"127.0.0.1", 7400};
  std::string host;
  std::optional<std::uint16_t> port;
  /// Limits each wait of a stop. Without it, the node decides how long calls and messages may take.
  std::optional<std::chrono::milliseconds> stop_max;
  std::chrono::milliseconds silence_max{10'000}; ///< 0: never restart the server.
  router::grpc::server_spec server;
  std::vector<std::string> program;
};

/// Returns the exit code, after a signal or when the program has ended by itself.
[[nodiscard]] expected<int> run_server(server_run_options x);

} // namespace troupe::apps
