/// The method that lists the keys of a service of entities.
///
/// It is a call like any other. So all kinds of clients can make it, and rights and rules apply.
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
