#include "storage/shards/shard_rows_wire.hpp"

#include "actors/base/containers.hpp"
#include "cluster/model/uuid_wire.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <utility>

namespace troupe::storage {

namespace {

// A year. Larger values could overflow when they are converted to durations.
constexpr auto age_ms_max = std::uint64_t{365} * 24 * 3'600 * 1'000;

/// What one node reports about its replica of a shard.
struct report {
  node_id node;
  const replica_status* status;
};

using reports_by_replica = std::map<replica_id, report>;

/// The nodes, as rows show them.
class node_list {
public:
  node_list(const std::vector<cluster::member>& members, const node_names& stored)
      : names_{stored.of} {
    for (const auto& x : members) {
      members_.emplace(x.node.id, &x);
      names_.insert_or_assign(x.node.id, x.node.name);
    }
  }

  [[nodiscard]] std::string name_of(const node_id& id) const {
    const auto found = names_.find(id);
    if (found == names_.end())
      return to_string(id);
    const auto& name = found->second.value();
    return is_replaced(id, found->second) ? name + " (" + to_string(id).substr(0, 8) + ")"
                                          : name;
  }

  [[nodiscard]] std::string state_of(const node_id& id) const {
    const auto found = members_.find(id);
    return std::string{
      found == members_.end() ? "unknown" : cluster::to_string(found->second->state)};
  }

private:
  /// Whether it is gone, and another node has its name. Of two dead members, either may return.
  [[nodiscard]] bool is_replaced(const node_id& id, const node_name& name) const {
    const auto found = members_.find(id);
    return (found == members_.end() || !cluster::present(found->second->state))
           && std::ranges::any_of(members_, [&](const auto& y) {
                return y.first != id && y.second->node.name == name
                       && (found == members_.end() || cluster::present(y.second->state));
              });
  }

