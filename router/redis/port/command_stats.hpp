/// The statistics of the Redis port: calls, times and errors of each command for INFO, and metrics.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/base/time.hpp"
#include "router/data/calls.hpp"
#include "router/redis/commands/command_table.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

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

/// Counts errors by their first word, such as WRONGTYPE.
using error_counts = std::map<std::string, std::uint64_t, std::less<>>;

struct command_totals {
  std::map<std::string_view, command_counts> commands; ///< Those that were used, by name.
  error_counts errors;
};

/// The per-command counts of one event loop. Only that loop's thread may call the public functions.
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

/// Owns the tallies of all event loops, and sums them. Thread-safe.
class command_stats {
public:
  /// Creates the tally of one loop. It lives as long as this object.
  [[nodiscard]] command_tally& add_tally();

  [[nodiscard]] command_totals totals() const; ///< The sums since the last `reset`.
  void reset();

private:
  [[nodiscard]] command_counts sum_of(const command_spec& spec) const;

  mutable std::mutex mutex_;
  std::list<command_tally> tallies_;
  std::map<command_id, command_counts> at_reset_;
};

/// The exported metrics of the Redis port, shared by all event loops.
struct resp_metrics {
  explicit resp_metrics(metrics_registry& registry);

  /// The counter of commands that no shard has answered, for the reason `x`, which is not `done`.
  [[nodiscard]] counter& failures_of(data_status x) const {
    return *failures[static_cast<std::size_t>(x)];
  }

  gauge& connections;
  counter& accepted;
  counter& refused;    ///< Beyond `clients_max`.
  counter& overflows;  ///< Clients that do not read their replies.
  counter& unfinished; ///< Clients that do not finish a command in time.
  counter& received_bytes;
  counter& sent_bytes;
  counter& commands;
  counter& rejected;    ///< Protocol errors, unknown and malformed commands.
  counter& redirects;   ///< MOVED replies.
  counter& cross_slots; ///< Errors about keys in several hash slots.
  std::array<counter*, static_cast<std::size_t>(data_status::disk_full) + 1> failures{};
  histogram& read_latency;
  histogram& write_latency;
  gauge& blocked; ///< Connections that wait in BLPOP or the like.
  std::shared_ptr<command_stats> by_command = std::make_shared<command_stats>();
};

/// Buffers equal durations, as the commands of a batch have. `publish` records them in one step.
class latency_tally {
public:
  explicit latency_tally(histogram& target) : target_{target} {}

  void add(duration x) {
    if (x != value_)
      publish();
    value_ = x;
    ++count_;
  }

  void publish() {
    if (count_ > 0)
      target_.record(value_, std::exchange(count_, 0));
  }

private:
  histogram& target_;
  duration value_{};
  std::uint64_t count_ = 0;
};

/// What one loop has counted and not yet added to the metrics, which all loops share.
struct resp_tally {
  explicit resp_tally(const resp_metrics& target)
      : metrics{target}, read_latency{target.read_latency},
        write_latency{target.write_latency}, by_command{target.by_command->add_tally()} {}

  /// Moves the counts to `metrics`. Call it before sending replies, so clients see current counts.
  void publish();

  const resp_metrics& metrics;
  std::uint64_t received_bytes = 0;
  std::uint64_t commands = 0;
  std::uint64_t rejected = 0;
  std::uint64_t redirects = 0;
  latency_tally read_latency;
  latency_tally write_latency;
  command_tally& by_command; ///< Needs no `publish`.
};

} // namespace troupe::router::redis
