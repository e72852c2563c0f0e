/// Reports the health of a supervised SQL replication group, for alerts and `sql status`.
#pragma once

#include "router/sql/supervisor/observed.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::sql {

/// Describes a stall of commits at the master.
struct commit_wait {
  duration time{};   ///< How long commits have waited.
  std::string why{}; ///< The cause and the remedy.
};

/// A group or a server is out of service, and an operator should know.
struct outage {
  std::string condition{}; ///< The name of the alert.
  std::string subject{};   ///< The group, or the address of the server.
  std::string text{};      ///< What is wrong, and what to do.
  bool is_critical = false;
};

/// What `sql status` shows about a server.
struct server_view {
  bool is_connected = false;
  std::optional<member_info> info; ///< Replication status from the last health check.
  std::string failure;             ///< The last error of a connection, command or job.
  std::optional<std::uint64_t> disk_free_bytes;
  bool is_short_of_disk = false;
  bool receives_nothing = false; ///< A connected slave is behind, but gets no bytes.
  std::vector<outage> risks{};   ///< Why a failover could lose writes.
};

[[nodiscard]] server_view
view_server(const observed_group& in, member_id id, time_point now);

/// Returns the master's stall, or none unless commits have waited for `in.rules.silent_max`.
[[nodiscard]] std::optional<commit_wait>
commit_wait_of(const observed_group& in, time_point now);

/// Returns the current outages, except those that an ordinary failover or switchover may cause.
[[nodiscard]] std::vector<outage> outages_of(const observed_group& in, time_point now);

} // namespace troupe::sql
