#include "router/zookeeper/protocol/requests.hpp"

#include <array>

namespace troupe::zookeeper {

namespace {

constexpr auto all_permissions = 31;
constexpr auto state_connected = 3;

/// The fields of an operation in their order: path, data, ACL, mode, version, watch.
std::optional<std::string_view> fields_of(opcode x) {
  switch (x) {
    case opcode::create:
    case opcode::create2:
    case opcode::create_container:
      return "pdam";
    case opcode::remove:
    case opcode::check:
      return "pv";
    case opcode::set_data:
      return "pdv";
    case opcode::exists:
    case opcode::get_data:
    case opcode::get_children:
    case opcode::get_children2:
      return "pw";
    case opcode::sync:
      return "p";
    case opcode::check_watches:
    case opcode::remove_watches:
    case opcode::add_watch:
      return "pm";
    case opcode::auth:
      return "mpd";
    case opcode::ping:
    case opcode::close_session:
    case opcode::set_watches:
    case opcode::set_watches2:
      return "";
    default:
      return std::nullopt;
  }
}

bool read_acl(jute_reader& in) {
  auto is_plain = false;
  for (auto left = in.count(); left > 0 && in.is_good(); --left) {
    const auto permissions = in.int32();
    const auto scheme = in.text();
    const auto id = in.text();
    is_plain |= permissions == all_permissions
                && (scheme == "auth" || (scheme == "world" && id == "anyone"));
  }
  return is_plain;
}

operation read_operation(opcode code, jute_reader& in) {
  auto result = operation{code};
  for (const auto field : fields_of(code).value_or(""))
    switch (field) {
      case 'p':
        result.path = in.text();
        break;
      case 'd':
        result.data = in.data();
        break;
      case 'a':
        result.has_plain_acl = read_acl(in);
        break;
      case 'm':
        result.mode = in.int32();
        break;
      case 'v':
        result.version = in.int32();
        break;
      default:
        result.watches = in.flag();
    }
  return result;
}

void write_operation(const operation& x, jute_writer& out) {
  for (const auto field : fields_of(x.code).value_or(""))
    switch (field) {
      case 'p':
        out.text(x.path);
        break;
      case 'd':
        out.data(x.data);
        break;
      case 'a':
        out.count(1)
          .int32(x.has_plain_acl ? all_permissions : 0)
          .text("world")
          .text("anyone");
        break;
      case 'm':
        out.int32(x.mode);
        break;
      case 'v':
        out.int32(x.version);
        break;
      default:
        out.flag(x.watches);
    }
}

void read_multi(jute_reader& in, request& out) {
  constexpr auto operation_bytes_min = std::size_t{17};
  out.operations.reserve(in.rest().size() / operation_bytes_min);
  while (in.is_good() && !out.missing) {
    const auto code = opcode{in.int32()};
    const auto is_end = in.flag();
    in.int32(); // An error, which only replies use.
    if (is_end)
      return;
    if (operation{code}.writes() || code == opcode::check)
      out.operations.push_back(read_operation(code, in));
    else
      out.missing = code;
  }
}

void read_watches(jute_reader& in, request& out) {
  out.seen_zxid = in.int64();
  const auto list_count = out.code == opcode::set_watches ? 3 : 5;
  for (auto list = 0; list < list_count; ++list)
    for (auto left = in.count(); left > 0 && in.is_good(); --left)
      out.watches.emplace_back(static_cast<watch_kind>(list), in.text());
}

} // namespace

std::string_view name_of_missing(opcode x) {
  constexpr auto names = std::to_array<std::pair<int, std::string_view>>(
    {{6, "getACL"},
     {7, "setACL"},
     {13, "check"},
     {16, "reconfig"},
     {21, "createTTL"},
     {22, "multiRead"},
     {102, "sasl"},
     {103, "getEphemerals"},
     {104, "getAllChildrenNumber"},
     {107, "whoAmI"}});
  for (const auto& [number, name] : names)
    if (opcode{number} == x)
      return name;
  return "unknown";
}

std::optional<greeting> parse_greeting(std::string_view bytes) {
  auto in = jute_reader{bytes};
  const auto version = in.int32();
  auto result = greeting{in.int64(), in.int32(), in.int64(), std::string{in.text()}};
  return in.is_good() && version == 0 ? std::optional{std::move(result)} : std::nullopt;
}

std::optional<request> parse_request(std::string_view bytes) {
  auto in = jute_reader{bytes};
  auto result = request{in.int32(), opcode{in.int32()}};
  if (result.code == opcode::multi) {
    read_multi(in, result);
  } else {
    result.operations.push_back(read_operation(result.code, in));
    if (!fields_of(result.code) || result.code == opcode::check)
      result.missing = result.code;
  }
  if (result.code == opcode::set_watches || result.code == opcode::set_watches2)
    read_watches(in, result);
  return in.is_good() ? std::optional{std::move(result)} : std::nullopt;
}

std::string encode(const greeting& x) {
  return jute_writer{}
    .int32(0)
    .int64(x.seen_zxid)
    .int32(x.timeout_ms)
    .int64(x.session)
    .text(x.password)
    .take();
}

std::string encode(const request& x) {
  auto out = jute_writer{};
  out.int32(x.xid).code(x.code);
  for (const auto& each : x.operations) {
    if (x.code == opcode::multi)
      out.code(each.code).flag(false).int32(-1);
    write_operation(each, out);
  }
  if (x.code == opcode::multi)
    out.int32(-1).flag(true).int32(-1);
  return out.take();
}

std::string greeting_reply(const greeting& x) {
  return framed(jute_writer{}
                  .int32(0)
                  .int32(x.timeout_ms)
                  .int64(x.session)
                  .text(x.password)
                  .flag(false)
                  .take());
}

std::string
reply_head(std::int32_t xid, std::int64_t zxid, status result, std::size_t body_bytes) {
  return jute_writer{}.count(16 + body_bytes).int32(xid).int64(zxid).code(result).take();
}

std::string event_message(event_kind kind, std::string_view path) {
  const auto body = jute_writer{}.code(kind).int32(state_connected).text(path).take();
  return reply_head(-1, -1, status::ok, body.size()) + body;
}

} // namespace troupe::zookeeper
