/// Messages to the actors that write and check a node's write-ahead log, and their answers. All
/// Raft replicas of the node share that log. A *store* is a replica's database of applied records.
#pragma once

#include "storage/model/disk_room.hpp"
#include "storage/replica/messages.hpp"
#include "storage/shards/open_replica.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/typed_actor.hpp>

namespace troupe::storage {

/// Restarts a replica's log after a snapshot, which is already in the store `store`.
struct log_install {
  checkpoint_install what;
  store_number store;
};

/// Changes to the log of one replica, in the order of the fields. The jobs of a replica
/// are performed in the order in which they were sent.
struct log_job {
  shard_id shard;
  std::optional<hard_state> save; ///< Term and vote. Answered with `log_saved`.
  std::uint64_t cut = 0;          ///< Truncations so far; `log_synced` returns it.
  std::optional<lsn> truncate_after;
  std::vector<record_ptr> append;     ///< Answered with `log_synced`.
  std::optional<log_install> install; ///< Answered with `log_installed`.
  std::vector<log_read> reads;        ///< Each is answered with `log_was_read`.
  std::optional<lsn> release; ///< May delete up to here. `log_released` follows if so.
  std::optional<lsn> release_if_full; ///< The same, but only if the log is too large.
  std::optional<lsn> show_behind;     ///< Copy all later records to `lost+found`.
};

/// Registers a replica with the log writer, which from now on is the only user of `files`.
struct serve_log {
  shard_id shard;
  std::shared_ptr<replica_files> files;
  replica_actor owner;
};

// -- creating and removing replicas

struct replica_created {
  identity who;
  opened_replica opened; ///< Without its store.
  error why;             ///< Why there is no replica; none if there is one.
};

/// Asks the log writer to create a replica on this node, and to answer to `to`.
struct create_here {
  node_id node;
  identity who;
  std::optional<founding> with; ///< A new shard's first state. None: the shard exists.
  caf::typed_actor<caf::reacts_to<replica_created>> to;
};

struct replica_removed {
  identity who;
  error why; ///< Why it is still there; none if it is gone.
};

/// Removes a replica from this node, except for its directory. Send `forget_replica` first.
struct remove_here {
  identity who;
  caf::typed_actor<caf::reacts_to<replica_removed>> to;
};

// -- checking the log

/// The files of a replica, to be checked for damage from time to time.
struct scrub_replica {
  identity who;
  std::string directory;
  std::weak_ptr<const store> rows;
  replica_actor replica;
};

/// Answers `list_records`: where in the log's files the durable records of a replica are.
struct records_listed {
  log_key of;
  std::vector<stretch> records;
};

using record_list_listener = caf::typed_actor<caf::reacts_to<records_listed>>;

struct list_records {
  shard_id shard;
  record_list_listener to;
};

/// Asks the log writer to check an unreadable record. If the log still has it, it is damaged.
struct check_record {
  shard_id shard;
  lsn seq;
};

// -- files of the log

struct segments_done {
  segment_job what;
};

using segment_listener = caf::typed_actor<caf::reacts_to<segments_done>>;

/// Asks to create or remove log files (*segments*) in `directory`. Answered with `segments_done`.
struct do_segments {
  disk* files = nullptr;
  std::string directory;
  segment_job what;
  std::uint64_t segment_bytes = 0;
  segment_listener to;
  disk_room* room = nullptr; ///< Tracks free disk space. May be null.
};

// -- work that blocks

/// The result of a `log_work`. The log writer calls `then`; without `then`, an error ends it.
struct log_work_done {
  std::function<void(const error&)> then;
  error why;
};

using log_work_listener = caf::typed_actor<caf::reacts_to<log_work_done>>;

struct log_work {
  /// Blocking work for a worker. Owns whatever it uses, because the log writer may end meanwhile.
  std::function<error()> run;
  std::function<void(const error&)> then{}; ///< Without it, only a failure is answered.
  log_work_listener to{};                   ///< Null: the worker ends after this work.
};

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::serve_log)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::replica_created)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::create_here)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::replica_removed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::remove_here)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::scrub_replica)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::records_listed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::list_records)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::check_record)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::segments_done)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::do_segments)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_work)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_work_done)
