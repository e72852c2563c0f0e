/// Stores Redis scripts in the catalog, the cluster's replicated metadata, so that a script that
/// one node has seen serves EVALSHA on all nodes, also after a restart.
/// A node reads a script from the catalog when a client names one that its `script_cache` lacks. It
/// stores one script at a time, so that it cannot exceed the limits on its entries. Without the
/// catalog, EVAL works all the same, and the cache answers other commands.
/// Not thread-safe. Each task is answered within `script_task_deadline`.
#pragma once

#include "actors/base/line_limit.hpp"
#include "actors/base/noncopyable.hpp"
#include "actors/base/time.hpp"
#include "router/redis/commands/port_feature.hpp"
#include "router/redis/scripts/script_cache.hpp"
#include "storage/catalog/catalog.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

// -- entries of the catalog, as docs/redis/scripts.md describes them

/// The key of an entry is this prefix and the script's digest.
inline constexpr auto script_entry_prefix = std::string_view{"redis-scripts/"};

/// Each SCRIPT FLUSH writes this entry. Scripts with a lower version do not count. Its name sorts
/// before theirs, because a restore of a backup writes entries in that order.
inline constexpr auto script_flush_entry = std::string_view{"redis-scripts/-flushed"};

// The catalog is small, and its other entries must always have room.
inline constexpr auto script_entry_bytes_max = std::size_t{48} << 10;
inline constexpr auto stored_script_bytes_max = std::size_t{400} << 10;
inline constexpr auto stored_script_count_max = std::size_t{1'000};

/// The first byte of an entry: whether EVAL or SCRIPT LOAD has brought the script.
enum class script_source : char { eval = 'e', load = 'l' };

/// Returns the value of an entry: the source byte, and the text compressed with zlib.
[[nodiscard]] std::string pack_script(std::string_view text, script_source from);

/// Returns the script's text from an entry's value; none if the value is damaged.
[[nodiscard]] std::optional<std::string> unpack_script(std::string_view value);

[[nodiscard]] bool is_loaded_script(std::string_view value); ///< From SCRIPT LOAD.

/// Returns the keys to delete, so that `added` fits: the scripts from before a flush, then the
/// oldest of EVAL, then the oldest of SCRIPT LOAD. None if a script of EVAL needs the place of one
/// of SCRIPT LOAD.
/// @param stored all entries with `script_entry_prefix`
[[nodiscard]] std::optional<std::vector<std::string>> scripts_to_delete(
  std::vector<storage::catalog_entry> stored, const storage::catalog_entry& added);

// -- the manager

/// The time limit of `script_manager::run`; long enough for a leader election in the catalog.
inline constexpr auto script_task_deadline = duration{std::chrono::seconds{8}};

struct script_manager_environment {
  /// Receives the catalog's reply and, after a put, the new version of the entry.
  using answered = std::function<void(expected<storage::catalog_reply>, std::uint64_t)>;

  /// Sends a catalog command; calls `answered` later, within the duration. A refusal is an error.
  std::function<void(const storage::catalog_command&, duration, answered)> ask;
  std::function<time_point()> now;
  script_cache* cache = nullptr;
};

class script_manager : public noncopyable {
public:
  explicit script_manager(script_manager_environment in) : in_{std::move(in)} {}

  /// Does the catalog work for a client's command, then calls `done` (for SCRIPT, with the reply).
  /// @pre `task` is a SCRIPT LOAD or EVAL whose script compiles, a valid SCRIPT FLUSH, a SCRIPT
  /// EXISTS, or an EVALSHA.
  void run(port_task task, task_done done);

private:
  struct job {
    port_task task;
    task_done done;
    time_point deadline;
    std::uint64_t flushed_at = 0;
    std::string digest{};
    storage::catalog_entry entry{};     // To be stored.
    std::vector<std::string> pending{}; // Keys to delete, or digests to look for.
  };
  using job_ptr = std::shared_ptr<job>;
  using step = std::function<void()>;

  void ask(
    const job& x, const storage::catalog_command& what,
    script_manager_environment::answered then);

  /// These go on also if the catalog does not answer.
  void read_flush(const job_ptr& x, const step& then);
  void fetch_pending(const job_ptr& x, const step& then);
  void delete_pending(const job_ptr& x, const step& then);

  void answer_exists(const job_ptr& x);
  void flush(const job_ptr& x);
  void load(const job_ptr& x);
  void keep_evaluated(const job_ptr& x);

  void enqueue(const job_ptr& x, script_source from);
  void store_first();
  void put_first();
  void end_first(const expected<std::uint64_t>& version);
  void end_storing(job& x, const expected<std::uint64_t>& version) const;

  script_manager_environment in_;
  std::deque<job_ptr> to_store_; // The first one is under way.

  // Some programs make a new script for each call. Those beyond this rate stay on their node.
  line_limit evaluated_limit_{200, std::chrono::seconds{10}};
};

} // namespace troupe::router::redis
