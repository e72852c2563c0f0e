#include "router/redis/port/cluster_view.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

namespace troupe::router::redis {

namespace {

std::size_t size_of(const std::vector<storage::slot_range>& ranges) {
  auto result = std::size_t{0};
  for (const auto& x : ranges)
    result += std::size_t{x.last.value()} - x.first.value() + 1;
  return result;
}

void sort_and_join(std::vector<storage::slot_range>& ranges) {
  std::ranges::sort(ranges, {}, &storage::slot_range::first);
  auto joined = std::vector<storage::slot_range>{};
  for (const auto& x : ranges) {
    if (!joined.empty() && joined.back().last.next() == x.first)
      joined.back().last = x.last;
    else
      joined.push_back(x);
  }
  ranges = std::move(joined);
}

/// The replica that clients are told to ask while a shard has no master. Some libraries keep
/// the list of shards for long, and fail for all slots that it lacks. The first replica has
/// usually been the master, so it is chosen last.
std::optional<node_id>
stand_in(const shard_route& x, const std::map<node_id, shown_node>& nodes) {
  const auto found
    = std::find_if(x.replicas.rbegin(), x.replicas.rend(), [&](const node_id& id) {
        const auto node = nodes.find(id);
        return node != nodes.end() && node->second.present && !node->second.resp.empty();
      });
  return found == x.replicas.rend() ? std::nullopt : std::optional{*found};
}

/// A node that forwards the commands of clients, because the master does not serve any
/// (node.roles). Each shard has another one, as far as there are enough.
std::optional<node_id>
gateway(shard_id shard, const std::map<node_id, shown_node>& nodes) {
  auto open = std::vector<node_id>{};
  for (const auto& [id, node] : nodes)
    if (node.present && !node.resp.empty())
      open.push_back(id);
  return open.empty() ? std::nullopt : std::optional{open[shard.value() % open.size()]};
}

} // namespace

std::string shown_id(const node_id& x) { return to_string(x) + "00000000"; }

std::string shown_slave_id(const node_id& node, shard_id shard) {
  return to_string(node) + to_string(uuid{0, shard.value()}).substr(24);
}

shown_endpoint split_endpoint(std::string_view text) {
  auto colon = text.rfind(':');
  if (colon == std::string_view::npos || colon == 0)
    return {};
  auto host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']'))
    host = host.substr(1, host.size() - 2);
  const auto port = parse_number<std::uint16_t>(text.substr(colon + 1)).value_or(0);
  if (port == 0 || host.empty())
    return {};
  return {std::string{host}, port};
}

cluster_view::cluster_view(
  data_map_ptr map, const node_id& self, std::uint32_t slave_port_offset)
    : map_{std::move(map)}, self_{self} {
  TROUPE_ASSERT(map_ != nullptr);
  show_nodes();
  show_masters();
  if (slave_port_offset == 0)
    show_replicas();
  else
    show_slaves(slave_port_offset);
}

void cluster_view::show_nodes() {
  for (const auto& [id, x] : map_->nodes()) {
    auto& shown = nodes_[id];
    shown.id = id;
    shown.resp = split_endpoint(x.endpoints.resp);
    shown.plain_port = shown.resp.port;
    shown.speaks_resp3 = x.resp_cluster_port.has_value();
    const auto port = x.resp_cluster_port.value_or(0);
    if (port != 0 && !shown.resp.empty())
      shown.resp.port = port;
    shown.link_port = split_endpoint(x.endpoints.link).port;
    shown.present = x.present;
  }
}

void cluster_view::show_masters() {
  for (const auto& [shard, route] : map_->shards()) {
    auto slots = map_->slots_of(shard);
    if (slots.empty())
      continue; // The catalog: it owns no slots, and clients do not see it.
    assigned_count_ += size_of(slots);
    const auto* master = route.master ? find(*route.master) : nullptr;
    if (master != nullptr)
      served_count_ += size_of(slots);
    const auto shown = master == nullptr      ? stand_in(route, nodes_)
                       : master->resp.empty() ? gateway(shard, nodes_)
                                              : route.master;
    if (!shown)
      continue;
    auto& node = nodes_.at(*shown);
    node.slots.insert(node.slots.end(), slots.begin(), slots.end());
    node.at = std::max(node.at, route.at);
    shards_.push_back({shard, std::move(slots), *shown, {}});
  }
  for (auto& [id, node] : nodes_)
    sort_and_join(node.slots);
}

