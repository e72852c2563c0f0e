/// Finds the directives that are settings of the node here.
#pragma once

#include "router/front/import/context.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router::front::nginx {

struct listen_address {
  std::string host;
  std::uint64_t port;
  bool has_tls;
};

/// The settings with which a node finds the address of a client as `server` does.
[[nodiscard]] std::string
address_settings(import_context& context, const directive& server);

/// The section `front` of troupe.toml, as a comment, and the table `real_ip`.
/// Sets `context.address_settings`.
[[nodiscard]] std::string
node_settings(import_context& context, const std::vector<listen_address>& addresses);

} // namespace troupe::router::front::nginx
