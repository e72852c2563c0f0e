/// Each SQL group has a *domain*: a number from 1001 to 1399 that is the `gtid_domain_id` of its
/// servers, and selects the range of their `server_id`. So no two groups have equal GTIDs.
/// MySQL has only the range. Groups that a release has made have the domain 0.
#pragma once

#include "router/sql/supervisor/newcomers.hpp"
#include "router/sql/supervisor/record.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::sql {

/// Whether troupe may have chosen this `gtid_domain_id`.
[[nodiscard]] bool is_own_domain(std::uint32_t x);

/// The domain of `group` if it has one of its own, else one that no group has. The search
/// begins at a hash of the name, so that groups that are made at the same time differ.
/// Fails with ec::wrong_state if all are taken.
[[nodiscard]] expected<std::uint32_t>
domain_for(const std::string& group, const record_map& all);

/// A sentence with a remedy if another group has the domain of `group`, else empty.
[[nodiscard]] std::string warn_of_domain(const std::string& group, const record_map& all);

/// A warning if a slave has a domain that its master lacks, and so confirms no writes.
[[nodiscard]] std::string
warn_of_extra_domain(const position& slave, const position& master);

/// The `server_id` of a member. It differs for each of 9,999 epochs in a row.
/// @param epoch 0 for the value in its options.
[[nodiscard]] std::uint32_t
server_id_of(std::uint32_t domain, member_id member, std::uint64_t epoch);

/// Inverts `server_id_of`. None if the member cannot have got this `server_id` from troupe.
[[nodiscard]] std::optional<std::uint64_t>
epoch_in(std::uint32_t server_id, std::uint32_t domain, member_id member);

} // namespace troupe::sql
