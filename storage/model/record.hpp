/// The records of a shard's Raft log, and the values in them: rows, hash slots and request ids.
/// *Master*, *epoch* and *LSN* are Raft's leader, term and log index.
/// A write is logged as the changes that it makes and the reply to its client, never as a
/// command. So applying a record needs no clock and no random numbers.
/// A record never changes once it exists. It is encoded when it is made, and the
/// same bytes go to the logs of all replicas (docs/internals/formats/record.md).
#pragma once

#include "actors/base/bytes.hpp"
#include "storage/model/position.hpp"
#include "storage/model/shard_config.hpp"

#include <atomic>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Number of hash slots, as in Redis Cluster.
inline constexpr std::uint16_t slot_count = 16'384;

/// A client that writes: one connection of one incarnation (process start) of a node.
struct client_id {
  node_id node;
  troupe::incarnation incarnation;
  std::uint64_t connection = 0; ///< Unique within the incarnation.

  friend bool operator==(const client_id&, const client_id&) = default;
  friend std::strong_ordering operator<=>(const client_id& a, const client_id& b) {
    if (a.node != b.node) // Most are equal, and that test needs no call of memcmp.
      return a.node <=> b.node;
    return std::pair{a.incarnation, a.connection}
           <=> std::pair{b.incarnation, b.connection};
  }
};

/// Identifies a request, so that it is executed only once.
struct request_id {
  client_id client;
  std::uint64_t number = 0; ///< From 1, ascending.

  friend auto operator<=>(const request_id&, const request_id&) = default;
};

/// A stored value.
struct row {
  std::uint8_t type = 0;          ///< The kind of value, such as a string or a hash.
  std::uint64_t version = 0;      ///< Grows with every change (`owned_range`).
  std::uint64_t expire_at_ms = 0; ///< Milliseconds since 1970; 0 is never.
  std::string bytes;

  friend bool operator==(const row&, const row&) = default;
};

/// Returns a time of day in milliseconds since 1970.
[[nodiscard]] inline std::uint64_t to_wall_ms(wall_point x) {
  using std::chrono::milliseconds;
  auto result = std::chrono::duration_cast<milliseconds>(x.time_since_epoch());
  return static_cast<std::uint64_t>(result.count());
}

/// A key namespace: equal keys in different spaces name different rows. The numbers are on disk and
/// in messages.
enum class space : std::uint8_t {
  keys = 1,   ///< The keys of Redis clients, and the catalog (cluster metadata).
  app = 2,    ///< Tables and entities (persistent actors) of services.
  outbox = 3, ///< Messages that services have yet to send.
  fields = 4, ///< Rows that belong to others, such as the fields of hashes.
};

/// The rows of one space in one slot, in the order of their keys.
struct slot_space {
  troupe::slot slot;
  storage::space space = storage::space::keys;

  slot_space() = default;
  slot_space(troupe::slot in, storage::space of = storage::space::keys)
      : slot{in}, space{of} {}

  friend auto operator<=>(const slot_space&, const slot_space&) = default;
};

/// Identifies a row.
struct row_place {
  slot_space in;
  std::string key;

  friend auto operator<=>(const row_place&, const row_place&) = default;
};

/// Makes an effect a delta: says which bytes of the old row stay (`storage/model/patch.hpp`).
struct row_patch {
  std::uint64_t base_version = 0; ///< Version of the row before the change.
  std::uint32_t front = 0;        ///< Length of the unchanged prefix.
  std::uint32_t back = 0;         ///< Length of the unchanged suffix.

  [[nodiscard]] std::size_t kept() const { return std::size_t{front} + back; }
  friend bool operator==(const row_patch&, const row_patch&) = default;
};

/// A change of one row.
struct effect {
  std::string key;
  std::optional<row> value; ///< None deletes the row.
  storage::space space = storage::space::keys;

  /// If set, `value->bytes` are only those between the bytes that stay.
  std::optional<row_patch> patch{};

  friend bool operator==(const effect&, const effect&) = default;
};

/// The slots from `first` to `last`, both included.
struct slot_range {
  slot first;
  slot last;

  [[nodiscard]] bool contains(slot x) const { return first <= x && x <= last; }
  [[nodiscard]] std::size_t size() const { return last.value() + 1U - first.value(); }
  friend bool operator==(const slot_range&, const slot_range&) = default;
};

/// Returns "5" or "0-999".
[[nodiscard]] std::string to_string(const slot_range& x);

/// Slots that a shard owns.
///
/// The version of a row is `version_base` plus the LSN of the record that wrote it. A shard
/// that takes slots over from another one sets `version_base` to at least the highest version
/// that the other one can have given to a row: its own base plus its last LSN. So versions
/// still grow, and a version that a client has read never belongs to another value.
struct owned_range : slot_range {
  std::uint64_t version_base = 0;

  friend bool operator==(const owned_range&, const owned_range&) = default;
};

/// A client's write, as the master has evaluated it.
struct write_record {
  request_id request;
  std::uint64_t answered_below = 0; ///< All lower request numbers were answered.
  slot in;
  std::vector<effect> effects;
  std::string reply;

  friend bool operator==(const write_record&, const write_record&) = default;
};

/// How many bytes of replies the replicas of a shard keep for clients that repeat a
/// request. 0 is no limit.
struct reply_limits {
  std::uint64_t client_bytes_max = 0; ///< Limit of one client.
  std::uint64_t bytes_max = 0;        ///< Limit of all clients.