// Goes through the shards in ascending order, so that a node becomes a replica of its
// lowest shard.
void cluster_view::show_replicas() {
  for (auto& shard : shards_) {
    for (const auto& id : map_->find(shard.shard)->replicas) {
      auto found = nodes_.find(id);
      if (found == nodes_.end() || !found->second.slots.empty() || id == shard.master)
        continue;
      auto& node = found->second;
      if (node.present && !node.resp.empty())
        shard.replicas.push_back(id);
      if (!node.master) {
        node.master = shard.master;
        node.at = nodes_.at(shard.master).at;
      }
    }
  }
}

void cluster_view::show_slaves(std::uint32_t port_offset) {
  for (auto& shard : shards_) {
    for (const auto& id : map_->find(shard.shard)->replicas) {
      const auto* node = find(id);
      if (node == nullptr || !node->present || node->resp.empty() || id == shard.master)
        continue;
      auto resp = node->resp;
      resp.port = static_cast<std::uint16_t>(node->plain_port + port_offset);
      shard.slaves.push_back({shown_slave_id(id, shard.shard), std::move(resp)});
    }
  }
}

const shown_node* cluster_view::find(const node_id& node) const {
  return find_or_null(nodes_, node);
}

bool cluster_view::holds(slot in) const {
  auto shard = map_->shard_of(in);
  const auto* route = shard ? map_->find(*shard) : nullptr;
  return route != nullptr && has_element(route->replicas, self_);
}

std::optional<shown_endpoint> cluster_view::elsewhere(slot in) const {
  auto shard = map_->shard_of(in);
  auto master = shard ? map_->master_of(*shard) : std::nullopt;
  if (!master || *master == self_)
    return std::nullopt;
  const auto* node = find(*master);
  if (node == nullptr || node->resp.empty())
    return std::nullopt;
  return node->resp;
}

// Nodes that open no ports, as in simulations, announce nothing.
bool cluster_view::has_node_without_resp3() const {
  const auto* own = find(self_);
  return own != nullptr && own->speaks_resp3
         && std::ranges::any_of(nodes_, [](const auto& x) {
              return x.second.present && !x.second.speaks_resp3;
            });
}

std::vector<shard_id> cluster_view::own_shards() const {
  auto result = std::vector<shard_id>{};
  for (const auto& x : shards_)
    if (x.master == self_)
      result.push_back(x.shard);
  return result;
}

std::size_t cluster_view::master_count() const {
  auto count = std::ranges::count_if(
    nodes_, [](const auto& x) { return !x.second.slots.empty(); });
  return static_cast<std::size_t>(count);
}

std::size_t cluster_view::slave_count() const {
  auto result = std::optional<std::size_t>{};
  for (const auto& shard : shards_) {
    auto count
      = std::ranges::count_if(map_->find(shard.shard)->replicas, [&](const node_id& id) {
          const auto* node = find(id);
          return node != nullptr && node->present && id != shard.master;
        });
    result = std::min(result.value_or(map_->nodes().size()), std::size_t(count));
  }
  return result.value_or(0);
}

namespace {

using std::to_string;

void put_slot_node(
  std::string& out, resp_version in, const std::string& id, const shown_endpoint& resp) {
  put_array(out, 4);
  put_bulk(out, resp.host);
  put_integer(out, resp.port);
  put_bulk(out, id);
  put_map(out, in, 0); // No further metadata.
}
void put_slot_node(std::string& out, resp_version in, const shown_node& x) {
  put_slot_node(out, in, shown_id(x.id), x.resp);
}

void put_shard_node(
  std::string& out, resp_version in, const std::string& id, const shown_endpoint& resp,
  std::string_view role) {
  put_map(out, in, 7);
  put_pair(out, "id", id);
  put_number_pair(out, "port", resp.port);
  put_pair(out, "ip", resp.host);
  put_pair(out, "endpoint", resp.host);
  put_pair(out, "role", role);
  put_number_pair(out, "replication-offset", 0); // Each shard has its own position.
  put_pair(out, "health", "online");
}

/// The replicas of a master, as CLUSTER NODES shows them. Each address occurs once.
std::vector<shown_slave> replicas_of(const shown_node& master, const cluster_view& x) {
  auto result = std::vector<shown_slave>{};
  for (const auto& [id, node] : x.nodes())
    if (node.master == master.id && node.present && !node.resp.empty())
      result.push_back({shown_id(id), node.resp});
  for (const auto& shard : x.shards())
    for (const auto& slave : shard.slaves)
      if (
        shard.master == master.id
        && std::ranges::find(result, slave.resp, &shown_slave::resp) == result.end())
        result.push_back(slave);
  return result;
}

std::string line_of(const shown_slave& x, const shown_node& master) {
  return x.id + ' ' + x.resp.host + ':' + to_string(x.resp.port) + "@0 slave "
         + shown_id(master.id) + " 0 0 " + to_string(master.at) + " connected\n";
}

std::string line_of(const shown_node& x, const node_id& self) {
  auto flags = std::string{x.id == self ? "myself," : ""};
  flags += x.is_replica() ? "slave" : "master";
  if (!x.present)
    flags += ",fail";
  if (x.resp.empty())
    flags += ",noaddr";
  auto line = shown_id(x.id) + ' ' + x.resp.host + ':' + to_string(x.resp.port) + '@'
              + to_string(x.link_port) + ' ' + flags + ' '
              + (x.master ? shown_id(*x.master) : "-") + " 0 0 " + to_string(x.at) + ' '
              + (x.present ? "connected" : "disconnected");
  for (const auto& range : x.slots) {
    line += ' ' + to_string(range.first);
    if (range.last != range.first)
      line += '-' + to_string(range.last);
  }
  return line + '\n';
}

} // namespace

