/// The state of a connection to the Redis port, and what its commands can use of the node. Here a
/// *key* is the client's access key, and a *set* is a namespace of 16 databases.
#pragma once

#include "actors/access/rights.hpp"
#include "router/redis/commands/port_feature.hpp"
#include "router/redis/databases/database_list.hpp"
#include "router/redis/port/cluster_view.hpp"
#include "router/redis/port/info.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

class command_tally;
class cross_slot_advisor;
class database_directory;
class near_rows;
class pubsub_hub;

/// What is fixed when a connection is accepted.
struct connection_terms {
  bool readonly = false;        ///< Start as if the client had sent READONLY.
  bool is_cluster_port = false; ///< The port for Redis Cluster clients.
  std::string database_set{};   ///< The set of its port; empty for the default set.
  time_point since{};           ///< When it was accepted.
  cross_slot_advisor* cross_slots = nullptr; ///< Reports CROSSSLOT; may be null.

  pubsub_hub* hub = nullptr; ///< Null: no command subscribes or blocks.
  /// Called when `hub` has news for this client. Must make the connection call `woken` soon.
  std::function<void()> wake{};
};

/// The setting of CLIENT REPLY.
enum class reply_mode : std::uint8_t { on, off, skip_next };

struct client_state {
  std::uint64_t id = 0; ///< Each process counts from a random number.
  std::string peer;     ///< "host:port"
  connection_terms terms{};
  std::string name;    ///< Empty if the client has set none.
  std::string library; ///< CLIENT SETINFO LIB-NAME
  std::string library_version;
  resp_version protocol = resp_version::two;
  bool readonly = false; ///< The client has sent READONLY: slaves may answer its reads.
  /// The client has asked for the cluster's map, so it can find masters itself.
  bool asked_for_map = false;
  /// The role is `none` until the client has authenticated.
  actors::client_identity who{};
  std::string key;              ///< Checked again when it may have become invalid.
  std::uint64_t checked_at = 0; ///< `port_environment::key_version` at that check.

  std::uint32_t database_number = 0; ///< As SELECT names it.
  // Set by `find_database`:
  std::string database_set{};
  database_place database{}; ///< The selected database's settings and hash slot.
  bool has_database = false; ///< If not, call `database_directory::open`.
  std::optional<std::uint64_t> database_version{}; ///< Of the list of databases used.

  const command_spec* last_command = nullptr;
  time_point active_at{};
  reply_mode replies = reply_mode::on;

  /// Whether the client sees one plain Redis instead of a cluster.
  [[nodiscard]] bool is_standalone() const {
    return database.home.has_value() || !database_set.empty();
  }
  [[nodiscard]] std::string_view user() const {
    return who.name.empty() ? std::string_view{"default"} : who.name;
  }
  [[nodiscard]] command_origin origin() const {
    return {protocol, database.terms, database.home ? id : 0};
  }
};

/// What CLIENT LIST shows beside the `client_state`.
struct client_activity {
  std::size_t channel_count = 0;
  std::size_t pattern_count = 0;
  std::size_t shard_channel_count = 0;
  std::optional<std::size_t> queued_count{}; ///< None outside MULTI.
  bool is_blocked = false;
  std::size_t reply_bytes = 0; ///< Replies that are not sent yet.
  std::size_t held_bytes = 0;  ///< The connection's memory.
  bool is_monitor = false;

  [[nodiscard]] bool is_subscribed() const {
    return channel_count + pattern_count + shard_channel_count > 0;
  }
};

/// Maps each command to the feature (plug-in of the port, such as scripts) that serves it.
class feature_table {
public:
  /// Ignores null. The feature must outlive the table.
  void add(port_feature* x);

  /// Returns null if the port itself serves it.
  [[nodiscard]] port_feature* of(const command_spec& x) const {
    return by_id_[static_cast<std::size_t>(x.id)];
  }
  [[nodiscard]] const std::vector<port_feature*>& all() const { return all_; }

private:
  std::vector<port_feature*> all_;
  std::vector<port_feature*> by_id_
    = std::vector<port_feature*>(static_cast<std::size_t>(command_id_end));
};

/// Returns whose key or token `text` is. Fails with ec::unauthorized.
using key_check = std::function<expected<actors::client_identity>(
  std::string_view text, std::string_view peer)>;

/// What a command can use of the node. Valid during one call only. Each pointer may be null.
struct port_environment {
  const cluster_view& cluster;
  const port_info& info;
  near_rows* rows = nullptr;       ///< Reads directly from replicas on this node.
  const key_check* keys = nullptr; ///< Null: clients need no key.
  std::uint64_t key_version = 0;   ///< Changes when keys or rights may have changed.
  const feature_table* features = nullptr;
  database_directory* databases = nullptr; ///< Null: only the default set.
  std::uint64_t database_version = 0;      ///< Changes with the list of databases.
  command_tally* tally = nullptr;          ///< Statistics per command.
  time_point now{};
  const std::function<wall_point()>* wall_time = nullptr;

  [[nodiscard]] port_feature* feature_of(const command_spec& x) const {
    return features == nullptr ? nullptr : features->of(x);
  }
};

/// Finds the selected database among those of the client's key or port.
void find_database(client_state& client, const port_environment& in);

/// Returns the error if the client's key and its port are bound to different sets; else nothing.
[[nodiscard]] std::string refusal_of_set(
  const actors::client_identity& who, const client_state& client,
  const port_environment& in);

/// Checks the client's key again if it may have become invalid. A refused key logs the client out.
void check_key_again(client_state& client, const port_environment& in);

/// Returns a RESP error unless the client's login and role permit the command; else "". Calls
/// `check_key_again`. Does not check the rights to the command's data keys (command_rights.hpp).
[[nodiscard]] std::string
refusal_of(const command_spec& spec, client_state& client, const port_environment& in);

/// The client, as features see it.
[[nodiscard]] port_client port_client_of(const client_state& x);

/// One line of CLIENT LIST.
[[nodiscard]] std::string
client_line(const client_state& x, const client_activity& activity, time_point now);

} // namespace troupe::router::redis
