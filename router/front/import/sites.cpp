#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/front/import/passes.hpp"
#include "router/front/import/steps.hpp"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

namespace troupe::router::front::nginx {

namespace {

// The name "" gets the requests without a host.
constexpr auto no_host = std::string_view{"~^$"};

struct server_port {
  const directive* origin; ///< The server, if it has no `listen`.
  std::string host;
  std::uint64_t number;
  bool has_tls = false;
  bool is_default = false;

  [[nodiscard]] bool is_wildcard() const { return host == "0.0.0.0" || host == "[::]"; }
};

struct server_draft {
  server_info info;
  std::vector<server_port> ports{};
  std::vector<route_draft> routes{};
  bool has_all_names = true;
};

std::optional<server_port> read_listen(verdict_table& verdicts, const directive& x) {
  const auto& text = x.arguments[0];
  const auto colon = text.find(':', text.rfind(']') + 1);
  const auto host = number_of(text) ? "*" : text.substr(0, colon);
  const auto port = number_of(text)      ? text
                    : colon != text.npos ? text.substr(colon + 1)
                                         : "80";
  auto result
    = server_port{&x, host == "*" ? "0.0.0.0" : host, number_of(port).value_or(0)};
  if (
    result.number == 0 || result.number > 65'535 || !consists_of(result.host, "-._:[]")) {
    verdicts.refuse(
      x, "clients can only connect to a port of TCP; write an address and a port");
    return std::nullopt;
  }
  verdicts.keep(x);
  for (std::size_t i = 1; i < x.arguments.size(); ++i) {
    const auto word = x.arguments[i].substr(0, x.arguments[i].find('='));
    result.has_tls = result.has_tls || word == "ssl";
    result.is_default = result.is_default || is_among(word, "default default_server");
    if (word == "quic") {
      verdicts.differ(x, "there is no HTTP/3");
      return std::nullopt;
    }
    if (!is_among(
          word,
          "ssl default default_server http2 spdy proxy_protocol deferred bind reuseport "
          "backlog rcvbuf sndbuf ipv6only so_keepalive fastopen accept_filter"))
      verdicts.refuse(x, "nginx does not know " + word + " either");
  }
  return result;
}

/// Returns false if a name is refused.
bool read_names(import_context& context, server_info& into) {
  auto has_all = std::ranges::none_of(into.block->children, [](const auto& x) {
    return x->name == "server_name" && !x->is_valid;
  });
  for (const auto* x : into.block->own("server_name"))
    for (const auto& word : x->arguments) {
      context.verdicts.keep(*x);
      const auto name = lower_case(word);
      if (x == into.block->own("server_name")[0] && &word == x->arguments.data())
        into.first_name = name.substr(name.starts_with('.') ? 1 : 0);
      const auto stem = name.starts_with("*.") ? name.substr(2)
                        : name.ends_with(".*") ? name.substr(0, name.size() - 2)
                                               : name;
      if (word.starts_with('~')) {
        if (const auto* test = context.compile(*x, word.substr(1), word != name))
          into.hosts.push_back("~" + test->text);
        else
          has_all = false;
      } else if (word.find('$') != std::string::npos) {
        context.verdicts.refuse(*x, "write the name without variables");
        has_all = false;
      } else if (name.starts_with('.') && consists_of(name.substr(1), "-._"))
        into.hosts.insert(into.hosts.end(), {name.substr(1), "*" + name});
      else if (consists_of(stem, "-._") && !name.ends_with('.'))
        into.hosts.push_back(name);
      else if (name.starts_with('[') && name.ends_with(']'))
        into.hosts.push_back("~^" + literally(name) + "$");
      else if (name.empty())
        into.hosts.emplace_back(no_host);
      else
        context.verdicts.differ(
          *x, word + " is left out, because no request can have this host");
    }
  if (into.block->own("server_name").empty())
    into.hosts.emplace_back(no_host);
  return has_all;
}

class site_writer {
public:
  explicit site_writer(import_context& context)
      : context_{context}, verdicts_{context.verdicts} {}

