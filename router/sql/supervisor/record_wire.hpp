/// Converts the record of a group to the bytes of its entry in the catalog, and back.
#pragma once

#include "actors/base/error.hpp"
#include "router/sql/supervisor/record.hpp"

#include <string>
#include <string_view>

namespace troupe::sql::v1 {
class GroupMember;
class ServerProcess;
} // namespace troupe::sql::v1

namespace troupe::router {

[[nodiscard]] std::string encode(const sql_record& x);

/// Fails with ec::malformed.
[[nodiscard]] expected<sql_record> decode_sql_record(std::string_view bytes);

void to_wire(const sql_member& x, sql::v1::GroupMember& out);
[[nodiscard]] sql_member from_wire(const sql::v1::GroupMember& x);

void to_wire(const sql_process& x, sql::v1::ServerProcess& out);
[[nodiscard]] sql_process from_wire(const sql::v1::ServerProcess& x);

/// Is added to the number of a job on a MySQL server. A node of a release would give the
/// server the options of MariaDB, but refuses unknown jobs.
inline constexpr auto sql_mysql_jobs = std::uint32_t{100};

} // namespace troupe::router
