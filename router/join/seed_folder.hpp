/// Files outside the data directory with the cluster's id and its seeds (addresses of members).
/// With them, a node that has lost its data rejoins, and does not create a second cluster.
#pragma once

#include "actors/base/config_key.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace troupe::router {

/// The settings of the section `join`.
struct join_config {
  std::string seeds_dir; ///< The folder of these files. Empty: none.

  [[nodiscard]] static const std::vector<config_key>& keys();
};

inline constexpr auto seed_file_name = "SEEDS";
inline constexpr auto cluster_id_file_name = "CLUSTER_ID";

/// The most addresses that are stored. One is enough to find the other members.
inline constexpr auto kept_seeds_max = std::size_t{8};

/// Reads the addresses in SEEDS; none if that file is absent. Blocks. Fails with ec::invalid_config
/// if the folder is missing or the file is unusable: a first node that went on might create a
/// second cluster.
[[nodiscard]] expected<std::vector<std::string>>
read_seed_folder(const std::string& folder);

/// Formats the content of SEEDS: one address per line.
[[nodiscard]] std::string seed_file_text(const std::vector<std::string>& addresses);

} // namespace troupe::router
