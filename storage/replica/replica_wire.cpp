#include "storage/replica/replica_wire.hpp"

#include "actors/base/assert.hpp"
#include "actors/remote/codec.hpp"
#include "storage/model/record_bytes.hpp"
#include "storage/model/record_wire.hpp"
#include "storage/replica/messages.hpp"
#include "storage/replica/replica.pb.h"
#include "storage/replica/shipment_bytes.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace troupe::storage {

namespace {

/// Longer times are refused, so that sums with them do not overflow.
constexpr auto sticky_max = duration{std::chrono::hours{24}};

// -- to Protobuf

struct body_writer {
  v1::ReplicaMessage& message;

  void operator()(const pre_vote& x) const {
    auto& out = *message.mutable_pre_vote();
    out.set_next(x.next.value());
    put(x.end, *out.mutable_end());
  }
  void operator()(const pre_vote_reply& x) const {
    auto& out = *message.mutable_pre_vote_reply();
    out.set_next(x.next.value());
    out.set_why(static_cast<v1::PreVoteReply::Why>(x.why));
    out.set_sticky_for_ns(x.sticky_for.count());
  }
  void operator()(const vote& x) const {
    auto& out = *message.mutable_vote();
    put(x.end, *out.mutable_end());
    out.set_transfer(x.transfer);
  }
  void operator()(const vote_reply& x) const {
    message.mutable_vote_reply()->set_granted(x.granted);
  }
  void operator()(const beat& x) const {
    auto& out = *message.mutable_beat();
    out.set_round(x.round);
    out.set_commit(x.commit.value());
    out.set_keep_from(x.keep_from.value());
    out.set_for_read(x.for_read);
    out.set_heard(x.heard);
    out.set_confirmed(x.confirmed);
    out.set_acked(x.acked.value());
  }
  void operator()(const beat_ack& x) const {
    auto& out = *message.mutable_beat_ack();
    out.set_round(x.round);
    out.set_durable(x.durable.value());
    out.set_applied(x.applied.value());
    out.set_for_read(x.for_read);
    out.set_reluctant(x.reluctant);
    out.set_disk(static_cast<std::uint32_t>(x.disk));
  }
  void operator()(const subscribe& x) const {
    auto& out = *message.mutable_subscribe();
    out.set_stream(x.stream);
    put(x.end, *out.mutable_end());
    for (const auto& from : x.history) {
      auto& to = *out.add_history();
      to.set_epoch(from.at.value());
      to.set_first(from.first.value());
    }
    out.set_credit_bytes(x.credit_bytes);
    out.set_format_max(x.format_max);
    out.set_takes_copies(x.takes_copies);
  }
  void operator()(const ship&) const {
    TROUPE_ASSERT(false); // `encode_shipment` encodes it.
  }
  void operator()(const ship_ack& x) const {
    auto& out = *message.mutable_ship_ack();
    out.set_acked(x.acked.value());
    out.set_applied(x.applied.value());
    out.set_credit_bytes(x.credit_bytes);
    out.set_asks_commit(x.asks_commit);
  }
  void operator()(const diverged& x) const {
    auto& out = *message.mutable_diverged();
    out.set_stream(x.stream);
    put(x.common, *out.mutable_common());
  }
  void operator()(const needs_checkpoint& x) const {
    auto& out = *message.mutable_needs_checkpoint();
    out.set_stream(x.stream);
    put(x.common, *out.mutable_common());
  }
  void operator()(const stand_please&) const { message.mutable_stand_please(); }
  void operator()(const transfer_now& x) const {
    message.mutable_transfer_now()->set_why(x.why);
  }
  void operator()(const stale&) const { message.mutable_stale(); }
};

// -- from Protobuf; none for values that no replica sends. `at` is the sender's epoch,
// and no other epoch in the message may be later.

std::optional<lsn> read_lsn(std::uint64_t x) {
  if (lsn{x} > lsn_limit)
    return std::nullopt;
  return lsn{x};
}

/// Only the position before the first record has epoch 0.
std::optional<position> read(const v1::Position& in, epoch at) {
  auto result = storage::get(in);
  if (
    result.at > at || result.seq > lsn_limit
    || (result.at == epoch{0}) != (result.seq == lsn{0}))
    return std::nullopt;
  return result;
}

std::optional<message_body> read(const v1::PreVote& in, epoch at) {
  auto end = read(in.end(), at);
  if (!end)
    return std::nullopt;
  return pre_vote{epoch{in.next()}, *end};
}

std::optional<message_body> read(const v1::PreVoteReply& in) {
  auto sticky_for = duration{in.sticky_for_ns()};
  if (
    in.why() < v1::PreVoteReply::NONE || in.why() > v1::PreVoteReply::BEHIND
    || sticky_for < duration::zero() || sticky_for > sticky_max)
    return std::nullopt;
  return pre_vote_reply{
    epoch{in.next()}, static_cast<vote_refusal>(in.why()), sticky_for};
}

std::optional<message_body> read(const v1::Vote& in, epoch at) {
  auto end = read(in.end(), at);
  if (!end)
    return std::nullopt;
  return vote{*end, in.transfer()};
}

std::optional<message_body> read(const v1::Beat& in) {
  auto commit = read_lsn(in.commit());
  auto keep_from = read_lsn(in.keep_from());
  auto acked = read_lsn(in.acked());
  if (!commit || !keep_from || !acked)
    return std::nullopt;
  return beat{in.round(), *commit,        *keep_from, in.for_read(),
              in.heard(), in.confirmed(), *acked};
}

std::optional<message_body> read(const v1::BeatAck& in) {
  auto durable = read_lsn(in.durable());
  auto applied = read_lsn(in.applied());
  if (!durable || !applied)
    return std::nullopt;
  const auto level = static_cast<disk_level>(
    std::min(in.disk(), static_cast<std::uint32_t>(disk_level::exhausted)));
  return beat_ack{in.round(), *durable, *applied, in.for_read(), in.reluctant(), level};
}

/// A history ascends, and ends with the epoch of the log's end. Only an empty log has an
/// empty history.
bool fits(const std::vector<epoch_start>& history, const position& end) {
  auto not_ascending = [](const epoch_start& a, const epoch_start& b) {
    return a.at >= b.at || a.first >= b.first;
  };
  if (history.empty())
    return end == position{};
  return history.front().at > epoch{0} && history.front().first > lsn{0}
         && std::ranges::adjacent_find(history, not_ascending) == history.end()
         && history.back().at == end.at && history.back().first <= end.seq;
}

std::optional<message_body> read(const v1::Subscribe& in, epoch at) {
  auto end = read(in.end(), at);
  if (!end)
    return std::nullopt;
  auto result = subscribe{in.stream(),      *end, {}, in.credit_bytes(), in.format_max(),
                          in.takes_copies()};
  for (const auto& x : in.history())
    result.history.push_back({epoch{x.epoch()}, lsn{x.first()}});
  if (!fits(result.history, *end) || result.format_max == 0)
    return std::nullopt;
  return result;
}

std::optional<message_body> read(const v1::ShipAck& in) {
  auto acked = read_lsn(in.acked());
  auto applied = read_lsn(in.applied());
  if (!acked || !applied)
    return std::nullopt;
  return ship_ack{*acked, *applied, in.credit_bytes(), in.asks_commit()};
}

std::optional<message_body> read(const v1::Diverged& in, epoch at) {
  auto common = read(in.common(), at);
  if (!common)
    return std::nullopt;
  return diverged{in.stream(), *common};
}

std::optional<message_body> read(const v1::NeedsCheckpoint& in, epoch at) {
  auto common = read(in.common(), at);
  if (!common)
    return std::nullopt;
  return needs_checkpoint{in.stream(), *common};
}

std::optional<message_body> read_body(const v1::ReplicaMessage& in) {
  auto at = epoch{in.epoch()};
  switch (in.body_case()) {
    case v1::ReplicaMessage::kPreVote:
      return read(in.pre_vote(), at);
    case v1::ReplicaMessage::kPreVoteReply:
      return read(in.pre_vote_reply());
    case v1::ReplicaMessage::kVote:
      return read(in.vote(), at);
    case v1::ReplicaMessage::kVoteReply:
      return vote_reply{in.vote_reply().granted()};
    case v1::ReplicaMessage::kBeat:
      return read(in.beat());
    case v1::ReplicaMessage::kBeatAck:
      return read(in.beat_ack());
    case v1::ReplicaMessage::kSubscribe:
      return read(in.subscribe(), at);
    case v1::ReplicaMessage::kShipAck:
      return read(in.ship_ack());
    case v1::ReplicaMessage::kDiverged:
      return read(in.diverged(), at);
    case v1::ReplicaMessage::kNeedsCheckpoint:
      return read(in.needs_checkpoint(), at);
    case v1::ReplicaMessage::kStandPlease:
      return stand_please{};
    case v1::ReplicaMessage::kTransferNow:
      return transfer_now{in.transfer_now().why().substr(0, transfer_now::why_bytes_max)};
    case v1::ReplicaMessage::kStale:
      return stale{};
    case v1::ReplicaMessage::BODY_NOT_SET:
      return std::nullopt;
  }
  return std::nullopt;
}

std::optional<message> read(const v1::ReplicaMessage& in) {
  auto cluster = uuid{};
  auto config = read_lsn(in.config());
  if (
    !storage::get(in.cluster(), cluster) || cluster.nil() || in.from() == 0
    || in.to() == 0 || in.from_incarnation() == 0 || !config)
    return std::nullopt;
  auto body = read_body(in);
  if (!body)
    return std::nullopt;
  return message{
    cluster_id{cluster},
    shard_id{in.shard()},
    replica_id{in.from()},
    incarnation{in.from_incarnation()},
    replica_id{in.to()},
    incarnation{in.to_incarnation()},
    *config,
    epoch{in.epoch()},
    std::move(*body)};
}

} // namespace

