#include "router/front/cache/loop_cache_io.hpp"

#include "actors/base/text.hpp"
#include "router/front/cache/exchange_io.hpp"
#include "router/http/field_lines.hpp"
#include "router/http/response.hpp"

namespace troupe::router::front {

namespace {

// Fetches outlive their clients, so the limits for clients do not bound them.
constexpr std::size_t fetches_max = 4'096;

bool is_unsafe_method(std::string_view x) {
  return x != "GET" && x != "HEAD" && x != "OPTIONS" && x != "TRACE";
}

} // namespace

std::unique_ptr<http_exchange>
loop_cache::begin(cache_client& client, route_walk& walk, std::string& status) {
  const auto& where = *client.about().where;
  const auto wish = wish_of(
    *walk.info().head, *where.rule->cache,
    where.servers ? std::string_view{where.servers->config().sticky_cookie} : "");
  if (wish.obstacle.empty())
    return std::make_unique<cache_exchange>(*this, client, walk, wish);
  shared_.metrics().passed.add();
  walk.note_cache_status(wish.obstacle == "method" ? "" : "BYPASS");
  status
    = wish.obstacle == "method"
        ? cache_status_line("fwd=method")
        : cache_status_line(std::string{"fwd=bypass; detail="}.append(wish.obstacle));
  return nullptr;
}

bool loop_cache::purge_as_told(std::string_view lines) {
  auto result = false;
  auto labels = std::vector<std::string>{};
  for_each_field(lines, [&](std::string_view name, std::string_view value) {
    if (!equals_ignoring_case(name, purge_field))
      return;
    result = true;
    append_tag_labels(value, labels);
  });
  if (!labels.empty())
    shared_.purge(labels);
  return result;
}

bool loop_cache::note(
  const request_head& request, const response_start& response, std::string& rest) {
  // No stored page has the field.
  if (!shared_.is_used() || response.fields.data() == fields.data())
    return false;
  // RFC 9111, section 4.4.
  if (response.status < 400 && is_unsafe_method(request.method))
    shared_.invalidate(label_of_url(request.host, request.target));
  if (!purge_as_told(response.fields))
    return false;
  for_each_field(response.fields, [&](std::string_view name, std::string_view value) {
    if (!equals_ignoring_case(name, purge_field))
      append_field(name, value, rest);
  });
  return true;
}

bool loop_cache::has_room_for_fetch() const { return fetches_.size() < fetches_max; }

} // namespace troupe::router::front
