/// Commands that copy a value: to another key, or out of the database and back.
///
/// Source: Redis 7.0, db.c and cluster.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/stored_items.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/rdb/dump_payload.hpp"

#include <array>
#include <limits>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

using flag = data_flag;

/// What one command may read or build as a whole value. The counts keep that below a second.
class whole_value_budget {
public:
  explicit whole_value_budget(std::uint64_t bytes_max) : bytes_left_{bytes_max} {}

  [[nodiscard]] static std::uint64_t count_max(value_type of) {
    return of == value_type::list ? 2'000'000 : 500'000;
  }

  /// Returns whether the item fits.
  bool take(const value_item& x) {
    const auto bytes = x.bytes() + x.fields.size(); // Many empty fields take time, too.
    is_kept_
      = is_kept_ && bytes <= bytes_left_ && ++count_ <= count_max(value_type_of(x.kind));
    bytes_left_ -= is_kept_ ? bytes : 0;
    return is_kept_;
  }

  /// Passes all items to `each`. Returns false if they exceed the budget.
  template <class Each>
  bool
  walk(live_rows& rows, std::string_view key, const storage::row_ref& found, Each each) {
    auto at = walk_cursor{};
    const auto most = walk_limits{count_max(value_type_of(found.type)), true};
    const auto has_all = walk_value(rows, key, found, at, most, [&](const value_item& x) {
      if (take(x))
        each(x);
      return is_kept_;
    });
    return has_all && is_kept_;
  }

private:
  std::uint64_t bytes_left_;
  std::uint64_t count_ = 0;
  bool is_kept_ = true;
};

std::string
too_large_to_copy(std::string_view command, byte_size most, std::string_view setting) {
  return fmt::format(
    "ERR the value is too large for {}: the limits are {} ({}) and {} elements, {} in a list",
    command, to_text(most), setting, whole_value_budget::count_max(value_type::set),
    whole_value_budget::count_max(value_type::list));
}

// -- RENAME and RENAMENX

/// Moves only the row of the key, whatever the size of the value.
template <bool Replaces>
std::string rename(const data_command& x, live_rows& rows, const bounds&) {
  const auto from = x.arguments[0];
  const auto to = x.arguments[1];
  const auto found = rows.find(from);
  if (!found)
    return error_reply("ERR no such key");
  if (!Replaces && rows.find(to))
    return integer_reply(0);
  if (from != to) {
    rows.remove(from);
    rows.put(to, found->copy());
    rows.notify(event_class::generic, "rename_from", from);
    rows.notify(event_class::generic, "rename_to", to);
  }
  return Replaces ? simple_reply("OK") : integer_reply(1);
}

// -- COPY

/// COPY source destination [DB number] [REPLACE]. `number` is the database plus 1, or 0.
std::string read_copy(request_arguments request, data_command& out) {
  using int_limits = std::numeric_limits<std::int32_t>;
  for (std::size_t i = 3; i < request.size(); ++i) {
    if (equals_ignoring_case(request[i], "replace")) {
      out.add(flag::replaces);
      continue;
    }
    if (!equals_ignoring_case(request[i], "db") || ++i == request.size())
      return "ERR syntax error";
    const auto number = parse_integer(request[i]);
    if (!number)
      return not_an_integer;
    if (*number < int_limits::min() || *number > int_limits::max())
      return "ERR value is out of range, value must between -2147483648 and 2147483647";
    if (*number < 0 || *number >= databases_per_set)
      return "ERR DB index is out of range";
    out.number = *number + 1;
  }
  return {};
}

std::string copy_key(const data_command& x, live_rows& rows, const bounds& most) {
  const auto from = x.arguments[0];
  const auto to = x.arguments[1];
  if (x.number != 0 && x.number - 1 != rows.database().id % databases_per_set)
    return error_reply(
      "ERR Copying to another database is not supported, because databases may be on "
      "different shards; use DUMP and RESTORE");
  if (from == to)
    return error_reply("ERR source and destination objects are the same");
  const auto found = rows.find(from);
  if (!found || (rows.find(to) && !x.has(flag::replaces)))
    return integer_reply(0);
  if (storage::family_of(*found).empty()) {
    rows.put(to, found->copy());
  } else {
    if (value_type_of(found->type) == value_type::unknown)
      return error_reply(wrong_type);
    auto piece = std::string{};
    const auto fits = whole_value_budget{most.reply_max.bytes}.walk(
      rows, from, *found, [&piece](const value_item& each) { put_item(piece, each); });
    if (!fits || rows.lacks_rows())
      return error_reply(too_large_to_copy("COPY", most.reply_max, "resp.request_max"));
    rows.remove(to);
    if (!store_piece(rows, to, piece))
      return error_reply("ERR the stored value is malformed");
    if (const auto made = rows.find(to))
      rows.revise(to, *made).expire_at_ms = found->expire_at_ms;
  }
  rows.notify(event_class::generic, "copy_to", to);
  return integer_reply(1);
}

// -- DUMP and RESTORE

void dump_key(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    return put_null(out, x.protocol());
  if (value_type_of(found->type) == value_type::unknown)
    return put_error(out, wrong_type);
  auto writer = dump_writer{};
  const auto fits = whole_value_budget{most.value_max.bytes}.walk(
    rows, x.arguments[0], *found,
    [&writer](const value_item& each) { writer.add(each); });
  const auto result = fits && !rows.lacks_rows() ? writer.finish() : std::string{};
  if (result.empty() || result.size() > most.value_max.bytes)
    return put_error(
      out, too_large_to_copy("RESTORE", most.value_max, "resp.bulk_max") + "; "
             + export_remedy);
  put_bulk(out, result);
}

