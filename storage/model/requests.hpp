/// The reads and writes that a replica's Raft state machine receives, and its answers. *Master* and
/// *slave* are leader and follower; a *slot* is a hash slot, as in Redis Cluster.
#pragma once

#include "storage/model/evaluator.hpp"
#include "storage/model/position.hpp"
#include "storage/model/row_fetch.hpp"
#include "storage/model/slot_request.hpp"
#include "storage/model/store.hpp"

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Matches an answer to its request. Chosen by the caller of the state machine.
using ticket = strong<struct ticket_tag, std::uint64_t>;

enum class answer_status : std::uint8_t {
  ok = 1,
  not_master = 2, ///< Nothing was done; ask `hint`.
  no_quorum = 3,  ///< Nothing was done; the master hears no majority.
  moved = 4,      ///< Nothing was done; the shard does not own the slot.
  busy = 5,       ///< Nothing was done; a limit is reached. Try again later.
  unknown = 6,    ///< May be done, now or later. Only the same request may be repeated.
  answered = 7,   ///< A late duplicate: the client has said that it has the answer.
  session_expired = 8, ///< The request's connection is closed, so nothing was done.
  too_large = 9,       ///< Executed, but the reply was too large to send or to keep.
  behind = 10,         ///< Nothing was done; these rows are too old. Ask another replica.
  record_lost = 11, ///< Nothing was done; a failover has lost what the client has seen.
  disk_full = 12, ///< Nothing was done; the write adds data, and too few disks have room.
  /// Nothing was done; a backup is being restored to the shard. Try again later.
  restoring = 13,
};

[[nodiscard]] const char* to_string(answer_status x);

struct answer {
  ticket to;
  answer_status status = answer_status::ok;
  std::string reply;
  position at; ///< Log position of a write, or the newest one that a read may show.
  std::optional<replica_id> hint; ///< The master, if this replica knows it.
  /// Set instead of `at` for a repeated write: it was executed at or before this position.
  position at_most{};
  /// The rows of a write have this version plus `at.seq`.
  std::uint64_t version_base = 0;
};

struct write_request {
  ticket from;
  request_id request; ///< The same in each retry, so that the write executes once.
  std::uint64_t answered_below = 0; ///< All lower request numbers were answered.
  slot in;
  std::variant<conditional_write, command> what;
  std::uint64_t wall_ms = 0;    ///< Time of day, in milliseconds since 1970.
  std::optional<ack_mode> mode; ///< Required durability. None: the shard's default.
  time_point deadline = time_point::max();
  std::optional<std::uint64_t> after{};      ///< As in `data_write`.
  time_point stamped_at = time_point::max(); ///< When `wall_ms` was read, if known.
};

/// The place of a read among the writes of its session.
struct read_order {
  request_id request; ///< The number is 0 unless a write may follow before the answer.
  std::uint64_t answered_below = 0;
  std::uint64_t after = 0; ///< As in `data_write`.
  /// The master logs a reply up to this size, so that a retry does not see the later writes.
  std::uint32_t logged_bytes_max = 0;

  friend bool operator==(const read_order&, const read_order&) = default;
};

/// The consistency of a read, strongest first.
enum class read_level : std::uint8_t {
  master = 1, ///< Linearizable: a round of heartbeats confirms it.
  lease = 2,  ///< Linearizable if clock rates differ by less than `drift_percent`.

  // Slaves answer these, too. They show committed records only.
  session = 3, ///< Shows everything that the client has seen.
  slave = 4,   ///< Also shows everything that was committed `lag_max` ago.
  any = 5,     ///< The rows may be of any age.
};

[[nodiscard]] constexpr std::string_view to_string(read_level x) {
  constexpr auto names
    = std::array<std::string_view, 6>{"", "master", "lease", "session", "slave", "any"};
  return names.at(static_cast<std::size_t>(x));
}

/// Whether slaves may answer reads of this level.
[[nodiscard]] constexpr bool is_for_slaves(read_level x) { return x > read_level::lease; }

/// The consistency requirements of a read.
struct read_terms {
  read_level level = read_level::lease;
  /// The newest record of the shard that the client has seen; {0, 0} if there is none.
  position seen{};
  duration lag_max{}; ///< The allowed staleness; only for `read_level::slave`.
};

/// Returns the reply to a read, or none if it has found a row that has expired.
using row_query = std::function<std::optional<std::string>(const row_view& rows)>;

/// The result of a read that needed no message: its reply, and the newest record that it may show.
struct direct_reply {
  std::string reply;
  position at;
};

struct read_request {
  ticket from;
  read_level level = read_level::lease;
  slot in;
  std::vector<std::string> keys; ///< Only for a `row_fetch`.
  std::variant<command, row_fetch> what;
  std::uint64_t wall_ms = 0; ///< Time of day, in milliseconds since 1970.
  time_point deadline = time_point::max();
  position seen{};    ///< As in `read_terms`.
  duration lag_max{}; ///< As in `read_terms`.
  std::optional<read_order> order{};
  time_point stamped_at = time_point::max(); ///< When `wall_ms` was read, if known.

  [[nodiscard]] read_terms terms() const { return {level, seen, lag_max}; }
};

/// For a slot migration: the records that changed the slots, from the request's cursor to `until`.
struct exported_changes {
  std::vector<record_ptr> records;
  lsn until;
  bool more = false; ///< More applied records follow `until`.
};

/// A request of the coordinator that migrates slots between shards.
struct move_request {
  ticket from;
  slot_request what;
  /// Set by the master, for a read of the store.
  std::optional<exported_changes> changes{};
};

using client_request = std::variant<write_request, read_request>;

[[nodiscard]] inline ticket ticket_of(const client_request& request) {
  return std::visit([](const auto& x) { return x.from; }, request);
}
[[nodiscard]] inline slot slot_of(const client_request& request) {
  return std::visit([](const auto& x) { return x.in; }, request);
}
[[nodiscard]] inline time_point deadline_of(const client_request& request) {
  return std::visit([](const auto& x) { return x.deadline; }, request);
}

/// Returns the time of day at `now`, for a write or read that may have waited since it arrived.
template <class Request>
[[nodiscard]] std::uint64_t wall_ms_at(const Request& x, time_point now) {
  if (now <= x.stamped_at)
    return x.wall_ms;
  return x.wall_ms
         + static_cast<std::uint64_t>(
           (now - x.stamped_at) / std::chrono::milliseconds{1});
}

/// Returns the request's command; null for a conditional write or a fetch.
[[nodiscard]] inline const command* command_of(const client_request& request) {
  return std::visit([](const auto& x) { return std::get_if<command>(&x.what); }, request);
}

} // namespace troupe::storage
