/// The interfaces between the reverse proxy and its response cache. router/front/cache implements
/// them, and registers itself in `gates`.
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

/// A request at a route with a cache. Its *origin* is the route's group or service.
class cache_client : public downstream {
public:
  [[nodiscard]] virtual const route_walk& walk() const = 0;

  /// Appends what shapes the origin's request, besides the head. False: the origin is not asked.
  [[nodiscard]] virtual bool append_origin_key(std::string& key) const = 0;

  /// Returns an exchange that sends `head` to the origin for `other`, and may outlive this request.
  /// @pre `append_origin_key` succeeds.
  [[nodiscard]] virtual std::unique_ptr<http_exchange>
  ask_origin_for(downstream& other, const request_head& head) const = 0;

  /// Bypasses the cache, and lets the origin answer. Like `finish`, it must be the last action.
  /// @param status The line of Cache-Status.
  virtual void pass_cache(std::string status) = 0;

  /// The response is in memory already, so nothing must keep a copy for a slow client.
  virtual void sends_stored_page() = 0;

protected:
  ~cache_client() = default;
};

/// The cache, as one loop of the front uses it. Its end cancels the fetches of that loop.
class cache_of_loop : public noncopyable {
public:
  virtual ~cache_of_loop() = default;

  /// Returns an exchange, which begins with its first `receive`. Or returns null and sets
  /// `status` as for `pass_cache`, if the request must not use the cache. `walk` is that of
  /// `client`, and gets the value of {cache_status}.
  [[nodiscard]] virtual std::unique_ptr<http_exchange>
  begin(cache_client& client, route_walk& walk, std::string& status) = 0;

  /// Removes the pages that a response of an origin makes outdated. Returns true and sets `rest`
  /// to the fields for the client, if they are not the same.
  [[nodiscard]] virtual bool
  note(const request_head& request, const response_start& response, std::string& rest)
    = 0;
};

/// Thread-safe.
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
