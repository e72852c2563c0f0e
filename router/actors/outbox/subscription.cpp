#include "router/actors/outbox/subscription.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <utility>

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

// It has no second slash, so nodes of earlier versions ignore it.
std::string entity_field_key(std::string_view service) {
  return std::string{subscription_prefix}.append("#").append(
    interface_of_service(service));
}

std::string_view interface_of_service(std::string_view service) {
  service.remove_prefix(service.find('/') + 1); // Removes nothing if there is none.
  return service.substr(0, service.find(':'));
}

subscriptions subscriptions_in(const std::map<std::string, std::string>& entries) {
  auto result = subscriptions{};
  for (const auto& [key, method] : entries) {
    const auto begin = subscription_prefix.size();
    const auto end = key.find('/', begin);
    if (!key.starts_with(subscription_prefix) || end == std::string::npos)
      continue;
    auto made = receiver{key.substr(end + 1), method};
    if (const auto* field = find_or_null(entries, entity_field_key(made.service))) {
      auto digits = std::string_view{*field};
      made.entity_field = take_number<std::uint32_t>(digits).value_or(0);
    }
    result[key.substr(begin, end - begin)].push_back(std::move(made));
  }
  return result;
}

} // namespace troupe::router
