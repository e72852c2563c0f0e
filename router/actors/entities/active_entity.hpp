/// An entity (a persistent actor) in memory, with its pending calls, and the queue of its events.
#pragma once

#include "router/actors/entities/activation.hpp"
#include "router/calls/service.hpp"
#include "storage/model/key_slot.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace google::protobuf {
class Message;
} // namespace google::protobuf

namespace troupe::router {

/// Base class for what an entity's code keeps between calls. When the state is reloaded,
/// `entity_code::renew` decides whether it stays.
class entity_cache {
public:
  virtual ~entity_cache() = default;

  /// Estimates its memory, if the entity's serialized state has `state_bytes`.
  [[nodiscard]] virtual std::size_t bytes(std::size_t state_bytes) const = 0;
};

struct entity_request {
  std::size_t method = 0; ///< The index in the table of methods.
  std::shared_ptr<const google::protobuf::Message> content;
  /// For C++ methods in this process: runs the given function in the context of the call.
  std::function<void(const std::function<void()>&)> on_behalf{};
  /// For methods in an external server: the call without its content.
  std::shared_ptr<const invocation> origin{};
};

/// Adds requests and reply callbacks to `activation`, the state machine that orders the calls.
struct active_entity : activation {
  struct reply_target {
    responder respond;
    content_form form{}; ///< Protobuf or JSON.
  };

  struct asked_call {
    entity_request request;
    std::string hash; ///< The request's hash, if a client chose the idempotency key.
    reply_target first;
    /// Callers that have repeated the call while it was under way.
    std::vector<reply_target> others{};
  };

  active_entity(entity_name which, const entity_surroundings& around)
      : activation{std::move(which), around}, in{storage::key_slot(name().key)} {}

  /// Estimates the memory use, including that of `object`.
  [[nodiscard]] std::size_t bytes() const {
    return activation::bytes() + sizeof(*this) - sizeof(activation)
           + (object ? object->bytes(state_bytes()) : 0);
  }

  slot in;                              ///< The hash slot of the entity's key.
  std::map<call_id, asked_call> asked;  ///< The calls that are not answered yet.
  std::unique_ptr<entity_cache> object; ///< Null until a method runs.
};

/// Passes events to the activations of a service, one at a time; `perform` does the resulting I/O.
/// An event can replace an entity's `object`, so events wait in a queue while code of the app may
/// be on the stack. Not thread-safe.
class entity_events {
public:
  using output = activation::output;
  using event = std::function<output(activation&, time_point now)>;
  using performer = std::function<void(active_entity&, output&, time_point now)>;

  entity_events(service_runtime& runtime, performer perform)
      : runtime_{runtime}, perform_{std::move(perform)} {}

  /// Queues an event until `handle_all`.
  /// @pre the entity is not idle until then, so that it stays in memory.
  void later(active_entity& to, event what) { queue_.emplace_back(&to, std::move(what)); }

  /// Handles all queued events. A nested call does nothing: the outer one drains the queue.
  void handle_all();

  /// `later` and `handle_all`, but usually without an allocation. `now` must be current.
  template <class Event>
  void handle(active_entity& to, time_point now, Event what) {
    if (handling_ || !queue_.empty()) {
      later(to, std::move(what));
    } else {
      handling_ = true;
      auto out = what(to, now);
      perform_(to, out, now);
      handling_ = false;
    }
    handle_all();
  }

private:
  service_runtime& runtime_;
  performer perform_;
  std::vector<std::pair<active_entity*, event>> queue_;
  bool handling_ = false;
};

} // namespace troupe::router
