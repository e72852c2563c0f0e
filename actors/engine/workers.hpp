/// Threads for work whose size a user chooses, and that therefore must not run on a loop.
///
/// Source: docs/internals/decisions/0011-one-loop.md.
#pragma once

#include "actors/base/noncopyable.hpp"

#include <cstdint>
#include <functional>
#include <memory>

namespace troupe::actors {

/// Each kind has threads of its own, so that it cannot delay the others.
enum class work_kind : std::uint8_t {
  rows,       ///< Redis commands and scripts.
  viewers,    ///< Checks of documents that viewers ask for.
  documents,  ///< All other work on documents. It ends in its order.
  statements, ///< SQL.
  cold_reads, ///< Commands that read a slave's disk.
};

[[nodiscard]] inline work_kind kind_of_check(bool is_for_viewer) {
  return is_for_viewer ? work_kind::viewers : work_kind::documents;
}

/// Thread-safe. The threads of a kind start with its first task.
class workers : public noncopyable {
public:
  workers();
  ~workers();

  /// Returns false, and drops `task`, after `stop` or if too many of its kind wait.
  /// @pre `task` throws nothing.
  [[nodiscard]] bool run(work_kind kind, std::function<void()> task);

  /// Drops the tasks that wait, and waits for those that run.
  void stop();

private:
  struct pools;
  std::unique_ptr<pools> pools_;
};

} // namespace troupe::actors
