/// Defines the scans that list the stored states of entities, their rows, and the rows of tables.
#pragma once

#include "router/calls/service.hpp"
#include "router/data/row_listing.hpp"
#include "router/entities/entity_call.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

/// `row::type` of the state of an entity that is not erased.
inline constexpr auto listed_state_type = static_cast<std::uint8_t>(entity_life::exists);

struct app_listing {
  row_listing rows;
  /// The prefix of a stored key that the app does not see.
  std::size_t skipped_bytes = 0;

  [[nodiscard]] std::string key_of(const storage::scanned_row& x) const {
    return x.at.key.substr(skipped_bytes);
  }
};

/// The states of all entities. `service` has no group and no version.
[[nodiscard]] app_listing states_listing(const std::string& service);

/// The rows of an entity whose names begin with `family` and then `prefix`. Their keys lack
/// `family`.
[[nodiscard]] app_listing
rows_listing(const entity_name& of, std::string_view family, std::string_view prefix);

[[nodiscard]] app_listing table_listing(std::string_view table, std::string_view prefix);

/// The method that lists the keys of a service of entities.
///
/// It is a call like any other. So all typed clients can make it, and rights and rules apply.
/// The host of the service refuses outsiders whom no rule admits to it.
/// Its request is a `v1::EntityKeysRequest`. No method in a .proto file can have this name.
inline constexpr auto keys_method = std::string_view{"troupe.keys"};

/// `service` has no group and no version.
/// @pre `runtime` outlives the method.
[[nodiscard]] method_definition
define_keys_method(std::string service, service_runtime& runtime);

} // namespace troupe::router
