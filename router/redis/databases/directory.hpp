/// This node's copy of the list of Redis databases. It also serves commands such as SCAN and
/// FLUSHDB. A *set* is a namespace of 16 databases; the *common* set is the default. The *spread*
/// database spans all hash slots, and each other database lives in one.
/// The list itself is in the *catalog*, the cluster's replicated configuration. The node component
/// `redis_databases` publishes a `database_directory*` in the service locator when it is prepared.
/// Thread-safe; no function blocks: a worker (`databases_actor`) does the slow work.
#pragma once

#include "router/data/lost_witnesses.hpp"
#include "router/redis/commands/port_feature.hpp"
#include "router/redis/databases/database_list.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::router::redis {

/// The databases of a set that were counted, by their numbers. The spread one has no `bytes`.
using database_sizes = std::map<std::uint32_t, database_size>;
using sizes_done = std::function<void(expected<database_sizes>)>;

[[nodiscard]] bool has_keys(const database_sizes& x);

/// Changes the list in the catalog. `apply` may be called several times.
struct list_change {
  std::function<error(database_list&)> apply;
  std::function<void(const error&)> done;
};

/// Asks to count the keys of each database of a set.
struct size_count {
  std::string set;
  bool own_shards_only = false; ///< Only in shards whose master is this node.
  bool may_be_old = false;      ///< Cached counts will do, as in `recent_sizes`.
  sizes_done done;
};

struct keyspace_command {
  port_task task; ///< SCAN, FLUSHDB or another command on a whole database.
  task_done done;
};

/// What the directory leaves to its actor.
using database_work = std::variant<list_change, size_count, keyspace_command>;

class database_directory final : public port_feature {
public:
  /// Grows when `find` or `set_of` may return something else.
  [[nodiscard]] std::uint64_t version() const { return version_; }

  /// Returns a snapshot of the list. Never null.
  [[nodiscard]] std::shared_ptr<const database_list> list() const;

  /// Returns the set that an access key is bound to; empty for the common one. None if the key has
  /// a name and this node has never read the catalog: the client must try again.
  [[nodiscard]] std::optional<std::string> set_of(std::string_view key_name) const;

  /// Looks a database up. The common set is always known. Returns none for a set that needs `open`,
  /// and if `number` is not below `databases_per_set`.
  [[nodiscard]] std::optional<database_place>
  find(std::string_view set, std::uint32_t number) const {
    return list()->find(set, number);
  }

  /// Reads the catalog, and creates the set unless it exists. Then `find` and `set_of` succeed.
  /// `done` gets the text of an error for a Redis client, or an empty one, on any thread.
  void open(std::string set, std::function<void(std::string)> done);

  /// Counts the keys of each database of a set, except the spread one. Reads one row per database.
  void one_slot_sizes(std::string set, sizes_done done);

  /// Like `one_slot_sizes`, but includes the spread database, answers within a fraction of a
  /// second, and never fails. The counts may be old, and lack the databases that were not counted
  /// yet.
  void recent_sizes(
    std::string set, bool own_shards_only, std::function<void(database_sizes)> done);

  void change(list_change x) { pass_on(std::move(x)); }

  /// True for SCAN, KEYS, DBSIZE, RANDOMKEY, FLUSHDB, FLUSHALL, CLUSTER COUNTKEYSINSLOT and CLUSTER
  /// GETKEYSINSLOT. Transactions and scripts execute or refuse the first six themselves; elsewhere
  /// `run` serves them. Only FLUSHALL checks whether a database replicates an external Redis.
  [[nodiscard]] bool serves(const command_spec& spec) const override;
  void run(port_task task, task_done done) override;

  /// CONFIG GET and SET for `databases` (read-only), `maxmemory` and `maxmemory-policy`.
  void add_config(const port_client& client, config_values& out) const override;
  void set_config(
    const port_client& client, const std::string& name, const std::string& value,
    task_done done) override;

  // Only for `redis_databases` and its actor:

  /// Replaces the list and returns true if `entry_version`, its version in the catalog, is newer.
  bool replace(database_list x, std::uint64_t entry_version);

  /// Returns the databases that have had a weaker `ack` in any list since the node has started.
  [[nodiscard]] std::vector<weak_database> weak_databases() const;

  /// Sets the worker. Work fails at once while there is none.
  void work_goes_to(std::function<void(database_work)> worker);
  void release() { work_goes_to({}); }

private:
  void pass_on(database_work x);

  mutable std::mutex mutex_; // Guards all but `version_`.
  std::shared_ptr<const database_list> list_ = std::make_shared<database_list>();
  std::optional<std::uint64_t> entry_version_;
  std::vector<weak_database> weak_;
  std::function<void(database_work)> worker_;
  std::atomic<std::uint64_t> version_ = 0;
};

/// Fails the work: calls its `done` with `why`.
void refuse(const database_work& x, const error& why);

} // namespace troupe::router::redis
