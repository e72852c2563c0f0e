#include "monitor/http/port_config.hpp"

namespace troupe::monitor {

using namespace std::chrono_literals;

const std::vector<config_key>& http_port_config::keys() {
  using c = http_port_config;
  constexpr auto key = config_section<c>{"http"};
  static const auto result = std::vector{
    key(
      "listen", &c::listen,
      "Address and port on which HTTP clients connect. The default accepts connections "
      "from this machine only.")
      .with_flag("--http"),
    key(
      "advertise", &c::advertise,
      "The address that clients on other machines dial, when it differs from "
      "http.listen. Empty means the same, but with the host of link.advertise in place of "
      "0.0.0.0."),
    key(
      "connections_max", &c::connections_max, {1, 1'000'000},
      "Largest number of HTTP/1 connections. A further one takes the place of the one that "
      "has waited longest for a request. If all have requests, it waits."),
    key(
      "client_deadline", &c::client_deadline, {100ms, 1h},
      "Time limit for a client to send its whole request, counted from the previous "
      "response, and to read the response. Longer keeps connections of rare clients "
      "open; shorter frees the connections of slow ones sooner."),
    key(
      "header_max", &c::header_max, {kib(1), mib(1)},
      "Largest header of a request. Larger lets a connection use more memory."),
    key(
      "body_max", &c::body_max, {kib(1), mib(64)},
      "Largest body of a request, which calls a service or changes something. Larger "
      "lets a connection use more memory."),
    key(
      "command_deadline", &c::command_deadline, {100ms, 1h},
      "Time limit for a command at /api. Commands that change something have at least "
      "10 s, and 'leave' at least 2 min."),
    key(
      "login_life", &c::login_life, {1min, 24h * 365},
      "How long a browser stays logged in. Longer gives more time to somebody who "
      "steals its cookie."),
    key(
      "events_interval", &c::events_interval, {100ms, 1h},
      "How often a watched command runs, for all streams of /api/events together. "
      "Shorter shows changes sooner and costs more CPU time."),
    key(
      "event_streams_max", &c::event_streams_max, {0, 100'000},
      "Largest number of streams of events. Each one holds a connection, so it should "
      "be well below http.connections_max."),
    key(
      "watches_max", &c::watches_max, {1, 10'000},
      "Largest number of different commands that all streams of events watch together."),
    key(
      "http2_connections_max", &c::http2_connections_max, {1, 1'000'000},
      "Largest number of HTTP/2 connections, which gRPC uses. A further one takes the place "
      "of the one that has been idle longest. If none is idle, it is refused."),
    key(
      "http2_streams_max", &c::http2_streams_max, {1, 100'000},
      "Largest number of requests in progress on one HTTP/2 connection. Clients hold "
      "further ones back. Larger lets a connection use more memory."),
    key(
      "http2_resets_max", &c::http2_resets_max, {1, 1'000'000},
      "Largest number of requests that an HTTP/2 client may cancel within a second. More "
      "end its connection. It should be above http.http2_streams_max."),
    key(
      "http2_idle_max", &c::http2_idle_max, {100ms, 24h * 7},
      "Time limit for an HTTP/2 connection without requests, and for a client that does "
      "not read an open stream.")};
  return result;
}

} // namespace troupe::monitor
