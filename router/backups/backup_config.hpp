/// Settings of the backups that a cluster makes by itself. `keys()` describes them.
#pragma once

#include "actors/base/config_key.hpp"
#include "storage/objects/object_store.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

namespace troupe::router {

struct backup_config {
  std::string schedule{};
  std::string time_zone{};
  std::string to{};
  std::uint32_t keep = 14;
  std::string key_file{};
  std::chrono::milliseconds old_after{0};
  std::chrono::milliseconds retry_after{10'000};
  std::chrono::milliseconds retry_after_max{600'000};
  std::chrono::milliseconds pause_max{50};
  std::chrono::milliseconds timeout{std::chrono::hours{12}};
  bool verify = true;

  std::string s3_endpoint{};
  std::string s3_region{};
  std::string s3_addressing = "auto";
  std::string s3_credentials_file{};
  std::string s3_ca_file{};
  std::chrono::milliseconds s3_timeout{30'000};
  std::chrono::milliseconds s3_retry_for{300'000};
  std::uint32_t s3_attempts_max = 0;

  [[nodiscard]] bool is_on() const { return !to.empty(); }
  [[nodiscard]] storage::object_store_settings store() const;

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key. Reads no file.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
