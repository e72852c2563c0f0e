/// Runs the `receipt_sweep` for the shards of which this node is the master.
#pragma once

#include "actors/engine/behavior.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/data/snapshot_cell.hpp"
#include "router/entities/receipt_sweep.hpp"

#include <optional>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

using receipts_actor = caf::typed_actor<caf::reacts_to<caf::tick_atom>>;

/// The pointers outlive the actor.
struct receipts_environment {
  const actors::actor_context* context = nullptr;
  const snapshot_cell* locator = nullptr;
  data_client_actor data;
  duration retention{};
};

class receipts_state {
public:
  static inline constexpr const char* name = "receipts";
  using pointer = receipts_actor::stateful_pointer<receipts_state>;

  explicit receipts_state(pointer self) : self_{self} {}
  void start(receipts_environment in);
  void tick();

private:
  void read(data_read_request x, const rows_answered& done);

  pointer self_;
  receipts_environment in_;
  std::optional<receipt_sweep> sweep_;
  duration whole_for_{}; // Running time since a shard has last been without a master.
  wall_point ticked_at_;
  time_point sweep_at_ = time_point::min();
};

receipts_actor::behavior_type
make_receipts(receipts_state::pointer self, receipts_environment in);

} // namespace troupe::router
