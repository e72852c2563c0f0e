/// A read or write that a client connection or an actor sends to a storage shard, and its outcome.
/// A *record* is an entry of the shard's replicated log, and a `position` identifies a record.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/strong.hpp"
#include "actors/base/time.hpp"
#include "router/data/seen_records.hpp"
#include "storage/model/data.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace troupe::router {

using data_call_id = strong<struct data_call_id_tag, std::uint64_t>;

struct data_call {
  /// None: the owner of the hash slot `in`. The catalog (configuration shard) has slots of its own.
  std::optional<shard_id> shard;
  slot in;
  std::variant<
    storage::data_write, storage::data_read, storage::data_wait, storage::slot_request>
    what;
  time_point deadline;

  // Only for reads that slaves may answer:
  std::optional<seen_record> seen{}; ///< The slave must have applied this record.
  /// If no master can be reached, accept rows that are staler than the read's `lag_max`.
  bool older_without_master = false;

  std::uint64_t tag = 0; ///< Chosen by the caller, and returned with the outcome.

  /// An earlier call to the same slot, which this one must not overtake. Set by `call_order`.
  data_call_id after{};
  /// The caller slows down while `data_calls::is_full`, so the call is not refused for that.
  bool is_paced = false;
};

/// How a call ended.
enum class data_status : std::uint8_t {
  done = 1,        ///< The shard has answered.
  no_quorum = 2,   ///< Nothing was done: no master reaches a majority.
  busy = 3,        ///< Nothing was done: something is full or moving. Retry.
  unknown = 4,     ///< The write may be executed, now or later. Do not retry.
  too_large = 5,   ///< Nothing was done: the request or reply exceeds a message.
  record_lost = 6, ///< Nothing was done: a failover has lost what the client has seen.
  disk_full = 7, ///< Nothing was done: the write adds data, and too few disks have room.
};

[[nodiscard]] std::string_view to_string(data_status x);

struct data_outcome {
  data_status status = data_status::done;
  std::optional<shard_id> shard; ///< None if the owner of the slot is unknown.
  std::string reply;             ///< When done.
  /// When done: the record of a write, or the newest one that a read may show.
  storage::position at{};
  std::string why{};           ///< When not done: a sentence that names the shard.
  storage::position at_most{}; ///< Upper bound that replaces `at` for a resent write.
  /// Version of the rows that a write has changed; 0 if an earlier request has executed it.
  std::uint64_t version = 0;

  /// Returns the newest record that this outcome reveals to the client. @pre the status is `done`.
  [[nodiscard]] storage::position shows() const {
    return at == storage::position{} ? at_most : at;
  }
};

/// Why a call was not done, as far as its caller can tell.
enum class data_refusal : std::uint8_t {
  too_large,       ///< The request exceeds a message.
  reply_too_large, ///< The reply exceeds a message between nodes.
  too_many,        ///< The caller has too many calls under way.
  too_late,        ///< The deadline had passed before the call was made.
  no_owner,        ///< The owner of the slot is unknown.
  no_master,       ///< The master of the shard is unknown.
  no_quorum,       ///< The shard's master does not reach a majority.
  busy,            ///< The shard is overloaded.
  moved,           ///< The shard no longer owns the slot; the new owner is unknown.
  expired,         ///< The write's deduplication session is closed.
  no_answer,       ///< A read was not answered in time.
  unknown,         ///< A write was not answered in time; it may be executed.
  reply_lost,  ///< The write was executed, but its reply was too large to send or keep.
  too_old,     ///< No replica that can be reached is as recent as the read demands.
  record_lost, ///< The shard has lost a record that the client has seen.
  disk_full,   ///< The write adds data, and too few replicas have room.
  restoring,   ///< A backup is restored to the shard.
};

[[nodiscard]] data_outcome
outcome_of(data_refusal why, std::optional<shard_id> shard, slot in);

/// Like `data_refusal::no_master`, if the shard has a master that this node cannot reach.
[[nodiscard]] data_outcome unreached_outcome(shard_id shard, const node_name& master);

/// Converts a failure: ec::unreachable for `no_quorum`, ec::busy (also for `disk_full`),
/// ec::too_large, ec::wrong_state for `record_lost`, or ec::deadline_exceeded for `unknown`.
/// @pre `x` is not done.
[[nodiscard]] error error_of(const data_outcome& x);

/// Memory that a call or a request takes, to within some hundred bytes.
[[nodiscard]] std::size_t bytes_of(const data_call& x);
[[nodiscard]] std::size_t bytes_of(const storage::data_request& x);

/// Receives the answers of replicas, and the loss of forwarded requests. Called from any
/// thread; must not block.
class data_sink : public storage::answer_sink {
public:
  /// Reports that the requests forwarded to `node` for this sink may or may not have run.
  virtual void lost(const node_id& node) = 0;
};

} // namespace troupe::router
