#include "router/backups/worker_actor.hpp"

#include "storage/shards/background_actor.hpp"

namespace troupe::router {

backup_worker_actor::behavior_type make_backup_worker(
  backup_worker_actor::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  storage::run_in_background(*self);
  return {[](const backup_work& x) { x.run(); }};
}

} // namespace troupe::router
