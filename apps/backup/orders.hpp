/// What the commands of this folder are asked to do, and the functions that do it.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps::backup {

struct order {
  std::optional<actors::address> node;
  std::string directory; ///< Of the backup.
  std::chrono::milliseconds deadline{60'000};

  /// Half of the 100 ms that a write may take longer. The rest is for those that have waited.
  std::chrono::milliseconds pause_max{50};

  std::vector<std::string> data_directories;
  bool partial = false;
  bool force = false;
  bool abandon = false;

  [[nodiscard]] std::string address() const {
    return to_string(node.value_or(actors::address{"127.0.0.1", 7400}));
  }
};

/// Fill `x.directory`, which exists and is empty, and write its manifest.
[[nodiscard]] error back_up_cluster(const order& x);
[[nodiscard]] error back_up_directories(const order& x);

[[nodiscard]] error restore(const order& x);
[[nodiscard]] error abandon_restore(const order& x);

} // namespace troupe::apps::backup
