/// Settings of entities.
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"
#include "storage/store/store_config.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace troupe::router {

struct entity_config {
  /// How long an entity recognises a call that a client repeats.
  std::chrono::milliseconds retention = std::chrono::minutes{10};
  /// An entity without calls is evicted from memory after this time.
  std::chrono::milliseconds idle_after = std::chrono::minutes{2};
  /// Memory for the entities of each service on a node. If it is automatic, all share it.
  std::size_t bytes_max = storage::automatic_bytes;
  std::uint32_t waiting_max = 1'000; ///< Calls that may queue for one entity.
  std::uint32_t timers_max = 10'000; ///< Per entity.
  std::uint32_t exceptions_max = 5;  ///< So many in a row make an entity refuse calls.
  std::chrono::milliseconds refuse_for{10'000}; ///< How long the entity then refuses.
  byte_size replies_bytes_max = kib(16); ///< Size of an entity's row of recent replies.
  /// Only for simulations: receipts are swept as soon as their senders have finished.
  bool sweeps_eagerly = false;

  /// Returns `bytes_max`, or the share of `plan` if it is automatic.
  [[nodiscard]] std::size_t bytes_in(const storage::memory_plan& plan) const {
    return storage::size_or(bytes_max, plan.entity_bytes);
  }

  [[nodiscard]] static const std::vector<config_key>& keys();
};

} // namespace troupe::router
