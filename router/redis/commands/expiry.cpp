#include "router/redis/commands/expiry.hpp"

#include "router/redis/protocol/integer.hpp"

#include <limits>
#include <utility>

namespace troupe::router::redis {

namespace {

using number_limits = std::numeric_limits<std::int64_t>;

std::int64_t signed_wall(const live_rows& rows) {
  return static_cast<std::int64_t>(rows.wall_ms());
}

} // namespace

std::string
read_expiry(std::string_view text, time_unit in, bool may_be_past, data_command& out) {
  const auto unit_ms = std::int64_t{in == time_unit::seconds ? 1'000 : 1};
  const auto least = may_be_past ? number_limits::min() / unit_ms : 1;
  const auto number = parse_integer(text);
  if (!number)
    return not_an_integer;
  if (*number < least || *number > number_limits::max() / unit_ms)
    return bad_expiry(out);
  out.number = *number * unit_ms;
  out.add(data_flag::expires);
  return {};
}

std::string bad_expiry(const data_command& x) {
  return "ERR invalid expire time in '" + std::string{x.spec->name} + "' command";
}

std::optional<std::int64_t> expiry_of(const data_command& x, const live_rows& rows) {
  const auto base = x.has(data_flag::from_now) ? signed_wall(rows) : 0;
  if (x.number > number_limits::max() - base)
    return std::nullopt;
  return x.number + base;
}

bool is_past(const live_rows& rows, std::int64_t at) { return at <= signed_wall(rows); }

void change_expiry(
  live_rows& rows, std::string_view key, const storage::row_ref& found, std::int64_t at) {
  if (is_past(rows, at))
    rows.remove(key);
  else
    rows.revise(key, found).expire_at_ms = static_cast<std::uint64_t>(at);
  rows.notify(event_class::generic, is_past(rows, at) ? "del" : "expire", key);
}

void remove_expiry(live_rows& rows, std::string_view key, const storage::row_ref& found) {
  rows.revise(key, found).expire_at_ms = 0;
  rows.notify(event_class::generic, "persist", key);
}

void put_until(
  live_rows& rows, std::string_view key, storage::row value, std::int64_t at) {
  if (is_past(rows, at)) {
    rows.remove(key);
    return;
  }
  value.expire_at_ms = static_cast<std::uint64_t>(at);
  rows.put(key, std::move(value));
}

} // namespace troupe::router::redis
