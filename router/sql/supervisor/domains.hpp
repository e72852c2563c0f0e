/// Assigns each SQL replication group a *domain*: a number from 1001 to 1399 that is its servers'
/// `gtid_domain_id` and selects their `server_id` range. So no two groups have equal GTIDs. MySQL
/// uses only the range. Groups created by older troupe releases have the domain 0.
#pragma once

#include "router/sql/supervisor/newcomers.hpp"
#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::sql {

/// Whether troupe may have chosen this `gtid_domain_id`.
[[nodiscard]] bool is_own_domain(std::uint32_t x);

/// Returns the domain of `group` if unique, else a free one; ec::wrong_state if none is left. The
/// search starts at a hash of the name, so that groups created at the same time differ.
[[nodiscard]] expected<std::uint32_t>
domain_for(const std::string& group, const record_map& all);

/// Returns a warning with a remedy if another group has the domain of `group`, else "".
[[nodiscard]] std::string warn_of_domain(const std::string& group, const record_map& all);

/// Returns a warning if the slave has a domain that its master lacks, and so acknowledges nothing.
[[nodiscard]] std::string
warn_of_extra_domain(const position& slave, const position& master);

/// The `server_id` of a member. It differs for each of 9,999 epochs in a row.
/// @param epoch counts the group's changes of master; 0 gives the id for the server's option file.
[[nodiscard]] std::uint32_t
server_id_of(std::uint32_t domain, member_id member, std::uint64_t epoch);

/// Inverts `server_id_of`. None if the member cannot have got this `server_id` from troupe.
[[nodiscard]] std::optional<std::uint64_t>
epoch_in(std::uint32_t server_id, std::uint32_t domain, member_id member);

} // namespace troupe::sql
