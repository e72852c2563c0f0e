/// What other threads know of a master that serves reads (`direct_reads.hpp`).
#pragma once

#include "storage/model/slot_ownership.hpp"
#include "storage/replica/reader.hpp"

#include <atomic>
#include <memory>
#include <optional>

namespace troupe::storage {

class row_index;

/// Only the atomics change. For any other change, the permit is replaced.
struct read_permit {
  std::shared_ptr<const row_index> rows{};
  epoch at{};
  shard_id shard{};
  slot_ownership slots{};
  std::optional<slot_range> moving{}; ///< Of a step that is appended and not applied.
  actors::wall_trust trust_min{};
  counter* reads = nullptr; ///< May be null.
  duration budget{};        ///< For the reads of a batch.

  std::atomic<time_point> lease_end{time_point::min()};
  std::atomic<lsn> commit{};

  [[nodiscard]] bool serves(slot x) const {
    return slots.serves(x) && !(moving && moving->contains(x));
  }
};

} // namespace troupe::storage
