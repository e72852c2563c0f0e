/// A disk that asks a `stall_gate` before each change.
///
/// RocksDB has its own files, which are not disturbed. A node writes to its log first, so
/// that the fault is met before RocksDB's files matter.
#pragma once

#include "actors/base/disk.hpp"
#include "apps/inject/stall_gate.hpp"

#include <memory>
#include <string>
#include <vector>

namespace troupe::apps {

class injected_disk final : public disk {
public:
  /// @pre both outlive it, and the files that it opens.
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
