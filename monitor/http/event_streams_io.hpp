/// Streams the results of admin commands to HTTP clients as server-sent events, on each change:
/// /api/events?watch=members&watch=status (docs/reference/api.md). Runs on the node's event loop.
#pragma once

#include "actors/access/rights.hpp"
#include "actors/base/secret.hpp"
#include "monitor/http/port_path_io.hpp"
#include "monitor/http/watch_registry.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include <boost/asio/steady_timer.hpp>

namespace troupe::monitor {

class event_streams final : public std::enable_shared_from_this<event_streams> {
public:
  /// Create it with `std::make_shared`. `in`, the node's settings and services, must outlive it.
  explicit event_streams(const parts::environment& in);

  /// Begins a stream, or refuses the request.
  [[nodiscard]] std::unique_ptr<router::http_exchange> open(const port_request& x);

  /// Ends all streams, and begins no others.
  void close();

private:
  using listener = watch_registry::listener;
  class stream;

  struct client {
    router::http_client* connection = nullptr;
    secret key;                // Empty: the nodes use no key.
    std::uint64_t checked = 0; // Which version of the keys permits it.
    time_point last_sent{};
    std::string name{};          // In the key.
    actors::rights_ptr rights{}; // When the stream began.
  };

  [[nodiscard]] std::unique_ptr<router::http_exchange> begin(
    const port_request& x, const std::vector<watch>& what,
    const actors::rights_ptr& rights);
  void run_due();
  void run(const watch& what);
  void answered(const watch& what, const api_answer& x);
  void send(listener to, const std::string& text);
  void catch_up(listener who);
  void remove(listener who);
  void wake_later();
  void wake();
  [[nodiscard]] bool may_stay(client& x) const;

  const parts::environment& in_;
  watch_registry watches_;
  std::map<listener, client> clients_;
  listener last_ = 0;
  bool closed_ = false;
  boost::asio::steady_timer timer_;
};

} // namespace troupe::monitor
