/// The id of the cluster and the addresses of members in `join.seeds_dir`, where they outlast the
/// data directory.
#pragma once

#include "actors/base/config_key.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router {

/// The settings of the section `join`.
struct join_config {
  std::string seeds_dir;

  [[nodiscard]] static const std::vector<config_key>& keys();
};

inline constexpr auto seed_file_name = "SEEDS";
inline constexpr auto cluster_id_file_name = "CLUSTER_ID";

/// The most addresses that are stored. One is enough to find the other members.
inline constexpr auto kept_seeds_max = std::size_t{8};

/// Returns no address if the folder has no such file. Blocks. Fails with ec::invalid_config if
/// the folder is missing, or if the file cannot be used: a first node that went on without it
/// might create a second cluster.
[[nodiscard]] expected<std::vector<std::string>>
read_seed_folder(const std::string& folder);

/// Returns the content of the file.
[[nodiscard]] std::string seed_file_text(const std::vector<std::string>& addresses);

} // namespace troupe::router
