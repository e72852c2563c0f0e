/// Decides whether the next group commit (*round*) of the write-ahead log waits for more records.
///
/// Synchronous clients form groups that alternate at the disk, and each group costs a sync and
/// wakes each event loop. So a small round waits for the clients of the previous round. The log
/// writer ends that wait once the replicas' event loops are idle, so an idle node never waits.
#pragma once

#include "actors/base/time.hpp"

#include <cstddef>

namespace troupe::storage {

class round_pacer {
public:
  /// A wait ends `wait_max` after the previous round, or after twice that round's time if sooner.
  explicit round_pacer(duration wait_max) : wait_max_{wait_max} {}

  /// Reports a replica's job for the next round. One without records (a vote) ends the wait.
  void arrived(std::size_t record_count);

  /// Call these when a round takes all jobs that have arrived, and when it is on disk.
  void round_began(time_point now);
  void round_ended(time_point now);

  /// How long the next round may still wait; 0 if it should begin.
  [[nodiscard]] duration timeout(time_point now) const;

private:
  duration wait_max_;
  std::size_t waiting_count_ = 0;  // Records for the next round.
  std::size_t job_count_ = 0;      // The jobs that have brought them.
  std::size_t written_count_ = 0;  // Records of the latest round.
  std::size_t expected_count_ = 0; // The next round waits until it has so many.
  bool is_urgent_ = false;
  time_point began_{};
  time_point waits_until_{};
};

} // namespace troupe::storage
