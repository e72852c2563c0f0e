/// Messages to the actors that write, read and flush the stores of a node.
#pragma once

#include "storage/replica/messages.hpp"

#include <memory>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::storage {

/// From now on only the applier changes the store. Others may read it.
struct serve_store {
  shard_id shard;
  std::shared_ptr<store> what;
  replica_actor owner;
  apply_listener feed; ///< May be null.
  position at{};       ///< What the store has applied.
};

/// Rows to be read from disk for a replica: all loads of one event.
struct load_job {
  std::shared_ptr<const store> from;
  std::vector<row_load> asked;
  replica_actor to;
};

/// A read at a slave that needs rows from disk.
struct read_job {
  std::shared_ptr<const store> from;
  std::shared_ptr<const row_view> rows; ///< A snapshot of it.
  cold_read asked;
  const evaluator* commands = nullptr;
  replica_actor to;
};

struct flush_done {
  shard_id shard;
  std::shared_ptr<const store> what;
  lsn seq;
  error why; ///< Why it was not flushed; none if it was.
};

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