  friend bool operator==(const reply_limits&, const reply_limits&) = default;
};

/// The first record of a new master. When it is committed, all earlier records are
/// committed as well. It also sets the limits for the replies that all replicas keep.
struct epoch_start_record {
  reply_limits replies;

  friend bool operator==(const epoch_start_record&, const epoch_start_record&) = default;
};

/// The shard owns these slots from here on.
struct slot_own_record {
  std::vector<owned_range> slots;

  friend bool operator==(const slot_own_record&, const slot_own_record&) = default;
};

/// Frees the deduplication state of a node's closed connections: in `incarnation` those below
/// `closed_below` that are not in `open`, and all of earlier incarnations.
struct dedup_trim_record {
  node_id node;
  troupe::incarnation incarnation;
  std::uint64_t closed_below = 0;
  std::vector<std::uint64_t> open; ///< Ascending.

  friend bool operator==(const dedup_trim_record&, const dedup_trim_record&) = default;
};

/// Changes of the rows of one slot, in their order.
struct slot_effects {
  slot in;
  std::vector<effect> effects;

  friend bool operator==(const slot_effects&, const slot_effects&) = default;
};

/// The reply to a write that another shard has executed.
struct moved_reply {
  std::uint64_t request = 0;
  slot in;
  std::optional<std::string> bytes; ///< None: it was dropped.

  friend bool operator==(const moved_reply&, const moved_reply&) = default;
};

/// A client's deduplication state, as it migrates from another shard.
struct moved_client {
  client_id id;
  std::uint64_t answered_below = 0;
  std::vector<moved_reply> replies;

  friend bool operator==(const moved_client&, const moved_client&) = default;
};

/// One page of the data that migrates with slots: their rows and their deduplication state.
struct slot_data {
  std::vector<slot_effects> rows;
  std::vector<moved_client> clients;
  std::vector<dedup_trim_record> closed;

  friend bool operator==(const slot_data&, const slot_data&) = default;
};

/// The steps of a slot migration, ordered in `slot_ownership.hpp`. The numbers are stored and sent.
enum class move_step : std::uint8_t {
  none = 0,    ///< In no record: the shard has never taken part in a move.
  receive = 1, ///< The target stores a page of data.
  freeze = 2,  ///< The source stops serving the slots.
  own = 3,     ///< The target serves them.
  thaw = 4,    ///< The source serves them again, because the move was aborted.
  drop = 5,    ///< The shard that does not get them deletes their rows.
};

/// One step of moving slots from a source shard to a target. Needs `shard_config::format` >= 2.
struct slot_move_record {
  std::uint64_t move = 0; ///< The catalog numbers the moves, from 1.
  move_step step = move_step::receive;
  slot_range slots{};
  std::uint64_t page = 0;         ///< Only for `receive`; counts from 0.
  std::uint64_t version_base = 0; ///< Only for `own`.
  slot_data data{};               ///< Only for `receive`.

  friend bool operator==(const slot_move_record&, const slot_move_record&) = default;
};

using record_payload = std::variant<
  write_record, epoch_start_record, shard_config, slot_own_record, dedup_trim_record,
  slot_move_record>;

/// Every record begins with a header of this size, whatever its format.
inline constexpr std::size_t record_header_bytes = 28;

/// An immutable log entry: its position and its encoded bytes. Any thread may read it.
struct record {
  /// Encodes the record.
  record(position where, record_payload what);

  /// @pre `encoded` is the encoding of `where` and `what`.
  record(position where, record_payload what, byte_buffer encoded);

  /// Selects the non-owning constructor. @pre `encoded` is a valid write, and outlives the record.
  struct borrowed {};
  record(borrowed, position where, byte_view encoded) : at{where}, bytes{encoded} {}

  record(const record& x) : record{x.at, x.payload()} {}
  record& operator=(const record&) = delete;
  ~record();

  /// Returns the decoded content. For a write, the first call may decode it and double its memory.
  /// Code that sees every write uses `write_in` (`storage/model/record_view.hpp`) or `get_if`.
  [[nodiscard]] const record_payload& payload() const;

  /// The index of the payload in `record_payload`.
  [[nodiscard]] std::size_t kind() const {
    constexpr auto at_kind = std::size_t{9};
    return std::to_integer<std::size_t>(bytes[at_kind]) - 1;
  }
  [[nodiscard]] bool is_write() const { return kind() == 0; }

  /// Returns the payload if it is a `Payload`. Otherwise returns null, and decodes nothing.
  template <class Payload>
  [[nodiscard]] const Payload* get_if() const {
    if (is_write() != std::is_same_v<Payload, write_record>)
      return nullptr;
    return std::get_if<Payload>(&payload());
  }

  friend bool operator==(const record& a, const record& b) {
    return as_text(a.bytes) == as_text(b.bytes);
  }

  const position at;
  const byte_view bytes;

private:
  struct decoded;
  record(position where, const decoded* owned);

  mutable std::atomic<const decoded*> decoded_ = nullptr; // Owned. Set once.
};

using record_ptr = std::shared_ptr<const record>;

/// Returns the size of a record in a message and on disk. In memory, a write needs about
/// 100 bytes more. All limits on records use it.
[[nodiscard]] inline std::size_t bytes_of(const record& x) { return x.bytes.size(); }

/// Returns "write", "epoch_start", "config", "slot_own", "dedup_trim" or "slot_move".
[[nodiscard]] std::string kind_of(const record& x);

} // namespace troupe::storage
