/// What `injected_disk` asks before each change: whether the disk is full, and how long a
/// sync must wait.
///
/// Thread-safe. The injector sets the weather, other threads use the disk.
#pragma once

#include "apps/inject/fault_table.hpp"

#include <condition_variable>
#include <mutex>

namespace troupe::apps {

class stall_gate {
public:
  /// Applies from now on, also to the syncs that wait.
  void set(const disk_weather& weather);

  /// Waits as long as a sync must.
  void pass();

  /// Fails with ec::system while the disk is full.
  [[nodiscard]] error check_room() const;

  /// Whether only a few megabytes shall seem to be free.
  [[nodiscard]] bool is_filled() const;

  /// Whether no fault is injected.
  [[nodiscard]] bool is_calm() const;

private:
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  disk_weather weather_;
};

} // namespace troupe::apps
