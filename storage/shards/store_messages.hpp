/// Messages to the actors that write, read and flush *stores*, the databases of a node's replicas.
#pragma once

#include "storage/replica/messages.hpp"

#include <memory>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::storage {

/// Registers a store with the actor that applies log records, from now on its only writer.
struct serve_store {
  shard_id shard;
  std::shared_ptr<store> what;
  replica_actor owner;
  apply_listener feed; ///< Also receives each applied batch. May be null.
  position at{};       ///< The log position that the store has applied.
};

/// Asks a row loader to read the rows `asked` from disk, and to send them to the replica `to`.
struct load_job {
  std::shared_ptr<const store> from;
  std::vector<row_load> asked;
  replica_actor to;
};

/// Asks a row loader to execute a follower read or a scan that needs the disk.
struct read_job {
  std::shared_ptr<const store> from;
  std::shared_ptr<const row_view> rows; ///< A snapshot of `from`.
  cold_read asked;
  const evaluator* commands = nullptr; ///< Executes the read's command.
  replica_actor to;
};

struct flush_done {
  shard_id shard;
  std::shared_ptr<const store> what;
  lsn seq;   ///< The store is durable up to this log index.
  error why; ///< Why it was not flushed; none if it was.
};

/// Asks to make the store `what` durable, and to send `flush_done` to `to`.
struct flush_store {
  shard_id shard;
  std::shared_ptr<store> what;
  caf::typed_actor<caf::reacts_to<flush_done>> to;
};

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::serve_store)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::load_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::read_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::flush_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::flush_store)