namespace {

void put(const message& x, v1::ReplicaMessage& out) {
  out.set_cluster(to_bytes(x.cluster.value()));
  out.set_shard(x.shard.value());
  out.set_from(x.from.value());
  out.set_from_incarnation(x.from_incarnation.value());
  out.set_to(x.to.value());
  out.set_to_incarnation(x.to_incarnation.value());
  out.set_config(x.config.value());
  out.set_epoch(x.at.value());
  std::visit(body_writer{out}, x.body);
}

} // namespace

std::string encode(const message& x) {
  auto out = v1::ReplicaMessage{};
  put(x, out);
  return out.SerializeAsString();
}

expected<message> decode_message(std::string_view bytes) {
  auto in = v1::ReplicaMessage{};
  if (parse(as_bytes(bytes), in))
    if (auto result = read(in))
      return std::move(*result);
  return fail(ec::malformed, "not a valid message of a replica");
}

std::string encode(const beat_bundle& x) {
  auto out = v1::BeatBundle{};
  for (const auto& each : x.messages)
    put(each, *out.add_messages());
  return out.SerializeAsString();
}

expected<beat_bundle> decode_beat_bundle(std::string_view bytes) {
  auto in = v1::BeatBundle{};
  auto malformed = fail(ec::malformed, "not a valid bundle of Beats");
  if (!parse(as_bytes(bytes), in))
    return malformed;
  auto result = beat_bundle{};
  for (const auto& each : in.messages()) {
    auto one = read(each);
    if (!one || !is_beat(*one))
      return malformed;
    result.messages.push_back(std::move(*one));
  }
  return result;
}

