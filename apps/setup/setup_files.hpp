/// Writes the files of `init` and `join`. After a crash, each is whole or missing.
#pragma once

#include "actors/base/error.hpp"

#include <optional>
#include <string>

#include <sys/types.h>

namespace troupe::apps {

struct file_owner {
  uid_t user = 0;
  gid_t group = 0;
};

/// Where `init` and `join` put the files of a node. All paths are absolute.
struct node_places {
  std::string program;
  std::string config_dir;
  std::string data_dir;   ///< Unless the configuration names another.
  std::string log_file{}; ///< Only a node in the background has one.
  /// The user of the package's unit. None: the node runs in the background, as this user.
  std::optional<file_owner> unit_user{};

  [[nodiscard]] std::string unit() const { return program + ".service"; }
  [[nodiscard]] std::string config_file() const {
    return config_dir + "/" + program + ".toml";
  }
  [[nodiscard]] std::string operator_key() const { return config_dir + "/operator.key"; }
  [[nodiscard]] std::string root_certificate() const { return config_dir + "/ca.pem"; }

  /// Proves that a join is repeated by the same machine.
  [[nodiscard]] std::string claim_file() const { return config_dir + "/join-claim"; }

  /// Holds what the node needs to rejoin after losing its data. The node writes there, too.
  [[nodiscard]] std::string cluster_dir() const { return config_dir + "/cluster"; }
  [[nodiscard]] std::string cluster_key() const { return cluster_dir() + "/cluster.key"; }
};

/// Chooses the folders: `dir` if given; else the package's, if the user is root, systemd runs and
/// the package is installed; else the user's own. Fails with ec::invalid_argument without a home.
[[nodiscard]] expected<node_places>
find_places(const std::string& program, const std::string& dir);

/// Also true for a link that leads nowhere.
[[nodiscard]] bool path_exists(const std::string& path);

/// Creates an owner-only folder, and its parents. Leaves an existing folder unchanged.
[[nodiscard]] error
make_private_folder(const std::string& path, const std::optional<file_owner>& owner = {});

struct file_form {
  bool is_secret = true;
  bool replaces = false; ///< Otherwise a file that exists causes ec::already_exists.
  std::optional<file_owner> owner{};
};

[[nodiscard]] error
put_file(const std::string& path, const std::string& text, const file_form& form);

/// Keeps other runs of these commands away from a folder, until this process ends. Fails with
/// ec::in_use.
[[nodiscard]] error lock_folder(const std::string& path);

} // namespace troupe::apps
