#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/posix_networks.hpp"
#include "router/front/import/steps.hpp"
#include "router/front/routes/tls_choices.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

bool some_listen_has(const directive& http, std::string_view word) {
  return std::ranges::any_of(everywhere(http, "listen"), [&](const directive* x) {
    return has_element(x->arguments, word);
  });
}

std::string listen_lines(const std::vector<listen_address>& addresses, bool has_tls) {
  auto all = std::vector<std::string>{};
  for (const auto& x : addresses) {
    const auto wildcard = x.host.starts_with('[') ? "[::]" : "0.0.0.0";
    const auto is_covered = std::ranges::any_of(
      addresses, [&](const auto& y) { return y.port == x.port && y.host == wildcard; });
    const auto text = fmt::format("{}:{}", is_covered ? wildcard : x.host, x.port);
    if (x.has_tls == has_tls && !has_element(all, text))
      all.push_back(text);
  }
  if (all.empty())
    return {};
  const auto key = std::string{has_tls ? "tls_listen" : "listen"};
  const auto first = toml_line(key, toml_text(all[0]));
  all.erase(all.begin());
  return first + (all.empty() ? "" : toml_line("more_" + key, toml_texts(all)));
}

/// A node has one value, so it gets the smallest.
std::string time_line(
  import_context& context, std::string_view names, std::string_view key,
  std::uint64_t default_ms, std::uint64_t largest_ms) {
  const auto all = everywhere(context.http, names);
  auto value = largest_ms;
  for (const auto& name : split(names, ' '))
    if (context.http.own(name).empty())
      value = default_ms;
  for (const auto* x : all)
    value = std::min(value, milliseconds_of(x->arguments[0]).value_or(value));
  value = std::max<std::uint64_t>(value, 1'000);
  for (const auto* x : all)
    if (const auto own = milliseconds_of(x->arguments[0]); !own)
      context.verdicts.refuse(*x, "write a time, such as 30s");
    else if (*own == value && x->parent == &context.http && x->arguments.size() == 1)
      context.verdicts.keep(*x);
    else
      context.verdicts.differ(
        *x, fmt::format("front.{} is {} for all sites", key, toml_time(value)));
  return all.empty() ? "" : toml_line(key, toml_time(value));
}

std::string header_lines(import_context& context) {
  auto line = std::uint64_t{1} << 20;
  auto head = line;
  for (const auto* server : context.http.own("server")) {
    const auto* x = context.use(*server, "large_client_header_buffers");
    const auto size = std::clamp<std::uint64_t>(
      x != nullptr ? bytes_of(x->arguments[1]).value_or(0) : 8 << 10, 1 << 10, 1 << 20);
    line = std::min(line, size);
    head = std::min(
      head, size * (x != nullptr ? number_of(x->arguments[0]).value_or(1) : 4));
    if (x != nullptr && x->parent == server)
      context.verdicts.differ(*x, "the smallest sizes of all servers apply");
  }
  return toml_line("header_max", toml_size(std::max(head, line)))
         + toml_line("header_line_max", toml_size(line));
}

std::string log_line(import_context& context) {
  const auto all = everywhere(context.http, "access_log");
  const auto first = std::ranges::find_if(all, [](const directive* x) {
    const auto& path = x->arguments[0];
    return path != "off" && path.find_first_of("$:") == std::string::npos;
  });
  for (const auto* x : all)
    if (first == all.end() && x->arguments[0] == "off")
      context.verdicts.keep(*x);
    else
      context.verdicts.differ(
        *x, "a node has one log file of its own for all requests, in a fixed format");
  // Not the file of nginx, which still writes it during the move.
  return first == all.end() ? "" : toml_line("access_log", toml_text("front-access.log"));
}

/// The first server that trusts a proxy decides for the node.
std::string proxy_lines(import_context& context) {
  auto& own = context.address_settings;
  for (const auto* server : context.http.own("server"))
    if (own.empty())
      own = address_settings(context, *server);
  for (const auto* server : context.http.own("server"))
    if (address_settings(context, *server) != own)
      context.verdicts.differ(
        *server,
        "the address of a client is found as in the first server with set_real_ip_from");
  const auto reads_header = has_substring(own, "\"proxy_protocol\"");
  for (const auto* x : everywhere(context.http, "listen"))
    if (has_element(x->arguments, "proxy_protocol") && !reads_header)
      context.verdicts.refuse(
        *x, "add set_real_ip_from and `real_ip_header proxy_protocol`");
    else if (has_element(x->arguments, "proxy_protocol"))
      context.verdicts.differ(
        *x, "trusted proxies, and only they, use PROXY at all ports");
  return own
         + (reads_header && some_listen_has(context.http, "proxy_protocol") ? toml_line("proxy_protocol", "true") : "");
}

void check_tls_versions(import_context& context) {
  for (const auto* x : everywhere(context.http, "ssl_protocols proxy_ssl_protocols"))
    if (const auto all = std::set(x->arguments.begin(), x->arguments.end());
        all == std::set<std::string>{"TLSv1.3"})
      context.verdicts.refuse(*x, "TLS 1.2 cannot be switched off; add TLSv1.2");
    else if (all == std::set<std::string>{"TLSv1.2", "TLSv1.3"})
      context.verdicts.keep(*x);
    else
      context.verdicts.differ(*x, "the versions are TLS 1.2 and 1.3");
}

/// Whether a list of ciphers also demands longer keys than Debian's OpenSSL does.
bool raises_security_level(const std::string& list) {
  return std::ranges::any_of(std::string_view{"345"}, [&](char x) {
    return list.find(std::string{"@SECLEVEL="} + x) != list.npos;
  });
}

void check_ciphers(import_context& context) {
  for (const auto* x : everywhere(context.http, "ssl_ciphers proxy_ssl_ciphers"))
    if (raises_security_level(x->arguments[0]))
      context.verdicts.refuse(
        *x, "the security level cannot be raised; remove @SECLEVEL");
  for (const auto* x : everywhere(context.http, "proxy_ssl_ciphers"))
    if (has_ciphers(x->arguments[0], "DEFAULT"))
      context.verdicts.differ(
        *x, "servers are offered only the default ciphers of OpenSSL");
    else
      context.verdicts.refuse(
        *x, "the ciphers for servers cannot be narrowed; let the server do it");
}

/// Removes from `common` what `x` does not allow. Refuses `x` if nothing would be left.
void narrow_list(
  verdict_table& verdicts, const directive& x, const std::vector<std::string>& allowed,
  std::vector<std::string>& common) {
  auto rest = common;
  std::erase_if(rest, [&](const auto& y) { return !has_element(allowed, y); });
  if (rest.empty())
    return verdicts.refuse(
      x, fmt::format("a node has one list; add one of {}", fmt::join(common, ":")));
  common = rest;
  verdicts.differ(x, "a node offers only what it and all such lines allow");
}

std::string cipher_lines(import_context& context) {
  const auto usual = ciphers_in(offered_ciphers);
  auto ciphers = usual;
  for (const auto* x : everywhere(context.http, "ssl_ciphers"))
    narrow_list(context.verdicts, *x, ciphers_in(x->arguments[0]), ciphers);
  auto curves = std::vector<std::string>{};
  for (const auto* x : everywhere(context.http, "ssl_ecdh_curve"))
    if (const auto& list = x->arguments[0]; are_curves(list)) {
      if (curves.empty())
        curves = split(list, ':');
      narrow_list(context.verdicts, *x, split(list, ':'), curves);
    } else if (list != "auto")
      context.verdicts.refuse(*x, "OpenSSL does not know these curves; correct them");
  const auto line = [](std::string_view key, const std::vector<std::string>& all) {
    return toml_line(key, toml_text(fmt::format("{}", fmt::join(all, ":"))));
  };
  return (ciphers == usual ? "" : line("tls_ciphers", ciphers))
         + (curves.empty() ? "" : line("tls_curves", curves));
}

std::string tickets_line(import_context& context) {
  auto result = std::string{};
  for (const auto* x : everywhere(context.http, "ssl_session_tickets"))
    if (!context.is_on(*x->parent, x->name, true)) {
      context.verdicts.differ(
        *x, "no site resumes sessions, because there is no session cache");
      result = toml_line("tls_tickets", "false");
    }
  return result;
}

std::string streams_line(import_context& context) {
  const auto all = everywhere(context.http, "http2_max_concurrent_streams");
  auto count = std::uint64_t{128};
  for (const auto* x : all)
    count
      = std::clamp<std::uint64_t>(context.amount(*x->parent, x->name, count), 1, count);
  for (const auto* x : all)
    if (x->arguments[0] == "0")
      context.verdicts.refuse(*x, "write a number above 0");
    else if (number_of(x->arguments[0]) != count || x->parent != &context.http)
      context.verdicts.differ(*x, fmt::format("the number is {} for all sites", count));
  return all.empty() ? "" : toml_line("http2_streams_max", std::to_string(count));
}

/// A node that runs as root could send files that nginx cannot read.
std::string user_line(import_context& context) {
  const auto* x = everywhere(context.http, "root alias").empty()
                    ? nullptr
                    : context.use(context.http, "user");
  if (x == nullptr || x->arguments[0] == "root")
    return {};
  context.verdicts.differ(
    *x, "files are read as the user of the node, which cannot be root");
  return toml_line("allow_root", "false");
}

std::string tls_setting_lines(import_context& context) {
  auto has_http2 = some_listen_has(context.http, "http2");
  for (const auto* x : everywhere(context.http, "http2"))
    has_http2 = has_http2 || x->arguments[0] == "on";
  for (const auto* x : everywhere(context.http, "http2"))
    if (has_http2 && x->parent != &context.http)
      context.verdicts.differ(*x, "all sites with TLS offer HTTP/2");
    else
      context.verdicts.keep(*x);
  return toml_line("http2", has_http2 ? "true" : "false");
}

} // namespace

