/// Finds what a restarted MariaDB slave has in its relay log but has not applied, for a replay.
/// Format: https://mariadb.com/kb/en/replication-protocol/ and sql/log_event.h of MariaDB 10.11.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/protocol/gtid.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

struct relay_file {
  std::string name;
  std::string_view bytes; ///< The whole content.
};

struct relay_place {
  std::string file;
  std::size_t offset = 0;
  bool operator==(const relay_place&) const = default;
};

/// Complete transactions that follow each other.
struct relay_range {
  relay_place begin;
  relay_place end;
  position last; ///< The GTID position of a server that has applied them.
  bool operator==(const relay_range&) const = default;
};

/// Returns the transactions in `files` (oldest first) beyond the GTID position `applied`, or none.
/// Fails with ec::wrong_state if the files are encrypted. Omits a last transaction that a crash has
/// cut short, which is safe: a slave acknowledges only complete transactions.
[[nodiscard]] expected<std::optional<relay_range>>
find_unapplied(const std::vector<relay_file>& files, const position& applied);

} // namespace troupe::sql
