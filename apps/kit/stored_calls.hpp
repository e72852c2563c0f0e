/// Converts a call that an entity (a persistent service object) defers with `service::later` into a
/// message, which is stored with the entity's changes and delivered afterwards.
#pragma once

#include "router/actors/outbox/outgoing_message.hpp"

#include <troupe/service.hpp>

namespace troupe::apps {

[[nodiscard]] router::outgoing_message to_message(detail::outgoing_call x);

} // namespace troupe::apps
