/// What a replica answers to a client.
#pragma once

#include "storage/model/hard_state.hpp"
#include "storage/model/position.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace troupe::storage {

/// The host's name for a request that a client waits for.
using ticket = strong<struct ticket_tag, std::uint64_t>;

enum class answer_status : std::uint8_t {
  ok = 1,
  not_master = 2, ///< Nothing was done; ask `hint`.
  no_quorum = 3,  ///< Nothing was done; the master hears no majority.
  moved = 4,      ///< Nothing was done; the shard does not own the slot.
  busy = 5,       ///< Nothing was done; a limit is reached. Try again later.
  unknown = 6,    ///< May be done, now or later. Only the same request may be repeated.
  answered = 7,   ///< A late duplicate: the client has said that it has the answer.
  session_expired = 8, ///< The request's connection is closed, so nothing was done.
  too_large = 9,       ///< Executed, but the reply was too large to send or to keep.
  behind = 10,         ///< Nothing was done; these rows are too old. Ask another replica.
  record_lost = 11, ///< Nothing was done; a failover has lost what the client has seen.
  disk_full = 12, ///< Nothing was done; the write adds data, and too few disks have room.
  restoring
  = 13, ///< Nothing was done; a backup is restored to the shard. Try again later.
};

[[nodiscard]] const char* to_string(answer_status x);

struct answer {
  ticket to;
  answer_status status = answer_status::ok;
  std::string reply;
  position at; ///< The record of a write, or the newest one that a read may show.
  std::optional<replica_id> hint; ///< The master, if this replica knows it.
  position
    at_most{}; ///< Without `at`: the write was executed before, here at the latest.
  std::uint64_t version_base
    = 0; ///< Of a write: its rows have this version plus `at.seq`.
};

} // namespace troupe::storage
