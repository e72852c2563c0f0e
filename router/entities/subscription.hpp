/// Which services receive which events, as entries of the catalog. So an event reaches a
/// service that has no provider at the moment, as soon as it has one.
///
///     subscription/shop.Sold/shop.Audit = "OnSold"
///     subscription/shop.Sold/shop.Mail = "OnSold@shop.Mail:2"
///
/// All versions of a service have one entry, so that one of them gets each event.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

inline constexpr auto subscription_prefix = std::string_view{"subscription/"};

/// A method that receives something.
struct receiver {
  std::string service;
  std::string method;

  friend bool operator==(const receiver&, const receiver&) = default;
};

/// The receivers of each type of event.
using subscriptions = std::map<std::string, std::vector<receiver>, std::less<>>;

[[nodiscard]] std::string
subscription_key(std::string_view event, std::string_view service);

/// Returns what to call for `x`, whose method may name a service behind '@'.
[[nodiscard]] receiver provider_of(const receiver& x);

/// Adds an entry of the catalog. Ignores entries of other kinds.
void add_subscription(std::string_view key, std::string_view method, subscriptions& to);

} // namespace troupe::router
