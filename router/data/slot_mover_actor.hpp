/// The actor that does the I/O of `slot_mover`, which moves hash slots between shards. It acts only
/// on the master of the catalog (the configuration shard), and reaches shards as any client does.
#pragma once

#include "actors/engine/wake_timer.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "storage/slots/slot_mover.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

/// Returns the catalog command that atomically reads the current and the wanted owners of slots.
[[nodiscard]] storage::catalog_list list_slot_entries();

/// Reads the reply to `list_slot_entries`. Fails with ec::wrong_state if there is no slot map yet.
[[nodiscard]] expected<storage::slot_entries>
slot_entries_of(const storage::catalog_reply& x);

using slot_mover_actor = caf::typed_actor<
  // Catalog entries, such as the wanted owners, have changed. Answered with the push's number.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  // For the embedded `data_client`, which sends the requests to shards.
  caf::reacts_to<data_changed>, caf::reacts_to<data_answers>,
  caf::reacts_to<data_node_lost>,
  // Private: the actor's timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

struct slot_mover_environment {
  const data_client_environment* data = nullptr; ///< Outlives the actor.
  registry::registry_actor registry;             ///< Pushes the catalog's changes.
  storage::mover_config config;

  std::function<void(const std::string& text)> note; ///< Adds to the cluster's event log.
};

class slot_mover_state {
public:
  static inline constexpr const char* name = "slot-mover";
  using pointer = slot_mover_actor::stateful_pointer<slot_mover_state>;

  explicit slot_mover_state(pointer self) : self_{self} {}

  void start(slot_mover_environment environment, random_source random);

  std::uint64_t on(const registry::push& x);
  void on(const data_changed& x);
  void on(data_answers& x) { client_->on(x); }
  void on(const data_node_lost& x) { client_->on(x); }
  void tick(std::uint64_t number);

private:
  void perform(storage::slot_mover::output out);
  void read();
  void write(const storage::slot_mover::plan_write& x);
  void ask(storage::slot_mover::question x);
  void failed(const error& why);
  [[nodiscard]] time_point now() const { return in_.data->context->clock->now(); }

  pointer self_;
  slot_mover_environment in_;
  std::optional<storage::slot_mover> core_;
  std::optional<data_client> client_;
  std::string failure_; // The last one in the log.
  actors::wake_timer alarm_;
};

/// Returns the behavior to spawn the actor with.
slot_mover_actor::behavior_type make_slot_mover(
  slot_mover_state::pointer self, slot_mover_environment environment,
  random_source random);

} // namespace troupe::router
