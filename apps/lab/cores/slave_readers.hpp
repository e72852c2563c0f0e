/// Simulated clients that read from all replicas of a shard, and check the reads for staleness.
/// One client writes the numbers 1, 2, 3 and so on, each to the next of a few keys, and each only
/// when the one before is acknowledged. So every state of the shard is known by its newest number:
/// each other key has the last number before it that belongs there. The readers then check that
///
/// - a session never sees an older state than before, and the writer's session sees its writes,
/// - a read with a staleness limit shows every number acknowledged before that limit, in true time.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/cores/replication_options.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "storage/model/requests.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

class slave_readers {
public:
  /// Connects to the simulator, which outlives the readers. `to` is the index of a replica.
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    std::function<std::size_t()> replica_count;
    std::function<void(std::size_t to, storage::write_request)> write;
    std::function<void(std::size_t to, storage::read_request)> read;
    std::function<void(const std::string&)> count; ///< Increments a named statistic.
  };

  slave_readers(environment in, const replication_options& options);

  void start();
  void stop() { stopped_ = true; }

  /// Checks a replica's answer. Returns false if it is for other clients. Throws
  /// `property_violated`.
  bool answered(const storage::answer& x);

private:
  struct reading {
    storage::read_level level{};
    std::size_t key = 0;
    std::uint64_t shown_min = 0; ///< The reply must include this number.
  };

  /// The first one belongs to the writer.
  struct session {
    std::size_t index = 0;
    storage::position seen;
    std::uint64_t newest = 0; ///< The newest number that it has seen.
    std::uint64_t ticket = 0; ///< Identifies the read under way.
    std::optional<reading> what;
  };

  void write();
  void written(const storage::answer& x);
  void think(session& x);
  void read(session& x);
  void take(session& x, const storage::answer& reply);
  [[nodiscard]] std::uint64_t acknowledged_before(time_point when) const;
  void write_after(duration delay_max);

  environment in_;
  bool clocks_are_good_; ///< Their rates differ by less than the shard allows.
  std::vector<session> sessions_;
  std::uint64_t number_ = 1;       ///< The next one, or the one under way.
  std::size_t target_ = 0;         ///< The replica that was the master last.
  std::uint64_t write_ticket_ = 0; ///< Identifies the newest attempt.
  std::uint64_t first_ticket_ = 0; ///< Identifies the first attempt for this number.
  std::vector<time_point> acknowledged_; ///< When each number was acknowledged.
  std::uint64_t last_read_ticket_;
  bool stopped_ = false;
};

} // namespace troupe::lab
