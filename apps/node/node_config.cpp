#include "apps/node/node_config.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/node/parts.hpp"
#include "cluster/link/link_config.hpp"
#include "monitor/http/port_config.hpp"
#include "router/data/calls.hpp"
#include "router/redis/port/port_config.hpp"
#include "router/redis/protocol/parser.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;
using cluster::link_config;
using monitor::http_port_config;
using router::redis::resp_port_config;

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::" || host == "*";
}

error check_port(const std::string& key, const actors::address& x) {
  if (x.port != 0)
    return {};
  return invalid_setting(
    key,
    "is " + to_string(x)
      + "; the port must be from 1 to 65535, because other machines have to know it");
}

error check_endpoint(
  const std::string& section, const actors::address& listen,
  const actors::address& advertise) {
  if (listen.host.empty())
    return invalid_setting(section + ".listen", "is empty; write host:port");
  if (
    auto failure = first_error(
      {check_port(section + ".listen", listen),
       check_port(section + ".advertise", advertise)}))
    return failure;
  if (is_wildcard(advertise.host))
    return invalid_setting(
      section + ".advertise",
      "is " + to_string(advertise)
        + ", which nobody can dial; set it to the address of this machine as others see "
          "it");
  return {};
}

error check_ports(const config_set& config) {
  struct port {
    std::string section;
    const actors::address& listen;
    const actors::address& advertise;
  };
  const auto& link = config.of<link_config>();
  const auto& resp = config.of<resp_port_config>();
  const auto& http = config.of<http_port_config>();
  const auto ports = std::array{
    port{"link", link.listen, link.advertise}, port{"resp", resp.listen, resp.advertise},
    port{"http", http.listen, http.advertise}};
  for (const auto& x : ports)
    if (auto failure = check_endpoint(x.section, x.listen, x.advertise))
      return failure;
  for (auto i = ports.begin(); i != ports.end(); ++i)
    for (auto k = ports.begin(); k != i; ++k)
      if (i->listen == k->listen)
        return invalid_setting(
          i->section + ".listen", "is " + to_string(i->listen) + ", the same as "
                                    + k->section
                                    + ".listen; give each a port of its own");
  return {};
}

error bad_founders(const std::string& what) {
  return invalid_setting("cluster.founders", what);
}

error check_founder(
  const node_config& config, const actors::address& own, const founder& x,
  const std::vector<founder>& before) {
  const auto shown = print_value(x);
  if (auto failure = check_name("cluster.founders", x.name.value()))
    return failure;
  if (auto failure = check_port("cluster.founders", x.link))
    return failure;
  if (is_wildcard(x.link.host))
    return bad_founders("lists " + shown + ", which nobody can dial");
  for (const auto& other : before)
    if (other.name == x.name || other.link == x.link)
      return bad_founders(
        "lists " + shown + " and " + print_value(other)
        + "; names and addresses must differ");
  if (x.name == config.name && x.link != own)
    return bad_founders(
      "lists " + shown + ", but this node advertises " + to_string(own)
      + "; make link.advertise and the list agree");
  if (x.name != config.name && x.link == own)
    return bad_founders(
      "lists " + shown + ", the address of this node, whose name is "
      + config.name.value() + "; make node.name and the list agree");
  return {};
}

error check_founders(const config_set& config) {
  const auto& node = config.of<node_config>();
  auto before = std::vector<founder>{};
  for (const auto& x : node.founders) {
    if (auto failure = check_founder(node, config.of<link_config>().advertise, x, before))
      return failure;
    before.push_back(x);
  }
  return {};
}

error check_join(const config_set& config) {
  const auto& node = config.of<node_config>();
  for (const auto& x : node.join)
    if (auto failure = check_port("cluster.join", x))
      return failure;
  if (node.founders.empty() && !node.join.empty() && seeds_of(config).empty())
    return invalid_setting(
      "cluster.join",
      "is " + to_string(node.join.front())
        + ", this node itself; name another member, or omit it to found a cluster of one");
  return {};
}

