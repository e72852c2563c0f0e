/// Converts between string views and the byte pointers of libnghttp2.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace troupe::router {

[[nodiscard]] inline std::string_view
view_of(const std::uint8_t* data, std::size_t size) {
  return {reinterpret_cast<const char*>(data), size};
}

[[nodiscard]] inline std::uint8_t* octets_of(std::string_view text) {
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): the library only reads them.
  return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
}

} // namespace troupe::router
