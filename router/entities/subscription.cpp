#include "router/entities/subscription.hpp"

namespace troupe::router {

std::string subscription_key(std::string_view event, std::string_view service) {
  return std::string{subscription_prefix}.append(event).append("/").append(service);
}

receiver provider_of(const receiver& x) {
  const auto at = x.method.find('@');
  return at == std::string::npos
           ? x
           : receiver{x.method.substr(at + 1), x.method.substr(0, at)};
}

void add_subscription(std::string_view key, std::string_view method, subscriptions& to) {
  if (!key.starts_with(subscription_prefix))
    return;
  key.remove_prefix(subscription_prefix.size());
  const auto end = key.find('/');
  if (end != std::string_view::npos)
    to[std::string{key.substr(0, end)}].push_back(
      {std::string{key.substr(end + 1)}, std::string{method}});
}

} // namespace troupe::router
