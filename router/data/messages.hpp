/// Messages between the data router, which finds the masters of shards, and the actors that read
/// and write data. None leaves the process.
#pragma once

#include "registry/messages.hpp"
#include "router/data/call.hpp"
#include "router/data/map.hpp"
#include "router/data/seen_records.hpp"
#include "storage/replica/messages.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::router {

/// Requests for a replica on another node. `to` gets the answers, or `lost`. Requests
/// that have surely not left are answered with `not_master` or `busy`.
struct forward {
  shard_id shard;
  node_id node;
  std::vector<storage::data_request> requests;
  std::shared_ptr<data_sink> to;
};

/// All that is needed to send requests to shards. Immutable; shared by the whole node.
struct data_snapshot {
  std::uint64_t version = 0; ///< Grows with every change.
  node_id self;              ///< This node.
  data_map_ptr map = std::make_shared<data_map>();
  std::map<shard_id, storage::replica_actor> local; ///< The replicas of this node.
  /// Direct read access, for a port that runs on the same event loop as the replica.
  std::map<shard_id, std::shared_ptr<const storage::replica_reader>> readers;
};

using data_snapshot_ptr = std::shared_ptr<const data_snapshot>;

struct data_changed {
  data_snapshot_ptr now;
};

/// A subscriber to the snapshot. Its first message has the present one.
using data_listener = caf::typed_actor<caf::reacts_to<data_changed>>;

struct subscribe_data {
  data_listener listener;
};

// -- inside the data router

/// A master's answer to the notice that client sessions are closed and need no deduplication.
struct closings_answered {
  shard_id shard;
  std::uint64_t number = 0; ///< From `session_closings::told`.
  storage::answer_status status = storage::answer_status::ok;
};

// -- to an actor that has a data_client

/// Answers of replicas.
struct data_answers {
  std::vector<storage::data_answer> answers;
};

/// The requests that were forwarded to `node` may or may not have been executed.
struct data_node_lost {
  node_id node;
};

// -- to data_client_actor

struct data_write_request {
  std::optional<shard_id> shard; ///< None: the owner of the slot.
  slot in;                       ///< The hash slot of the keys.
  std::variant<storage::conditional_write, storage::command> what;
  std::optional<storage::ack_mode> mode; ///< When to acknowledge. None: the default.
  duration time_left{};
};

struct data_read_request {
  std::optional<shard_id> shard; ///< None: the owner of the slot.
  slot in;                       ///< The hash slot of the keys.
  std::vector<std::string> keys;
  std::variant<storage::command, storage::row_fetch> what;

  /// `session`, `slave` and `any` let slaves answer. With `session` and `slave`, the reply is
  /// never older than what this client has written or read before, and than `seen`.
  storage::read_level level = storage::read_level::lease;
  duration time_left{};
  duration lag_max{}; ///< For the level `slave`: how old the rows may be.

  /// For a read on behalf of another client: `data_reply::seen` of an earlier reply, perhaps from
  /// another node. A record that a failover has lost fails the read with ec::wrong_state.
  std::optional<seen_record> seen{};
};

struct data_reply {
  shard_id shard;
  std::string reply;
  /// The log position of a write; {0, 0} if an earlier attempt has executed the write.
  storage::position at;
  seen_record seen{};        ///< For `data_read_request::seen` of later reads.
  std::uint64_t version = 0; ///< The version of the written rows; 0 without `at`.
};

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::forward)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::subscribe_data)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::closings_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_answers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_node_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_write_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_read_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::data_reply)
