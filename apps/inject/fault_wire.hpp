/// Converts the test faults of the shell command `inject` to and from Protobuf.
#pragma once

#include "apps/inject/admin.pb.h"
#include "apps/inject/injected_fault.hpp"

namespace troupe::apps {

namespace inject_v1 = troupe::inject::v1;

/// Returns the admin request that makes a node start the fault `x`.
[[nodiscard]] inject_v1::InjectCommand inject_command_of(const injected_fault& x);

/// Converts `in` to `out`. Returns false if its kind of fault is unknown or cannot be injected.
[[nodiscard]] bool from_wire(const inject_v1::InjectedFault& in, injected_fault& out);

void to_wire(const injected_fault& x, inject_v1::InjectedFault& out);

} // namespace troupe::apps
