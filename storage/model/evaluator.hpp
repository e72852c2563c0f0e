/// Interfaces that turn a client's write into changes of rows: `evaluator` executes commands on a
/// `row_view`. Optional extensions prefetch rows, reorder commands and recognize removals. A *row*
/// is a stored value, an *effect* puts or deletes one, and a *slot* is a Redis Cluster hash slot. A
/// `slot_space` is one key namespace of a slot; `space::keys` holds the keys of Redis clients.
///
/// The shard's master (Raft's leader) evaluates a write when it appends it to the log, on the
/// stored rows plus all pending changes. The log has only the result, so no other replica evaluates
/// anything. The same command, rows and time of day always give the same changes.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <exception>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace troupe::storage {

/// Receives a row of a scan. Returns whether to continue.
using row_visitor = std::function<bool(std::string_view key, const row& value)>;

/// Thrown when a stored row cannot be read because of a disk error. No answer would be
/// correct, so nothing catches it, and the reading thread or actor ends.
class unreadable_row : public known_failure {
public:
  using known_failure::known_failure;
};

/// A non-owning view of a row.
struct row_ref {
  std::uint8_t type = 0;
  std::uint64_t version = 0;
  std::uint64_t expire_at_ms = 0;
  std::string_view bytes{};

  [[nodiscard]] row copy() const {
    return {type, version, expire_at_ms, std::string{bytes}};
  }
};

[[nodiscard]] inline row_ref ref_to(const row& x) {
  return {x.type, x.version, x.expire_at_ms, x.bytes};
}

/// The rows that a view had to copy for an evaluation.
using row_copies = std::forward_list<row>;

/// The result of a read that does not wait for the disk.
struct memory_read {
  bool is_cold = false; ///< Only the disk knows the row. `value` is then empty.
  std::optional<row> value{};
};

class row_iterator;
struct row_census;
struct row_span;

/// The rows that an evaluation can read. Reading may throw `unreadable_row`.
class row_view : public noncopyable {
public:
  virtual ~row_view() = default;

  [[nodiscard]] virtual std::optional<row>
  get(slot_space in, std::string_view key) const = 0;

  /// Like `get`, but without a copy if the view can avoid it. The result is valid until the
  /// evaluation ends, if `copies` lives that long.
  [[nodiscard]] virtual std::optional<row_ref>
  read(slot_space in, std::string_view key, row_copies& copies) const {
    auto found = get(in, key);
    if (!found)
      return std::nullopt;
    return ref_to(copies.emplace_front(std::move(*found)));
  }

  /// Like `get`, but never waits for the disk, and has no effect on `lacks_rows`.
  [[nodiscard]] virtual memory_read try_get(slot_space in, std::string_view key) const {
    return {false, get(in, key)};
  }

  /// Whether the view has shown a row as absent because it is not in memory, or has run out
  /// of time. The result is then discarded, and the evaluation is repeated. So it may stop early.
  [[nodiscard]] virtual bool lacks_rows() const { return false; }

  /// Whether time remains for a step that takes `ahead`. Ask before such a step, and about every
  /// millisecond. After false, end without changes; a retry follows only if `lacks_rows`.
  [[nodiscard]] virtual bool has_time(duration /*ahead*/) const { return true; }

  /// Visits the rows of `in` whose keys are not less than `from`, in the order of their
  /// bytes, as of the beginning of the scan. `visit` must not call the view.
  virtual void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const = 0;

  /// Returns an iterator over the rows. The view must outlive it, and must not change meanwhile.
  [[nodiscard]] virtual std::unique_ptr<row_iterator> iterate() const;

  /// Counts rows, to confirm a scan. A snapshot of a store reads them in another way than `scan`.
  [[nodiscard]] virtual row_census census(const row_span& of) const;
};

/// The changes of a write, and the reply to its client. The replica sets `row::version` later.
struct evaluation {
  std::vector<effect> effects; ///< At most one for each row.
  std::string reply;

  /// Indexes of the effects on rows that the evaluation has read. These may be logged as deltas
  /// (patches). Others are logged whole, so that no replica reads a row to apply them.
  std::vector<std::uint32_t> revised{};

  /// Opaque data for `evaluator::committed`. Not logged, so a failover may lose it.
  std::string notes{};
};

/// A command such as INCR, encoded by a protocol server (*port*). Only its evaluator can read it.
struct command {
  std::string bytes;

  friend bool operator==(const command&, const command&) = default;
};

/// Executes commands. The protocol servers implement this interface.
class evaluator : public noncopyable {
public:
  virtual ~evaluator() = default;

