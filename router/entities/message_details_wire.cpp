#include "router/entities/message_details_wire.hpp"

#include "actors/base/encoding.hpp"
#include "actors/parts/readable.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/entities/outbox_keys.hpp"
#include "router/entities/subscription.hpp"

#include <cstdint>
#include <memory>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/json_util.h>

namespace troupe::router {

namespace {

const google::protobuf::Descriptor* request_type_of(
  const outgoing_message& x, const google::protobuf::DescriptorPool& types) {
  if (!x.event.empty())
    return types.FindMessageTypeByName(x.event);
  const auto* method = types.FindMethodByName(
    fmt::format("{}.{}", interface_of_service(x.service), x.method));
  return method == nullptr ? nullptr : method->input_type();
}

} // namespace

std::string failure_method_of(const outgoing_message& x) {
  return x.on_failure ? fmt::format("{}.{}", x.on_failure->service, x.on_failure->method)
                      : "";
}

v1::MessageDetails details_of(std::string_view key, const outgoing_message& x) {
  auto result = v1::MessageDetails{};
  result.set_to(receiver_of(x));
  result.set_from(x.from);
  if (const auto sender = entity_of_row(key); !sender.empty())
    result.set_from_key(
      std::string{sender.substr(sender.find('/') + 1 + sizeof(std::uint32_t))});
  if (auto trace = uuid{}; cluster::uuid_from_wire(x.trace, trace) && !trace.nil())
    result.set_trace(to_string(trace));
  result.set_failure_method(failure_method_of(x));
  result.set_content_hex(to_hex(x.content));
  for (const auto& [name, value] : x.attachments) {
    auto& row = *result.add_attachments();
    row.set_name(name);
    row.set_value(value);
  }
  return result;
}

std::string content_as_json(
  const outgoing_message& x, const google::protobuf::DescriptorPool& types) {
  if (x.form == content_form::json)
    return x.content.empty() ? "{}" : parts::is_json(x.content) ? x.content : "";
  const auto* type = request_type_of(x, types);
  if (type == nullptr)
    return {};
  auto factory = google::protobuf::DynamicMessageFactory{};
  const auto request
    = std::unique_ptr<google::protobuf::Message>{factory.GetPrototype(type)->New()};
  auto options = google::protobuf::util::JsonPrintOptions{};
  options.preserve_proto_field_names = true;
  auto result = std::string{};
  const auto is_whole
    = request->ParseFromString(x.content)
      && google::protobuf::util::MessageToJsonString(*request, &result, options).ok();
  return is_whole ? result : "";
}

parts::shown view_message(const v1::MessageDetails& x) {
  auto text = parts::text_table{{{}, {}}, {}, {}};
  const auto add = [&text](std::string name, std::string value) {
    if (!value.empty())
      text.rows.push_back({{std::move(name), parts::tone::faint}, {std::move(value)}});
  };
  add("id", x.id());
  add("state", x.state());
  add("to", x.to());
  add(
    "from", x.has_from_key() ? fmt::format("{} '{}'", x.from(), x.from_key()) : x.from());
  add("node", x.node());
  add("trace", x.trace());
  add("age", parts::readable_seconds(x.age_seconds()));
  add("failures", std::to_string(x.failures()));
  add("code", x.code());
  add("why", x.why());
  add("failure method", x.failure_method());
  add("content", x.content().empty() ? "hex " + x.content_hex() : x.content());
  for (const auto& each : x.attachments())
    add("attached", fmt::format("{} = {}", each.name(), each.value()));
  return {parts::to_json(x), std::move(text)};
}

} // namespace troupe::router
