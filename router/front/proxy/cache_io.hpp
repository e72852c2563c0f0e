/// The interfaces between the reverse proxy and its response cache. router/front/cache implements
/// `cache`, and registers it in `gates`. An *exchange* produces the response to one request.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/front/proxy/request.hpp"
#include "router/front/routes/route_walk.hpp"

#include <memory>
#include <string>

namespace troupe::actors {
class event_loop;
} // namespace troupe::actors

namespace troupe::router::front {

/// A request, as the cache sees it. Its *origin* is the route's backend servers or service.
class cache_client : public downstream {
public:
  [[nodiscard]] virtual const route_walk& walk() const = 0; ///< The routing state.

  /// Appends to the cache key what else shapes the origin's request. False: none would be sent.
  [[nodiscard]] virtual bool append_origin_key(std::string& key) const = 0;

  /// Returns an exchange that sends `head` to the origin for `other`, and may outlive this request.
  /// @pre `append_origin_key` succeeds.
  [[nodiscard]] virtual std::unique_ptr<http_exchange>
  ask_origin_for(downstream& other, const request_head& head) const = 0;

  /// Bypasses the cache, and lets the origin answer. Like `finish`, it must be the last action.
  /// @param status The line of Cache-Status.
  virtual void pass_cache(std::string status) = 0;

  /// Turns off buffering for a slow client, because the response is in the cache's memory already.
  virtual void sends_stored_page() = 0;

protected:
  ~cache_client() = default;
};

/// One event loop's access to the cache. Destroying it cancels the fetches of that loop.
class cache_of_loop : public noncopyable {
public:
  virtual ~cache_of_loop() = default;

  /// Returns an exchange that answers via the cache, from its first `receive` on; or null to
  /// bypass, with `status` set as for `pass_cache`. Sets {cache_status} in `walk`, the client's
  /// `walk()`.
  [[nodiscard]] virtual std::unique_ptr<http_exchange>
  begin(cache_client& client, route_walk& walk, std::string& status) = 0;

  /// Invalidates the cached responses that an origin's `response` makes outdated. Returns true if
  /// it has stripped headers; `rest` then has the header lines for the client.
  [[nodiscard]] virtual bool
  note(const request_head& request, const response_start& response, std::string& rest)
    = 0;
};

/// The node's response cache. Each event loop calls `open` for its own access. Thread-safe.
class cache : public noncopyable {
public:
  cache() = default;

  /// The proxy is about to use these rules. Requests may still come with the former ones.
  virtual void rules_are(const front::rules& rules) = 0;

  [[nodiscard]] virtual std::unique_ptr<cache_of_loop> open(actors::event_loop& loop) = 0;

protected:
  ~cache() = default;
};

} // namespace troupe::router::front
