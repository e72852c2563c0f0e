/// Which services receive which published events, as entries of the catalog (the cluster's
/// metadata). They persist, so a service that no node offers now gets its events once it is back.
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

/// A service method that subscribes to an event.
struct receiver {
  std::string service;
  std::string method;
  /// For an entity (a keyed, persistent actor): the event's Protobuf field with the key. Else 0.
  std::uint32_t entity_field = 0;

  friend bool operator==(const receiver&, const receiver&) = default;
};

/// The receivers of each type of event.
using subscriptions = std::map<std::string, std::vector<receiver>, std::less<>>;

/// Returns the catalog key "subscription/EVENT/SERVICE".
[[nodiscard]] std::string
subscription_key(std::string_view event, std::string_view service);

/// Returns what to call: splits a method "OnSold@shop.Mail:2" into service and method; else `x`.
[[nodiscard]] receiver provider_of(const receiver& x);

/// Returns the key "subscription/#NAME", which all groups and versions of `service` share.
[[nodiscard]] std::string entity_field_key(std::string_view service);

/// Returns the bare name of a service: "group/shop.Mail:2" gives "shop.Mail".
[[nodiscard]] std::string_view interface_of_service(std::string_view service);

/// Parses catalog entries (key -> value). Ignores those that are no subscriptions.
[[nodiscard]] subscriptions
subscriptions_in(const std::map<std::string, std::string>& entries);

} // namespace troupe::router