namespace {

template <class Bundle>
void add_bundle_codec(
  actors::message_codecs& codecs, const char* name, actors::lane lane) {
  codecs.add<Bundle>(
    name, lane, [](const Bundle& x) { return encode_bundle(x.messages); },
    [](std::string_view bytes) -> expected<Bundle> {
      auto messages = decode_bundle(bytes);
      if (!messages)
        return std::move(messages.error());
      return Bundle{std::move(*messages)};
    });
}

} // namespace

// Votes and Beats are small and urgent, so they must not wait behind records.
void register_replica_codecs(actors::message_codecs& codecs) {
  codecs.add<message>(
    "troupe.storage.replica", actors::lane::control,
    [](const message& x) { return encode(x); }, decode_message);
  codecs.add<shipment>(
    "troupe.storage.records", actors::lane::bulk,
    [](const shipment& x) { return encode_shipment(x.what); },
    [](std::string_view bytes) -> expected<shipment> {
      auto what = decode_shipment(bytes);
      if (!what)
        return std::move(what.error());
      return shipment{std::move(*what)};
    });
  codecs.add<beat_bundle>(
    "troupe.storage.beats", actors::lane::control,
    [](const beat_bundle& x) { return encode(x); }, decode_beat_bundle);
  add_bundle_codec<ship_bundle>(codecs, "troupe.ships", actors::lane::bulk);
  add_bundle_codec<ack_bundle>(codecs, "troupe.acks", actors::lane::control);
}

} // namespace troupe::storage
