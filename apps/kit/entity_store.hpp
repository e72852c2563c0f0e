/// Reads and writes the rows of a service's entities, as their activations demand.
///
/// Each outcome becomes an event of the activation. Not thread-safe.
#pragma once

#include "apps/kit/active_entity.hpp"
#include "apps/kit/entity_events.hpp"
#include "apps/kit/entity_watches.hpp"
#include "apps/kit/row_callbacks.hpp"

#include <functional>
#include <optional>
#include <string>

namespace troupe::apps {

class entity_store {
public:
  /// All of them outlive the store.
  struct tools {
    detail::host& host;
    router::service_runtime& runtime;
    const actors::actor_context& context;
    entity_events& events;
    entity_watches& watches;
    timer_tools& timers;
  };

  /// Also lets the timers use the shards.
  explicit entity_store(const tools& with);
  entity_store(const entity_store&) = delete;
  entity_store& operator=(const entity_store&) = delete;

  void write(active_entity& of, router::activation::write& what, time_point now);
  void check(active_entity& of, const router::activation::check& what, time_point now);
  void fetch(active_entity& of, const router::activation::fetch& what, time_point now);
  void scan(active_entity& of, const router::activation::scan& what, time_point now);

  /// For the code of the app: `done` runs on behalf of the call that is being answered.
  void read_row(
    const active_entity& of, const std::string& row,
    std::function<void(outcome<std::optional<std::string>>)> done);
  void list_rows(
    const active_entity& of, const std::string& name, const detail::page_request& which,
    unsaved_rows own, detail::page_receiver done);

private:
  void written(active_entity& of, expected<router::data_reply> x);

  tools with_;
  row_callbacks callbacks_; // Those that own coroutines of the app.
};

} // namespace troupe::apps
