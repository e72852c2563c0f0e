/// Turns the outcome of a request to a shard into a reply to the client.
#pragma once

#include "router/data/calls.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace troupe::router::redis {

/// Returns the shard's reply, or an error that names the shard. CLUSTERDOWN and TRYAGAIN
/// mean that nothing was done; clients retry these by themselves. UNKNOWN means that the
/// command may have been executed; clients do not retry it.
[[nodiscard]] std::string reply_of(data_outcome&& x);

/// For so long, the port asks for a reply that may be the only copy of its values.
inline constexpr auto inquiry_time_max = std::chrono::minutes{5};

/// Returns an empty write with the id of one whose fate is unknown. A shard executes only the first
/// of the two. So it either returns the missing reply, or never executes the command.
[[nodiscard]] storage::data_write
inquiry_about(const storage::request_id& write, std::uint64_t answered_below);

/// Returns what the outcome of an inquiry means for its command.
[[nodiscard]] data_outcome outcome_after_inquiry(data_outcome&& x, slot in);

} // namespace troupe::router::redis
