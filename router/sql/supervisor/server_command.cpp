#include "router/sql/supervisor/server_command.hpp"

#include <array>

namespace troupe::sql {

std::string_view to_string(command_kind x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"check", "seal", "open", "close", "admit", "follow", "confirm", "wait for slaves",
     "go alone", "dismiss", "acknowledge", "stop events", "adopt", "take domain",
     "conform", "repair"});
  static_assert(names.size() == static_cast<std::size_t>(command_kind::repair) + 1);
  const auto index = static_cast<std::size_t>(x);
  return index < names.size() ? names[index] : "?";
}

std::string_view to_string(server_job_kind x) {
  constexpr auto names = std::to_array<std::string_view>(
    {"install", "start", "restart", "replay", "copy", "cut log", "keep log",
     "repair account", "check login"});
  static_assert(
    names.size() == static_cast<std::size_t>(server_job_kind::check_login) + 1);
  const auto index = static_cast<std::size_t>(x);
  return index < names.size() ? names[index] : "?";
}

} // namespace troupe::sql
