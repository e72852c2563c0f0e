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

namespace troupe::sql {

[[nodiscard]] std::string encode(const record& x);

/// Fails with ec::malformed.
[[nodiscard]] expected<record> decode_record(std::string_view bytes);

void to_wire(const member& x, v1::GroupMember& out);
[[nodiscard]] member from_wire(const v1::GroupMember& x);

void to_wire(const process& x, v1::ServerProcess& out);
[[nodiscard]] process from_wire(const v1::ServerProcess& x);

/// Is added to the number of a job on a MySQL server. A node of a release would give the
/// server the options of MariaDB, but refuses unknown jobs.
inline constexpr auto mysql_jobs = std::uint32_t{100};

} // namespace troupe::sql
