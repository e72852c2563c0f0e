/// The I/O that a Redis connection must perform for its commands: requests, waits, calls and tasks.
/// The connection reports each outcome to `resp_pipeline::ended`, with the item's `ticket`.
#pragma once

#include "router/data/call.hpp"
#include "router/redis/commands/port_feature.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

/// A read or write for the shard of a slot.
struct pipeline_request {
  std::uint64_t ticket = 0; ///< Identifies the request in `ended`.
  slot in;                  ///< The hash slot of its keys.
  bool writes = false;
  storage::command what;             ///< The encoded command.
  std::vector<std::string> keys;     ///< Set for a read only.
  bool for_slaves = false;           ///< Slaves may answer this read.
  std::optional<seen_record> seen{}; ///< A slave must have applied this log record.
  /// The durability of a write; none: that of the shard.
  std::optional<storage::ack_mode> ack{};
  const command_spec* spec = nullptr; ///< For statistics; null for a part of a command.
  bool takes = false;              ///< Removes the values that it returns, as LPOP does.
  bool may_join = false;           ///< See `joined_writes.hpp`.
  std::uint16_t command_count = 1; ///< Joined writes have the tickets from `ticket` on.
};

/// A WAIT command. The caller asks each shard how many slaves hold the write in
/// `written`, and calls `ended` with the lowest number as an integer reply.
struct pipeline_wait {
  std::uint64_t ticket = 0;
  std::uint32_t replica_count = 0; ///< How many slaves the client wants.
  std::optional<duration> timeout; ///< None: the port's own deadline.
  /// The last write of the connection to each shard; not empty.
  std::vector<std::pair<shard_id, storage::position>> written;
};

/// troupe's CALL command, an RPC. The connection calls the service, and passes `ended` the reply.
struct pipeline_call {
  std::uint64_t ticket = 0;
  std::string service;
  std::string method;
  std::string json;                   ///< The method's request.
  actors::client_identity who{};      ///< The logged-in caller.
  std::vector<std::string> options{}; ///< The arguments after the JSON.
};

/// Work for a `port_feature` (plug-in). The caller calls `start`, and later `ended` with the reply.
struct pipeline_task {
  std::uint64_t ticket = 0;
  std::function<void(task_done)> start;
  /// It deletes keys, so no earlier write of the connection may be executed after its start.
  bool needs_fence = false;
};

/// The pipeline appends to these lists; the connection performs them.
struct pipeline_output {
  boost::container::small_vector<pipeline_request, 16> requests; ///< In this order.
  std::vector<pipeline_wait> waits;                              ///< After them.
  std::vector<pipeline_call> calls; ///< After all others are answered.
  std::vector<pipeline_task> tasks; ///< Also after all others.
  /// Close the connection at once: its subscriptions have lost messages.
  bool closes = false;
  // For statistics:
  std::size_t command_count = 0;
  std::size_t rejected_count = 0; ///< Unknown or malformed commands.
  std::size_t redirect_count = 0; ///< Commands answered with MOVED.
};

} // namespace troupe::router::redis