  void write(routes_text& into) {
    for (const auto* x : context_.http.own("server"))
      read_server(*x);
    auto addresses = std::vector<listen_address>{};
    for (auto& x : servers_)
      check_ports(x, addresses);
    for (const auto& x : servers_)
      if (!x.has_all_names)
        close_heirs(x);
    const auto settings = node_settings(context_, addresses);
    for (auto& x : servers_) {
      x.info.has_right_address
        = address_settings(context_, *x.info.block) == context_.address_settings;
      for (const auto& port : x.ports)
        for (const auto& host : hosts_at(x, port.number))
          x.info.takes_no_host = x.info.takes_no_host || host.empty() || host == no_host;
      x.routes = routes_of_server(context_, x.info);
    }
    into.append(nullptr, settings);
    context_.groups.write(into);
    context_.maps.write(into);
    context_.limits.write(into, verdicts_);
    for (const auto& x : servers_)
      write_server(x, into);
  }

private:
  void read_server(const directive& block) {
    verdicts_.keep(block);
    auto& server = servers_.emplace_back(server_draft{{&block}});
    for (const auto* x : everywhere(block, "set"))
      server.info.own_variables.insert(lower_case(x->arguments[0]).erase(0, 1));
    server.has_all_names = read_names(context_, server.info);
    for (const auto* x : block.own("listen"))
      if (const auto port = read_listen(verdicts_, *x))
        server.ports.push_back(*port);
    if (block.own("listen").empty())
      server.ports.push_back({&block, "0.0.0.0", 80});
    const auto has_tls = context_.is_on(block, "ssl", false);
    for (const auto& x : server.ports) {
      auto& port = ports_[x.number];
      port.has_tls = port.has_tls || x.has_tls || has_tls; // One server decides for all.
      port.has_certificate
        = port.has_certificate || !block.inherited("ssl_certificate").empty();
      port.addresses[&block].insert(x.is_wildcard() ? "*" : x.host);
    }
  }

  /// Sites cannot tell addresses apart, so a server for one address must not become public.
  [[nodiscard]] bool is_misplaced(const directive* server, std::uint64_t number) const {
    const auto& all = ports_.at(number).addresses;
    const auto& own = all.at(server);
    return !own.contains("*")
           && std::ranges::any_of(all, [&](const auto& x) { return x.second != own; });
  }

  void check_ports(server_draft& server, std::vector<listen_address>& addresses) {
    for (const auto& x : server.ports) {
      const auto has_tls = ports_.at(x.number).has_tls;
      (has_tls ? server.info.has_https : server.info.has_http) = true;
      if (is_misplaced(server.info.block, x.number))
        verdicts_.refuse(
          *x.origin, "other servers have this port at other addresses, and sites cannot "
                     "tell addresses apart; give this server a port of its own");
      if (has_tls && !ports_.at(x.number).has_certificate)
        verdicts_.refuse(
          *x.origin, "no server of this port has a certificate; add ssl_certificate and "
                     "ssl_certificate_key");
      addresses.push_back({x.host, x.number, has_tls});
    }
  }

  /// Closes the servers that could get the requests for a refused name of `server`.
  void close_heirs(const server_draft& server) {
    const auto takes_others = [](const std::string& host) {
      return host.empty() || host.find_first_of("~*") != std::string::npos;
    };
    for (const auto& port : server.ports)
      for (const auto& x : servers_)
        if (
          &x != &server && ports_.at(port.number).addresses.contains(x.info.block)
          && std::ranges::any_of(hosts_at(x, port.number), takes_others))
          verdicts_.refuse_block(
            *x.info.block,
            "it could get the requests for a refused name of the server at "
              + server.info.block->place() + "; correct that name");
  }

  /// The hosts of a server at a port. An empty one stands for all others.
  [[nodiscard]] std::vector<std::string>
  hosts_at(const server_draft& server, std::uint64_t number) const {
    auto rivals = std::vector<const server_draft*>{};
    for (const auto misplaced : {false, true})
      for (const auto& x : servers_)
        if (
          ports_.at(number).addresses.contains(x.info.block)
          && is_misplaced(x.info.block, number) == misplaced)
          rivals.push_back(&x);
    const auto own_place = std::ranges::find(rivals, &server);
    auto result = std::vector<std::string>{};
    for (const auto& host : server.info.hosts)
      if (
        !has_element(result, host)
        && std::none_of(rivals.begin(), own_place, [&](const auto* x) {
             return has_element(x->info.hosts, host);
           }))
        result.push_back(host);
    const auto marked = std::ranges::find_if(rivals, [&](const auto* x) {
      return !is_misplaced(x->info.block, number)
             && std::ranges::any_of(x->ports, [&](const server_port& y) {
                  return y.number == number && y.is_default;
                });
    });
    if ((marked != rivals.end() ? *marked : rivals.front()) == &server)
      result.emplace_back();
    return result;
  }

