#include "router/redis/port/sentinel.hpp"

#include "actors/base/containers.hpp"
#include "cluster/keys/client_keys.hpp"
#include "cluster/model/member_meta.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

std::vector<std::string> master_names(const sentinel_info& x) {
  return x.names.empty() ? std::vector<std::string>{"mymaster"} : x.names;
}

/// A node that has a port for the set.
struct sentinel_node {
  node_id id;
  shown_endpoint where;
  bool is_up = false;
};

std::vector<sentinel_node>
sentinels_of(const data_map& map, const peer_ports& peers, const std::string& set) {
  auto result = std::vector<sentinel_node>{};
  for (const auto& [id, node] : map.nodes()) {
    const auto peer = peers.of(id);
    const auto port = peer.ports.find(set);
    if (port == peer.ports.end())
      continue;
    const auto& resp = node.endpoints.resp;
    const auto host
      = port->second.starts_with(':') ? resp.substr(0, resp.rfind(':')) : "";
    if (auto where = split_endpoint(host + port->second); !where.empty())
      result.push_back({id, std::move(where), node.present && !peer.is_leaving});
  }
  // Clients on other machines cannot reach a node that has kept the default of resp.listen.
  const auto is_local
    = [](const sentinel_node& x) { return cluster::is_loopback(x.where.host); };
  if (!std::ranges::all_of(result, is_local))
    std::erase_if(result, is_local);
  return result;
}

/// Prefers the masters of shards: they reach a majority, and an election replaces them seconds
/// before membership declares them dead. A node that knows no master is starting or cut off. It
/// names nobody, so that clients ask the next sentinel.
std::optional<sentinel_node>
named_master(const data_map& map, std::vector<sentinel_node> candidates) {
  std::erase_if(candidates, [](const sentinel_node& x) { return !x.is_up; });
  auto result = std::optional<sentinel_node>{};
  for (const auto& [shard, route] : map.shards()) {
    if (!route.master || candidates.empty())
      continue;
    const auto found = std::ranges::find(candidates, *route.master, &sentinel_node::id);
    if (found != candidates.end())
      return *found;
    result = candidates.front();
  }
  return result;
}

using sentinel_fields = std::vector<std::pair<std::string_view, std::string>>;

// Typed clients demand all fields. Those about Sentinel's own timers and links are 0.
void put_instance(
  std::string& out, resp_version in, std::string_view name, const sentinel_node& x,
  const char* flags, const sentinel_fields& further) {
  auto fields = sentinel_fields{
    {"name", std::string{name}},
    {"ip", x.where.host},
    {"port", std::to_string(x.where.port)},
    {"runid", shown_id(x.id)},
    {"flags", flags},
    {"link-pending-commands", "0"},
    {"link-refcount", "0"},
    {"last-ping-sent", "0"},
    {"last-ok-ping-reply", "0"},
    {"last-ping-reply", "0"},
    {"down-after-milliseconds", "0"}};
  fields.insert(fields.end(), further.begin(), further.end());
  put_map(out, in, fields.size());
  for (const auto& [field, value] : fields)
    put_pair(out, field, value);
}

std::string sentinel_master_reply(
  resp_version in, std::string_view name, const sentinel_node& x,
  std::size_t sentinel_count) {
  auto out = std::string{};
  put_instance(
    out, in, name, x, "master",
    {{"info-refresh", "0"},
     {"role-reported", "master"},
     {"role-reported-time", "0"},
     {"config-epoch", "0"},
     {"num-slaves", "0"},
     {"num-other-sentinels", std::to_string(sentinel_count - 1)},
     {"quorum", std::to_string(sentinel_count / 2 + 1)},
     {"failover-timeout", "0"},
     {"parallel-syncs", "0"}});
  return out;
}

std::string other_sentinels_reply(
  resp_version in, std::vector<sentinel_node> all, const node_id& self) {
  std::erase_if(all, [&](const sentinel_node& x) { return x.id == self; });
  auto out = std::string{};
  put_array(out, all.size());
  for (const auto& x : all)
    put_instance(
      out, in, shown_id(x.id), x, x.is_up ? "sentinel" : "s_down,sentinel,disconnected",
      {{"last-hello-message", "0"}, {"voted-leader", "?"}, {"voted-leader-epoch", "0"}});
  return out;
}

} // namespace

bool announce_port(
  cluster::member& self, const database_port& x, const std::string& listen_host) {
  auto where = x.where;
  const auto advertised = split_endpoint(self.endpoints.resp).host;
  if (where.host == listen_host)
    where.host = advertised;
  else if (where.host == "0.0.0.0" || where.host == "::" || where.host == "*")
    where.host = cluster::is_loopback(advertised)
                   ? split_endpoint(self.endpoints.link).host
                   : advertised;
  auto meta = cluster::decode_member_meta(self.meta);
  meta.resp_ports.emplace(
    x.set, where.host == advertised ? fmt::format(":{}", where.port) : to_string(where));
  auto text = encode(meta);
  if (text.size() > cluster::meta_bytes_max)
    return false;
  self.meta = std::move(text);
  return true;
}

std::string sentinel_reply(
  const command_spec& spec, request_arguments request, resp_version protocol,
  const cluster_view& cluster, const std::string& set, const sentinel_info& info) {
  const auto all = sentinels_of(cluster.map(), info.peers, set);
  const auto master = named_master(cluster.map(), all);
  const auto names = master_names(info);
  if (spec.name == "sentinel|masters") {
    if (!master) // After an error, redis-py would not ask the next sentinel.
      return "*0\r\n";
    auto out = std::string{};
    put_array(out, names.size());
    for (const auto& name : names)
      out += sentinel_master_reply(protocol, name, *master, all.size());
    return out;
  }
  const auto name = request[2];
  // If any name were accepted, the masters "cache" and "jobs" would silently share their keys.
  if (!has_element(names, name))
    return error_reply(
      "ERR No such master with that name; add it to resp.sentinel_names");
  if (spec.name == "sentinel|get-master-addr-by-name")
    return master ? "*2\r\n" + bulk_reply(master->where.host)
                      + bulk_reply(std::to_string(master->where.port))
                  : null_array_reply(protocol);
  if (spec.name == "sentinel|master")
    return master ? sentinel_master_reply(protocol, name, *master, all.size())
                  : error_reply("ERR this node knows no master now; ask another one");
  if (spec.name == "sentinel|sentinels")
    return other_sentinels_reply(protocol, all, cluster.self());
  return "*0\r\n"; // REPLICAS and SLAVES
}

master_watch::output master_watch::map_is(
  const data_map& map, const node_id& self, const sentinel_info& info) {
  auto result = output{};
  const auto own = info.peers.of(self);
  for (const auto& [set, port] : own.ports) {
    const auto master = named_master(map, sentinels_of(map, info.peers, set));
    if (!master)
      continue;
    const auto& to = master->where;
    const auto from = std::exchange(last_named_[set], to);
    if (from.empty() || from == to)
      continue;
    // The patterns of node-redis match only the first channel.
    auto down = sentinel_event{"+sdown", {}, !info.names.empty()};
    auto moved = sentinel_event{"+switch-master", {}, !info.names.empty()};
    for (const auto& name : master_names(info)) {
      down.texts.push_back(fmt::format("master {} {} {}", name, from.host, from.port));
      moved.texts.push_back(
        fmt::format("{} {} {} {} {}", name, from.host, from.port, to.host, to.port));
    }
    result.emplace(set, std::move(down));
    result.emplace(set, std::move(moved));
  }
  return result;
}

} // namespace troupe::router::redis
