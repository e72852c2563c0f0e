/// The actor that uploads this node's shard snapshots to S3 or a shared folder, for a scheduled
/// backup. The node that coordinates the backup sends the orders; `upload_queue` has the logic.
#pragma once

#include "actors/engine/wake_timer.hpp"
#include "actors/parts/part.hpp"
#include "router/backups/upload_queue.hpp"
#include "router/backups/worker_actor.hpp"

#include <cstdint>
#include <map>
#include <string>

#include <caf/stateful_actor.hpp>

namespace troupe::router {

struct backup_run_began {
  std::uint64_t run = 0; ///< Identifies the backup attempt; later ones are higher.
};

struct own_backup_settings {
  std::map<std::string, std::string> settings{};
  std::string failure{}; ///< Why the key or credential files cannot be read.
};

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::backup_run_began)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::own_backup_settings)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::upload_order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::upload_report)

namespace troupe::router {

using backup_uploader_actor = caf::typed_actor<
  // Cancels the uploads of earlier runs. Returns the settings that must match on all nodes.
  caf::replies_to<backup_run_began>::with<own_backup_settings>,
  // Starts, polls or withdraws an upload. Replies at once, with the status.
  caf::replies_to<upload_order>::with<upload_report>,
  // The worker thread has finished a blocking step.
  caf::reacts_to<backup_work_ended>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class backup_uploader_state {
public:
  static inline constexpr const char* name = "backup-uploader";
  using pointer = backup_uploader_actor::stateful_pointer<backup_uploader_state>;

  explicit backup_uploader_state(pointer self) : self_{self} {}

  void start(const parts::environment* node) { node_ = node; }
  caf::result<own_backup_settings> on(const backup_run_began& x);
  upload_report on(const upload_order& x);
  void tick(std::uint64_t number);

private:
  void perform(const upload_queue::output& out);
  void upload(const upload_order& order);
  void ended(const upload_queue::copy& of, upload_report result);

  pointer self_;
  const parts::environment* node_ = nullptr;
  upload_queue core_;
  work_canceller work_;
  actors::wake_timer alarm_;
};

/// Starts the actor. `node` must outlive it, and have a `backup_worker` in its service locator.
backup_uploader_actor::behavior_type make_backup_uploader(
  backup_uploader_actor::stateful_pointer<backup_uploader_state> self,
  const parts::environment* node);

} // namespace troupe::router
