/// `troupe front`: tools for migrating from nginx to troupe's HTTP load balancer.
#pragma once

#include "apps/base/app_command.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::apps {

/// Returns the command `troupe front`. Its sub-commands `import` and `compare` are declared below.
[[nodiscard]] app_command front_move_command();

} // namespace troupe::apps

namespace troupe::apps::front {

struct import_options {
  std::string file; ///< The nginx configuration. "-" is the standard input.
  std::string prefix = "/usr/share/nginx"; ///< The base of nginx's relative paths.
  bool is_partial = false; ///< Print routes even if some locations cannot be converted.
};

/// Converts an nginx configuration to load balancer routes, and prints them. Returns the exit code.
[[nodiscard]] expected<int> import_file(const import_options& x);

struct compare_options {
  std::string nginx;                       ///< HOST:PORT or https://HOST:PORT of nginx.
  std::string troupe;                      ///< The same for troupe's load balancer.
  std::string log;                         ///< The path of the access log.
  std::string host;                        ///< The Host header of the requests.
  std::vector<std::string> ignored_fields; ///< HTTP headers that may differ.
  std::uint32_t requests_max = 1'000;
  std::chrono::milliseconds deadline{10'000}; ///< For each response.
  bool compares_bodies = false;
  bool is_insecure = false; ///< Do not verify TLS certificates.
};

/// Replays an access log through both proxies. Returns the exit code: 1 if responses differ.
[[nodiscard]] expected<int> compare_proxies(const compare_options& x);

} // namespace troupe::apps::front
