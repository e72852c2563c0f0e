/// Checks the `Effects` that an entity's method in a gRPC server returns, and turns them into writes.
#pragma once

#include "router/grpc/entities/entity_code.pb.h"
#include "router/grpc/entities/schema_wire.hpp"

#include <string>
#include <string_view>

namespace troupe::router::grpc {

namespace code_v1 = troupe::entities::v1;

/// The context of a *turn*: one execution of a method of an entity (a persistent actor).
struct turn_info {
  const entity_schema& schema;
  const timer_terms& terms;
  const std::string& key;
  const invocation& origin;
  const timer_table& timers; ///< As earlier calls have left them.
  wall_point now;
};

/// Fails with ec::malformed, also for fields of a later version: to ignore them would lose changes.
[[nodiscard]] error read_effects(const std::string& bytes, code_v1::Effects& result);

/// Fails with ec::malformed for a mistake of the code, and otherwise as `timer_plan::take`.
[[nodiscard]] expected<entity_changes>
changes_of(const code_v1::Effects& x, const turn_info& turn);

/// A text of the server for a message: in quotes, escaped, and cut if it is long.
[[nodiscard]] std::string quoted_start(std::string_view x);

} // namespace troupe::router::grpc