/// A command becomes one request, and a request one message. Each step adds some bytes.
error check_sizes(const config_set& config) {
  constexpr auto overhead = kib(64);
  const auto message = byte_size{config.of<link_config>().frame_bytes_max};
  const auto request = config.of<router::data_calls_config>().request_max;
  if (request.bytes + overhead.bytes > message.bytes)
    return invalid_setting(
      "data.request_max",
      "is " + to_text(request) + ", and link.frame_bytes_max " + to_text(message)
        + "; a request must fit into a message, with " + to_text(overhead) + " to spare");
  const auto command = config.of<router::redis::resp_limits>().request_max;
  if (command.bytes + overhead.bytes > request.bytes)
    return invalid_setting(
      "resp.request_max",
      "is " + to_text(command) + ", and data.request_max " + to_text(request)
        + "; a command must fit into a request, with " + to_text(overhead) + " to spare");
  return {};
}

error check_roles(const config_set& config) {
  using cluster::node_role;
  const auto& node = config.of<node_config>();
  if (is_founder(config) && !node.has(node_role::management))
    return invalid_setting(
      "node.roles", "is " + print_value(node.roles)
                      + ", but this node is a founder, which needs the role management");
  if (node.has(node_role::access))
    return {};
  for (const auto& part : node_parts()) {
    if (part.port_setting == nullptr)
      continue;
    if (const auto key = part.port_setting(config); !key.empty())
      return invalid_setting(
        "node.roles", "is " + print_value(node.roles) + ", but " + std::string{key}
                        + " is set; add the role access, or remove that setting");
  }
  return {};
}

error check_zone(const std::string& zone) {
  return zone.empty() ? error{} : check_name("node.zone", zone);
}

error check_each_role_once(const std::vector<cluster::node_role>& roles) {
  auto known = std::set<cluster::node_role>{roles.begin(), roles.end()};
  if (!roles.empty() && known.size() == roles.size())
    return {};
  return invalid_setting(
    "node.roles",
    "is '" + print_value(roles)
      + "'; name at least one of data, management and access, and each once");
}

} // namespace

bool node_config::has(cluster::node_role x) const {
  return std::ranges::count(roles, x) > 0;
}

error read_value(std::string_view text, founder& result) {
  const auto equals = text.find('=');
  if (equals == std::string_view::npos)
    return fail(
      ec::invalid_config,
      "'" + std::string{text} + "' is not a founder; write name=host:port");
  auto link = actors::parse_address(trimmed(text.substr(equals + 1)));
  if (!link)
    return link.error();
  result = {node_name{std::string{trimmed(text.substr(0, equals))}}, *link};
  return {};
}

std::string print_value(const founder& x) {
  return x.name.value() + "=" + print_value(x.link);
}

error check_name(std::string_view key, std::string_view text) {
  auto usable = [](char x) { return is_alnum(x) || x == '_' || x == '-' || x == '.'; };
  constexpr auto length_max = std::size_t{64};
  if (
    !text.empty() && text.size() <= length_max && is_alnum(text.front())
    && std::ranges::all_of(text, usable))
    return {};
  return invalid_setting(
    key,
    "is '" + std::string{text}
      + "'; allowed are 1 to 64 letters, digits, '_', '-' and '.', the first a letter "
        "or digit");
}

