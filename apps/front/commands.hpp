/// `troupe front`: moves the sites of an nginx to the load balancer.
#pragma once

#include "apps/base/app_command.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::apps {

[[nodiscard]] app_command front_move_command();

} // namespace troupe::apps

namespace troupe::apps::front {

struct import_options {
  std::string file; ///< "-" is the standard input.
  std::string prefix = "/usr/share/nginx";
  bool is_partial = false;
};

[[nodiscard]] expected<int> import_file(const import_options& x);

struct compare_options {
  std::string nginx;
  std::string troupe;
  std::string log;
  std::string host;
  std::vector<std::string> ignored_fields;
  std::uint32_t requests_max = 1'000;
  std::chrono::milliseconds deadline{10'000};
  bool compares_bodies = false;
  bool is_insecure = false;
};

[[nodiscard]] expected<int> compare_proxies(const compare_options& x);

} // namespace troupe::apps::front
