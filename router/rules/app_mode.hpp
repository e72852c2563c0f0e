/// Cluster modes of apps: functions that say what to do when an attempt of a call has failed.
/// The setting `cluster` names them like troupe's own.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace troupe::router {

struct failed_attempt {
  const error& why;
  std::uint32_t attempts = 0; ///< With this one.
  bool may_have_run = false;  ///< The provider may have executed the call.
  bool idempotent = false;
};

enum class next_step : std::uint8_t {
  fail,  ///< With the error of this attempt.
  retry, ///< With another provider, unless the call could then be executed twice.
  reply_empty,
};

/// Called from several threads at once, and perhaps twice for the same attempt. Must not block.
using app_mode = std::function<next_step(const failed_attempt&)>;

/// Attempts of one call, whatever the mode says.
inline constexpr auto app_attempts_max = std::uint32_t{100};

/// Replaces a mode with the same name. Thread-safe.
/// @pre troupe has no mode with this name.
void add_cluster_mode(const std::string& name, app_mode decide);

/// Null if there is none.
[[nodiscard]] std::shared_ptr<const app_mode> find_app_mode(std::string_view name);

} // namespace troupe::router
