/// Fault injection for tests: wraps the node's disk to make it slow, stalled or full. RocksDB's
/// files are not affected. But a node writes to its replication log first, and so meets the fault
/// before those files matter.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/inject/fault_table.hpp"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace troupe::apps {

/// Holds the active disk faults, which `injected_disk` checks before each change. Thread-safe: the
/// fault injector sets them while other threads use the disk.
class stall_gate {
public:
  /// Replaces the active faults. Also affects syncs that are waiting in `pass`.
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

/// Forwards all operations to `inner`, subject to the faults in `gate`.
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
