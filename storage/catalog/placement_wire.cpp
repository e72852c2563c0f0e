#include "storage/catalog/placement_wire.hpp"

#include "storage/catalog/catalog.pb.h"
#include "storage/model/record_wire.hpp"

#include <utility>

namespace troupe::storage {

namespace {

error unparsed(const std::string& what) {
  return fail(ec::malformed, what + " does not parse");
}

bool from_wire(const std::string& in, node_id& out) {
  auto id = uuid{};
  if (!get(in, id) || id.nil())
    return false;
  out = node_id{id};
  return true;
}

bool from_wire(const v1::SlotMap& in, slot_map& out) {
  for (const auto& from : in.ranges()) {
    auto to = slot_map::range{{}, shard_id{from.shard()}};
    // No client's keys are in the catalog.
    if (
      !get(from.slots(), to.slots) || to.shard == catalog_shard
      || (!out.ranges.empty() && to.slots.first <= out.ranges.back().slots.last))
      return false;
    out.ranges.push_back(to);
  }
  for (const auto& from : in.arrivals())
    out.arrivals[shard_id{from.shard()}] = get(from.at());
  return true;
}

bool from_wire(const v1::SlotMap::Move& in, slot_move& out) {
  out.what.from = shard_id{in.from()};
  out.what.to = shard_id{in.to()};
  out.stage = static_cast<move_stage>(in.stage());
  out.version_base = in.version_base();
  return get(in.slots(), out.what.slots) && in.stage() >= 1
         && in.stage() <= static_cast<std::uint32_t>(move_stage::aborted);
}

/// Ascending by replica.
bool from_wire(
  const google::protobuf::RepeatedPtrField<v1::Member>& in, std::vector<member>& out) {
  for (const auto& from : in) {
    const auto last = out.empty() ? replica_id{0} : out.back().replica;
    auto& to = out.emplace_back();
    if (!get(from, to) || to.replica <= last)
      return false;
  }
  return true;
}

byte_buffer entry_bytes(const google::protobuf::MessageLite& x) {
  auto result = byte_buffer{};
  append(result, as_bytes(x.SerializeAsString()));
  return result;
}

bool from_wire(const v1::Placement& in, placement& out) {
  if (in.shard() > shard_count_max || !get(in.founding().config(), out.with.config))
    return false;
  out.shard = shard_id{in.shard()};
  for (const auto& from : in.founding().slots())
    if (!get(from, out.with.slots.emplace_back()))
      return false;
  out.next_replica = replica_id{in.next_replica()};
  return from_wire(in.members(), out.members) && !out.members.empty()
         && out.members.back().replica < out.next_replica;
}

} // namespace

// -- genesis

std::string encode(const storage_genesis& x) {
  auto out = v1::Genesis{};
  out.set_shard_count(x.shard_count);
  out.set_replica_count(x.replica_count);
  out.set_beat_ns(x.timing.beat.count());
  out.set_election_timeout_ns(x.timing.election_timeout.count());
  out.set_lease_ns(x.timing.lease.count());
  out.set_drift_percent(x.timing.drift_percent);
  out.set_ack(static_cast<v1::Config::Ack>(x.timing.ack));
  return out.SerializeAsString();
}

expected<storage_genesis> decode_genesis(byte_view bytes) {
  auto in = v1::Genesis{};
  if (!parse(bytes, in) || in.ack() < v1::Config::ASYNC || in.ack() > v1::Config::QUORUM)
    return unparsed("the charter's storage settings");
  auto result = storage_genesis{};
  result.shard_count = in.shard_count();
  result.replica_count = in.replica_count();
  result.timing = {
    duration{in.beat_ns()}, duration{in.election_timeout_ns()}, duration{in.lease_ns()},
    in.drift_percent(), static_cast<ack_mode>(in.ack())};
  if (auto why = validate(result))
    return fail(ec::malformed, "the charter's storage settings: " + sentence_of(why));
  return result;
}

// -- placement

std::string encode(const placement& x) {
  auto out = v1::Placement{};
  out.set_shard(x.shard.value());
  put(x.with.config, *out.mutable_founding()->mutable_config());
  for (const auto& from : x.with.slots)
    put(from, *out.mutable_founding()->add_slots());
  for (const auto& from : x.members)
    put(from, *out.add_members());
  out.set_next_replica(x.next_replica.value());
  return out.SerializeAsString();
}

expected<placement> decode_placement(byte_view bytes) {
  auto in = v1::Placement{};
  auto result = placement{};
  if (!parse(bytes, in) || !from_wire(in, result))
    return unparsed("a placement");
  return result;
}

// -- slot map

std::string encode(const slot_plan& x) {
  auto out = v1::SlotMap{};
  for (const auto& from : x.owners.ranges) {
    auto& to = *out.add_ranges();
    put(from.slots, *to.mutable_slots());
    to.set_shard(from.shard.value());
  }
  for (const auto& [shard, at] : x.owners.arrivals) {
    auto& to = *out.add_arrivals();
    to.set_shard(shard.value());
    put(at, *to.mutable_at());
  }
  out.set_move_count(x.move_count);
  if (x.move) {
    auto& to = *out.mutable_move();
    put(x.move->what.slots, *to.mutable_slots());
    to.set_from(x.move->what.from.value());
    to.set_to(x.move->what.to.value());
    to.set_stage(static_cast<std::uint32_t>(x.move->stage));
    to.set_version_base(x.move->version_base);
  }
  out.set_trouble(x.failure);
  return out.SerializeAsString();
}

expected<slot_plan> decode_slot_plan(byte_view bytes) {
  auto in = v1::SlotMap{};
  auto result = slot_plan{};
  if (
    !parse(bytes, in) || !from_wire(in, result.owners)
    || (in.has_move() && !from_wire(in.move(), result.move.emplace())))
    return unparsed("a slot map");
  result.move_count = in.move_count();
  result.failure = in.trouble();
  return result;
}

std::string encode(const slot_map& x) { return encode(slot_plan{x}); }

expected<slot_map> decode_slot_map(byte_view bytes) {
  auto plan = decode_slot_plan(bytes);
  if (!plan)
    return std::move(plan.error());
  return std::move(plan->owners);
}

// -- orders for nodes

std::string encode(const node_names& x) {
  auto out = v1::NodeNames{};
  for (const auto& [id, name] : x.of) {
    auto& to = *out.add_nodes();
    to.set_id(to_bytes(id.value()));
    to.set_name(name.value());
  }
  return out.SerializeAsString();
}

expected<node_names> decode_node_names(byte_view bytes) {
  auto in = v1::NodeNames{};
  if (!parse(bytes, in))
    return unparsed("the names of nodes");
  auto result = node_names{};
  for (const auto& from : in.nodes()) {
    auto id = node_id{};
    if (!from_wire(from.id(), id) || from.name().empty())
      return unparsed("the names of nodes");
    result.of.emplace(id, node_name{from.name()});
  }
  return result;
}

std::string encode(const node_orders& x) {
  auto out = v1::NodeOrders{};
  for (const auto& from : x.nodes) {
    auto& to = *out.add_nodes();
    to.set_node(to_bytes(from.node.value()));
    to.set_drained(from.drained);
    to.set_leaving(from.leaving.value());
    to.set_maintained_until_ms(from.maintained_until_ms);
  }
  out.set_balance_asked_ms(x.balance_asked_ms);
  return out.SerializeAsString();
}

expected<node_orders> decode_node_orders(byte_view bytes) {
  auto in = v1::NodeOrders{};
  if (!parse(bytes, in))
    return unparsed("the orders for nodes");
  auto result = node_orders{};
  for (const auto& from : in.nodes()) {
    auto node = node_id{};
    if (!from_wire(from.node(), node) || result.find(node) != nullptr)
      return unparsed("the orders for nodes");
    result.nodes.push_back(
      {node, from.drained(), incarnation{from.leaving()}, from.maintained_until_ms()});
  }
  result.balance_asked_ms = in.balance_asked_ms();
  return result;
}

// -- shard role

byte_buffer encode(const shard_role_entry& x) {
  auto out = v1::ShardRole{};
  out.set_shard(x.shard.value());
  out.set_epoch(x.at.value());
  out.set_replica(x.replica.value());
  out.set_node(to_bytes(x.node.value()));
  out.set_incarnation(x.incarnation.value());
  out.set_as_of(x.as_of.value());
  for (const auto slave : x.reluctant)
    out.add_reluctant(slave.value());
  for (const auto slave : x.lagging)
    out.add_lagging(slave.value());
  for (const auto& from : x.members)
    put(from, *out.add_members());
  return entry_bytes(out);
}

expected<shard_role_entry> decode_shard_role(byte_view bytes) {
  auto in = v1::ShardRole{};
  auto result = shard_role_entry{};
  if (
    !parse(bytes, in) || !from_wire(in.node(), result.node) || in.epoch() == 0
    || in.replica() == 0 || in.incarnation() == 0
    || !from_wire(in.members(), result.members))
    return unparsed("a shard's role");
  result.shard = shard_id{in.shard()};
  result.at = epoch{in.epoch()};
  result.replica = replica_id{in.replica()};
  result.incarnation = incarnation{in.incarnation()};
  result.as_of = lsn{in.as_of()};
  for (const auto slave : in.reluctant())
    result.reluctant.emplace_back(slave);
  for (const auto slave : in.lagging())
    result.lagging.emplace_back(slave);
  return result;
}

// -- damage

byte_buffer encode(const damage_entry& x) {
  auto out = v1::Damage{};
  out.set_shard(x.shard.value());
  out.set_replica(x.replica.value());
  out.set_why(x.why);
  return entry_bytes(out);
}

expected<damage_entry> decode_damage(byte_view bytes) {
  auto in = v1::Damage{};
  if (!parse(bytes, in) || in.replica() == 0)
    return unparsed("a shard's damage");
  return damage_entry{shard_id{in.shard()}, replica_id{in.replica()}, in.why()};
}

} // namespace troupe::storage
