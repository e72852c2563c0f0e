/// The actor that watches the records of backups and restores in the catalog (cluster metadata). It
/// exports metrics of the last backup, and raises an alert for a stalled restore
/// (`restore_unfinished`), and while the cluster runs as a trial restore (`restore_drill`).
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "registry/registry_actor.hpp"
#include "router/backups/entries.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// A restore counts as stalled if it has not updated its record for this long.
inline constexpr auto restore_silence_max = duration{std::chrono::seconds{10}};

/// The gauge of failed backups. Every node exports it; only nodes with a schedule set it.
[[nodiscard]] gauge& backup_failures_gauge(metrics_registry& metrics);

using backups_actor = caf::typed_actor<
  // Changed records, from the registry (the local copy of metadata). Replies with the push number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // Private: a timer that detects a stalled restore. Carries the change count when it was set.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class backups_state {
public:
  static inline constexpr const char* name = "backups";
  using pointer = backups_actor::stateful_pointer<backups_state>;

  explicit backups_state(pointer self) : self_{self} {}

  void start(
    const actors::actor_context* context, const registry::registry_actor& entries,
    std::shared_ptr<parts::alerts> alerts);
  std::uint64_t on(const registry::push& x);
  void tick(std::uint64_t change_count);

private:
  void restore_changed(std::string_view entry);
  void show_last_backup() const;

  pointer self_;
  const actors::actor_context* context_ = nullptr;
  std::shared_ptr<parts::alerts> alerts_;
  kept_backup last_by_hand_;
  kept_backup last_scheduled_;
  std::uint64_t change_count_ = 0;
  std::string restored_from_;
};

/// Starts the actor; pass it to `spawn`. `context` must outlive the actor.
backups_actor::behavior_type make_backups(
  backups_actor::stateful_pointer<backups_state> self,
  const actors::actor_context* context, const registry::registry_actor& entries,
  std::shared_ptr<parts::alerts> alerts);

} // namespace troupe::router
