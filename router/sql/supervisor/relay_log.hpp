/// Finds what a slave has received but not applied, in the files of its relay log.
///
/// Source of the format: https://mariadb.com/kb/en/replication-protocol/, and
/// sql/log_event.h of MariaDB 10.11.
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
  std::string_view bytes; ///< All of it.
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
  position last; ///< The position of a server that has applied them.
  bool operator==(const relay_range&) const = default;
};

/// Returns none if the server has applied everything. Fails with ec::wrong_state if the
/// files are encrypted.
///
/// A crash can interrupt the last transaction. It is left out, and nobody was promised it
/// because of this slave: a slave confirms a transaction when it has all of it.
///
/// @param files in the order in which they were written.
/// @param applied by the server.
[[nodiscard]] expected<std::optional<relay_range>>
find_unapplied(const std::vector<relay_file>& files, const position& applied);

} // namespace troupe::sql
