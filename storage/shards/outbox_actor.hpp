/// Reads the transactional outbox: messages that entities (persistent actors) have stored for
/// services, in the shards of which this node is the master (Raft's leader).
///
/// One listener delivers and deletes the messages. New ones are pushed to it on commit. With
/// `read_outbox` it pages through older ones, and those it could not buffer. A page reflects all
/// commits that were reported to the listener before the page.
///
/// Reading blocks, so the actor has its own thread in production. A read error ends the actor and
/// the node. Only corruption of a shard's database (*store*) is ignored: that ends its replica.
#pragma once

#include "actors/engine/behavior.hpp"
#include "storage/model/store.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::storage {

class outbox_pages;

/// Rows whose keys begin with this letter are only read on demand, because there may be many.
inline constexpr auto kept_rows_mark = 'r';

/// Rows whose keys begin with this letter are the last of their slot, and are sorted by a
/// time. A page has only the first one of each slot.
inline constexpr auto timed_rows_mark = 't';

/// One stored message: a row of the key space `space::outbox`.
struct outbox_row {
  slot in; ///< The row's hash slot.
  std::string key;
  std::string bytes;
  std::uint64_t version = 0;
};

/// This node has become the master of a shard, and `rows` has everything that the masters
/// before it have committed. Sent again when slots have moved.
struct outbox_opened {
  shard_id shard;
  std::shared_ptr<const store> rows;
  std::vector<slot_range> slots;
  lsn applied{}; ///< `rows` has the records up to here.
};

/// This node is no longer the master.
struct outbox_closed {
  shard_id shard;
};

/// Records that concern the outbox, in their order. Sent before the store gets them, and
/// before their writes are answered.
struct outbox_committed {
  shard_id shard;
  std::vector<record_ptr> records;
  lsn applied; ///< The store has the records up to here.
};

/// To the listener: rows that were committed, or whose slots have moved to this shard.
struct outbox_grew {
  shard_id shard;
  std::vector<outbox_row> added;
};

struct outbox_place {
  slot in;
  std::string key;
};

/// Asks for stored messages, in the order of slots and keys. Some of them may be
/// deleted before the answer arrives.
struct read_outbox {
  shard_id shard;
  outbox_place from;
  std::size_t count_max = 0;
  std::size_t bytes_max = 0; ///< The last row may exceed it.
  slot last{slot_count - 1}; ///< The last slot to read.
  bool kept_rows = false;    ///< Reads only rows with `kept_rows_mark`; false skips them.
};

struct outbox_page {
  std::vector<outbox_row> rows;
  std::optional<outbox_place> next; ///< None: there are no more.
  /// The store is damaged, slots are leaving, or this node is no longer the master.
  bool may_lack_rows = false;
};

using outbox_reader = caf::typed_actor<caf::replies_to<read_outbox>::with<outbox_page>>;

/// To the listener: this node has gained or lost (`owned`) a shard's leadership, or slots moved.
struct outbox_owned {
  shard_id shard;
  bool owned = false;
  outbox_reader reader;
  /// If set, the node has been the master before, and the shard has these slots now.
  std::optional<std::vector<slot_range>> slots_now{};
  std::vector<slot_range> arrived{}; ///< Those of `slots_now` that are new.
};

using outbox_listener
  = caf::typed_actor<caf::reacts_to<outbox_owned>, caf::reacts_to<outbox_grew>>;

struct subscribe_outbox {
  outbox_listener listener; ///< Replaces the one before.
};

using outbox_actor = caf::typed_actor<
  // From the replicas of this node.
  caf::reacts_to<outbox_opened>, caf::reacts_to<outbox_closed>,
  caf::reacts_to<outbox_committed>,
  // From the listener.
  caf::reacts_to<subscribe_outbox>, caf::replies_to<read_outbox>::with<outbox_page>>;

struct outbox_state {
  outbox_state() = default;
  static inline constexpr const char* name = "outbox";
  std::map<shard_id, std::shared_ptr<outbox_pages>> shards;
  outbox_listener listener;
};

/// Spawn function of the outbox reader. @pre `context` outlives the actor.
outbox_actor::behavior_type make_outbox(
  outbox_actor::stateful_pointer<outbox_state> self,
  const actors::actor_context* context);

} // namespace troupe::storage

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_opened)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_closed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_committed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_grew)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::read_outbox)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_page)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::outbox_owned)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::storage::subscribe_outbox)
