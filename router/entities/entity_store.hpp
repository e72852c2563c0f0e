/// Reads and writes the rows of a service's entities, as their activations demand.
///
/// Each outcome becomes an event of the activation. Not thread-safe.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "router/entities/active_entity.hpp"
#include "router/entities/entity_watches.hpp"
#include "router/entities/timer_plan_wire.hpp"

#include <string>
#include <vector>

namespace troupe::router {

/// Asks for rows in the slot of an entity, by their whole keys.
[[nodiscard]] data_read_request fetch_request(
  const active_entity& of, std::vector<std::string> keys, bool without_bytes,
  duration time_left);

class entity_store : public noncopyable {
public:
  /// All of them outlive the store.
  struct tools {
    service_runtime& runtime;
    const actors::actor_context& context;
    entity_events& events;
    entity_watches& watches;
    const timer_terms& timers;
  };

  explicit entity_store(const tools& with) : with_{with} {}

  void write(active_entity& of, activation::write& what, time_point now);
  void check(active_entity& of, const activation::check& what, time_point now);
  void fetch(active_entity& of, const activation::fetch& what, time_point now);
  void confirm(active_entity& of, activation::confirm what);
  void scan(active_entity& of, const activation::scan& what, time_point now);

private:
  void written(active_entity& of, expected<data_reply> x);

  tools with_;
};

} // namespace troupe::router
