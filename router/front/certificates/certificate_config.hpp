/// The settings of the load balancer's certificates. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"

#include <chrono>
#include <string>
#include <vector>

namespace troupe::router::front {

struct certificate_config {
  std::chrono::milliseconds certificate_warning{std::chrono::days{14}};
  std::chrono::milliseconds ticket_key_life{std::chrono::hours{2}};
  std::string tls_ciphers{};
  std::string tls_curves{};
  bool tls_tickets = true;

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

struct acme_config {
  std::string directory{};
  std::string contact{};
  bool agree_to_terms = false;
  std::string ca_file{};
  std::chrono::milliseconds retry_min{std::chrono::minutes{2}};
  std::chrono::milliseconds retry_max{std::chrono::hours{6}};
  std::chrono::milliseconds lease{30'000};

  /// Says what to set before a node can order. Empty: nothing.
  [[nodiscard]] std::string missing() const;

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router::front
