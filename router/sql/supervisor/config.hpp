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

namespace troupe::router {

enum class sql_rejoin : std::uint8_t { automatic, manual };

[[nodiscard]] std::string_view to_string(sql_rejoin x);

struct sql_group_config {
  sql_rejoin rejoin = sql_rejoin::automatic;
  std::chrono::milliseconds alone_after{10'000};
  std::chrono::milliseconds drain_max{3'000};
  byte_size disk_free_min = mib(512);
  std::string script{};

  [[nodiscard]] static const std::vector<config_key>& keys();
  [[nodiscard]] error validate() const;
};

} // namespace troupe::router
