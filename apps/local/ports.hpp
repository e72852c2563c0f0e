/// Whether ports of this machine are free.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "apps/local/layout.hpp"

#include <vector>

namespace troupe::apps {

/// Checks whether a listener can be opened at `x`. Fails with ec::in_use, or with
/// ec::system when the operating system forbids it.
/// @pre `x.host` is an IPv4 address.
[[nodiscard]] error check_port_free(const actors::address& x);

/// Returns an error for the first port of `node` that cannot be opened, or none.
[[nodiscard]] error check_ports_free(const local_node& node);

} // namespace troupe::apps
