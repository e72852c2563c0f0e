/// An entity is a persistent actor with a key. If its code runs in an external gRPC server, a
/// method returns `Effects`: new state, messages and timers. This file turns those into writes.
#pragma once

#include "router/grpc/entities/entity_code.pb.h"
#include "router/grpc/entities/schema_wire.hpp"

#include <string>
#include <string_view>

namespace troupe::router::grpc {

namespace code_v1 = troupe::entities::v1;

/// The context of a *turn*: one execution of a method of an entity.
struct turn_info {
  const entity_schema& schema;
  const timer_terms& terms;  ///< The service's names and timer limit.
  const std::string& key;    ///< Identifies the entity.
  const invocation& origin;  ///< The call that is being executed.
  const timer_table& timers; ///< As earlier calls have left them.
  wall_point now;
};

/// Parses `bytes`. Fails with ec::malformed, also for unknown fields, lest changes get lost.
[[nodiscard]] error read_effects(const std::string& bytes, code_v1::Effects& result);

/// Returns the writes for `x`. Fails with ec::malformed if `x` is wrong, or as `timer_plan::take`.
[[nodiscard]] expected<entity_changes>
changes_of(const code_v1::Effects& x, const turn_info& turn);

/// Quotes, escapes and shortens a text from the server, for use in an error message.
[[nodiscard]] std::string quoted_start(std::string_view x);

} // namespace troupe::router::grpc
