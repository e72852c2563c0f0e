/// Commands of Redis 7.0 that troupe does not have. Their errors say so, and what to use instead.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/protocol/reply.hpp"

#include <array>

namespace troupe::router::redis {

namespace {

std::string unsupported_text(const command_spec& x) {
  return "ERR " + upper_case(x.name)
         + " is not supported: " + std::string{x.summary.substr(x.summary.find(':') + 2)};
}

/// The port answers with this error, so the command reaches no shard.
std::string read_unsupported(request_arguments, data_command& out) {
  return unsupported_text(*out.spec);
}

void answer_unsupported(
  const data_command& x, live_rows&, const bounds&, std::string& out) {
  put_error(out, unsupported_text(*x.spec));
}

constexpr command_spec unsupported_spec(
  std::string_view name, std::uint16_t number, std::string_view group,
  std::string_view since, std::string_view summary) {
  return data_spec(
    name, number, -1, "", {}, group, since, summary, answer_unsupported,
    read_unsupported);
}

constexpr command_spec
geo_spec(std::string_view name, std::uint16_t number, std::string_view since = "3.2.0") {
  return unsupported_spec(
    name, number, "geo", since, "Not supported: troupe has no geospatial indexes");
}

constexpr command_spec function_spec(std::string_view name, std::uint16_t number) {
  return unsupported_spec(
    name, number, "scripting", "7.0.0",
    "Not supported: troupe has no functions; use EVAL or EVALSHA");
}

constexpr auto unsupported_rows = std::to_array<command_spec>({
  geo_spec("geoadd", 380),
  geo_spec("geodist", 381),
  geo_spec("geohash", 382),
  geo_spec("geopos", 383),
  geo_spec("georadius", 384),
  geo_spec("georadius_ro", 385, "3.2.10"),
  geo_spec("georadiusbymember", 386),
  geo_spec("georadiusbymember_ro", 387, "3.2.10"),
  geo_spec("geosearch", 388, "6.2.0"),
  geo_spec("geosearchstore", 389, "6.2.0"),
  function_spec("function", 390),
  function_spec("fcall", 391),
  function_spec("fcall_ro", 392),
  unsupported_spec(
    "module", 393, "server", "4.0.0", "Not supported: troupe loads no modules"),
});

} // namespace

std::span<const command_spec> unsupported_commands() { return unsupported_rows; }

} // namespace troupe::router::redis
