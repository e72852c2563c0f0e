/// How the load balancers of the cluster tell each other which servers have failed.
#pragma once

#include <string_view>

namespace troupe::router::front {

/// The name of the registry's entries. The instance is the name of a server that the
/// owner's load balancer does not use. The value says why, or is empty.
inline constexpr auto down_servers_name = std::string_view{"front.down"};

} // namespace troupe::router::front
