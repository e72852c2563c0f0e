/// Turns the outcome of a request to a shard into a reply to the client.
#pragma once

#include "router/data/calls.hpp"

#include <string>

namespace troupe::router {

/// Returns the shard's reply, or an error that names the shard. CLUSTERDOWN and TRYAGAIN
/// mean that nothing was done; clients retry these by themselves. UNKNOWN means that the
/// command may have been executed; clients do not retry it.
[[nodiscard]] std::string reply_of(data_outcome&& x);

} // namespace troupe::router
