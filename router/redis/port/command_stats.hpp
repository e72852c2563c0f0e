/// Calls, times and errors of each command, for INFO.
#pragma once

#include "actors/base/time.hpp"
#include "router/redis/commands/command_table.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

namespace troupe::router::redis {

/// A number that one thread increases and any thread reads.
class own_count {
public:
  void add(std::uint64_t n) {
    value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t value() const {
    return value_.load(std::memory_order_relaxed);
  }

private:
  std::atomic<std::uint64_t> value_{0};
};

struct command_counts {
  std::uint64_t calls = 0;
  std::uint64_t nanoseconds = 0;
  std::uint64_t rejected = 0; ///< Refused before they were executed. These are no calls.
  std::uint64_t failed = 0;   ///< Executed, with an error as their reply.

  friend bool operator==(const command_counts&, const command_counts&) = default;
};

/// By the first word of the error.
using error_counts = std::map<std::string, std::uint64_t, std::less<>>;

struct command_totals {
  std::map<std::string_view, command_counts> commands; ///< Those that were used, by name.
  error_counts errors;
};

/// The counts of one loop. Only its thread may call the public functions.
class command_tally {
public:
  /// Call it once for each command that is executed, whatever its reply.
  void called(const command_spec& spec) { cells_of(spec).calls.add(1); }

  /// Adds the time from a command to its reply.
  void took(const command_spec& spec, duration x) {
    cells_of(spec).nanoseconds.add(
      static_cast<std::uint64_t>(std::chrono::nanoseconds{x}.count()));
  }

  /// Counts a failure if `reply` is an error.
  void answered(const command_spec& spec, std::string_view reply) {
    if (reply.starts_with('-')) {
      cells_of(spec).failed.add(1);
      count_error(reply);
    }
  }

  /// Call it instead of the others for a command that is refused with the error `reply`.
  /// @param spec null if the command is unknown
  void rejected(const command_spec* spec, std::string_view reply);

private:
  friend class command_stats;

  struct cells {
    own_count calls;
    own_count nanoseconds;
    own_count rejected;
    own_count failed;
  };

  cells& cells_of(const command_spec& spec) {
    return cells_[static_cast<std::size_t>(spec.id)];
  }
  void count_error(std::string_view reply);

  std::array<cells, static_cast<std::size_t>(command_id_end)> cells_{};
  mutable std::mutex errors_mutex_;
  error_counts errors_;
};

/// Thread-safe.
class command_stats {
public:
  /// The result lives as long as this object.
  [[nodiscard]] command_tally& add_tally();

  /// Since the last reset.
  [[nodiscard]] command_totals totals() const;
  void reset();

private:
  [[nodiscard]] command_counts sum_of(const command_spec& spec) const;

  mutable std::mutex mutex_;
  std::list<command_tally> tallies_;
  std::map<command_id, command_counts> at_reset_;
};

} // namespace troupe::router::redis
