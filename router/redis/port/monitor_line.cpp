#include "router/redis/port/monitor_line.hpp"

#include "actors/base/text.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

constexpr auto monitored_bytes_max = std::size_t{64} << 10;

/// The right to read all keys does not cover what clients send to services.
bool is_redacted(const command_spec& spec, request_arguments request, std::size_t index) {
  const auto follows_auth = [&](std::size_t distance) {
    return index > distance && equals_ignoring_case(request[index - distance], "auth");
  };
  return (spec.id == command_id::auth && index > 0)
         || (spec.id == command_id::call && index > 2)
         || (spec.id == command_id::hello && (follows_auth(1) || follows_auth(2)));
}

void put_monitored_word(std::string& out, std::string_view word) {
  constexpr auto special = std::string_view{"\\\"\n\r\t\a\b"};
  constexpr auto letters = std::string_view{"\\\"nrtab"};
  out += " \"";
  for (const auto x : word)
    if (const auto found = special.find(x); found != std::string_view::npos)
      out += {'\\', letters[found]};
    else if (x >= ' ' && x <= '~')
      out += x;
    else
      out += fmt::format("\\x{:02x}", static_cast<unsigned char>(x));
  out += '"';
}

} // namespace

std::string monitor_line(
  const command_spec& spec, request_arguments request, const client_state& by,
  wall_point at) {
  const auto microseconds = at.time_since_epoch() / std::chrono::microseconds{1};
  auto result = fmt::format(
    "{}.{:06} [{} {}]", microseconds / 1'000'000, microseconds % 1'000'000,
    by.database_number, by.peer);
  auto room = monitored_bytes_max;
  for (std::size_t i = 0; i < request.size(); ++i) {
    const auto word = is_redacted(spec, request, i) ? "(redacted)" : request[i];
    put_monitored_word(result, word.substr(0, room));
    const auto cost = std::max<std::size_t>(word.size(), 1);
    if (cost > room)
      return result + " \"(truncated)\"";
    room -= cost;
  }
  return result;
}

} // namespace troupe::router::redis