std::string address_settings(import_context& context, const directive& server) {
  auto networks = std::set<std::string>{};
  for (const auto* x : server.inherited("set_real_ip_from")) {
    context.verdicts.keep(*x);
    if (is_network(x->arguments[0]))
      networks.insert(x->arguments[0]);
    else
      context.verdicts.refuse(*x, "write an address or a network, and 2000::/3 for ::/0");
  }
  if (networks.empty())
    return {};
  const auto* field = context.use(server, "real_ip_header");
  return toml_line("trusted_proxies", toml_texts({networks.begin(), networks.end()}))
         + toml_line(
           "real_ip_field",
           toml_text(field != nullptr ? field->arguments[0] : "X-Real-IP"))
         + toml_line(
           "real_ip_recursive",
           context.is_on(server, "real_ip_recursive", false) ? "true" : "false")
         + toml_line("trust_forwarded_proto", "false");
}

std::string
node_settings(import_context& context, const std::vector<listen_address>& addresses) {
  auto lines
    = "[front]\n" + listen_lines(addresses, false) + listen_lines(addresses, true);
  if (std::ranges::any_of(addresses, &listen_address::has_tls))
    lines += tls_setting_lines(context) + cipher_lines(context) + tickets_line(context);
  lines += streams_line(context) + user_line(context);
  check_ciphers(context);
  check_tls_versions(context);
  lines += proxy_lines(context);
  lines += time_line(context, "keepalive_timeout", "idle_max", 75'000, 86'400'000);
  lines += time_line(
    context, "client_header_timeout client_body_timeout send_timeout", "client_deadline",
    60'000, 3'600'000);
  lines += header_lines(context) + toml_line("strict_heads", "true");
  lines += log_line(context);
  auto result = std::string{"# Settings for troupe.toml:\n"};
  for (const auto& line : split(lines, '\n'))
    result += line.empty() ? "" : "#   " + line + "\n";
  // With other values, a client could choose its address. So the routes carry these.
  result += context.address_settings.empty() ? "" : "\n[real_ip]\n";
  for (const auto& line : split(context.address_settings, '\n'))
    result += line.starts_with("real_ip_") || line.starts_with("trusted_proxies")
                ? line + "\n"
                : "";
  return result;
}

} // namespace troupe::router::front::nginx
