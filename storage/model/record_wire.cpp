#include "storage/model/record_wire.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace troupe::storage {

std::string to_bytes(const uuid& x) { return {x.value().begin(), x.value().end()}; }

bool get(const std::string& bytes, uuid& out) {
  auto raw = uuid::bytes{};
  if (bytes.size() != raw.size())
    return false;
  std::ranges::transform(
    bytes, raw.begin(), [](char c) { return static_cast<std::uint8_t>(c); });
  out = uuid{raw};
  return true;
}

bool parse(byte_view bytes, google::protobuf::MessageLite& message) {
  return bytes.size() <= static_cast<std::size_t>(std::numeric_limits<int>::max())
         && message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

void put(const position& x, v1::Position& out) {
  out.set_epoch(x.at.value());
  out.set_lsn(x.seq.value());
}

position get(const v1::Position& in) { return {epoch{in.epoch()}, lsn{in.lsn()}}; }

bool get(const std::string& bytes, node_id& out) {
  auto raw = uuid{};
  if (!get(bytes, raw))
    return false;
  out = node_id{raw};
  return true;
}

void put(const client_id& x, v1::ClientId& out) {
  out.set_node(to_bytes(x.node.value()));
  out.set_incarnation(x.incarnation.value());
  out.set_connection(x.connection);
}

bool get(const v1::ClientId& in, client_id& out) {
  if (!get(in.node(), out.node))
    return false;
  out.incarnation = incarnation{in.incarnation()};
  out.connection = in.connection();
  return true;
}

std::uint32_t to_number(space x) {
  return x == space::keys ? 0 : static_cast<std::uint32_t>(x);
}

bool get(std::uint32_t in, space& out) {
  out = in == 0 ? space::keys : static_cast<space>(in);
  return in == 0 || (out >= space::app && out <= space::fields);
}

void put(const effect& x, v1::Effect& out) {
  out.set_key(x.key);
  out.set_space(to_number(x.space));
  if (!x.value)
    return;
  out.mutable_value()->set_type(x.value->type);
  out.mutable_value()->set_version(x.value->version);
  out.mutable_value()->set_expire_at_ms(x.value->expire_at_ms);
  out.mutable_value()->set_bytes(x.value->bytes);
}

bool get(v1::Effect&& in, effect& out) {
  out.key = std::move(*in.mutable_key());
  out.value.reset();
  if (!get(in.space(), out.space))
    return false;
  if (!in.has_value())
    return true;
  auto& value = *in.mutable_value();
  if (value.type() > std::numeric_limits<std::uint8_t>::max())
    return false;
  out.value = row{
    static_cast<std::uint8_t>(value.type()), value.version(), value.expire_at_ms(),
    std::move(*value.mutable_bytes())};
  return true;
}

void put(const dedup_trim_record& x, v1::DedupTrim& out) {
  out.set_node(to_bytes(x.node.value()));
  out.set_incarnation(x.incarnation.value());
  out.set_closed_below(x.closed_below);
  out.mutable_open()->Add(x.open.begin(), x.open.end());
}

bool get(const v1::DedupTrim& in, dedup_trim_record& out) {
  if (!get(in.node(), out.node))
    return false;
  out.incarnation = incarnation{in.incarnation()};
  out.closed_below = in.closed_below();
  out.open.assign(in.open().begin(), in.open().end());
  return std::ranges::is_sorted(out.open);
}

void put(const member& x, v1::Member& out) {
  out.set_replica(x.replica.value());
  out.set_node(to_bytes(x.node.value()));
  out.set_role(static_cast<v1::Member::Role>(x.role));
}

bool get(const v1::Member& in, member& out) {
  out.replica = replica_id{in.replica()};
  out.role = static_cast<member_role>(in.role());
  return get(in.node(), out.node) && in.role() >= v1::Member::VOTER
         && in.role() <= v1::Member::LEARNER;
}

void put(const shard_config& x, v1::Config& out) {
  for (const auto& from : x.members)
    put(from, *out.add_members());
  out.set_beat_ns(x.timing.beat.count());
  out.set_election_timeout_ns(x.timing.election_timeout.count());
  out.set_lease_ns(x.timing.lease.count());
  out.set_drift_percent(x.timing.drift_percent);
  out.set_ack(static_cast<v1::Config::Ack>(x.timing.ack));
  out.set_format(x.format);
}

bool get(const v1::Config& in, shard_config& out) {
  for (const auto& from : in.members())
    if (!get(from, out.members.emplace_back()))
      return false;
  if (in.ack() < v1::Config::ASYNC || in.ack() > v1::Config::QUORUM)
    return false;
  out.timing.beat = duration{in.beat_ns()};
  out.timing.election_timeout = duration{in.election_timeout_ns()};
  out.timing.lease = duration{in.lease_ns()};
  out.timing.drift_percent = in.drift_percent();
  out.timing.ack = static_cast<ack_mode>(in.ack());
  out.format = in.format();
  return !validate(out);
}

void put(const reply_limits& x, v1::EpochStart& out) {
  out.set_client_reply_bytes_max(x.client_bytes_max);
  out.set_reply_bytes_max(x.bytes_max);
}

reply_limits get(const v1::EpochStart& in) {
  return {in.client_reply_bytes_max(), in.reply_bytes_max()};
}

void put(const slot_range& x, v1::SlotRange& out) {
  out.set_first(x.first.value());
  out.set_last(x.last.value());
}

bool get(const v1::SlotRange& in, slot_range& out) {
  out = {
    slot{static_cast<std::uint16_t>(in.first())},
    slot{static_cast<std::uint16_t>(in.last())}};
  return in.first() <= in.last() && in.last() < slot_count;
}

void put(const std::vector<owned_range>& x, v1::SlotOwn& out) {
  for (const auto& from : x) {
    auto& to = *out.add_slots();
    to.set_first(from.first.value());
    to.set_last(from.last.value());
    to.set_version_base(from.version_base);
  }
}

bool get(const v1::SlotOwn& in, std::vector<owned_range>& out) {
  for (const auto& from : in.slots()) {
    if (from.first() > from.last() || from.last() >= slot_count)
      return false;
    auto& to = out.emplace_back();
    to.first = slot{static_cast<std::uint16_t>(from.first())};
    to.last = slot{static_cast<std::uint16_t>(from.last())};
    to.version_base = from.version_base();
  }
  return true;
}

} // namespace troupe::storage