  /// Words instead of numbers let the routes work at other ports, beside nginx.
  [[nodiscard]] std::string ports_line(const std::set<std::uint64_t>& numbers) const {
    auto list = std::string{};
    for (const auto has_tls : {false, true}) {
      auto own = std::string{};
      auto has_all = true;
      for (const auto& [number, port] : ports_)
        if (port.has_tls == has_tls && numbers.contains(number))
          own += fmt::format(", {}", number);
        else if (port.has_tls == has_tls)
          has_all = false;
      list += !has_all || own.empty() ? own : has_tls ? ", \"https\"" : ", \"http\"";
    }
    return list == R"(, "http", "https")"
             ? ""
             : toml_line("ports", "[" + list.substr(2) + "]");
  }

  std::string tls_line(const directive& server) {
    auto paths = toml_entries{};
    for (const auto* key : {"certificate", "key"}) {
      const auto all = server.inherited(
        key == std::string_view{"key"} ? "ssl_certificate_key" : "ssl_certificate");
      for (const auto* x : all)
        if (x != all[0])
          verdicts_.differ(*x, "a site has one certificate, so only the first is used");
        else if (x->arguments[0].find_first_of("$:") != std::string::npos)
          verdicts_.refuse(
            *x, "write the path of a file, and one server for each certificate");
        else {
          verdicts_.keep(*x);
          paths[key] = toml_text(path_in(context_.files.folder, x->arguments[0]));
        }
    }
    const auto certificates = server.inherited("ssl_certificate");
    const auto keys = server.inherited("ssl_certificate_key");
    if (keys.empty() && !certificates.empty())
      verdicts_.refuse(*certificates[0], "add ssl_certificate_key");
    else if (certificates.empty() && !keys.empty())
      verdicts_.refuse(*keys[0], "add ssl_certificate");
    return paths.size() == 2 ? toml_line("tls", toml_table(paths)) : "";
  }

  std::string field_names_line(const directive& server) {
    const auto has_underscores = context_.is_on(server, "underscores_in_headers", false);
    if (!context_.is_on(server, "ignore_invalid_headers", true))
      return {};
    return toml_line("field_names", toml_text(has_underscores ? "underscores" : "plain"));
  }

  /// nginx lets the default server answer them, because it has not read the host yet.
  void note_invalid_paths(const directive& server) {
    for (const auto* name : {"add_header", "error_page"})
      for (const auto* x : server.inherited(name))
        if (x->arguments.back() == "always" || has_element(x->arguments, "400"))
          verdicts_.differ(*x, "the 400 for an invalid path may lack it");
  }

  /// nginx tries no expression for a request without a host.
  std::string written_host(const directive& server, const std::string& host) {
    if (!host.starts_with('~'))
      return host == "_" ? "~^_$" : host;
    const auto regex = host.substr(1);
    const auto takes_none
      = host != no_host && context_.compile(server, regex)->compiled.matches("");
    return "~" + marked(takes_none ? "(?!^$)(?:" + regex + ")" : regex);
  }

  /// A server becomes several sites if its hosts differ between its ports.
  void write_server(const server_draft& server, routes_text& into) {
    const auto& block = *server.info.block;
    auto sites = std::map<std::vector<std::string>, std::set<std::uint64_t>>{};
    for (const auto& x : server.ports)
      if (const auto hosts = hosts_at(server, x.number); !hosts.empty())
        sites[hosts].insert(x.number);
    if (sites.empty())
      verdicts_.differ(
        block, "it is left out, because other servers get all its requests");
    for (const auto& site : sites) {
      auto hosts = site.first;
      const auto is_default = std::erase(hosts, "") > 0;
      const auto has_tls = std::ranges::any_of(
        site.second, [&](std::uint64_t x) { return ports_.at(x).has_tls; });
      if (is_default) {
        std::erase(hosts, no_host);
        std::erase(hosts, "_");
        note_invalid_paths(block);
      }
      for (auto& x : hosts)
        x = written_host(block, x);
      auto head = hosts.empty() ? "" : toml_line("hosts", toml_texts(hosts));
      head += is_default ? toml_line("default", "true") : "";
      head += ports_line(site.second);
      head += has_tls ? tls_line(block) : "";
      head += "like_nginx = true\nnormalize_go_to = false\n" + field_names_line(block);
      context_.differences.insert({general::own_fields, general::own_bodies});
      into.append_site(block, head, server.routes);
    }
  }

  struct port_info {
    bool has_tls = false;
    bool has_certificate = false;
    std::map<const directive*, std::set<std::string>> addresses; // Of each server.
  };

  import_context& context_;
  verdict_table& verdicts_;
  std::vector<server_draft> servers_;
  std::map<std::uint64_t, port_info> ports_;
};

} // namespace

void write_sites(import_context& context, routes_text& into) {
  site_writer{context}.write(into);
}

} // namespace troupe::router::front::nginx
