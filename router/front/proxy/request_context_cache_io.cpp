// The way to a route's servers or service, through its cache. Part of `request_context`.
#include "router/front/proxy/exchange_io.hpp"
#include "router/front/proxy/request_context_io.hpp"
#include "router/front/routes/path.hpp"

#include <utility>

namespace troupe::router::front {

void request_context::ask_cache() {
  const auto& route = *walk_.route();
  if (
    !route.cache || !tools_.cache || has_login_at_server()
    || (!route.service.empty() && !route.cache->is_for_service))
    return ask_origin();
  auto exchange = tools_.cache->begin(*this, walk_, cache_status_);
  if (!exchange)
    return ask_origin();
  use(std::move(exchange));
  is_from_server_ = !route.group.empty();
}

void request_context::pass_cache(std::string status) {
  guarded([&] {
    use(nullptr);
    cache_status_ = std::move(status);
    ask_origin();
  });
}

// No part has a line break. The fields of a route may have a user's name or address.
bool request_context::append_origin_key(std::string& key) const {
  const auto& route = *walk_.route();
  const auto& info = walk_.info();
  const auto& head = head_.get();
  const auto add = [&key](std::string_view part) { key.append(part).push_back('\n'); };
  add(from_proxy_ ? head.find("x-forwarded-host") : "");
  add(from_proxy_ ? head.find("x-forwarded-proto") : "");
  if (route.group.empty()) {
    add(route.service);
    add(route.method);
    append_encoded(info.bare, key);
    add(info.query ? "?" + *info.query : "");
    for (const auto& name : route.attached_fields)
      add(head.find(name));
    return true;
  }
  add(route.group);
  if (!route.new_path.empty() || !route.new_prefix.empty() || info.is_rewritten) {
    const auto target = walk_.target_for_server();
    if (!target)
      return false;
    add(*target);
  }
  for (const auto& x : walk_.fields_for_server())
    add(x.name + ":" + x.value);
  return true;
}

std::unique_ptr<http_exchange>
request_context::ask_origin_for(front_client& other, const request_head& head) const {
  if (walk_.route()->group.empty()) {
    auto result = std::make_unique<call_exchange>(
      tools_.caller, tools_.shared.call_bytes, tools_.loop, other);
    result->prepare(head, walk_.rest(), walk_.info(), from_proxy_);
    return result;
  }
  auto result = std::make_unique<front::exchange>(other);
  result->prepare(
    head, walk_.target_for_server().value_or("/"), from_proxy_,
    walk_.fields_for_server());
  return result;
}

} // namespace troupe::router::front