std::string cluster_slots_reply(const cluster_view& x, resp_version in) {
  auto body = std::string{};
  auto count = std::size_t{0};
  for (const auto& shard : x.shards()) {
    for (const auto& range : shard.slots) {
      ++count;
      put_array(body, 3 + shard.replicas.size() + shard.slaves.size());
      put_integer(body, range.first.value());
      put_integer(body, range.last.value());
      put_slot_node(body, in, *x.find(shard.master));
      for (const auto& replica : shard.replicas)
        put_slot_node(body, in, *x.find(replica));
      for (const auto& slave : shard.slaves)
        put_slot_node(body, in, slave.id, slave.resp);
    }
  }
  auto result = std::string{};
  put_array(result, count);
  return result + body;
}

std::string cluster_shards_reply(const cluster_view& x, resp_version in) {
  auto result = std::string{};
  put_array(result, x.master_count());
  for (const auto& [id, master] : x.nodes()) {
    if (master.slots.empty())
      continue;
    put_map(result, in, 2);
    put_bulk(result, "slots");
    put_array(result, 2 * master.slots.size());
    for (const auto& range : master.slots) {
      put_integer(result, range.first.value());
      put_integer(result, range.last.value());
    }
    const auto replicas = replicas_of(master, x);
    put_bulk(result, "nodes");
    put_array(result, 1 + replicas.size());
    put_shard_node(result, in, shown_id(id), master.resp, "master");
    for (const auto& replica : replicas)
      put_shard_node(result, in, replica.id, replica.resp, "replica");
  }
  return result;
}

std::string cluster_nodes_reply(const cluster_view& x, resp_version in) {
  auto lines = std::string{};
  for (const auto& [id, node] : x.nodes())
    lines += line_of(node, x.self());
  for (const auto& shard : x.shards())
    for (const auto& slave : shard.slaves)
      lines += line_of(slave, *x.find(shard.master));
  return verbatim_reply(in, lines);
}

std::string cluster_info_reply(const cluster_view& x, resp_version in) {
  auto highest = epoch{};
  for (const auto& [id, node] : x.nodes())
    highest = std::max(highest, node.at);
  const auto* self = x.find(x.self());
  auto mine = self != nullptr ? self->at : epoch{};
  auto whole = x.served_count() == storage::slot_count;
  auto text = std::string{};
  text += std::string{"cluster_state:"} + (whole ? "ok" : "fail");
  text += "\r\ncluster_slots_assigned:" + to_string(x.assigned_count());
  text += "\r\ncluster_slots_ok:" + to_string(x.served_count());
  text += "\r\ncluster_slots_pfail:0";
  text += "\r\ncluster_slots_fail:" + to_string(x.assigned_count() - x.served_count());
  text += "\r\ncluster_known_nodes:" + to_string(x.nodes().size());
  text += "\r\ncluster_size:" + to_string(x.master_count());
  text += "\r\ncluster_current_epoch:" + to_string(highest);
  text += "\r\ncluster_my_epoch:" + to_string(mine);
  return verbatim_reply(in, text + "\r\n");
}

std::string moved_reply(slot in, const shown_endpoint& to) {
  return error_reply("MOVED " + to_string(in) + ' ' + to.host + ':' + to_string(to.port));
}

} // namespace troupe::router::redis
