/// Single flight: of all clients that miss a key, one computes its value.
///
/// `values/leases.hpp` says how other writes end a lease.
/// Source: Nishtala et al., "Scaling Memcache at Facebook" (2013), section 3.2.1.
#include "actors/base/text.hpp"
#include "router/redis/commands/blocking.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/leases.hpp"

#include <algorithm>
#include <array>

namespace troupe::router::redis {

namespace {

constexpr auto lease_ms_max = std::int64_t{24} * 60 * 60 * 1'000;

struct lease_request {
  std::uint64_t lease_ms = 0;
  std::uint64_t early_ms = 0;
  std::string_view timeout = "0";
  bool waits = true;
};

/// Reads the arguments after the key. Returns the error, or "" if there is none.
std::string read_lease_request(request_arguments words, lease_request& out) {
  const auto lease_ms = parse_integer(words[0]);
  if (!lease_ms)
    return not_an_integer;
  if (*lease_ms < 1 || *lease_ms > lease_ms_max)
    return "ERR the lease must last 1 to 86400000 milliseconds";
  out.lease_ms = static_cast<std::uint64_t>(*lease_ms);
  auto has_timeout = false;
  for (std::size_t i = 1; i < words.size(); ++i) {
    const auto has_value = i + 1 < words.size();
    if (equals_ignoring_case(words[i], "nowait") && !has_timeout) {
      out.waits = false;
    } else if (equals_ignoring_case(words[i], "timeout") && has_value && out.waits) {
      out.timeout = words[++i];
      has_timeout = true;
    } else if (equals_ignoring_case(words[i], "early") && has_value) {
      const auto early_ms = parse_integer(words[++i]);
      if (!early_ms || *early_ms < 0)
        return not_an_integer;
      out.early_ms = static_cast<std::uint64_t>(*early_ms);
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::string parse_getlease(request_arguments request, data_command& out) {
  auto wanted = lease_request{};
  if (auto wrong = read_lease_request(request.subspan(2), wanted); !wrong.empty())
    return wrong;
  return wanted.waits ? read_block_milliseconds(wanted.timeout, out) : std::string{};
}

std::string lease_reply(
  const data_command& x, const std::optional<storage::row_ref>& value,
  std::uint64_t token) {
  auto result = std::string{};
  put_array(result, 2);
  if (value)
    put_bulk(result, value->bytes);
  else
    put_null(result, x.protocol());
  put_integer(result, static_cast<std::int64_t>(token));
  return result;
}

/// The bytes of a lease's row.
std::string leased_version(const std::optional<storage::row_ref>& value) {
  return std::to_string(value ? value->version : 0);
}

/// Returns when the lease of the key ends, which is also its token. 0 if there is none.
std::uint64_t end_of_lease(
  const live_rows& rows, std::string_view key,
  const std::optional<storage::row_ref>& value) {
  const auto lease = rows.find_side(lease_row_key(rows.database().id, key));
  const auto is_valid = lease && lease->expire_at_ms > rows.wall_ms()
                        && (!value || lease->bytes == leased_version(value));
  return is_valid ? lease->expire_at_ms : 0;
}

/// GETLEASE key milliseconds [EARLY milliseconds] [TIMEOUT milliseconds | NOWAIT]
std::string getlease(const data_command& x, live_rows& rows, const bounds& most) {
  auto wanted = lease_request{};
  if (const auto wrong = read_lease_request(x.from(1), wanted); !wrong.empty())
    return error_reply(wrong);
  const auto key = x.arguments[0];
  const auto now_ms = rows.wall_ms();
  const auto value = rows.find(key);
  if (value && !is_string(*value))
    return error_reply(wrong_type);
  if (
    value && (value->expire_at_ms == 0 || value->expire_at_ms - now_ms > wanted.early_ms))
    return lease_reply(x, value, 0);
  const auto taken_until_ms = end_of_lease(rows, key, value);
  const auto until_ms = taken_until_ms != 0 ? taken_until_ms : now_ms + wanted.lease_ms;
  if (most.listener != nullptr)
    most.listener->leases().saw(rows.database().id, key, until_ms);
  if (taken_until_ms == 0) {
    rows.put_side(
      lease_row_key(rows.database().id, key), {0, 0, until_ms, leased_version(value)});
    return lease_reply(x, value, until_ms);
  }
  if (value)
    return lease_reply(x, value, 0);
  const auto left_ms = std::min(until_ms - now_ms, std::uint64_t{lease_ms_max});
  return nothing_yet(
    x, rows, lease_reply(x, value, 0), static_cast<std::uint32_t>(left_ms));
}

std::string parse_dellease(request_arguments request, data_command& out) {
  const auto token = parse_integer(request[2]);
  out.number = token.value_or(0);
  return token ? "" : not_an_integer;
}

/// DELLEASE key token
std::string dellease(const data_command& x, live_rows& rows, const bounds&) {
  const auto key = x.arguments[0];
  const auto until_ms = end_of_lease(rows, key, rows.find(key));
  if (until_ms == 0 || until_ms != static_cast<std::uint64_t>(x.number))
    return integer_reply(0);
  rows.remove_side(lease_row_key(rows.database().id, key));
  rows.add_note({note_kind::ready, rows.database().id, key});
  return integer_reply(1);
}

constexpr auto lease_rows = std::array{
  data_spec(
    "dellease", 723, 3, "write fast", one_key, "string", "7.0.0",
    "Give up the lease of a key without setting its value", dellease, parse_dellease, 1),
  data_spec(
    "getlease", 722, -3, "write blocking", one_key, "string", "7.0.0",
    "Get the value of a key, or a lease to compute it while other clients wait", getlease,
    parse_getlease),
};

} // namespace

std::span<const command_spec> lease_commands() { return lease_rows; }

} // namespace troupe::router::redis
