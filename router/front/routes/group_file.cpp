
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/routes/table_file.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::front {

namespace {

// The size of `sockaddr_un::sun_path` without the final zero.
constexpr auto socket_path_bytes_max = std::size_t{107};

/// A name or an IP address, without brackets and port.
bool is_server_host(std::string_view text) {
  const auto is_ipv6 = std::ranges::count(text, ':') >= 2;
  const auto marks = std::string_view{is_ipv6 ? ":.%-_" : ".-_"};
  const auto fits = [&](char x) { return is_alnum(x) || has_element(marks, x); };
  // The resolver would read 8080 as the address 0.0.31.144.
  return text.find_first_not_of("0123456789") != std::string_view::npos
         && std::ranges::all_of(text, fits);
}

actors::address read_socket_address(const toml_entry& x, std::string_view path) {
  if (!path.starts_with('/') || !is_text(path))
    x.reject("write the whole path of a Unix socket, as in unix:/run/app.sock");
  if (path.size() > socket_path_bytes_max)
    x.reject(fmt::format(
      "the path of a Unix socket has at most {} bytes", socket_path_bytes_max));
  return {std::string{unix_socket_prefix}.append(path), 0};
}

actors::address read_server_address(
  const toml_entry& x, const group_config& group, std::vector<std::string>& doubts) {
  const auto written = x.text();
  const auto text = std::string{trimmed(written)};
  if (text.empty())
    x.reject("a server needs an address");
  auto result = actors::parse_address(text);
  if (result && (result->port == 0 || !is_server_host(result->host)))
    doubts.push_back(fmt::format(
      "{}: no server can have the address '{}'; write HOST or HOST:PORT, with a port from 1 "
      "to 65535",
      x.origin(), text));
  if (result && result->host.starts_with(unix_socket_prefix))
    x.reject("write a Unix socket without brackets and port, as in unix:/run/app.sock");
  if (result) // Also "unix:80", the port of a host with this name.
    return *result;
  if (lower_case(text).starts_with(unix_socket_prefix))
    return read_socket_address(x, text.substr(unix_socket_prefix.size()));
  if (has_substring(text, "://"))
    x.reject(fmt::format(
      "write the server '{}' without scheme and path; for https, set tls = true", text));
  result = actors::parse_address(text + (group.tls ? ":443" : ":80"));
  if (!result || !is_server_host(result->host))
    x.reject(fmt::format(
      "'{}' is not the address of a server; write HOST, HOST:PORT, [IPV6]:PORT or unix:/PATH",
      text));
  return *result;
}

server_config read_server_settings(const toml_entry& x) {
  const auto is_address = [](const toml_entry& y) { return y.key() == "address"; };
  return read_table<server_config>(
    x, group_config::server_keys(), {"address"}, is_address);
}

server_config read_server(
  const toml_entry& x, const group_config& group, std::vector<std::string>& doubts) {
  if (!x.is_text() && !x.is_table())
    x.reject(R"(write a server as "host:80" or as {address = "host:80"})");
  auto result = x.is_text() ? server_config{} : read_server_settings(x);
  const auto address = x.is_text() ? std::optional{x} : x.find("address");
  if (!address)
    x.reject("a server needs an address");
  result.address = read_server_address(*address, group, doubts);
  const auto lacks_name = group.tls && group.tls_verify && group.tls_name.empty();
  if (lacks_name && !result.socket_path().empty())
    x.reject("TLS over a Unix socket needs tls_name, or tls_verify = false");
  return result;
}

/// What all servers get that register themselves.
server_config read_registered(const toml_entry& x) {
  auto result = read_server_settings(x);
  if (const auto address = x.find("address"); address && !address->text().empty())
    x.reject("registered servers tell their addresses themselves");
  result.may_be_unknown = true;
  return result;
}

void doubt_group(
  const toml_entry& x, const group_config& group, std::vector<std::string>& doubts) {
  using namespace std::chrono_literals;
  // Only what the file says can be doubted.
  const auto expect = [&](std::string_view key, bool good, std::string_view sentence) {
    if (const auto written = x.find(key); written && !good)
      doubts.push_back(fmt::format("{}: {} {}", written->origin(), key, sentence));
  };
  const auto& cookie = group.sticky_cookie;
  expect(
    "sticky_cookie", cookie.empty() || is_token(cookie),
    "is not the name of a cookie; use letters, digits, - and _");
  expect(
    "sticky_for", group.sticky_for == 0s || !cookie.empty(),
    "has no effect without sticky_cookie");
  expect(
    "sticky_for", group.sticky_for == 0s || group.sticky_for >= 1s,
    "must be 0 or at least a second");
  const auto& key = group.hash_key;
  expect(
    "hash_key", x.has("strategy") || key.which == request_key::part::address,
    R"(has no effect without strategy = "consistent_hash")");
  expect(
    "hash_key",
    key.name.empty() || is_token(key.name)
      || (key.which == request_key::part::argument && is_target(key.name)),
    "has a name that no request can have");
  expect(
    "probe_path", group.probe_path.starts_with('/') && is_target(group.probe_path),
    "must begin with a slash, and have no blanks; write a blank as %20");
  expect("probe_host", is_host(group.probe_host), "is not the name of a host");
  for (const auto* name : {"probe_path", "probe_host", "probe_interval"})
    expect(name, x.has("probe"), R"(has no effect without probe = "http")");
  for (const auto* name : {"tls_name", "tls_verify", "tls_verify_depth", "tls_ca"})
    expect(name, x.has("tls"), "has no effect without tls = true");
}

} // namespace

group_config read_group(const toml_entry& x, std::vector<std::string>& doubts) {
  auto result = read_table<group_config>(
    x, group_config::keys(), {"servers", "registered"},
    [](const toml_entry& y) { return y.key() == "servers" || y.key() == "registered"; });
  x.check(
    "tls_name",
    result.tls_name.empty()
      || (is_server_host(result.tls_name) && !result.tls_name.starts_with('.')),
    "must be the name of a host, without a port");
  if (const auto servers = x.find("servers"))
    for (const auto& server :
         servers->is_text() ? std::vector{*servers} : servers->elements())
      result.servers.push_back(read_server(server, result, doubts));
  if (const auto registered = x.find("registered"))
    result.registered = read_registered(*registered);
  if (result.servers.empty() && !result.registered)
    x.reject("a group needs servers, or registered = {}");
  doubt_group(x, result, doubts);
  return result;
}

} // namespace troupe::router::front
