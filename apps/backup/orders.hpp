/// The options of `troupe backup` and `troupe restore`, and the functions that run these commands.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "apps/backup/verify.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {
struct repository;
} // namespace troupe::storage

namespace troupe::apps::backup {

/// The flags that concern only repositories. An empty text was not given.
struct repository_options {
  std::string config_file{};
  std::string key_file{};
  std::string endpoint{};
  std::string region{};
  std::string addressing{};
  std::string credentials_file{};
  std::string ca_file{};
  std::optional<std::chrono::milliseconds> retry_for{};

  std::string name{};
  std::string cluster{};
  std::optional<std::uint32_t> keep{};
  bool full = false;
  bool all = false;
  bool json = false;

  friend bool operator==(const repository_options&, const repository_options&) = default;
};

inline constexpr auto pause_flag_max = std::chrono::seconds{5};

struct order {
  std::optional<actors::address> node;
  std::string directory; ///< The backup's folder, or the location of a repository.
  std::chrono::milliseconds deadline{60'000};

  /// Half of the 100 ms that a write may take longer. The rest is for those that have waited.
  std::chrono::milliseconds pause_max{50};

  std::vector<std::string> data_directories;
  bool other_cluster_key = false;
  bool partial = false;
  bool force = false;
  bool abandon = false;
  bool drill = false;
  bool release = false;

  repository_options repository;
  const storage::repository* upload_to = nullptr; ///< If set, `directory` is temporary.

  [[nodiscard]] std::string address() const {
    return to_string(node.value_or(actors::address{"127.0.0.1", 7400}));
  }
};

/// Fill `x.directory`, which exists and is empty, and finish the backup.
[[nodiscard]] error back_up_cluster(const order& x);
[[nodiscard]] error back_up_directories(const order& x);

struct fetched_cut {
  std::uint64_t time_ms = 0;
  slot_sources sources;
};

/// Fills `x.directory` with all shards as of one cut, or fails. The cluster does not count this
/// as a backup.
[[nodiscard]] expected<fetched_cut> fetch_cut(const order& x);

[[nodiscard]] error restore(const order& x);
[[nodiscard]] error abandon_restore(const order& x);
[[nodiscard]] error release_drill(const order& x);

} // namespace troupe::apps::backup
