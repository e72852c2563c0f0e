/// Defines the scans that list what applications have stored in shards: the states of entities
/// (persistent actors with a key), the extra rows of one entity, and the rows of key-value tables.
#pragma once

#include "router/actors/entities/entity_call.hpp"
#include "router/calls/service.hpp"
#include "router/data/row_listing.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

/// `row::type` of the state of an entity that is not erased.
inline constexpr auto listed_state_type = static_cast<std::uint8_t>(entity_life::exists);

struct app_listing {
  row_listing rows;              ///< The scan to run.
  std::size_t skipped_bytes = 0; ///< The internal key prefix, which `key_of` cuts.

  [[nodiscard]] std::string key_of(const storage::scanned_row& x) const {
    return x.at.key.substr(skipped_bytes);
  }
};

/// Lists the states of all entities of `service`, which is a bare name without group and version.
[[nodiscard]] app_listing states_listing(const std::string& service);

/// Lists an entity's rows whose names begin with `family` + `prefix`. `key_of` strips `family`.
/// That is "NAME/" for the rows of the entity's table NAME, or empty for all its rows.
[[nodiscard]] app_listing
rows_listing(const entity_name& of, std::string_view family, std::string_view prefix);

/// Lists the rows of a key-value table whose keys begin with `prefix`, which `key_of` keeps.
[[nodiscard]] app_listing table_listing(std::string_view table, std::string_view prefix);

/// The name of the built-in method that lists the keys of a service's entities. It is an ordinary
/// call, so all typed clients can make it, and rights and access rules apply: outside callers need
/// a rule that admits them. It takes a `v1::EntityKeysRequest`. No .proto method can have this
/// name.
inline constexpr auto keys_method = std::string_view{"troupe.keys"};

/// Implements `keys_method` for `service`, which is a bare name without group and version.
/// @pre `runtime` outlives the method.
[[nodiscard]] method_definition
define_keys_method(std::string service, service_runtime& runtime);

} // namespace troupe::router
