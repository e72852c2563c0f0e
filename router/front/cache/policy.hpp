/// The rules of HTTP caching: which requests may use the load balancer's cache, which responses it
/// keeps and for how long, and what a request gets of a stored response.
/// Source: RFC 9111, sections 3 and 4; RFC 5861; RFC 9110, section 13.
#pragma once

#include "router/front/cache/page.hpp"
#include "router/front/routes/route.hpp"
#include "router/front/routes/static_file.hpp"
#include "router/http/head.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// With this response header, a backend invalidates the cached responses that have the listed tags.
inline constexpr std::string_view purge_field = "troupe-purge";

struct cache_request {
  std::string_view obstacle{}; ///< Why the cache is bypassed, such as "cookie"; or empty.
  bool has_range = false;
  bool has_condition = false; ///< It has If-None-Match or If-Modified-Since.
};

/// Decides whether a request may use the cache. Ignores `sticky_cookie` (the session affinity
/// cookie, or empty) and that of the waiting room (the visitor queue): neither identifies the user.
[[nodiscard]] cache_request cache_request_of(
  const request_head& x, const cache_rule& rule, std::string_view sticky_cookie);

/// Appends to the cache key the headers that look like credentials, such as X-Api-Key. Servers
/// seldom name these in Vary.
void append_credentials(const request_head& x, std::string& key);

/// Returns the Vary key: equal for two requests only if they agree in the headers `names`.
[[nodiscard]] std::string
variant_of(const request_head& x, const std::vector<std::string>& names);

struct fetch_times { ///< When the origin server was asked, and when it answered.
  time_point asked;
  time_point answered;
  wall_point wall; ///< The wall time of the answer.
};

/// Builds the cache entry for a response with the header lines `fields`; none if it must not be
/// shared. The caller adds body, length, Vary key and the request's purge labels (URL and tags).
/// @pre `route` has a cache.
[[nodiscard]] std::optional<cached_page> page_of(
  const front::route& route, unsigned status, std::string_view fields,
  const fetch_times& at);

/// Returns the header lines of `old`, updated by those of a 304 response.
[[nodiscard]] std::string
refreshed_fields(const cached_page& old, std::string_view fields);

/// Whether `status` is an error that a stale response may replace (stale-if-error).
[[nodiscard]] constexpr bool is_server_error(unsigned status) {
  return status == 500 || (status >= 502 && status <= 504);
}

struct page_part { ///< The status and the bytes to send of a cached response.
  unsigned status = 200;
  byte_range body{};
};

/// Applies the conditions and the range of `x`. Appends the fields of the answer to `fields`.
/// `wanted` is the result of `cache_request_of` for `x`. The status is the page's, 206, 304 or 416.
[[nodiscard]] page_part part_for(
  const front::route& route, const cached_page& page, const request_head& x,
  const cache_request& wanted, std::string& fields);

} // namespace troupe::router::front
