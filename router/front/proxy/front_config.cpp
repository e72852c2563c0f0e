#include "router/front/proxy/front_config.hpp"

#include "router/http/characters.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::router::front {

using namespace std::chrono_literals;

namespace {

std::vector<config_key> keys_of_ports() {
  using c = config;
  constexpr auto key = config_section<c>{"front"};
  return {
    key(
      "listen", &c::listen,
      "Address and port of the HTTP load balancer, for example \"0.0.0.0:80\". Empty opens "
      "none."),
    key(
      "tls_listen", &c::tls_listen,
      "Address and port of the load balancer for HTTPS, for example \"0.0.0.0:443\"."),
    key(
      "more_listen", &c::more_listen,
      R"(Further addresses for HTTP, for example ["[::]:80", "0.0.0.0:8080"].)"),
    key("more_tls_listen", &c::more_tls_listen, "Further addresses for HTTPS."),
    key(
      "loops", &c::loops, {0, 256},
      "Threads of the load balancer. 0: one for each core, but at most 32. More threads serve "
      "more requests; fewer leave more processor time to the rest of the node."),
    key("http2", &c::http2, "Lets clients use HTTP/2."),
    key(
      "http2_streams_max", &c::http2_streams_max, {1, 128},
      "Most requests at a time on one connection of HTTP/2. Fewer limit the work that one "
      "client can cause."),
    key(
      "allow_root", &c::allow_root,
      "Lets a node with a load balancer run as root, although routes can then send any file "
      "in their folders."),
    key(
      "certificates", &c::certificates,
      "Certificates for HTTPS. Each path is a PEM file with a certificate, its chain and "
      "its key, or a folder with fullchain.pem and privkey.pem, as certbot writes them. "
      "The key can also be a file of its own in the list. "
      "Clients that name another host get the first one."),
    key(
      "certificates_interval", &c::certificates_interval, {100ms, 24h},
      "How often the files of the certificates are checked for changes.")};
}

std::vector<config_key> keys_of_requests() {
  using c = config;
  constexpr auto key = config_section<c>{"front"};
  return {
    key(
      "routes", &c::routes,
      "The file with the routes and servers of the load balancer. It is used until the "
      "shell command 'front set' has given all nodes their rules."),
    key(
      "access_log", &c::access_log,
      "File to which a line is appended for each request. Empty writes none. The file can "
      "be renamed at any time."),
    key(
      "connections_max", &c::connections_max, {1, 1'000'000},
      "Largest number of clients, of all ports and threads together. A further one takes the place of the one that has waited "
      "longest for a request. If all have requests, it waits."),
    key(
      "idle_max", &c::idle_max, {100ms, 24h},
      "Closes a connection that has no request for this long. Longer saves clients the "
      "next connect; shorter saves memory."),
    key(
      "client_deadline", &c::client_deadline, {100ms, 1h},
      "Time limit for a client to send the head of a request, and for each pause in its "
      "body or in reading the response. Shorter frees the connections of slow clients "
      "sooner."),
    key(
      "header_max", &c::header_max, {kib(1), mib(1)},
      "Largest head of a request. Larger allows longer cookies."),
    key(
      "header_line_max", &c::header_line_max, {kib(0), mib(1)},
      "Longest line in the head of a request. 0: only front.header_max applies."),
    key(
      "strict_heads", &c::strict_heads,
      "Refuses heads that nginx refuses or reads differently: odd hosts such as \"a..b\", repeated "
      "conditions, and values with a tab at either end."),
    key(
      "buffer_max", &c::buffer_max, {kib(0), gib(1'024)},
      "Largest size of all files that hold buffered bodies, together. Larger frees servers "
      "from more slow clients; smaller takes less of the disk."),
    key(
      "cache_max", &c::cache_max, {kib(64), gib(1'024)},
      "Memory for the responses that routes with a cache keep. Larger spares the servers "
      "more requests."),
    key(
      "recorded_ratio", &c::recorded_ratio, {0, 1},
      "Share of the traces beginning here that servers with OpenTelemetry are asked to "
      "record. Requests with a valid field 'traceparent' keep the decision in it."),
    key(
      "servers", &c::servers,
      "HTTP servers that belong to this node, for example [\"shop=10.0.0.1:8080\"]. While "
      "the node lives, the load balancers of all nodes use them in the group before the "
      "equals sign, if it accepts registered servers.")};
}

std::vector<config_key> keys_of_proxies() {
  using c = config;
  constexpr auto key = config_section<c>{"front"};
  return {
    key(
      "trusted_proxies", &c::trusted_proxies,
      "Addresses of proxies before this one, for example [\"10.0.0.0/8\"]. What they say "
      "about their clients in X-Forwarded-For, -Proto and -Host is passed on. What others "
      "say there is replaced."),
    key(
      "proxy_protocol", &c::proxy_protocol,
      "The trusted proxies begin each connection with a header of the PROXY protocol, "
      "version 1 or 2, which names the client."),
    key(
      "real_ip_field", &c::real_ip_field,
      "The field in which the trusted proxies name the client, for example \"X-Real-IP\". Its "
      "last address counts. \"proxy_protocol\" believes no field. Empty: X-Forwarded-For, "
      "recursively, or without that field, X-Real-IP."),
    key(
      "real_ip_recursive", &c::real_ip_recursive,
      "Skips the addresses of trusted proxies at the end of front.real_ip_field."),
    key(
      "trust_forwarded_proto", &c::trust_forwarded_proto,
      "X-Forwarded-Proto of a trusted proxy tells the routes whether the client uses HTTPS.")};
}

} // namespace

const std::vector<config_key>& config::keys() {
  static const auto result = [] {
    auto all = keys_of_ports();
    std::ranges::move(keys_of_requests(), std::back_inserter(all));
    std::ranges::move(keys_of_proxies(), std::back_inserter(all));
    return all;
  }();
  return result;
}

std::size_t config::loops_for(std::size_t core_count) const {
  return loops > 0 ? loops : std::clamp<std::size_t>(core_count, 1, 32);
}

error config::validate() const {
  if (!more_listen.empty() && listen.host.empty())
    return fail(ec::invalid_config, "front.more_listen needs front.listen");
  if (!more_tls_listen.empty() && tls_listen.host.empty())
    return fail(ec::invalid_config, "front.more_tls_listen needs front.tls_listen");
  if (!real_ip_field.empty() && !is_token(real_ip_field))
    return fail(
      ec::invalid_config,
      "front.real_ip_field must be the name of a field, such as X-Real-IP");
  return check_ranges(keys(), *this);
}

} // namespace troupe::router::front
