#include "router/types/type_keys.hpp"

#include <fmt/format.h>

namespace troupe::router {

std::string entity_types_key(std::string_view service) {
  return std::string{types_prefix}.append(service);
}

std::string table_types_key(std::string_view table) {
  auto result = std::string{table_types_prefix};
  for (const auto x : table)
    if (x > ' ' && x <= '~' && x != '%' && x != ',') // Commas separate names in settings.
      result += x;
    else
      result += fmt::format("%{:02X}", static_cast<unsigned char>(x));
  return result;
}

} // namespace troupe::router
