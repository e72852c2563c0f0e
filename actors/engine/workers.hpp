/// Thread pools for work whose size depends on user input, and which would block an event loop.
/// Source: docs/internals/decisions/0011-one-loop.md.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <functional>
#include <memory>

namespace troupe::actors {

/// Selects a pool. Each kind has its own threads, so that it cannot delay the others.
enum class work_kind : std::uint8_t {
  rows,       ///< Redis commands and scripts.
  viewers,    ///< Validation of cluster-wide config documents for read-only users.
  documents,  ///< All other work on config documents. Completes in FIFO order.
  statements, ///< Work on SQL statements.
  cold_reads, ///< Commands that read the disk of a slave (follower) replica.
};

/// Returns the pool that validates a config document. A viewer is a read-only user.
[[nodiscard]] inline work_kind kind_of_check(bool is_for_viewer) {
  return is_for_viewer ? work_kind::viewers : work_kind::documents;
}

/// Owns all pools. Thread-safe. The threads of a pool start with its first task.
class workers : public noncopyable {
public:
  workers();
  ~workers();

  /// Queues `task`. Returns false, and drops it, after `stop` or if the queue of `kind` is full.
  /// @pre `task` throws nothing.
  [[nodiscard]] bool run(work_kind kind, std::function<void()> task);

  /// Drops the tasks that wait, and waits for those that run.
  void stop();

private:
  struct pools;
  std::unique_ptr<pools> pools_;
};

} // namespace troupe::actors
