#include "router/grpc/port/standard_wire.hpp"

#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/json.hpp"
#include "actors/remote/json_wire.hpp"
#include "router/grpc/protocol/standard.pb.h"

#include <vector>

#include <fmt/format.h>
#include <google/protobuf/util/json_util.h>

namespace troupe::router::grpc {

std::optional<std::string> health_subject(const std::string& request, content_form form) {
  auto message = v1::GrpcHealthRequest{};
  const auto is_read = form == content_form::json
                         ? !actors::read_json(request, message, {.bytes_max = 4'096})
                         : message.ParseFromString(request);
  return is_read ? std::optional{message.service()} : std::nullopt;
}

std::string health_reply(serving_state x, content_form form) {
  auto message = v1::GrpcHealthReply{};
  message.set_status(static_cast<v1::GrpcHealthReply::Status>(x));
  return form == content_form::json ? fmt::format(
           R"({{"status":"{}"}})", v1::GrpcHealthReply::Status_Name(message.status()))
                                    : message.SerializeAsString();
}

std::string connect_details(std::string_view field) {
  auto status = v1::GrpcStatus{};
  auto all = std::vector<std::string>{};
  if (status.ParseFromString(from_any_base64(field).value_or("")))
    for (const auto& x : status.details()) {
      const auto type = x.type_url().substr(x.type_url().rfind('/') + 1);
      all.push_back(parts::json_object(
        {{"type", type}, {"value", trimmed(to_base64(x.value()), "=")}}));
    }
  return fmt::format("[{}]", fmt::join(all, ","));
}

} // namespace troupe::router::grpc
