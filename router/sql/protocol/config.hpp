/// The settings of the SQL port. `keys()` describes them.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/error.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// A setting that troupe can decide itself.
enum class sql_switch : std::uint8_t { automatic, on, off };

[[nodiscard]] constexpr std::string_view to_string(sql_switch x) {
  return x == sql_switch::automatic ? "auto" : x == sql_switch::on ? "on" : "off";
}

/// To how many slots, or groups, one transaction may write.
enum class transactions : std::uint8_t { one, several };

[[nodiscard]] constexpr std::string_view to_string(transactions x) {
  return x == transactions::one ? "one" : "several";
}

/// The value of `sql.group` that selects all supervised groups.
inline constexpr auto all_groups = std::string_view{"*"};

struct config {
  actors::address listen{};
  std::vector<actors::address> servers{};
  std::string group{};
  std::string user = "troupe";
  std::string password_file{};
  bool require_tls = true;
  sql_switch server_tls = sql_switch::automatic;
  std::string server_ca{};
  sql_switch check_hosts = sql_switch::automatic;
  read_freshness reads = read_freshness::all;
  std::size_t clients_max = 10'000;
  std::size_t connections_max = 100;
  std::chrono::milliseconds connect_deadline{3'000};
  std::chrono::milliseconds wait_max{10'000};
  std::chrono::milliseconds own_writes_wait{50};
  std::chrono::milliseconds lag_max{5'000};
  std::chrono::milliseconds check_interval{500};
  std::chrono::milliseconds check_deadline{2'000};
  std::chrono::milliseconds accounts_interval{10'000};
  std::chrono::milliseconds client_deadline{60'000};
  std::chrono::milliseconds idle_max{8 * 60 * 60 * 1'000};
  std::chrono::milliseconds kept_max{60'000};
  byte_size statement_buffer = mib(1);
  byte_size answer_buffer = kib(64);
  sql::transactions transactions = sql::transactions::one;
  byte_size merge_max = mib(8);

  [[nodiscard]] bool is_on() const { return !listen.host.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::sql
