#include "router/sessions/http_session.hpp"

#include "actors/base/config_value.hpp"
#include "actors/base/encoding.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/command.hpp"
#include "router/http/characters.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router {

namespace {

constexpr auto id_bytes_max = std::size_t{1'000};
constexpr auto idle_default = std::string_view{"1800"}; // As in Tomcat.
constexpr auto methods = "GET, HEAD, PUT, DELETE";

/// Reads the fields that protect an attribute from lost updates. Returns false if they cannot be
/// understood: then the request must not overwrite anything.
bool read_conditions(const session_request& x, session_operation& out) {
  out.must_be_new = x.if_none_match == "*";
  out.must_exist = !x.if_match.empty();
  if (!x.if_none_match.empty())
    return out.must_be_new && x.if_match.empty();
  if (x.if_match.empty() || x.if_match == "*")
    return true;
  const auto quoted = std::string_view{x.if_match};
  if (quoted.size() < 3 || quoted.front() != '"' || quoted.back() != '"')
    return false;
  out.version = parse_number<std::uint64_t>(quoted.substr(1, quoted.size() - 2));
  return out.version.has_value();
}

std::optional<session_response>
read_idle_time(std::string_view query, session_operation& out) {
  constexpr auto name = std::string_view{"idle="};
  if (!query.empty() && !query.starts_with(name))
    return refused(400, "the only parameter is idle=SECONDS");
  const auto seconds = query.empty() ? idle_default : query.substr(name.size());
  out.idle_s = parse_number<std::int32_t>(seconds).value_or(0);
  if (out.idle_s <= 0)
    return refused(400, "idle is not a number of seconds from 1 on");
  return std::nullopt;
}

std::optional<session_action> action_of(std::string_view method) {
  if (method == "GET" || method == "HEAD")
    return session_action::read;
  if (method == "PUT")
    return session_action::change;
  return method == "DELETE" ? std::optional{session_action::remove} : std::nullopt;
}

/// The value as JSON. Null for bytes that are no text: then `json_text` contains U+FFFD.
parts::raw_json json_of(std::string_view value) {
  const auto result = parts::json_text(value);
  return {has_substring(result, "\xef\xbf\xbd") ? "null" : result};
}

/// The usual code for a refusal with this status.
ec code_for(unsigned status) {
  switch (status) {
    case 403:
      return ec::unauthorized;
    case 404:
      return ec::not_found;
    case 409:
    case 412:
      return ec::wrong_state;
    case 413:
      return ec::too_large;
    case 503:
      return ec::busy;
    default:
      return ec::invalid_argument;
  }
}

/// As the errors of /api.
session_response refusal_with(unsigned status, ec code, std::string_view why) {
  const auto inner = parts::json_object({{"code", to_string(code)}, {"message", why}});
  return {
    .status = status,
    .body = parts::json_object({{"error", parts::raw_json{inner}}}) + "\n",
    .why = std::string{why}};
}

std::string etag_of(std::uint64_t version) {
  return "\"" + std::to_string(version) + "\"";
}

} // namespace

std::variant<session_operation, session_response> operation_of(const session_request& x) {
  auto result = session_operation{};
  const auto action = action_of(x.method);
  if (!action) {
    auto response
      = refused(405, "sessions and their attributes have GET, PUT and DELETE");
    response.allow = methods;
    return response;
  }
  result.action = *action;
  const auto path = std::string_view{x.path}.substr(sessions_path.size());
  const auto slash = path.find('/');
  const auto id = percent_decode(path.substr(0, slash));
  if (!id || id->empty() || id->size() > id_bytes_max)
    return refused(404, "write /sessions/ID or /sessions/ID/NAME");
  result.key = "session:" + *id;
  if (slash == std::string_view::npos) {
    if (result.action == session_action::change)
      if (auto wrong = read_idle_time(x.query, result))
        return *std::move(wrong);
    return result;
  }
  const auto name = percent_decode(path.substr(slash + 1));
  if (!name || name->empty() || name->size() > id_bytes_max)
    return refused(404, "write /sessions/ID/NAME, with the name of an attribute");
  if (!read_conditions(x, result))
    return refused(
      400, "write If-Match with one ETag in quotation marks, or If-None-Match: *");
  if (result.action == session_action::remove && !x.if_match.empty())
    return refused(400, "If-Match protects only PUT");
  result.attribute = *name;
  result.value = x.body;
  return result;
}

session_response response_with(
  const troupe_session::times& times, std::uint64_t expires_ms, std::uint64_t wall_ms,
  const std::vector<session_attribute>& attributes) {
  const auto left = std::max(expires_ms, wall_ms) - wall_ms;
  const auto members = join(attributes, ",", [](const session_attribute& x) {
    return parts::json_text(x.name) + ":"
           + parts::json_object({{"version", x.version}, {"value", json_of(x.value)}});
  });
  const auto json = parts::json_object(
    {{"created_ms", times.created_ms},
     {"idle_s", times.idle_s},
     {"left_ms", parts::raw_json{expires_ms == 0 ? "null" : std::to_string(left)}},
     {"attributes", parts::raw_json{"{" + members + "}"}}});
  return {
    .body = json + "\n",
    .attributes = attributes,
    .idle_s = times.idle_s,
    .left_ms = expires_ms == 0 ? std::nullopt : std::optional{left}};
}

session_response response_with(const session_attribute& x) {
  return {
    .type = "application/octet-stream", .body = x.value, .etag = etag_of(x.version)};
}

session_response response_with_version(std::uint64_t version, bool is_new) {
  return {
    .status = is_new ? 201U : 200U,
    .body = parts::json_object({{"version", version}}) + "\n",
    .etag = etag_of(version)};
}

session_response refused(unsigned status, std::string_view why) {
  return refusal_with(status, code_for(status), why);
}

session_response response_for(const error& why) {
  const auto code = code_of(why);
  const auto status = code == ec::deadline_exceeded ? 504U
                      : code == ec::too_large       ? 413U
                                                    : 503U;
  return refusal_with(status, code, troupe::sentence_of(why));
}

} // namespace troupe::router
