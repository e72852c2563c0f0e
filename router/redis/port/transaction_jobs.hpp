/// WATCH, and the EXEC of a transaction whose reply the master cannot make alone.
#pragma once

#include "router/redis/port/port_job.hpp"
#include "router/redis/port/transaction.hpp"

#include <cstdint>
#include <memory>

namespace troupe::router::redis {

/// @pre `queued_transaction::begin_watch` has succeeded.
[[nodiscard]] std::unique_ptr<port_job> make_watch_job(request_arguments keys);

/// @param plan of `x`, without a refusal
[[nodiscard]] std::unique_ptr<port_job> make_exec_job(
  queued_transaction x, const transaction_plan& plan, std::uint64_t seed,
  std::size_t reply_bytes_max);

/// The slot whose master executes the record of a plan, or a command without keys.
[[nodiscard]] inline slot
slot_for(const client_state& client, std::optional<slot> of_keys) {
  return client.database.home.value_or(of_keys.value_or(slot{0}));
}

} // namespace troupe::router::redis
