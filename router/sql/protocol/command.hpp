/// Commands of the MySQL protocol: the first byte of what a client sends.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

enum class command : std::uint8_t {
  quit = 0x01,
  use_database = 0x02,
  query = 0x03,
  list_fields = 0x04,
  refresh = 0x07,
  shutdown = 0x08,
  statistics = 0x09,
  list_processes = 0x0a,
  kill = 0x0c,
  debug = 0x0d,
  ping = 0x0e,
  change_user = 0x11,
  prepare = 0x16,
  execute = 0x17,
  long_data = 0x18,
  close_statement = 0x19,
  reset_statement = 0x1a,
  set_option = 0x1b,
  fetch = 0x1c,
  reset = 0x1f,
  execute_bulk = 0xfa,
};

[[nodiscard]] inline std::string query_payload(std::string_view text) {
  return std::string{static_cast<char>(command::query)}.append(text);
}

} // namespace troupe::sql
