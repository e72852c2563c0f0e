/// The settings `sql.*` of the SQL proxy, which serves MySQL clients from a master and its slaves
/// (a *group*). In a *supervised* group, troupe also performs the failovers.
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

/// To how many groups a transaction may write. Only `one` is always atomic.
enum class transactions : std::uint8_t { one, several };

[[nodiscard]] constexpr std::string_view to_string(transactions x) {
  return x == transactions::one ? "one" : "several";
}

/// The value of `sql.group` that selects all supervised groups.
inline constexpr auto all_groups = std::string_view{"*"};

struct config {
  actors::address listen{}; ///< Where clients connect. Empty: the proxy is off.
  std::vector<actors::address> servers{}; ///< The master and slaves, in any order.
  std::string group{};                    ///< A supervised group, instead of `servers`.
  std::string user = "troupe"; ///< The account for checks and for reading accounts.
  std::string password_file{}; ///< Its first line is the password of `user`.
  bool require_tls = true; ///< Refuses clients without TLS, if there are certificates.
  sql_switch server_tls = sql_switch::automatic; ///< To servers. auto: as the client.
  std::string server_ca{}; ///< PEM file of the servers' CAs. Empty: accept any.
  sql_switch check_hosts = sql_switch::automatic; ///< Match account hosts to clients.
  read_freshness reads = read_freshness::all;     ///< Which writes a read must see.
  std::size_t clients_max = 10'000;
  std::size_t connections_max = 100;                 ///< Per server.
  std::chrono::milliseconds connect_deadline{3'000}; ///< To connect to a server.
  std::chrono::milliseconds wait_max{10'000};    ///< For a master or a free connection.
  std::chrono::milliseconds own_writes_wait{50}; ///< For a slave to catch up.
  std::chrono::milliseconds lag_max{5'000}; ///< A slave further behind gets no reads.
  std::chrono::milliseconds check_interval{500};       ///< Between health checks.
  std::chrono::milliseconds check_deadline{2'000};     ///< Then a silent server is down.
  std::chrono::milliseconds accounts_interval{10'000}; ///< How long accounts are cached.
  std::chrono::milliseconds client_deadline{60'000};   ///< For a login, or a stall.
  std::chrono::milliseconds idle_max{8 * 60 * 60 * 1'000}; ///< For an idle client.
  std::chrono::milliseconds kept_max{60'000}; ///< For an unused server connection.
  byte_size statement_buffer = mib(1); ///< Longer statements stream, without retries.
  byte_size answer_buffer = kib(64);   ///< Held back, so that a read can be retried.
  sql::transactions transactions = sql::transactions::one;
  byte_size merge_max = mib(8); ///< Limits the rows sorted or grouped across shards.

  [[nodiscard]] bool is_on() const { return !listen.host.empty(); }

  /// The settings with their descriptions and ranges.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// Returns none, or ec::invalid_config naming the key, the value and the allowed range.
  [[nodiscard]] error validate() const;
};

} // namespace troupe::sql
