/// The internal commands that the Redis port sends to a shard's master (leader) for WATCH and EXEC.
/// A transaction is one command, and so one record of the log: atomic, and executed once.
/// docs/internals/formats/command.md describes its arguments.
#pragma once

#include "router/redis/commands/data_command.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// Lets WATCH notice that an absent key was created and deleted again, in the database that is
/// spread over all hash slots. No row is left of such a key. So the master remembers the watched
/// absent keys, and looks them up with each deletion; other commands pay nothing. The hash table
/// has a fixed size: on a collision, the older key counts as deleted.
/// Thread-safe. Memory: 512 KiB, from the first `begin` on.
class absent_watches {
public:
  /// `seed` must differ between nodes and between starts.
  explicit absent_watches(std::uint64_t seed);

  /// Starts to watch an absent key. Returns a negative version to pass to `was_deleted`.
  [[nodiscard]] std::int64_t begin(std::string_view key);

  /// Whether `begin` was ever called. Until then, `deleted` has no effect.
  [[nodiscard]] bool is_used() const { return is_used_.load(std::memory_order_acquire); }

  void deleted(std::string_view key); ///< Reports the deletion of any key.

  /// Whether the key was deleted since `begin` has returned `since`. False if that was on
  /// another node, because this one cannot know.
  [[nodiscard]] bool was_deleted(std::string_view key, std::int64_t since) const;

private:
  /// A cell has the mark of its key, or 0, in the upper half, and counts its changes in the lower.
  struct place {
    std::size_t index;
    std::uint64_t mark;
  };

  [[nodiscard]] place place_of(std::string_view key) const;
  [[nodiscard]] std::int64_t version_of(std::uint64_t cell) const;

  std::uint64_t seed_;
  std::uint64_t node_mark_; // The upper half of each version.
  std::once_flag made_;
  std::atomic<bool> is_used_ = false;
  std::vector<std::atomic<std::uint64_t>> cells_;
};

/// The version that the master has reported for each watched key, as a RESP integer.
using watched_keys = std::map<std::string, std::string, std::less<>>;

/// The command behind WATCH. Its arguments are keys, and its reply has the version of each.
[[nodiscard]] const command_spec& watch_versions_spec();

/// Tells `watches` of the keys that the evaluation of `x` deletes.
void end_absent_watches(
  const data_command& x, const storage::evaluation& done, absent_watches& watches);

/// Encodes `commands` as one write, which runs unless a watched key has changed, and replies as
/// EXEC.
/// @pre all keys belong to the slot that it is sent to, and no command has `data_flag::blocks`.
[[nodiscard]] storage::command encode_transaction(
  const watched_keys& watched, std::span<const data_command> commands,
  const command_origin& origin);

/// The same for commands that are encoded, and have one origin. Nothing is watched.
/// @pre `commands` is not empty.
[[nodiscard]] storage::command
encode_transaction(std::span<const std::string_view> commands);

/// Whether `test` holds for each command in the transaction `x`, or for `x` if it is no
/// transaction.
[[nodiscard]] bool holds_for_all_commands(
  const data_command& x, const std::function<bool(const data_command&)>& test);

} // namespace troupe::router::redis
