/// Runs the messages of a mailbox in an object of an app's actor class.
#pragma once

#include "apps/kit/mailbox.hpp"
#include "apps/kit/service_node.hpp"
#include "router/calls/service.hpp"

#include <memory>
#include <string>

#include <troupe/actor.hpp>

namespace troupe::apps {

/// Returns the definition of a service without methods, whose host runs the actor. The host
/// ends with an error if a method throws.
/// @param type Names the actor in the log, in metrics and as a caller.
[[nodiscard]] router::service_definition define_actor(
  std::string type, detail::object_maker make, service_place place,
  std::shared_ptr<mailbox> letters);

} // namespace troupe::apps
