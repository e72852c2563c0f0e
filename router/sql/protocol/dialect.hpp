/// Tells MariaDB and MySQL servers apart. They share a protocol, but differ in logins, GTIDs,
/// variables and statements. The handshake shows the dialect; a master and its slaves have the
/// same.
#pragma once

#include "router/sql/protocol/lexer.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::sql {

enum class sql_dialect : std::uint8_t { mariadb, mysql };

/// "MariaDB" or "MySQL".
[[nodiscard]] std::string_view to_string(sql_dialect x);

/// The dialect of a server with this `VERSION()`. A connection has the one of its greeting,
/// which is right even if a MariaDB server is told to claim another version.
[[nodiscard]] sql_dialect sql_dialect_of(std::string_view version);

/// The oldest supported MySQL, 8.0.26: the first that has all names with SOURCE and REPLICA.
inline constexpr auto mysql_version_min = std::uint32_t{80026};

/// Why troupe cannot use such a server, and the remedy. Empty if it can.
[[nodiscard]] std::string version_failure(sql_dialect x, std::string_view version);

/// Says what a server is, and which versions are tested. Empty if its major version is among them.
[[nodiscard]] std::string text_for_untested(sql_dialect x, std::string_view version);

} // namespace troupe::sql
