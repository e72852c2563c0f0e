/// The settings of supervision, beside those of the SQL port (`router/sql/protocol/config.hpp`).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

enum class rejoin : std::uint8_t { automatic, manual };

[[nodiscard]] std::string_view to_string(rejoin x);

struct group_config {
  sql::rejoin rejoin = sql::rejoin::automatic;
  std::chrono::milliseconds alone_after{10'000};
  std::chrono::milliseconds drain_max{3'000};
  byte_size disk_free_min = mib(512);
  std::string script{};

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::sql
