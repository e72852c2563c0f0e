/// The plug-in interface by which a feature, such as scripts, adds commands and settings to the
/// port (the node's Redis server). All event loops of the port call a feature, so each function
/// must be thread-safe and must not block.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/base/noncopyable.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/values/database_statistics.hpp"

#include <cstdint>
#include <forward_list>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::redis {

/// The connection that has sent a command.
struct port_client {
  actors::client_identity who{};
  command_origin origin{}; ///< The protocol, and the selected database.
  /// The hash slot that holds this database; none if the database is spread over all slots.
  std::optional<slot> home{};

  /// The namespace of databases that the client's access key or port is bound to; empty: default.
  std::string database_set{};
  std::uint32_t database_number = 0; ///< As SELECT names it.

  /// The client uses the port for Redis Cluster clients, which ask each master for its own keys.
  bool own_shards_only = false;

  std::uint64_t id = 0; ///< As CLIENT ID says it.
};

/// A command that the port cannot answer at once. It begins when all earlier commands of its
/// connection are answered, and the later ones wait for its reply.
struct port_task {
  const command_spec* spec = nullptr;
  std::vector<std::string> words{}; ///< The whole request. `spec` accepts their number.
  port_client client{};

  /// With `own_shards_only`: the shards that the cluster's map shows at this node.
  std::vector<shard_id> own_shards{};
};

/// Takes the reply, in the client's RESP version. Call it exactly once and within a deadline, on
/// any thread, at once or later.
using task_done = std::function<void(std::string reply)>;

using config_values = std::vector<std::pair<std::string, std::string>>;

/// What has become of a command in `port_feature::prepare`.
struct preparation {
  std::string refusal{}; ///< The reply, if the command must not be sent.

  /// The feature needs asynchronous work first. The port calls `run`, ignores its reply, and
  /// repeats `prepare` once. Then it answers with `refusal`, or sends the command if that is empty.
  bool needs_task = false;
};

class port_feature : public noncopyable {
public:
  virtual ~port_feature() = default;

  /// Whether the port passes this command or subcommand to `run`; if it reads or writes data, to
  /// `prepare`. The port asks once, when it opens.
  [[nodiscard]] virtual bool serves(const command_spec& spec) const = 0;

  /// Executes the task, and replies by `done`. The port has checked the login, but no key rights.
  virtual void run(port_task task, task_done done) = 0;

  /// Changes a parsed command before it is encoded, also one of a transaction. The port has
  /// found its slot, and checked the rights to its keys.
  /// @param texts keeps what new arguments point to
  [[nodiscard]] virtual preparation prepare(
    data_command& /*x*/, const port_client& /*client*/,
    std::forward_list<std::string>& /*texts*/) {
    return {};
  }

  /// Adds the feature's settings for CONFIG GET: names in lower case, and values.
  virtual void add_config(const port_client& /*client*/, config_values& /*out*/) const {}

  /// CONFIG SET of one of these names. The reply is `+OK` or an error.
  virtual void set_config(
    const port_client& /*client*/, const std::string& /*name*/,
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep `done`.
    const std::string& /*value*/, task_done done) {
    done(error_reply("ERR CONFIG SET failed - can't set immutable config"));
  }
};

// -- the statistics of databases that INFO shows

struct database_report {
  std::uint32_t number = 0; ///< As SELECT names it.
  database_terms terms{};   ///< Id, size limit and eviction policy.
  database_size size{};
  key_counts counts{}; ///< Hits, misses, expired and evicted keys.
};

/// The databases of one set (namespace), ascending by number.
using keyspace_report = std::vector<database_report>;

/// Supplies the port with these statistics. Thread-safe; no function blocks.
class keyspace_source : public noncopyable {
public:
  virtual ~keyspace_source() = default;

  /// Reports on the client's databases. Calls `done` once, on any thread, within about a second.
  /// Uses the last known numbers of nodes and shards that do not answer.
  virtual void
  report(const port_client& client, std::function<void(keyspace_report)> done)
    = 0;

  /// Lets the counts of later reports to such clients begin at 0. Then calls `done`, as above.
  virtual void reset_counts(const port_client& client, std::function<void()> done) = 0;
};

} // namespace troupe::router::redis
