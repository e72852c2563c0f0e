/// The method that lists the keys of a service of entities.
///
/// It is a call like any other. So all typed clients can make it, and rights and rules apply.
/// The host of the service refuses outsiders whom no rule admits to it.
#pragma once

#include "router/calls/service.hpp"

#include <string>
#include <string_view>

namespace troupe::router {

/// Its request is a `v1::EntityKeysRequest`. No method in a .proto file can have this name.
inline constexpr auto keys_method = std::string_view{"troupe.keys"};

/// `service` has no group and no version.
/// @pre `runtime` outlives the method.
[[nodiscard]] method_definition
define_keys_method(std::string service, service_runtime& runtime);

} // namespace troupe::router
