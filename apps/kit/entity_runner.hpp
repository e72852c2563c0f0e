/// Runs the methods and the due timers of a service's entities, in objects of the app's class.
///
/// The end of each becomes an event of the activation. Not thread-safe.
#pragma once

#include "apps/kit/active_entity.hpp"
#include "apps/kit/entity_events.hpp"
#include "apps/kit/entity_store.hpp"

#include <functional>
#include <memory>
#include <string>

namespace troupe::apps {

/// The method with which an entity gets its due timers.
[[nodiscard]] const detail::method& entity_timer_method();

/// @pre `request` is one of `entity_timer_method`.
[[nodiscard]] const router::v1::DueTimer& due_timer_of(const detail::Message& request);

/// What the calls of an entity carry, so that it recognises those that come back to it.
[[nodiscard]] std::string mark_of(const router::entity_name& x);

class entity_runner {
public:
  /// All references outlive the runner.
  struct tools {
    const detail::method_table& methods;
    std::function<std::unique_ptr<service>()> make;
    detail::host& host;
    const actors::actor_context& context;
    entity_events& events;
    entity_store& store;
    timer_tools& timers;
  };

  explicit entity_runner(tools with) : with_{std::move(with)} {}
  entity_runner(const entity_runner&) = delete;
  entity_runner& operator=(const entity_runner&) = delete;

  void run(active_entity& in, const router::activation::run& what);

private:
  struct method_run;

  void run_timer(active_entity& in, const router::call_id& id);
  /// `timer` is the name of the timer that the method ends; empty if there is none.
  void run_method(
    active_entity& in, const router::call_id& id, const detail::method& what,
    const std::shared_ptr<const detail::Message>& request, const std::string& timer);
  void create_object(active_entity& in);
  void
  method_ended(const method_run& x, const detail::Message* reply, const failure* why);
  void end_call(active_entity& in, router::entity_result&& result);

  tools with_;
  std::shared_ptr<char> alive_ = std::make_shared<char>(); // Methods may end later.
};

} // namespace troupe::apps