/// The options of RESTORE. Eviction here needs neither IDLETIME nor FREQ.
std::string read_restore_options(request_arguments words, data_command& out) {
  out.add(flag::from_now);
  auto has_idle_time = false;
  auto has_frequency = false;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto word = words[i];
    if (equals_ignoring_case(word, "replace")) {
      out.add(flag::replaces);
      continue;
    }
    if (equals_ignoring_case(word, "absttl")) {
      out.drop(flag::from_now);
      continue;
    }
    const auto is_idle_time = equals_ignoring_case(word, "idletime");
    if (!is_idle_time && !equals_ignoring_case(word, "freq"))
      return "ERR syntax error";
    (is_idle_time ? has_idle_time : has_frequency) = true;
    if (++i == words.size() || (has_idle_time && has_frequency))
      return "ERR syntax error";
    const auto number = parse_integer(words[i]);
    if (!number)
      return not_an_integer;
    if (is_idle_time && *number < 0)
      return "ERR Invalid IDLETIME value, must be >= 0";
    if (!is_idle_time && (*number < 0 || *number > 255))
      return "ERR Invalid FREQ value, must be >= 0 and <= 255";
  }
  return {};
}

// Redis reports a wrong time only if the key is free, so the master must decide. It gets one of
// these numbers, and no payload: earlier versions then refuse the command, too.
constexpr auto restore_time_is_no_number = std::int64_t{-1};
constexpr auto restore_time_is_negative = std::int64_t{-2};

/// RESTORE key time value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]
std::string read_restore(request_arguments request, data_command& out) {
  if (auto failure = read_restore_options(request.subspan(4), out); !failure.empty())
    return failure;
  const auto time = parse_integer(request[2]);
  if (!time || *time < 0) {
    out.number = time ? restore_time_is_negative : restore_time_is_no_number;
    out.arguments[1] = "";
    return {};
  }
  out.arguments[1] = request[3];
  out.number = *time;
  if (*time > 0)
    out.add(flag::expires);
  return {};
}

/// Reads the whole payload before anything is changed. Returns an error, or "" if there is none.
std::string
piece_of_payload(std::string_view payload, const bounds& most, std::string& piece) {
  if (!is_dump(payload))
    return "ERR DUMP payload version or checksum are wrong";
  const auto bytes_max = most.reply_max.bytes;
  auto budget = whole_value_budget{bytes_max};
  const auto why = read_dump(
    payload, {most.value_max.bytes, 2 * bytes_max, 2 * bytes_max},
    [&](const value_item& x) {
      put_item(piece, x);
      return budget.take(x);
    });
  if (!why)
    return {};
  if (why == ec::cancelled)
    return too_large_to_copy("RESTORE", most.reply_max, "resp.request_max");
  return why == ec::too_large ? "ERR the value cannot be restored: " + sentence_of(why)
                              : "ERR Bad data format";
}

std::string restore(const data_command& x, live_rows& rows, const bounds& most) {
  const auto key = x.arguments[0];
  const auto exists = rows.find(key).has_value();
  if (exists && !x.has(flag::replaces))
    return error_reply("BUSYKEY Target key name already exists.");
  if (x.number < 0)
    return error_reply(
      x.number == restore_time_is_negative ? "ERR Invalid TTL value, must be >= 0"
                                           : not_an_integer);
  auto piece = std::string{};
  if (const auto why = piece_of_payload(x.arguments[1], most, piece); !why.empty())
    return error_reply(why);
  const auto expiry = x.has(flag::expires) ? expiry_of(x, rows) : 0;
  if (!expiry)
    return error_reply(bad_expiry(x));
  const auto expire_at_ms = static_cast<std::uint64_t>(*expiry);
  if (exists)
    rows.remove(key); // The new value must not share rows with the old one.
  if (x.has(flag::expires) && expire_at_ms <= rows.wall_ms()) {
    if (exists)
      rows.notify(event_class::generic, "del", key);
    return simple_reply("OK");
  }
  if (!store_piece(rows, key, piece))
    return error_reply("ERR Bad data format");
  if (const auto made = rows.find(key))
    rows.revise(key, *made).expire_at_ms = expire_at_ms;
  rows.notify(event_class::generic, "restore", key);
  return simple_reply("OK");
}

constexpr auto two_keys = key_positions{1, 2, 1};

constexpr auto copy_rows = std::to_array<command_spec>({
  data_spec(
    "copy", 780, -3, "write denyoom", two_keys, "generic", "6.2.0",
    "Duplicate a value under another key", copy_key, read_copy, 2),
  data_spec(
    "dump", 21, 2, "readonly", one_key, "generic", "2.6.0",
    "Export a value as bytes that RESTORE accepts", dump_key),
  data_spec(
    "rename", 59, 3, "write", two_keys, "generic", "1.0.0",
    "Move a value to another key, replacing what is there", rename<true>),
  data_spec(
    "renamenx", 60, 3, "write fast", two_keys, "generic", "1.0.0",
    "Move a value to another key, unless that key is taken", rename<false>),
  data_spec(
    "restore", 61, -4, "write denyoom", one_key, "generic", "2.6.0",
    "Import a value that DUMP has exported", restore, read_restore, 2),
});

} // namespace

std::span<const command_spec> copy_commands() { return copy_rows; }

} // namespace troupe::router::redis
