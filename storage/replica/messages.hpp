/// The messages that the actor of a shard's replica receives, and sends to its listeners. *Master*,
/// *slave*, *epoch* and *Beat* are Raft's leader, follower, term and heartbeat. The *store* is the
/// database of applied records, and a *copy* is a snapshot of a store.
/// Many sources include this header, so it includes nothing of the Raft state machine.
#pragma once

#include "actors/engine/messages.hpp"
#include "cluster/link/messages.hpp"
#include "storage/model/copy_protocol.hpp"
#include "storage/model/data.hpp"
#include "storage/replica/bundles.hpp"
#include "storage/replica/output.hpp"
#include "storage/replica/protocol.hpp"
#include "storage/replica/reader.hpp"
#include "storage/replica/status.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <caf/typed_actor.hpp>

CAF_ADD_ATOM(storage, troupe::storage::atom, status, "status")
CAF_ADD_ATOM(storage, troupe::storage::atom, round, "round")
CAF_ADD_ATOM(storage, troupe::storage::atom, go_on, "goon")
CAF_ADD_ATOM(storage, troupe::storage::atom, rejoin, "rejoin")

namespace troupe::storage {

// -- between replicas

/// A Raft message with log records, which takes the bulk connection between two nodes. All others
/// take the control connection, so that no Beat waits behind records.
struct shipment {
  message what;
};

/// A Beat, a `ship` (records) or an ack of either. May be bundled with others to the same node.
struct node_beat {
  node_id to;
  message what;
};

// -- from clients and operators

/// Requests of one caller on this node that arrived together.
struct local_requests {
  std::vector<data_request> requests;
  std::shared_ptr<answer_sink> to;
};

/// The link to this node broke, or membership suspects the node.
struct node_suspected {
  node_id node;
};

/// Hand the mastership over to `to`, or to the best slave.
struct transfer_mastership {
  std::optional<replica_id> to;
  std::string why{}; ///< For the log and the journal.
};

// -- from the log

/// The log has durably switched to a received copy, and continues after the copy's position.
struct log_installed {};

struct log_saved {}; ///< Epoch and vote are on disk.

/// The log is on disk up to `seq`. `cut` is the truncation count of the newest synced job.
struct log_synced {
  std::uint64_t cut = 0;
  lsn seq;
};

struct log_was_read {
  log_read asked;
  std::vector<record_ptr> records; ///< Empty if the log no longer has them.
};

struct log_released {
  lsn base; ///< The log has deleted its records up to here.
};

// -- from the store

struct batch_applied {
  lsn seq; ///< The store has applied the log up to here.
};

/// The store would still have everything up to here after a crash.
struct store_flushed {
  lsn seq;
};

struct rows_found {
  std::vector<finished_load> loads; ///< Rows that were read from disk for requests.
};

/// The answer to a read that needed rows from disk (`cold_read`).
struct read_answered {
  answer what;
  bool of_scan = false; ///< The read was a scan of a key range.
};

// -- about copies

/// The copy is complete and was checked. `rows` is its store, which nobody uses yet.
struct copy_arrived {
  epoch of_source; ///< The epoch of the source after it has made the copy.
  store_number store;
  std::shared_ptr<storage::store> rows;
  applied_state applied;
};

struct copy_failed {};

/// Pauses applying, so that all replicas of a shard can be compared at the same record. Applying
/// resumes after `digest_rows`, or after a timeout.
struct hold_rows {};

struct held_rows {
  lsn last; ///< The replica applies everything up to here.
};

/// Hash all rows as of record `at`.
struct digest_rows {
  lsn at;
};

struct rows_digest {
  std::uint64_t digest = 0;
};

// -- about backups

enum class cut_step : std::uint8_t {
  pause = 1,  ///< Requests wait from now on, for `pause_max` at most.
  copy = 2,   ///< Requests resume, and the store is copied as of the end of the log.
  cancel = 3, ///< Requests resume without a copy.
};

/// One step of a *cut*: a consistent snapshot across all shards, for a backup.
struct cut_request {
  std::uint64_t cut = 0; ///< Also the number of the copy.
  cut_step step = cut_step::pause;
  duration pause_max{};
};

struct cut_reply {
  copy_list copy{}; ///< Only for `cut_step::copy`.
};

// -- the actor

using replica_actor = caf::typed_actor<
  // From the other replicas of the shard.
  caf::reacts_to<cluster::peer_identity, message>,
  caf::reacts_to<cluster::peer_identity, shipment>,
  // From protocol servers and actors of this node. Answered through the sink.
  caf::reacts_to<local_requests>,
  // From another node. The sender is answered with `remote_answers`.
  caf::reacts_to<remote_requests>,
  // From the shards actor, which manages this node's replicas.
  caf::reacts_to<node_suspected>,
  // From this node's shards actor. Answered when this replica is no longer the master.
  // Fails with `ec::unreachable` when no other replica has taken over.
  caf::replies_to<transfer_mastership>::with<caf::ok_atom>,
  // The state of the replica.
  caf::replies_to<atom::status>::with<replica_status>,
  // From the log writer.
  caf::reacts_to<log_saved>, caf::reacts_to<log_synced>, caf::reacts_to<log_was_read>,
  caf::reacts_to<log_released>, caf::reacts_to<log_installed>,
  // From the fetcher of copies.
  caf::reacts_to<copy_arrived>, caf::reacts_to<copy_failed>,
  caf::reacts_to<copy_progress>,
  // From operators who compare replicas. Fails with ec::deadline_exceeded if the replica does not
  // reach the record in time, and with ec::wrong_state if it has already applied later ones.
  caf::replies_to<hold_rows>::with<held_rows>,
  caf::replies_to<digest_rows>::with<rows_digest>,
  // From the node that makes a cut. Only a master takes part. `copy` fails unless the pause
  // has lasted until then.
  caf::replies_to<cut_request>::with<cut_reply>,
  // Private: the end of a hold.
  caf::reacts_to<atom::go_on, std::uint64_t>,
  // From the applier.
  caf::reacts_to<batch_applied>, caf::reacts_to<store_flushed>,
  caf::reacts_to<expired_rows>,
  // From the row loader.
  caf::reacts_to<rows_found>, caf::reacts_to<read_answered>,
  // From this node's shards actor: the members that the shard should have.
  caf::reacts_to<wanted_members>,
  // From this node's shards actor: an operator gives up the records that only this replica
  // has. Fails with `ec::wrong_state` if it does not wait for that.
  caf::replies_to<atom::rejoin>::with<caf::ok_atom>,
  // From the link of a caller: it has room for answers again.
  caf::reacts_to<actors::room_came>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

/// The actor that sends the replicas' messages to other nodes, and keeps those connections open.
using note_sender
  = caf::typed_actor<caf::reacts_to<cluster::post>, caf::reacts_to<cluster::pin_link>>;

/// A caller on another node.
using remote_asker = caf::typed_actor<caf::reacts_to<remote_answers>>;

// -- what others learn of replicas

/// The state of a replica. Sent when the replica starts, when its mastership begins or
/// ends, and when it follows another master.
struct replica_news {
  replica_status status;
};

/// Receives the state of the node's replicas, at first of all that exist.
using replica_listener = caf::typed_actor<caf::reacts_to<replica_news>>;

/// This node has a replica of the shard.
struct replica_opened {
  shard_id shard;
  replica_actor replica;
  std::shared_ptr<const replica_reader> reader{}; ///< For direct reads; may be null.
};

/// The replica of this shard has ended. Jobs for the shard are ignored until a new replica
/// introduces itself.
struct forget_replica {
  shard_id shard;
};

/// Learns which replicas the node has, and their states.
using shard_listener
  = caf::typed_actor<caf::reacts_to<replica_opened>, caf::reacts_to<replica_news>>;

/// Subscribes to the node's replicas. The listener first receives `replica_opened` and the latest
/// `replica_news` of each existing replica.
struct subscribe_shards {
  shard_listener listener;
};

/// An `apply_listener`'s initial snapshot: the rows at `at`. Later records come as `apply_job`s.
struct apply_start {
  shard_id shard;
  position at;
  std::shared_ptr<const store> owner; ///< Keeps `rows` valid.
  std::shared_ptr<const row_view> rows;
};

struct apply_job {
  shard_id shard;
  apply_batch batch;
};

/// Receives the committed records of a replica in their order, after they were applied.
using apply_listener
  = caf::typed_actor<caf::reacts_to<apply_start>, caf::reacts_to<apply_job>>;

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::shipment)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::node_beat)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::local_requests)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::node_suspected)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::transfer_mastership)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_installed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_saved)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_synced)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_was_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::log_released)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::batch_applied)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::store_flushed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::rows_found)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::read_answered)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::replica_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::replica_opened)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::forget_replica)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::subscribe_shards)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::apply_start)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::apply_job)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::message)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::beat_bundle)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::ship_bundle)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::ack_bundle)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::remote_requests)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::remote_answers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::replica_status)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::wanted_members)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::expired_rows)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_arrived)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_failed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_progress)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::hold_rows)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::held_rows)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::digest_rows)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::rows_digest)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::cut_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::cut_reply)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::copy_answer)