  std::map<node_id, node_name> names_;
  std::map<node_id, const cluster::member*> members_;
};

/// The master of the highest epoch that a replica claims; null when none does.
const report* master_of(const reports_by_replica& reports) {
  const report* result = nullptr;
  for (const auto& [replica, x] : reports)
    if (x.status->announced && (!result || x.status->at > result->status->at))
      result = &x;
  return result;
}

epoch highest_epoch(const reports_by_replica& reports) {
  auto result = epoch{};
  for (const auto& [replica, x] : reports)
    result = std::max(result, x.status->at);
  return result;
}

std::string progress_of(const replica_status& x) {
  if (x.resync && x.resync->total_bytes > 0)
    return "resync " + std::to_string(100 * x.resync->done_bytes / x.resync->total_bytes)
           + "%";
  if (x.copying)
    return "resync";
  if (x.quarantined)
    return "damaged";
  if (x.waits)
    return "waits";
  return x.joining ? "joining" : "";
}

v1::ReplicaRow row_of(const report& x) {
  const auto& status = *x.status;
  auto result = v1::ReplicaRow{};
  result.set_replica(status.replica.value());
  result.set_role(
    status.quarantined ? "quarantined" : std::string{to_string(status.role)});
  result.set_progress(progress_of(status));
  result.set_why(status.damage);
  result.set_durable(status.durable.value());
  result.set_commit(status.commit.value());
  result.set_applied(status.applied.value());
  if (status.age)
    result.set_age_ms(static_cast<std::uint64_t>(to_milliseconds(*status.age)));
  return result;
}

bool is_wanted(replica_id replica, const placement& x) {
  return std::ranges::find(x.members, replica, &member::replica) != x.members.end();
}

/// What the master knows about a replica, completed by the replica's own report.
v1::ReplicaRow row_of(const peer_status& peer, const report& master, const report* own) {
  auto result = own ? row_of(*own) : v1::ReplicaRow{};
  result.set_replica(peer.replica.value());
  if (!own)
    result.set_role(std::string{to_string(peer.role)});
  result.set_voter(peer.voter);
  if (!peer.voter && result.progress().empty())
    result.set_progress("joining");
  if (peer.heard) {
    result.set_durable(peer.durable.value());
    result.set_applied(peer.applied.value());
  }
  if (result.has_durable()) {
    const auto end = master.status->end.value();
    result.set_lag(end > result.durable() ? end - result.durable() : 0);
  }
  return result;
}

/// Without a master, only the replica itself can report.
v1::ReplicaRow row_of(const member& placed, const report* own) {
  auto result = own ? row_of(*own) : v1::ReplicaRow{};
  result.set_replica(placed.replica.value());
  if (!own)
    result.set_role("unknown");
  result.set_voter(placed.role == member_role::voter);
  return result;
}

using rows_by_replica = std::map<replica_id, v1::ReplicaRow>;

rows_by_replica rows_under(
  const report& master, const reports_by_replica& reports, const placement* placed) {
  auto result = rows_by_replica{};
  for (const auto& peer : master.status->peers) {
    auto& row = result[peer.replica];
    row = row_of(peer, master, find_or_null(reports, peer.replica));
    if (placed != nullptr && !is_wanted(peer.replica, *placed))
      row.set_progress("leaving");
  }
  if (placed != nullptr)
    for (const auto& member : placed->members)
      if (!result.contains(member.replica)) {
        // The master has not begun with it yet.
        auto& row = result[member.replica];
        row = row_of(member, find_or_null(reports, member.replica));
        row.set_role("slave");
        row.set_voter(false);
        row.set_progress("joining");
      }
  return result;
}

rows_by_replica
rows_without_master(const reports_by_replica& reports, const placement* placed) {
  auto result = rows_by_replica{};
  for (const auto& [replica, x] : reports)
    result[replica] = row_of(x);
  if (placed != nullptr)
    for (const auto& member : placed->members)
      result[member.replica] = row_of(member, find_or_null(reports, member.replica));
  return result;
}

/// Where each replica is: as the master reports, else as itself does, else as placed.
std::map<replica_id, node_id> places_of(
  const reports_by_replica& reports, const report* master, const placement* placed) {
  auto result = std::map<replica_id, node_id>{};
  if (master)
    for (const auto& peer : master->status->peers)
      result.emplace(peer.replica, peer.node);
  for (const auto& [replica, x] : reports)
    result.emplace(replica, x.node);
  if (placed)
    for (const auto& member : placed->members)
      result.emplace(member.replica, member.node);
  return result;
}

std::vector<slot_range> slots_of(const slot_map& map, shard_id shard) {
  auto result = std::vector<slot_range>{};
  for (const auto& x : map.ranges)
    if (x.shard == shard)
      result.push_back(x.slots);
  return result;
}

template <class Rows>
void add_slots(const std::vector<slot_range>& slots, Rows& out) {
  for (const auto& x : slots) {
    auto& row = *out.Add();
    row.set_first(x.first.value());
    row.set_last(x.last.value());
  }
}

v1::ShardRow compose(
  shard_id shard, const reports_by_replica& reports, const placement* placed,
  const slot_map& slots, const node_list& nodes) {
  const auto* master = master_of(reports);
  auto result = v1::ShardRow{};
  result.set_shard(shard.value());
  result.set_epoch((master ? master->status->at : highest_epoch(reports)).value());
  if (master)
    result.set_master(nodes.name_of(master->node));
  const auto* owner = master || reports.empty() ? master : &reports.begin()->second;
  if (owner)
    result.set_format(owner->status->format);
  if (shard != catalog_shard) { // No client's key is in the catalog.
    add_slots(
      owner ? owner->status->slots : slots_of(slots, shard), *result.mutable_slots());
  }
  const auto places = places_of(reports, master, placed);
  for (auto& [replica, row] : master ? rows_under(*master, reports, placed)
                                     : rows_without_master(reports, placed)) {
    row.set_node(nodes.name_of(places.at(replica)));
    row.set_state(nodes.state_of(places.at(replica)));
    *result.add_replicas() = std::move(row);
  }
  return result;
}

} // namespace

std::vector<v1::ShardRow> compose_shards(const shards_info& x) {
  auto by_shard = std::map<shard_id, reports_by_replica>{};
  auto placed = std::map<shard_id, const placement*>{};
  for (const auto& each : x.placed) {
    placed[each.shard] = &each;
    by_shard[each.shard] = {};
  }
  for (const auto& each : x.reported)
    for (const auto& status : each.replicas)
      by_shard[status.shard].insert_or_assign(status.replica, report{each.node, &status});
  const auto nodes = node_list{x.members, x.names};
  auto result = std::vector<v1::ShardRow>{};
  for (const auto& [shard, reports] : by_shard)
    result.push_back(compose(shard, reports, find_or(placed, shard), x.slots, nodes));
  return result;
}

// Names have no spaces.
bool is_on_replaced_node(const v1::ReplicaRow& x) { return has_element(x.node(), ' '); }

std::string plain_node_name(const v1::ReplicaRow& x) {
  return x.node().substr(0, x.node().find(' '));
}

// -- between nodes

namespace {

bool role_from_wire(std::uint32_t in, replica_role& out) {
  out = static_cast<replica_role>(in);
  return in >= static_cast<std::uint32_t>(replica_role::slave)
         && in <= static_cast<std::uint32_t>(replica_role::master);
}

bool from_wire(const v1::SlotRow& in, slot_range& out) {
  out.first = slot{static_cast<std::uint16_t>(in.first())};
  out.last = slot{static_cast<std::uint16_t>(in.last())};
  return in.first() <= in.last() && in.last() < slot_count;
}

void to_wire(const peer_status& x, v1::PeerStatus& out) {
  out.set_replica(x.replica.value());
  out.set_node(cluster::uuid_to_wire(x.node.value()));
  out.set_role(static_cast<std::uint32_t>(x.role));
  out.set_voter(x.voter);
  out.set_durable(x.durable.value());
  out.set_applied(x.applied.value());
  out.set_heard(x.heard);
}

bool from_wire(const v1::PeerStatus& in, peer_status& out) {
  out.replica = replica_id{in.replica()};
  out.voter = in.voter();
  out.durable = lsn{in.durable()};
  out.applied = lsn{in.applied()};
  out.heard = in.heard();
  return cluster::uuid_from_wire(in.node(), out.node)
         && role_from_wire(in.role(), out.role);
}

} // namespace

void to_wire(const replica_status& x, v1::ReplicaStatus& out) {
  out.set_shard(x.shard.value());
  out.set_replica(x.replica.value());
  out.set_epoch(x.at.value());
  out.set_role(static_cast<std::uint32_t>(x.role));
  out.set_announced(x.announced);
  out.set_quarantined(x.quarantined);
  if (x.master)
    out.set_master(x.master->value());
  out.set_end(x.end.value());
  out.set_durable(x.durable.value());
  out.set_commit(x.commit.value());
  out.set_applied(x.applied.value());
  out.set_format(x.format);
  out.set_joining(x.joining);
  out.set_copying(x.copying);
  out.set_waits(x.waits);
  out.set_damage(x.damage);
  out.set_outdated(x.outdated);
  if (x.resync) {
    out.set_resync_done(x.resync->done_bytes);
    out.set_resync_total(x.resync->total_bytes);
  }
  if (x.age)
    out.set_age_ms(static_cast<std::uint64_t>(to_milliseconds(*x.age)));
  add_slots(x.slots, *out.mutable_slots());
  for (const auto& peer : x.peers)
    to_wire(peer, *out.add_peers());
}

bool from_wire(const v1::ReplicaStatus& in, replica_status& out) {
  out.shard = shard_id{in.shard()};
  out.replica = replica_id{in.replica()};
  out.at = epoch{in.epoch()};
  out.announced = in.announced();
  out.quarantined = in.quarantined();
  if (in.has_master())
    out.master = replica_id{in.master()};
  out.end = lsn{in.end()};
  out.durable = lsn{in.durable()};
  out.commit = lsn{in.commit()};
  out.applied = lsn{in.applied()};
  out.format = in.format();
  out.joining = in.joining();
  out.copying = in.copying();
  out.waits = in.waits();
  out.damage = in.damage();
  out.outdated = in.outdated();
  if (in.resync_total() > 0)
    out.resync = copy_progress{in.resync_done(), in.resync_total()};
  if (in.has_age_ms())
    out.age = std::chrono::milliseconds{std::min(in.age_ms(), age_ms_max)};
  auto whole = role_from_wire(in.role(), out.role);
  for (const auto& x : in.slots())
    whole = from_wire(x, out.slots.emplace_back()) && whole;
  for (const auto& x : in.peers())
    whole = from_wire(x, out.peers.emplace_back()) && whole;
  return whole;
}

} // namespace troupe::storage
