/// The actor that runs scheduled backups, and alerts on failed or overdue ones. It does the I/O for
/// `backup_coordinator`. Each node with the setting `backup.to` has one, but only the master of the
/// catalog (the metadata shard) starts backups.
#pragma once

#include "actors/engine/wake_timer.hpp"
#include "actors/parts/part.hpp"
#include "registry/registry_actor.hpp"
#include "router/backups/coordinator.hpp"
#include "router/backups/store_work.hpp"
#include "router/backups/worker_actor.hpp"
#include "router/data/snapshot_cell.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <caf/stateful_actor.hpp>
#include <caf/typed_response_promise.hpp>

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::backup_request)

namespace troupe::router {

using backup_coordinator_actor = caf::typed_actor<
  // Starts a backup now, and replies when it has begun. Fails with ec::in_use during another one.
  caf::replies_to<backup_request>::with<caf::ok_atom>,
  // The catalog's record of backups has changed. Replies with the push's number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // The masters of shards may have changed.
  caf::reacts_to<caf::update_atom>,
  // The worker thread has finished a blocking step.
  caf::reacts_to<backup_work_ended>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class backup_coordinator_state {
public:
  static inline constexpr const char* name = "backup-coordinator";
  using pointer = backup_coordinator_actor::stateful_pointer<backup_coordinator_state>;

  explicit backup_coordinator_state(pointer self) : self_{self} {}

  void start(const parts::environment* node, random_source random);
  caf::result<caf::ok_atom> on(const backup_request& x);
  std::uint64_t on(const registry::push& x);
  void follow_master(); ///< Coordinates if, and only if, this node leads the catalog.
  void tick(std::uint64_t number);

private:
  using core = backup_coordinator;

  void perform(const core::output& out);
  void take(std::uint64_t ticket, const core::read_entry& x);
  void take(std::uint64_t ticket, const core::write_entry& x);
  void take(std::uint64_t ticket, const core::check_cluster& x);
  void take(std::uint64_t ticket, const core::begin_run& x);
  void take(std::uint64_t ticket, const core::cut_shards& x);
  void take(std::uint64_t ticket, const core::verify_run& x);
  void take(std::uint64_t ticket, const core::commit_run& x);
  void take(std::uint64_t ticket, const core::prune_store& x);
  void order(std::uint64_t ticket, const core::node_order& x);

  void read(const parts::receiver<versioned_schedule>& done);
  /// `done` gets the body of the reply, but never before this has returned.
  void ask(
    const node_id& peer, const parts::admin_request& x,
    const parts::receiver<std::string>& done);
  void later(std::function<void()> what);
  void show_alerts();

  [[nodiscard]] store_work work() const;
  [[nodiscard]] data_snapshot_ptr snapshot() const;
  [[nodiscard]] std::string name_of(const node_id& node) const;
  [[nodiscard]] backup_moment at() const;

  pointer self_;
  const parts::environment* node_ = nullptr;
  node_id own_id_;
  random_source random_{0};
  backup_plan plan_;
  std::optional<backup_coordinator> core_;
  schedule_state shown_; // As the registry has told it.
  std::optional<node_id> master_;
  time_point changed_at_; // When `shown_` or `master_` has last changed.
  std::vector<parts::alert> raised_;
  std::vector<caf::typed_response_promise<caf::ok_atom>> starters_;
  std::shared_ptr<data_watcher> watcher_;
  work_canceller work_;
  actors::wake_timer alarm_;
};

/// Starts the actor; pass it to `spawn`.
/// @pre `node` outlives the actor, and its service locator has a `backup_worker` and `backup_plan`.
backup_coordinator_actor::behavior_type make_backup_coordinator(
  backup_coordinator_actor::stateful_pointer<backup_coordinator_state> self,
  const parts::environment* node, random_source random);

} // namespace troupe::router
