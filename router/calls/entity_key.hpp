/// Extracts the key of an *entity* (a virtual actor with stored state) from an encoded request of
/// unknown type, so that the call can be routed by that key.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::router {

/// The method with which an entity gets its due timers. It refuses all callers but the entity's
/// own service. No method in a .proto file can have this name.
inline constexpr auto timer_method = std::string_view{"troupe.timer"};

/// Returns string field number `field` of a Protobuf message; empty if missing or malformed.
[[nodiscard]] std::string_view entity_key(std::string_view message, std::uint32_t field);

} // namespace troupe::router