// NOLINTNEXTLINE(readability-function-size): the body is one list of settings.
const std::vector<config_key>& node_config::keys() {
  using c = node_config;
  constexpr auto node = config_section<c>{"node"};
  constexpr auto cluster = config_section<c>{"cluster"};
  static const auto result = std::vector{
    node(
      "name", &c::name,
      "Name of this node. It must be unique among the live nodes of the cluster: 1 to 64 "
      "letters, digits, '_', '-' or '.'. Empty means the name that the data directory "
      "has. A new directory gets the host name of this machine up to its first dot, with "
      "'-' for other characters.")
      .with_flag("--name"),
    node(
      "data_dir", &c::data_dir,
      "Directory for everything that must survive a restart: identity, logs and data. It "
      "is created when it does not exist, and belongs to one node. A relative path starts "
      "at the working directory.")
      .with_flag("--data-dir"),
    node(
      "zone", &c::zone,
      "Name of the machines that can fail together with this one: a rack, a room or a data "
      "centre. The replicas of a shard are spread over as many zones as possible. Either "
      "all nodes have a zone, or none."),
    node(
      "roles", &c::roles,
      "What this node is used for. data: it holds replicas of shards. management: it can "
      "hold a replica of the catalog, which decides where the shards are. access: it "
      "serves Redis, SQL and HTTP clients. Without access, it opens no port for Redis "
      "clients; its HTTP port remains open for metrics and the console."),
    node(
      "stop_delay", &c::stop_delay, {0ms, 1h},
      "A leaving node first fails /health for this long, and serves its clients as before. "
      "Behind a load balancer, set it to more than that balancer needs to notice a failed "
      "check. With node.finish_calls and node.hand_over, at most node.leave_max."),
    node(
      "finish_calls", &c::finish_calls, {0ms, 1h},
      "A leaving node waits this long for its clients to move to other nodes and for the "
      "calls in progress to end. Callers lose the result of a call that runs longer. At "
      "most half of node.leave_max."),
    node(
      "hand_over", &c::hand_over, {100ms, 1h},
      "A leaving node waits this long for other nodes to take over its masterships. Twice "
      "storage.election_timeout allows two attempts. A shard that is not handed over by "
      "then elects a new master, which takes longer. At most half of node.leave_max."),
    node(
      "leave_max", &c::leave_max, {1s, 1h},
      "Time limit for a whole leave. After it the process ends, as if it had crashed."),
    cluster(
      "name", &c::cluster_name,
      "Name of the cluster. Nodes of clusters with different names refuse each other.")
      .with_flag("--cluster"),
    cluster(
      "founders", &c::founders,
      "The nodes that create the cluster, each as name=host:port. Give all founders the "
      "same list, and start them at the same time. An odd number is best: 3 nodes survive "
      "the loss of 1, and 5 the loss of 2. A node that is not in the list joins through "
      "the founders. A node without founders and without cluster.join creates a cluster "
      "of its own. A node that already belongs to a cluster returns to it, whatever this "
      "list says: the other members look for it until membership.reclaim_after has "
      "passed.")
      .with_flag("--founders"),
    cluster(
      "join", &c::join,
      "Members of an existing cluster to join through, each as host:port. Any live member "
      "will do; name two or three.")
      .with_flag("--join"),
    cluster(
      "key_file", &c::key_file,
      "File with the key that all nodes share. With a key, links are encrypted, and nobody "
      "without one can connect. 'troupe key init' makes it.")
      .with_flag("--key-file")};
  return result;
}

error node_config::validate() const {
  if (data_dir.empty())
    return invalid_setting("node.data_dir", "is empty; name a directory");
  return first_error({
    check_name("node.name", name.value()),
    check_name("cluster.name", cluster_name),
    check_zone(zone),
    check_each_role_once(roles),
    check_ranges(keys(), *this),
    // The other steps of a leave need time as well.
    check_range("node.finish_calls", finish_calls, 0ms, leave_max / 2),
    check_range("node.hand_over", hand_over, 100ms, leave_max / 2),
    check_range("node.stop_delay", stop_delay, 0ms, leave_max - finish_calls - hand_over),
  });
}

void complete(config_set& config, std::string_view host_name) {
  auto& name = config.of<node_config>().name;
  if (name.value().empty())
    name = node_name{std::string{host_name.substr(0, host_name.find('.'))}};
  auto& link = config.of<link_config>();
  if (link.advertise.host.empty())
    link.advertise = link.listen;
  const auto fill = [&host = link.advertise.host](auto& port) {
    if (!port.advertise.host.empty())
      return;
    port.advertise = port.listen;
    // A port on 0.0.0.0 cannot be reached at an address of IPv6.
    const auto misses_host = port.listen.host == "0.0.0.0" && has_substring(host, ":");
    if (is_wildcard(port.listen.host) && !misses_host)
      port.advertise.host = host;
  };
  fill(config.of<resp_port_config>());
  fill(config.of<http_port_config>());
}

error check_together(const config_set& config) {
  return first_error({
    check_ports(config),
    check_founders(config),
    check_join(config),
    check_sizes(config),
    check_roles(config),
  });
}

std::vector<founder> founders_of(const config_set& config) {
  const auto& node = config.of<node_config>();
  if (node.founders.empty() && node.join.empty())
    return {{node.name, config.of<link_config>().advertise}};
  return node.founders;
}

bool is_founder(const config_set& config) {
  return std::ranges::any_of(founders_of(config), [&config](const founder& x) {
    return x.name == config.of<node_config>().name;
  });
}

std::vector<actors::address> seeds_of(const config_set& config) {
  auto result = std::vector<actors::address>{};
  auto add = [&](const actors::address& x) {
    if (x != config.of<link_config>().advertise && !has_element(result, x))
      result.push_back(x);
  };
  for (const auto& x : config.of<node_config>().founders)
    add(x.link);
  for (const auto& x : config.of<node_config>().join)
    add(x);
  return result;
}

} // namespace troupe::apps
