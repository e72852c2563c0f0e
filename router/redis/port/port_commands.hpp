/// Commands that the port answers without a shard: about the connection, the cluster and
/// the node.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/base/error.hpp"
#include "router/redis/commands/command_table.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/port/info.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router {

/// The state of a connection that its own commands set and read.
struct client_state {
  std::uint64_t id = 0; ///< Unique within an incarnation of the node.
  std::string peer;     ///< "host:port"
  std::string name;     ///< Empty if the client has set none.
  std::string library;  ///< CLIENT SETINFO LIB-NAME
  std::string library_version;
  bool readonly = false; ///< The client has sent READONLY: slaves may answer its reads.
  /// The client has asked for the cluster's map, so it can find masters itself.
  bool asked_for_map = false;
  /// Its role is `none` until it has named a key.
  actors::client_identity who{};
  std::string key;              ///< Checked again when it may have become invalid.
  std::uint64_t checked_at = 0; ///< See `port_environment::key_version`.
};

/// Returns whose key or token `text` is. Fails with ec::unauthorized.
using key_check = std::function<expected<actors::client_identity>(
  std::string_view text, std::string_view peer)>;

class near_rows;

/// What the commands report. Valid during the call only.
struct port_environment {
  const cluster_view& cluster;
  const port_facts& facts;
  near_rows* rows = nullptr;       ///< May be null.
  const key_check* keys = nullptr; ///< Null: clients need no key.
  std::uint64_t key_version = 0;   ///< Changes when keys or rights may have changed.
};

/// Returns the error for a client whose key does not permit the command; else nothing.
[[nodiscard]] std::string
refusal_of(const command_spec& spec, client_state& client, const port_environment& in);

/// Returns the reply in RESP2.
/// @pre `spec` is the command of `request`. It is not a data command, WAIT or QUIT.
[[nodiscard]] std::string answer_at_port(
  const command_spec& spec, request_arguments request, client_state& client,
  const port_environment& in);

} // namespace troupe::router
