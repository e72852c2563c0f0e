/// Finds the key of an entity in a request, without knowing the type of the request.
#pragma once

#include <cstdint>
#include <string_view>

namespace troupe::router {

/// The method with which an entity gets its due timers. It refuses all callers but the entity's
/// own service. No method in a .proto file can have this name.
inline constexpr auto timer_method = std::string_view{"troupe.timer"};

/// Returns field number `field` of a Protobuf message, which is a text. Returns an empty text
/// if the field is missing or the message is malformed.
[[nodiscard]] std::string_view entity_key(std::string_view message, std::uint32_t field);

} // namespace troupe::router