  /// Evaluates a command; an invalid one changes nothing and gets an error reply. `wall_ms` is Unix
  /// time. A row whose `expire_at_ms` is not after `wall_ms` counts as absent, and is deleted.
  [[nodiscard]] virtual evaluation evaluate(
    const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const = 0;

  /// Like `evaluate`, but may use what the shard's data format version allows. Masters call this.
  [[nodiscard]] virtual evaluation evaluate_at_level(
    std::uint32_t /*format*/, const command& what, slot in, const row_view& rows,
    std::uint64_t wall_ms) const {
    return evaluate(what, in, rows, wall_ms);
  }

  /// Returns the reply to a command that only reads. Returns none if the command looked
  /// at a row that has expired. The caller then executes the command as a write, which
  /// deletes the row: otherwise the row would exist again for a master whose clock is
  /// behind. The reply to a command that may write is an error.
  [[nodiscard]] virtual std::optional<std::string> query(
    const command& what, slot in, const row_view& rows, std::uint64_t wall_ms) const = 0;

  /// Returns the key in `space::keys` that the command uses first, so that its row can be
  /// prefetched. Empty if that is not known.
  [[nodiscard]] virtual std::string_view first_key(const command&) const { return {}; }

  /// Returns the command's queue (*lane*) within its slot. Order is kept only within a lane, so a
  /// command that waits for the disk delays no other lane. All other requests are in lane 0.
  [[nodiscard]] virtual std::uint64_t lane_of(const command&) const { return 0; }

  /// Returns a command that deletes these rows of `space::keys` if they have expired. None:
  /// the master just deletes them with their *families* (dependent rows, such as hash fields).
  [[nodiscard]] virtual std::optional<command>
  command_to_expire(slot /*in*/, std::span<const std::string_view> /*keys*/) const {
    return std::nullopt;
  }

  /// Receives the notes of each evaluation when the master has committed it, in the order of
  /// the log. Called in the thread of the replica; must not block.
  virtual void committed(std::string_view /*notes*/) const {}

  /// The master has stepped down before it could commit the evaluation with these notes. The
  /// next master may still commit it. Called in the thread of the replica; must not block.
  virtual void dropped(std::string_view /*notes*/) const {}
};

/// The key must not exist.
struct is_absent {
  friend bool operator==(const is_absent&, const is_absent&) = default;
};
/// The row must have this version.
struct has_version {
  std::uint64_t version = 0;

  friend bool operator==(const has_version&, const has_version&) = default;
};
/// The row must have these bytes.
struct has_bytes {
  std::string bytes;

  friend bool operator==(const has_bytes&, const has_bytes&) = default;
};

struct precondition {
  std::string key;
  std::variant<is_absent, has_version, has_bytes> what;
  storage::space space = storage::space::keys;

  friend bool operator==(const precondition&, const precondition&) = default;
};

/// Changes rows if all preconditions hold, and nothing otherwise.
struct conditional_write {
  std::vector<precondition> when;
  std::vector<effect> effects;
  std::string reply;
  std::string refusal; ///< The reply if a precondition does not hold.

  /// If the effects change a family: the key of its owner. That row gets a new version, and
  /// stays as it is otherwise. Masters of earlier versions ignore this.
  std::optional<std::string> owner{};

  friend bool operator==(const conditional_write&, const conditional_write&) = default;
};

/// Returns the effects and reply of `what` if its preconditions hold in `rows`, else its refusal.
[[nodiscard]] evaluation
evaluate(const conditional_write& what, slot in, const row_view& rows);

// -- prefetching

/// More rows would displace each other from the processor's cache before they are used.
inline constexpr std::size_t announced_rows_max = 64;

/// Optional interface of a `row_view` on a hash table: lets a command announce the rows that it is
/// about to read. CPU cache misses dominate such reads, and overlap for rows announced together.
class row_prefetcher : public noncopyable {
public:
  virtual ~row_prefetcher() = default;

  /// Announces the rows whose keys are `prefix` and one of the first `announced_rows_max`
  /// suffixes. It is not a read: it loads nothing, and changes no result.
  virtual void prefetch(
    slot_space in, std::string_view prefix,
    std::span<const std::string_view> suffixes) const = 0;
};

// -- ordering of commands

/// Optional interface of an `evaluator`: puts some commands first, such as the pop of a blocked
/// client. Only the order of evaluation changes, so nothing is logged for it. Called in the thread
/// of the replica; must not block.
class precedence : public noncopyable {
public:
  virtual ~precedence() = default;

  /// Receives the notes of each record that the master appends.
  virtual void appended(slot in, std::string_view notes) const = 0;

  /// Whether the master must hold the command and its lane back, and ask again soon.
  /// @param is_behind_others other lanes of the slot are held, and came earlier
  /// @param waited how long the command has been held
  [[nodiscard]] virtual bool must_wait(
    const command& what, slot in, bool is_behind_others, duration waited) const = 0;
};

// Removals: writes that take data away, and so go on when disks are full.
//
// Many removals also write rows, such as the pages of a list, so a follower cannot recognize them
// by their changes. While a disk is nearly full, the master therefore adds a mark as the last
// change. The mark deletes a row that never exists, so it needs no new log format.

/// Returns that mark. Its key is shorter than the id of a family, so no row has it.
[[nodiscard]] inline effect removal_mark() {
  return {"less", std::nullopt, space::fields};
}

/// An `evaluator` whose commands can remove a part of a value also implements this.
class removal_judge : public noncopyable {
public:
  virtual ~removal_judge() = default;

  /// Whether the command only removes data, or is a step of consuming a queue.
  [[nodiscard]] virtual bool is_removal(const command& what) const = 0;
};

} // namespace troupe::storage
