/// What a replica starts with.
#pragma once

#include "storage/model/epoch_history.hpp"
#include "storage/model/hard_state.hpp"
#include "storage/model/record.hpp"
#include "storage/model/store.hpp"

#include <optional>
#include <string>
#include <vector>

namespace troupe::storage {

/// What is on disk when a replica starts.
struct recovered {
  hard_state hard;
  epoch_history history;
  lsn durable;
  std::vector<record_ptr> tail; ///< All records behind `applied.at`.
  applied_state applied;

  /// Why the files are damaged, if they are. All other fields are ignored then.
  std::optional<std::string> damage;
};

} // namespace troupe::storage
