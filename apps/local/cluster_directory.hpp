/// The directory in which `troupe up` and `troupe down` keep a cluster that runs entirely on this
/// machine (see layout.hpp). A `cluster_directory` holds the directory's lock while it exists.
#pragma once

#include "actors/os/file_lock.hpp"
#include "apps/local/layout.hpp"
#include "apps/local/options.hpp"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <sys/types.h>

namespace troupe::apps {

class cluster_directory {
public:
  /// Locks the directory `path`, and creates it if necessary. Waits a limited time for another `up`
  /// or `down`. Fails with ec::in_use when that time is over, with ec::already_exists when the
  /// directory contains other files than a cluster's, and with ec::system when it cannot be used.
  [[nodiscard]] static expected<cluster_directory> make(const std::string& path);

  /// Locks an existing directory. Fails as `make`, and with ec::not_found when the
  /// directory contains no cluster.
  [[nodiscard]] static expected<cluster_directory> open(const std::string& path);

  /// An absolute path.
  [[nodiscard]] const std::string& path() const { return path_; }

  /// The saved options, or nothing when the directory contains no cluster yet. Fails with
  /// ec::corrupt or ec::version_mismatch, naming the file.
  [[nodiscard]] expected<std::optional<cluster_options>> options() const;

  /// Saves `options` in cluster.json, for later runs.
  [[nodiscard]] error remember(const cluster_options& options) const;

  /// Creates the folder of `node` and writes its troupe.toml.
  [[nodiscard]] error
  prepare(const local_node& node, const config_settings& settings) const;

  /// Writes nodes.json: a list of objects with name, pid, link, resp, http and data_dir.
  /// @pre `processes` and `nodes` have the same size.
  [[nodiscard]] error write_nodes(
    const std::vector<local_node>& nodes, const std::vector<pid_t>& processes) const;

private:
  cluster_directory(std::string path, actors::file_lock lock)
      : path_{std::move(path)}, lock_{std::move(lock)} {}

  [[nodiscard]] static expected<cluster_directory> take(const std::string& path);
  [[nodiscard]] error replace(const std::string& name, const std::string& text) const;

  std::string path_;
  actors::file_lock lock_;
};

/// Whether the directory `path` contains a cluster.
[[nodiscard]] bool has_cluster(const std::string& path);

} // namespace troupe::apps
