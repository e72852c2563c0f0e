/// Turns the calls that an entity passes to `later` into stored messages.
#pragma once

#include "router/entities/outgoing_message.hpp"

#include <troupe/service.hpp>

namespace troupe::apps {

[[nodiscard]] router::outgoing_message to_message(detail::outgoing_call x);

/// Throws std::invalid_argument if the two are too large to be stored together.
void add_failure_call(router::outgoing_message& to, router::outgoing_message call);

} // namespace troupe::apps
