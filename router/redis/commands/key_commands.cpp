/// Commands for rows of any type: whether a key exists, when it expires, its deletion.
///
/// Source: Redis 7.0, db.c and expire.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/row_types.hpp"

#include <algorithm>
#include <array>
#include <limits>

namespace troupe::router::redis {

namespace {

using flag = data_flag;

std::string del(const data_command& x, live_rows& rows, const bounds&) {
  auto count = std::int64_t{0};
  for (const auto& key : x.arguments) {
    if (rows.find(key)) {
      rows.remove(key);
      rows.notify(event_class::generic, "del", key);
      ++count;
    }
  }
  return integer_reply(count);
}

void exists(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  put_integer(out, std::ranges::count_if(x.arguments, [&](const auto& key) {
                return rows.find(key).has_value();
              }));
}

void type(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  put_simple(out, found ? to_string(value_type_of(found->type)) : "none");
}

// -- expiry

/// What the time in a command, or in a reply, is counted from.
constexpr auto from_now = true;
constexpr auto since_1970 = false;

std::string read_conditions(request_arguments words, data_command& out) {
  for (const auto& x : words) {
    if (equals_ignoring_case(x, "nx"))
      out.add(flag::if_absent);
    else if (equals_ignoring_case(x, "xx"))
      out.add(flag::if_present);
    else if (equals_ignoring_case(x, "gt"))
      out.add(flag::if_later);
    else if (equals_ignoring_case(x, "lt"))
      out.add(flag::if_earlier);
    else
      return "ERR Unsupported option " + std::string{x};
  }
  const auto later = out.has(flag::if_later);
  const auto earlier = out.has(flag::if_earlier);
  if (out.has(flag::if_absent) && (out.has(flag::if_present) || later || earlier))
    return "ERR NX and XX, GT or LT options at the same time are not compatible";
  if (later && earlier)
    return "ERR GT and LT options at the same time are not compatible";
  return {};
}

/// EXPIRE key time [NX | XX | GT | LT]
template <time_unit In, bool FromNow>
std::string read_expire(request_arguments request, data_command& out) {
  if (auto failure = read_conditions(request.subspan(3), out); !failure.empty())
    return failure;
  if (FromNow)
    out.add(flag::from_now);
  return read_expiry(request[2], In, true, out);
}

/// Whether the command's conditions let the row expire `at`. A row without an expiry
/// counts as one that expires after all others.
bool may_expire(const data_command& x, const storage::row_ref& found, std::int64_t at) {
  const auto expires = found.expire_at_ms != 0;
  const auto now = static_cast<std::int64_t>(found.expire_at_ms);
  if (x.has(flag::if_absent) && expires)
    return false;
  if (x.has(flag::if_present) && !expires)
    return false;
  if (x.has(flag::if_later) && (!expires || at <= now))
    return false;
  return !x.has(flag::if_earlier) || !expires || at < now;
}

std::string expire(const data_command& x, live_rows& rows, const bounds&) {
  const auto at = expiry_of(x, rows);
  if (!at)
    return error_reply(bad_expiry(x));
  const auto found = rows.find(x.arguments[0]);
  if (!found || !may_expire(x, *found, *at))
    return integer_reply(0);
  change_expiry(rows, x.arguments[0], *found, *at);
  return integer_reply(1);
}

std::string persist(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (!found || found->expire_at_ms == 0)
    return integer_reply(0);
  remove_expiry(rows, x.arguments[0], *found);
  return integer_reply(1);
}

/// -2: there is no such key; -1: it does not expire.
template <time_unit In, bool FromNow>
void time_to_live(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    return put_integer(out, -2);
  if (found->expire_at_ms == 0)
    return put_integer(out, -1);
  constexpr auto most = std::uint64_t{std::numeric_limits<std::int64_t>::max()};
  const auto time = found->expire_at_ms - (FromNow ? rows.wall_ms() : 0);
  const auto milliseconds = static_cast<std::int64_t>(std::min(time, most));
  if (In == time_unit::milliseconds)
    return put_integer(out, milliseconds);
  put_integer(out, milliseconds / 1'000 + (milliseconds % 1'000 >= 500 ? 1 : 0));
}

constexpr auto key_rows = std::to_array<command_spec>({
  data_spec(
    "exists", 3, -2, "readonly fast", all_keys, "generic", "1.0.0",
    "Count how many of these keys are present", exists),
  data_spec(
    "ttl", 5, 2, "readonly fast", one_key, "generic", "1.0.0",
    "Tell how many seconds a key has left", time_to_live<in_seconds, from_now>),
  data_spec(
    "pttl", 6, 2, "readonly fast", one_key, "generic", "2.6.0",
    "Tell how many milliseconds a key has left", time_to_live<in_milliseconds, from_now>),
  data_spec(
    "expiretime", 7, 2, "readonly fast", one_key, "generic", "7.0.0",
    "Tell when a key expires, in seconds since 1970",
    time_to_live<in_seconds, since_1970>),
  data_spec(
    "pexpiretime", 8, 2, "readonly fast", one_key, "generic", "7.0.0",
    "Tell when a key expires, in milliseconds since 1970",
    time_to_live<in_milliseconds, since_1970>),
  data_spec(
    "type", 9, 2, "readonly fast", one_key, "generic", "1.0.0",
    "Tell what kind of value a key holds", type),
  data_spec(
    "touch", 361, -2, "readonly fast", all_keys, "generic", "3.2.1",
    "Count the keys that exist, which marks them as used", exists),
  data_spec(
    "del", 46, -2, "write", all_keys, "generic", "1.0.0",
    "Remove keys of any type, and count those that existed", del),
  data_spec(
    "unlink", 47, -2, "write fast", all_keys, "generic", "4.0.0", "Another name for DEL",
    del),
  data_spec(
    "expire", 48, -3, "write fast", one_key, "generic", "1.0.0",
    "Make a key expire after a number of seconds", expire,
    read_expire<in_seconds, from_now>, 1),
  data_spec(
    "pexpire", 49, -3, "write fast", one_key, "generic", "2.6.0",
    "Make a key expire after a number of milliseconds", expire,
    read_expire<in_milliseconds, from_now>, 1),
  data_spec(
    "expireat", 50, -3, "write fast", one_key, "generic", "1.2.0",
    "Make a key expire at a time given in seconds since 1970", expire,
    read_expire<in_seconds, since_1970>, 1),
  data_spec(
    "pexpireat", 51, -3, "write fast", one_key, "generic", "2.6.0",
    "Make a key expire at a time given in milliseconds since 1970", expire,
    read_expire<in_milliseconds, since_1970>, 1),
  data_spec(
    "persist", 52, 2, "write fast", one_key, "generic", "2.2.0",
    "Keep a key from expiring", persist),
});

} // namespace

std::span<const command_spec> key_commands() { return key_rows; }

} // namespace troupe::router::redis
