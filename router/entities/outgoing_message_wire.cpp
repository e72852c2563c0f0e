#include "cluster/model/uuid_wire.hpp"
#include "router/entities/outbox.pb.h"
#include "router/entities/outgoing_message.hpp"

namespace troupe::router {

std::string encode(const outgoing_message& x) {
  auto result = v1::StoredMessage{};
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
  return result.SerializeAsString();
}

std::optional<outgoing_message> decode_message(std::string_view bytes) {
  auto from = v1::StoredMessage{};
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
    .expires_at_ms = from.expires_ms()};
}

} // namespace troupe::router
