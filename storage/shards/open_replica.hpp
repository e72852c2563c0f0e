/// Opens or creates the log and the store (database) of a shard's replica.
#pragma once

#include "storage/log/replica_files.hpp"
#include "storage/model/store.hpp"
#include "storage/replica/replica_config.hpp"

#include <memory>
#include <optional>
#include <string>

namespace troupe::storage {

struct opened_replica {
  recovered found;                      ///< The Raft state that was read from disk.
  std::shared_ptr<replica_files> files; ///< The log. Null if it is damaged.
  std::shared_ptr<store> rows;          ///< The store. Has no rows after any damage.
};

/// Reads everything that a replica needs to start, including the records to apply again. Blocks.
/// Damage is not an error: `found.damage` describes it, and the replica starts out of service.
/// Fails with `ec::not_found` if the replica was never created here, or `ec::system` on OS errors.
[[nodiscard]] expected<opened_replica> open_replica(
  disk& files, const node_log_ptr& log, const std::string& shards_directory,
  const identity& who, const store_opener& open_store);

/// Creates a replica and opens it like `open_replica`, but without its store. Call `add_rows` next,
/// which is separate because it takes longer and does not need the log. `with` is the initial state
/// of a new shard; none if the replica joins an existing one.
[[nodiscard]] expected<opened_replica> create_without_rows(
  disk& files, const node_log_ptr& log, const std::string& shards_directory,
  const node_id& node, const identity& who, const std::optional<founding>& with);

/// Opens the store of a replica from `create_without_rows`. `directory` is the replica's own
/// (`replica_directory`). Returns `created` unchanged if that is already damaged.
[[nodiscard]] expected<opened_replica> add_rows(
  opened_replica created, const std::string& directory, const store_opener& open_store);

/// Returns what a damaged replica starts with: no files, an empty store, and the reason.
[[nodiscard]] opened_replica damaged_replica(const error& why);

} // namespace troupe::storage
