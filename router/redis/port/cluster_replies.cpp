#include "router/redis/port/cluster_replies.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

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
