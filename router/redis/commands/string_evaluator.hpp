/// Executes Redis commands against the rows of a shard: on all data types, despite the name. An
/// *evaluation* computes the reply and the row changes, which the shard then replicates. Its
/// *notes* are events for pub/sub and blocked clients. An invalid command gets an error reply.
/// One instance serves all shards of a node, from any thread. Its only state is statistics, recent
/// uses of keys (for eviction), watched absent keys, and the time of the last script.
/// Source: Redis 7.0, t_string.c, expire.c, db.c.
#pragma once

#include "actors/base/config.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/commands/script_environment.hpp"
#include "router/redis/commands/transaction_commands.hpp"
#include "router/redis/values/database_statistics.hpp"
#include "router/redis/values/live_rows.hpp"
#include "router/redis/values/notes.hpp"
#include "router/redis/values/recent_uses.hpp"
#include "router/redis/values/row_types.hpp"
#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace troupe::router::redis {

struct data_command;
class script_log;

/// The first format level (version of the stored data) with single-row hashes, and in which each
/// change of a *family* (a value stored in several rows) also writes its main row.
inline constexpr auto small_hashes_format = std::uint32_t{3};

inline constexpr auto wrong_type
  = "WRONGTYPE Operation against a key holding the wrong kind of value";

struct string_evaluator_config {
  /// The largest value that APPEND may make (setting `resp.bulk_max`). A log record may hold two
  /// such values (SET with GET), and must fit into one message between nodes.
  byte_size value_max = mib(6);

  byte_size reply_max = mib(12); ///< The largest reply, as to MGET; `resp.request_max`.

  std::uint64_t hash_fields_max = 1'000'000; ///< Per hash; `resp.hash_fields_max`.

  /// Whether scripts stop after `script_work_max` instructions. With a real clock, their deadline
  /// stops them anyway.
  bool limits_script_work = true;

  /// Seeds the hash function of Redis hashes that this node creates. Clients must not know it.
  std::uint64_t hash_seed = 0;

  /// A larger hash takes several rows. Each change of a small one copies it, on every replica.
  byte_size small_hash_max = kib(4);

  /// Gets the notes of committed evaluations. May be null; must outlive the evaluator.
  note_reader* listener = nullptr;

  /// Gets the lines of redis.log. May be null; must outlive the evaluator.
  script_log* script_lines = nullptr;

  /// The evaluator sets these.
  absent_watches* watches = nullptr;
  script_clock* script_time = nullptr;

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

class string_evaluator final : public storage::evaluator,
                               public storage::removal_judge,
                               public storage::precedence {
public:
  /// @param wall_time for TIME in scripts; any thread calls it
  explicit string_evaluator(
    string_evaluator_config config = {}, std::function<wall_point()> wall_time = {})
      : config_{config}, script_time_{
                           std::make_unique<script_clock>(std::move(wall_time))} {
    config_.script_time = script_time_.get();
    config_.watches = watches_.get();
  }

  /// Calls `evaluate_at_level` with format level 1. `in` is the hash slot of the command's keys.
  [[nodiscard]] storage::evaluation evaluate(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

  [[nodiscard]] storage::evaluation evaluate_at_level(
    std::uint32_t format, const storage::command& what, slot in,
    const storage::row_view& rows, std::uint64_t wall_ms) const override;

  /// Hits, misses, expired and evicted keys of the evaluations on this node.
  [[nodiscard]] database_statistics& statistics() const { return *statistics_; }

  /// Returns the first argument of the encoded command, usually a key.
  [[nodiscard]] std::string_view first_key(const storage::command& what) const override;
  /// Returns the command's lane: within a slot, only commands of one lane keep their order.
  [[nodiscard]] std::uint64_t lane_of(const storage::command& what) const override;
  /// Returns the command that deletes these expired keys; none if a plain deletion is enough.
  [[nodiscard]] std::optional<storage::command>
  command_to_expire(slot in, std::span<const std::string_view> keys) const override;
  /// Whether the command only reads, deletes or drains queues, such as DEL and LPOP.
  [[nodiscard]] bool is_removal(const storage::command& what) const override;
  /// These pass notes to `listener` when their log record is committed, dropped or appended.
  void committed(std::string_view notes) const override;
  void dropped(std::string_view notes) const override;
  void appended(slot in, std::string_view notes) const override;
  /// Whether the command must wait so that blocked clients (BLPOP) get its keys first. It has been
  /// held for `waited`. `is_behind_others`: other lanes of the slot are held, and came earlier.
  [[nodiscard]] bool must_wait(
    const storage::command& what, slot in, bool is_behind_others,
    duration waited) const override;

  /// Whether a read may have to wait for blocked clients, which only the replica can arrange.
  [[nodiscard]] bool concerns_waiters(const data_command& what) const;

  /// Answers a read. Returns none if the read must delete expired rows, which needs `evaluate`.
  [[nodiscard]] std::optional<std::string> query(
    const storage::command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const override;

  /// Like the other `query`, for a command that is decoded.
  /// @pre `what` is a read, and its keys are in the slot `in`.
  [[nodiscard]] std::optional<std::string> query(
    const data_command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms) const;

  /// Appends the reply to `out`. Returns false, with `out` unchanged, where `query` returns none.
  /// @pre `what` is a read, and its keys are in the slot `in`.
  [[nodiscard]] bool answer(
    const data_command& what, slot in, const storage::row_view& rows,
    std::uint64_t wall_ms, std::string& out) const;

private:
  string_evaluator_config config_;
  std::unique_ptr<script_clock> script_time_;
  const awaited_keys* awaited_
    = config_.listener != nullptr ? config_.listener->awaited() : nullptr;
  std::unique_ptr<database_statistics> statistics_
    = std::make_unique<database_statistics>();
  std::unique_ptr<recent_uses> uses_ = std::make_unique<recent_uses>();
  std::unique_ptr<absent_watches> watches_
    = std::make_unique<absent_watches>(config_.hash_seed);
};

// -- one command of an evaluation. Transactions and scripts call this for each of theirs.

/// Returns the error -OOM if the command has the flag `denyoom`, and its database is full; else
/// nothing. `execute_on` checks that until a command of the evaluation has written, as Redis does
/// for scripts. A transaction must check all its commands before it begins.
[[nodiscard]] std::string
refusal_if_full(const live_rows& rows, const command_spec& spec);

/// Executes the read or write `x` on `rows`, and appends the reply to `out`.
/// @pre the keys of `x` belong to the slot of `rows`.
void execute_on(
  live_rows& rows, const data_command& x, const string_evaluator_config& limits,
  std::string& out);

/// Counts a long argument list as work: a command may parse or sort it before it uses a row.
inline void announce_arguments(const data_command& x, live_rows& rows) {
  if (x.arguments.size() > 1'000)
    rows.add_work(64 * x.arguments.size());
}

} // namespace troupe::router::redis
