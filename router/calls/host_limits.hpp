/// Decides whether the *host* of a service (the actor that executes its calls) begins a call whose
/// turn has come. Ask `obstacle`, then for a message `messages().has_room`, and then `overload`.
/// Does no I/O. Not thread-safe.
#pragma once

#include "router/calls/admission.hpp"
#include "router/calls/keyed_calls.hpp"
#include "router/calls/running_messages.hpp"
#include "router/calls/service.hpp"
#include "router/rules/choice_table.hpp"

#include <cstddef>
#include <vector>

namespace troupe::router {

/// A call whose turn has come.
struct taken_call {
  const method_definition& method;
  std::size_t index = 0; ///< Of `method`.
  admission::place place;
  time_point at;
};

class host_limits {
public:
  /// @pre The service has its methods, and all references outlive the object.
  host_limits(
    const service_definition& service, admission& load, const keyed_calls& keyed,
    std::size_t streams_max);

  /// Applies the limits that `service set` has given to the methods.
  void settings_are(const choice_table& policy);

  /// Why a call cannot be executed, however little the host has to do. `policy` may be null.
  [[nodiscard]] error
  obstacle(const invocation& x, const taken_call& taken, const choice_table* policy);

  /// Gives the call a place if it has none, unless the host has no time or no room for it.
  [[nodiscard]] error
  overload(const invocation& x, taken_call& taken, std::size_t streams_count);

  /// The answer to a message beyond `at_once`. It waits in its outbox, which is neither an error
  /// nor an overload.
  [[nodiscard]] invocation_result
  lack_of_room(const invocation& x, const taken_call& taken) const;

  [[nodiscard]] running_messages& messages() { return messages_; }

private:
  const service_definition* service_;
  admission* load_;
  const keyed_calls* keyed_;
  std::size_t streams_max_;
  std::vector<consumer_nodes> consumers_; // One for each method.
  running_messages messages_;
};

} // namespace troupe::router
