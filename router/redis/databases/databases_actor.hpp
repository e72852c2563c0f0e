/// The actor that tracks and changes the list of Redis databases in the catalog (the cluster's
/// replicated configuration), and runs commands on whole databases, such as SCAN. Its work comes
/// from the `database_directory`, the node's thread-safe copy of the list. It also stores the list
/// on disk: a restarted node must know the databases of an access key before it reaches the
/// catalog.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/random.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/parts/document.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/redis/databases/directory.hpp"

#include <cstddef>
#include <functional>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router::redis {

struct passed_work {
  database_work what; ///< A change of the list, a count of keys, or a command.
};

/// Asks to change the list with `apply`, which runs again after a conflict.
struct list_edit {
  std::function<error(database_list&)> apply;
};

using databases_actor = caf::typed_actor<
  // From the directory.
  caf::reacts_to<passed_work>,
  // Replies when the catalog and this node have the changed list.
  caf::replies_to<list_edit>::with<caf::ok_atom>,
  // A new version of the list.
  caf::reacts_to<parts::document_text>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom>>;

/// All that it points to must outlive the actor.
struct databases_environment {
  const actors::actor_context* context = nullptr;
  database_directory* directory = nullptr;
  const snapshot_cell* locator = nullptr; ///< Has the current map of shards.
  disk* files = nullptr;           ///< The data directory. Null: the list is not stored.
  data_client_actor client;        ///< Sends requests to shards.
  std::size_t reply_bytes_max = 0; ///< A larger reply to KEYS becomes an error.
};

/// Loads the list that an earlier start has stored, if any, into `to`.
[[nodiscard]] error load_database_list(disk& files, database_directory& to);

/// The function to spawn the actor with. The actor blocks on the disk.
databases_actor::behavior_type make_databases(
  databases_actor::pointer self, databases_environment in, random_source random);

} // namespace troupe::router::redis

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::passed_work)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::redis::list_edit)
