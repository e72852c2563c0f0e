#include "router/sql/supervisor/server_command.hpp"

#include <array>

namespace troupe::sql {

std::string_view to_string(command_kind x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"check", "seal", "open", "close", "admit", "follow", "confirm", "wait for slaves",
     "go alone", "dismiss", "acknowledge", "stop events", "adopt", "take domain",
     "conform"});
  static_assert(names.size() == static_cast<std::size_t>(command_kind::conform) + 1);
  const auto index = static_cast<std::size_t>(x);
  return index < names.size() ? names[index] : "?";
}

std::string_view to_string(server_job_kind x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"install", "start", "restart", "replay", "copy", "cut log", "keep log"});
  static_assert(names.size() == static_cast<std::size_t>(server_job_kind::keep_log) + 1);
  const auto index = static_cast<std::size_t>(x);
  return index < names.size() ? names[index] : "?";
}

} // namespace troupe::sql
