/// A wrapper of the node's disk that injected faults make slow, stalled or full.
///
/// RocksDB has its own files, which are not disturbed. A node writes to its log first, so that the
/// fault is met before RocksDB's files matter.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/inject/fault_table.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::apps {

/// What `injected_disk` asks before each change: whether the disk is full, and how long a sync
/// must wait.
///
/// Thread-safe. The injector sets the conditions, other threads use the disk.
class stall_gate {
public:
  /// Applies from now on, also to the syncs that wait.
  void set(const disk_conditions& conditions);

  /// Blocks for the injected delay or stall of one sync.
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
  disk_conditions conditions_;
};

class injected_disk final : public disk {
public:
  /// @pre `inner` and `gate` outlive this disk and the files that it opens.
  injected_disk(disk& inner, stall_gate& gate) : inner_{&inner}, gate_{&gate} {}

  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  open(const std::string& path) override;
  [[nodiscard]] expected<std::unique_ptr<disk_file>>
  create(const std::string& path) override;
  [[nodiscard]] error rename(const std::string& from, const std::string& to) override;
  [[nodiscard]] error remove(const std::string& path) override;
  [[nodiscard]] error make_directory(const std::string& path) override;
  [[nodiscard]] expected<std::vector<std::string>> list(const std::string& path) override;
  [[nodiscard]] error sync_directory(const std::string& path) override;
  [[nodiscard]] expected<disk_space> space() override;

private:
  disk* inner_;
  stall_gate* gate_;
};

} // namespace troupe::apps
