#include "router/grpc/port/response.hpp"

#include "actors/parts/command.hpp"
#include "router/grpc/port/standard_wire.hpp"
#include "router/grpc/protocol/framing.hpp"
#include "router/http/field_lines.hpp"
#include "router/http/response.hpp"

#include <array>
#include <map>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router::grpc {

namespace {

constexpr auto connect_end_flag = std::uint8_t{2};

// By `grpc_code`. Source: the Connect protocol reference, "Error codes".
constexpr auto connect_statuses = std::to_array<unsigned>(
  {200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401});

void append_message(const rpc_message& x, std::string& result) {
  append_grpc_message(x.bytes, result, x.is_gzip ? compressed_flag : std::uint8_t{0});
}

/// Connect reads `code`, and Triple `status`.
std::string connect_error(const ending& x) {
  auto details = std::string{};
  for_each_field(x.trailers, [&](std::string_view name, std::string_view value) {
    if (name == details_field)
      details = R"(,"details":)" + connect_details(value);
  });
  return fmt::format(
    R"({{"code":"{}","status":{},"message":{}{}}})", to_string(x.status.code),
    static_cast<int>(x.status.code), parts::json_text(x.status.message), details);
}

/// Without those that the error has.
template <class Visit>
void for_each_connect_trailer(const ending& x, const Visit& visit) {
  if (!x.status.troupe_code.empty())
    visit("troupe-code", encode_grpc_text(x.status.troupe_code));
  for_each_field(x.trailers, [&](std::string_view name, std::string_view value) {
    if (name != details_field)
      visit(name, value);
  });
}

std::string connect_end(const ending& x, std::string_view late_fields) {
  auto values = std::map<std::string_view, std::vector<std::string>>{};
  const auto add = [&](std::string_view name, std::string_view value) {
    values[name].push_back(parts::json_text(value));
  };
  for_each_field(late_fields, add);
  for_each_connect_trailer(x, add);
  auto members = std::vector<std::string>{};
  members.reserve(values.size());
  for (const auto& [name, list] : values)
    members.push_back(
      fmt::format("{}:[{}]", parts::json_text(name), fmt::join(list, ",")));
  return fmt::format(
    R"({{"metadata":{{{}}}{}}})", fmt::join(members, ","),
    x.status.code == grpc_code::ok ? "" : R"(,"error":)" + connect_error(x));
}

} // namespace

void rpc_response::send_frames(std::string_view fields, response_part part) {
  if (std::exchange(has_begun_, true))
    return to_.send(part);
  const auto is_grpc = dialect_.protocol == rpc_protocol::grpc;
  thread_local auto lines = std::string{}; // Keeps its memory.
  lines.clear();
  append_field("content-type", dialect_.content_type, lines);
  append_field(
    is_grpc ? "grpc-accept-encoding" : "connect-accept-encoding", "gzip,deflate", lines);
  if (may_compress_)
    append_field(is_grpc ? "grpc-encoding" : "connect-content-encoding", "gzip", lines);
  const auto head = response_start{200, lines.append(fields), body_kind::chunked};
  part.head = &head;
  to_.send(part);
}

void rpc_response::begin(std::string_view fields) {
  if (has_begun_)
    return;
  has_sent_fields_ = !fields.empty();
  send_frames(fields, {});
}

void rpc_response::send(const rpc_message& x) {
  auto data = std::string{};
  append_message(x, data);
  send_frames({}, {.data = data});
}

void rpc_response::end(const std::optional<rpc_message>& last, const ending& how) {
  if (dialect_.protocol == rpc_protocol::connect_unary)
    return end_unary(last.value_or(rpc_message{}), how);
  auto data = std::string{};
  if (last)
    append_message(*last, data);
  auto trailers = has_begun_ && !has_sent_fields_ ? how.head : std::string{};
  if (dialect_.protocol == rpc_protocol::connect_stream) {
    append_grpc_message(connect_end(how, trailers), data, connect_end_flag);
    return send_frames(how.head, {.data = data, .last = true});
  }
  how.append_trailers(trailers);
  // "Trailers-Only". Clients repeat a call only if they have seen no other head.
  if (!has_begun_ && !last && how.head.empty())
    return send_frames(trailers, {.last = true});
  send_frames(how.head, {.data = data, .last = true, .trailers = trailers});
}

void rpc_response::end_unary(const rpc_message& reply, const ending& how) {
  const auto is_ok = how.status.code == grpc_code::ok;
  const auto failure = is_ok ? std::string{} : connect_error(how);
  const auto body = is_ok ? reply.bytes : std::string_view{failure};
  auto lines = how.head;
  append_field("content-type", is_ok ? dialect_.content_type : "application/json", lines);
  append_field("content-length", body.size(), lines);
  if (is_ok && reply.is_gzip)
    append_field("content-encoding", "gzip", lines);
  for_each_connect_trailer(how, [&](std::string_view name, std::string_view value) {
    append_field(name, value, lines.append("trailer-"));
  });
  to_.send_head(
    {connect_statuses.at(static_cast<std::size_t>(how.status.code)), lines}, body);
}

} // namespace troupe::router::grpc
