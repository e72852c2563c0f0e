#include "actors/remote/codec_wire.hpp"
#include "router/redis/pubsub/messages.hpp"
#include "router/redis/pubsub/pubsub.pb.h"
#include "router/redis/values/database.hpp"

#include <cstdint>
#include <limits>
#include <memory>
#include <utility>

namespace troupe::router::redis {

namespace {

void topic_to_wire(const pubsub_topic& x, pubsub::v1::Topic& out) {
  out.set_kind(static_cast<std::uint32_t>(x.kind));
  out.set_scope(x.scope);
  out.set_name(x.name);
  out.set_line(x.line);
}

bool topic_from_wire(const pubsub::v1::Topic& in, pubsub_topic& out) {
  if (in.kind() < 1 || in.kind() > static_cast<std::uint32_t>(topic_kind::key))
    return false;
  out = {static_cast<topic_kind>(in.kind()), in.scope(), in.name(), in.line()};
  const auto is_key = out.kind == topic_kind::key;
  return is_key != out.line.empty()
         && out.scope < (is_key ? database_id_end : database_sets_max);
}

void batch_to_wire(const pubsub_batch& x, pubsub::v1::Batch& out) {
  out.set_number(x.number);
  for (const auto& each : x.settings) {
    auto& added = *out.add_settings();
    added.set_set(each.set);
    added.set_flags(each.flags);
    added.set_version(each.version);
  }
  for (const auto& each : x.interests) {
    auto& added = *out.add_interests();
    topic_to_wire(each.of, *added.mutable_of());
    added.set_count(each.now.count);
    added.set_since_us(each.now.since_us);
  }
  for (const auto& each : x.messages) {
    auto& added = *out.add_letters();
    topic_to_wire(each->to, *added.mutable_to());
    added.set_text(each->text);
    added.set_is_sure(each->is_sure);
  }
  for (const auto& each : x.lost)
    topic_to_wire(each, *out.add_lost());
  out.set_is_complete(x.is_complete);
  out.set_has_lost_any(x.has_lost_any);
  out.set_has_more(x.has_more);
  out.set_question(x.delivery_request);
  out.set_answer(x.answer);
}

bool batch_from_wire(const pubsub::v1::Batch& in, pubsub_batch& out) {
  out.number = in.number();
  for (const auto& each : in.settings()) {
    if (
      each.set() >= database_sets_max
      || each.flags() > std::numeric_limits<std::uint16_t>::max())
      return false;
    out.settings.push_back(
      {each.set(), static_cast<std::uint16_t>(each.flags()), each.version()});
  }
  for (const auto& each : in.interests()) {
    out.interests.push_back({{}, {each.count(), each.since_us()}});
    if (!topic_from_wire(each.of(), out.interests.back().of))
      return false;
  }
  for (const auto& each : in.letters()) {
    auto message = pubsub_message{{}, each.text(), each.is_sure()};
    if (!topic_from_wire(each.to(), message.to) || message.to.kind == topic_kind::pattern)
      return false;
    out.messages.push_back(std::make_shared<const pubsub_message>(std::move(message)));
  }
  for (const auto& each : in.lost())
    if (!topic_from_wire(each, out.lost.emplace_back()) || !out.lost.back().line.empty())
      return false;
  out.is_complete = in.is_complete();
  out.has_lost_any = in.has_lost_any();
  out.has_more = in.has_more();
  out.delivery_request = in.question();
  out.answer = in.answer();
  return out.number > 0;
}

void packet_to_wire(const pubsub_packet& x, pubsub::v1::Packet& out) {
  out.set_from_incarnation(x.from.incarnation);
  out.set_from_number(x.from.number);
  out.set_to_incarnation(x.to.incarnation);
  out.set_to_number(x.to.number);
  out.set_acked(x.acked);
  if (x.batch)
    batch_to_wire(*x.batch, *out.mutable_batch());
}

bool packet_from_wire(const pubsub::v1::Packet& in, pubsub_packet& out) {
  out = {
    {in.from_incarnation(), in.from_number()},
    {in.to_incarnation(), in.to_number()},
    in.acked()};
  if (in.has_batch()) {
    auto batch = pubsub_batch{};
    if (!batch_from_wire(in.batch(), batch))
      return false;
    out.batch = std::make_shared<const pubsub_batch>(std::move(batch));
  }
  return out.from.incarnation > 0 && out.from.number > 0;
}

} // namespace

void register_pubsub_codecs(actors::message_codecs& codecs) {
  add_codec<pubsub_packet, pubsub::v1::Packet>(
    codecs, actors::lane::bulk, packet_to_wire, packet_from_wire);
}

} // namespace troupe::router::redis
