/// Describes a node's commands to the shells in which people type them.
#pragma once

#include "actors/parts/command.hpp"
#include "actors/parts/parts.pb.h"

namespace troupe::parts {

/// What a shell has to know about `x`: its arguments and help, what it changes, and what
/// to ask the person before it runs.
[[nodiscard]] v1::Command describe(const command& x);

[[nodiscard]] text_table table_from_wire(const v1::Table& in);

} // namespace troupe::parts
