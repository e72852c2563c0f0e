/// Where runs of the fault test `troupe chaos` keep their files. NAME is the test scenario's name:
///
///     DIR/LOCK              held by the run that works here
///     DIR/NAME-SEED/        one run, "NAME-SEED.2" when an earlier one was kept
///       cluster/            configs, logs and data of the nodes (apps/local/layout.hpp)
///       histories/          what the clients saw
#pragma once

#include "actors/os/file_lock.hpp"

#include <cstdint>
#include <string>
#include <utility>

namespace troupe::lab {

class run_folder {
public:
  /// Locks `directory` (DIR), and makes a folder for this run. Fails with ec::in_use while another
  /// run works there, or with ec::system.
  [[nodiscard]] static expected<run_folder>
  make(const std::string& directory, const std::string& name, std::uint64_t seed);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] std::string cluster() const { return path_ + "/cluster"; }
  [[nodiscard]] std::string histories() const { return path_ + "/histories"; }

  /// Removes the folder of this run. Fails with ec::system.
  [[nodiscard]] error remove() const;

private:
  run_folder(std::string path, actors::file_lock lock)
      : path_{std::move(path)}, lock_{std::move(lock)} {}

  std::string path_;
  actors::file_lock lock_;
};

/// The default DIR: "troupe-chaos-UID" in the directory for temporary files.
[[nodiscard]] std::string default_chaos_directory();

} // namespace troupe::lab
