/// Locates and writes the files with which `troupe init` and `troupe join` set up a node.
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
  std::string program; ///< The program's name, not a path.
  std::string config_dir;
  std::string data_dir;   ///< Unless the configuration names another.
  std::string log_file{}; ///< Only a node in the background has one.
  /// The user of the installed systemd unit. None: the node runs in the background, as this user.
  std::optional<file_owner> unit_user{};

  [[nodiscard]] std::string unit() const { return program + ".service"; }
  [[nodiscard]] std::string config_file() const {
    return config_dir + "/" + program + ".toml";
  }
  [[nodiscard]] std::string operator_key() const { return config_dir + "/operator.key"; }
  [[nodiscard]] std::string root_certificate() const { return config_dir + "/ca.pem"; }

  /// The file whose content proves that a retried `join` comes from the same machine.
  [[nodiscard]] std::string claim_file() const { return config_dir + "/join-claim"; }

  /// Holds what the node needs to rejoin after losing its data. The node writes there, too.
  [[nodiscard]] std::string cluster_dir() const { return config_dir + "/cluster"; }
  [[nodiscard]] std::string cluster_key() const { return cluster_dir() + "/cluster.key"; }
};

/// Chooses the folders: `dir` if given; else the package's, if the user is root, systemd runs and
/// the package is installed; else the user's own. Fails with ec::invalid_argument without a home.
[[nodiscard]] expected<node_places>
find_places(const std::string& program, const std::string& dir);

/// Whether `path` exists, even as a dangling symbolic link.
[[nodiscard]] bool path_exists(const std::string& path);

/// Creates an owner-only folder, and its parents. Leaves an existing folder unchanged.
[[nodiscard]] error
make_private_folder(const std::string& path, const std::optional<file_owner>& owner = {});

struct file_form {
  bool is_secret = true; ///< Mode 0600 instead of 0644.
  bool replaces = false; ///< Otherwise a file that exists causes ec::already_exists.
  std::optional<file_owner> owner{};
};

/// Writes a file durably and atomically: after a crash, it is whole or missing.
[[nodiscard]] error
put_file(const std::string& path, const std::string& text, const file_form& form);

/// Keeps other runs of these commands away from a folder, until this process ends. Fails with
/// ec::in_use.
[[nodiscard]] error lock_folder(const std::string& path);

} // namespace troupe::apps
