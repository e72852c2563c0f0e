#include "cluster/model/uuid_wire.hpp"
#include "router/actors/outbox/outbox.pb.h"
#include "router/actors/outbox/outgoing_message.hpp"
#include "router/actors/outbox/timer_call.pb.h"
#include "router/calls/entity_key.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/io/coded_stream.h>

namespace troupe::router {

namespace {

void write_failure_call(const failure_call& x, v1::StoredMessage& to) {
  to.set_service(x.service);
  to.set_method(x.method);
  to.set_content(x.content);
  to.mutable_attachments()->insert(x.attachments.begin(), x.attachments.end());
  if (x.to_entity)
    to.set_to_entity(*x.to_entity);
}

std::optional<std::string> receiving_entity(const v1::StoredMessage& x) {
  return x.has_to_entity() ? std::optional{x.to_entity()} : std::nullopt;
}

std::optional<failure_call> failure_call_in(const v1::StoredMessage& from) {
  if (!from.has_on_failure())
    return std::nullopt;
  const auto& x = from.on_failure();
  return failure_call{
    x.service(),
    x.method(),
    x.content(),
    {x.attachments().begin(), x.attachments().end()},
    receiving_entity(x)};
}

std::optional<message_failure> failure_in(const v1::StoredMessage& from) {
  if (!from.has_failure())
    return std::nullopt;
  const auto& x = from.failure();
  return message_failure{x.code(), x.why(), x.at_ms(), x.attempts()};
}

// The write that sets a message aside has its request three times, and must fit into a record.
constexpr auto bytes_with_failure_call_max = std::size_t{256} << 10;

/// Is reused, because a new one allocates each of its texts.
v1::StoredMessage& empty_stored_message() {
  thread_local auto result = v1::StoredMessage{};
  result.Clear();
  return result;
}

/// Of two values of a field, Protobuf takes the last. Like Protobuf, this does not write a zero.
void append_number_field(std::string& to, std::uint32_t field, std::uint64_t value) {
  using stream = google::protobuf::io::CodedOutputStream;
  if (value == 0)
    return;
  auto bytes = std::array<std::uint8_t, 16>{};
  auto* const end = stream::WriteVarint64ToArray(
    value, stream::WriteTagToArray(field << 3U, bytes.data()));
  to.append(bytes.data(), end);
}

} // namespace

std::string encode(const outgoing_message& x) {
  auto& result = empty_stored_message();
  result.set_service(x.service);
  result.set_method(x.method);
  result.set_content(x.content);
  result.set_event(x.event);
  result.mutable_attachments()->insert(x.attachments.begin(), x.attachments.end());
  result.set_trace(x.trace);
  result.set_from(x.from);
  result.set_json(x.form == content_form::json);
  if (x.call) {
    result.set_caller(cluster::uuid_to_wire(x.call->caller.value()));
    result.set_number(x.call->number);
  }
  result.set_expires_ms(x.expires_at_ms);
  if (x.to_entity)
    result.set_to_entity(*x.to_entity);
  result.set_version(x.order.version);
  result.set_position(x.order.position);
  result.set_time_ms(x.time_ms);
  if (x.on_failure)
    write_failure_call(*x.on_failure, *result.mutable_on_failure());
  if (x.failure) {
    auto& failure = *result.mutable_failure();
    failure.set_code(x.failure->code);
    failure.set_why(x.failure->why);
    failure.set_at_ms(x.failure->at_ms);
    failure.set_attempts(x.failure->attempts);
  }
  auto bytes = std::string(x.on_failure || x.failure ? 1 : 0, '\0'); // See outbox.proto.
  result.AppendToString(&bytes);
  return bytes;
}

std::string with_order(std::string bytes, const message_order& x) {
  append_number_field(bytes, v1::StoredMessage::kVersionFieldNumber, x.version);
  append_number_field(bytes, v1::StoredMessage::kPositionFieldNumber, x.position);
  return bytes;
}

std::string with_time(std::string bytes, std::uint64_t time_ms) {
  append_number_field(bytes, v1::StoredMessage::kTimeMsFieldNumber, time_ms);
  return bytes;
}

std::optional<outgoing_message> decode_message(std::string_view bytes) {
  if (bytes.starts_with('\0'))
    bytes.remove_prefix(1);
  auto& from = empty_stored_message();
  auto call = call_id{{}, 0};
  if (
    !from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))
    || !cluster::uuid_from_wire(from.caller(), call.caller))
    return std::nullopt;
  call.number = from.number();
  return outgoing_message{
    .service = from.service(),
    .method = from.method(),
    .content = from.content(),
    .event = from.event(),
    .attachments = {from.attachments().begin(), from.attachments().end()},
    .trace = from.trace(),
    .from = from.from(),
    .form = from.json() ? content_form::json : content_form::protobuf,
    .call = from.caller().empty() ? std::nullopt : std::optional{call},
    .expires_at_ms = from.expires_ms(),
    .to_entity = receiving_entity(from),
    .order = {from.version(), from.position()},
    .on_failure = failure_call_in(from),
    .failure = failure_in(from),
    .time_ms = from.time_ms()};
}

std::optional<outgoing_message> unwrapped_timer(const outgoing_message& x) {
  auto call = v1::TimerCall{};
  if (
    x.method != timer_method || !call.ParseFromString(x.content)
    || call.timer().method().empty())
    return std::nullopt;
  auto result = x;
  result.method = call.timer().method();
  result.content = call.timer().request();
  return result;
}

std::string receiver_of(const outgoing_message& x) {
  if (!x.event.empty())
    return x.service.empty() ? x.event : x.event + " -> " + x.service;
  const auto timer = unwrapped_timer(x);
  return x.service + "." + (timer ? timer->method : x.method);
}

void inherit_attachments(outgoing_message& to, const attachments& from) {
  for (const auto& [name, value] : from)
    if (!name.starts_with(entity_mark)) // Nobody waits for this call.
      to.attachments.emplace(name, value);
}

error add_failure_call(outgoing_message& to, outgoing_message call) {
  if (const auto bytes = to.content.size() + call.content.size();
      bytes > bytes_with_failure_call_max)
    return fail(
      ec::too_large,
      fmt::format(
        "the requests of {}.{} and of its failure method have {} bytes, but may have {}; keep "
        "the data in the entity, and send its key",
        to.service, to.method, bytes, bytes_with_failure_call_max));
  to.on_failure = failure_call{
    std::move(call.service), std::move(call.method), std::move(call.content),
    std::move(call.attachments), std::move(call.to_entity)};
  return {};
}

} // namespace troupe::router
