/// Which services receive which events, as entries of the catalog. So an event reaches a
/// service that has no provider at the moment, as soon as it has one.
///
///     subscription/shop.Sold/shop.Audit = "OnSold"
///     subscription/shop.Sold/shop.Mail = "OnSold@shop.Mail:2"
///     subscription/#shop.Audit = "1"       if it is an entity: the field that has its key
///
/// All versions of a service have one entry, so that one of them gets each event.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

inline constexpr auto subscription_prefix = std::string_view{"subscription/"};

/// A method that receives something.
struct receiver {
  std::string service;
  std::string method;
  /// The field of the event with its key. 0: it is no entity.
  std::uint32_t entity_field = 0;

  friend bool operator==(const receiver&, const receiver&) = default;
};

/// The receivers of each type of event.
using subscriptions = std::map<std::string, std::vector<receiver>, std::less<>>;

[[nodiscard]] std::string
subscription_key(std::string_view event, std::string_view service);

/// Returns what to call for `x`, whose method may name a service behind '@'.
[[nodiscard]] receiver provider_of(const receiver& x);

/// All groups and versions of a service have the same entry.
[[nodiscard]] std::string entity_field_key(std::string_view service);

/// Removes the group and the version from the name of a service.
[[nodiscard]] std::string_view interface_of_service(std::string_view service);

/// Reads entries of the catalog, given by their keys. Ignores those of other kinds.
[[nodiscard]] subscriptions
subscriptions_in(const std::map<std::string, std::string>& entries);

} // namespace troupe::router
