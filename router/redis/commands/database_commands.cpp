/// Commands on a whole database that lives in one slot. For the spread database, and outside of
/// transactions and scripts, `router/redis/databases` makes several requests of one command.
///
/// Source: Redis 7.0, db.c.
#include "router/redis/commands/database_commands.hpp"

#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/values/eviction.hpp"
#include "router/redis/values/pattern.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

/// The total size of rows that are loaded only to see their type or expiry.
constexpr auto database_loaded_bytes_max = std::size_t{16} << 20;

/// KEYS reads all of them in one evaluation.
constexpr auto database_keys_at_once_max = std::uint64_t{100'000};

constexpr auto expired_rows_at_once_max = std::size_t{1'024};
constexpr auto expired_names_bytes_max = std::size_t{1} << 20;

std::string not_for_spread_database(const data_command& x) {
  return error_reply(fmt::format(
    "ERR database 0 is spread over all shards, so a transaction or script cannot use {} on it; "
    "select another database",
    upper_case(x.spec->name)));
}

std::string read_database_scan(request_arguments request, data_command&) {
  auto unused = scan_request{};
  return read_scan_request(request.subspan(1), unused);
}

/// Appends the keys of the next part that `what` asks for. Returns the next cursor.
std::uint64_t list_database_part(
  live_rows& rows, const scan_request& what, key_matcher& matches,
  std::vector<std::string>& out) {
  auto& database = rows.in_one_slot();
  const auto reads_rows = what.type || database.size().expiring > 0;
  const auto count = reads_rows
                       ? std::min(what.count, database.rows_in(database_loaded_bytes_max))
                       : what.count;
  auto part = database.list(what.cursor, count, false);
  for (auto& x : part.keys) {
    rows.add_work(matches.steps_for(x.name));
    if (!matches(x.name))
      continue;
    if (x.expires || what.type) {
      const auto found = rows.peek(x.name);
      if (!found || (what.type && to_string(value_type_of(found->type)) != *what.type))
        continue;
    }
    out.push_back(std::move(x.name));
  }
  return part.next;
}

void database_scan(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  auto what = scan_request{};
  if (const auto wrong = read_scan_request(x.from(0), what); !wrong.empty())
    return put_error(out, wrong);
  if (rows.database().is_spread()) {
    out += not_for_spread_database(x);
    return;
  }
  auto matches = key_matcher{what.pattern};
  auto keys = std::vector<std::string>{};
  const auto next = list_database_part(rows, what, matches, keys);
  out += matches.has_given_up() ? error_reply(key_matcher::too_slow)
                                : scan_reply(next, keys);
}

void database_keys(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  if (rows.database().is_spread()) {
    out += not_for_spread_database(x);
    return;
  }
  if (rows.in_one_slot().size().keys > database_keys_at_once_max)
    return put_error(
      out, fmt::format(
             "ERR in a transaction or script, KEYS reads at most {} keys; use SCAN",
             database_keys_at_once_max));
  auto matches = key_matcher{x.arguments[0]};
  auto what = scan_request{.count = scan_count_max};
  auto keys = std::vector<std::string>{};
  auto bytes = std::size_t{0};
  do {
    const auto known = keys.size();
    what.cursor = list_database_part(rows, what, matches, keys);
    for (auto i = known; i < keys.size(); ++i)
      bytes += keys[i].size();
    if (bytes > most.reply_max.bytes)
      return put_error(
        out, "ERR the reply exceeds " + to_text(most.reply_max)
               + " (resp.request_max); use SCAN");
  } while (what.cursor != 0);
  out += matches.has_given_up() ? error_reply(key_matcher::too_slow) : keys_reply(keys);
}

void database_key_count(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  if (rows.database().is_spread())
    out += not_for_spread_database(x);
  else
    put_integer(out, static_cast<std::int64_t>(rows.in_one_slot().size().keys));
}

void database_counts(
  const data_command&, live_rows& rows, const bounds&, std::string& out) {
  const auto size
    = rows.database().is_spread() ? database_size{} : rows.in_one_slot().size();
  put_array(out, 3);
  for (const auto count : {size.keys, size.expiring, size.bytes})
    put_integer(out, static_cast<std::int64_t>(count));
}

void database_random_key(
  const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  if (rows.database().is_spread()) {
    out += not_for_spread_database(x);
    return;
  }
  // The first key behind a position would be the more likely, the larger the gap before it.
  constexpr auto candidate_count = std::size_t{16};
  constexpr auto draws_max = 1'000; // Each one deletes a key that has expired.
  auto& database = rows.in_one_slot();
  auto random = random_source{static_cast<std::uint64_t>(x.number)};
  for (auto draw = 0; draw < draws_max && database.size().keys > 0 && !rows.lacks_rows();
       ++draw) {
    const auto is_small = database.size().keys <= candidate_count;
    const auto from = is_small ? 0 : random.below(key_position_end);
    auto keys = database.list(from, candidate_count, false).keys;
    if (!is_small && keys.size() < candidate_count)
      for (auto& more : database.list(0, candidate_count - keys.size(), false).keys)
        keys.push_back(std::move(more));
    if (keys.empty())
      continue;
    const auto& chosen = keys[random.below(keys.size())];
    if (!is_staging_key(chosen.name) && (!chosen.expires || rows.peek(chosen.name)))
      return put_bulk(out, chosen.name);
  }
  put_null(out, x.protocol());
}

std::string read_flush_mode(request_arguments request, data_command&) {
  const auto is_mode
    = request.size() == 2
      && (equals_ignoring_case(request[1], "sync") || equals_ignoring_case(request[1], "async"));
  return request.size() == 1 || is_mode ? "" : "ERR syntax error";
}

std::string flush_database(const data_command& x, live_rows& rows, const bounds&) {
  if (rows.database().is_spread())
    return not_for_spread_database(x);
  rows.in_one_slot().flush();
  if (rows.forms().awaited != nullptr)
    rows.add_note({note_kind::flushed, rows.database().id});
  return simple_reply("OK");
}

std::string refuse_flushall(const data_command&, live_rows&, const bounds&) {
  return error_reply(
    "ERR databases may be on different shards, so a transaction or script cannot use FLUSHALL; use "
    "FLUSHDB");
}

constexpr auto database_out_of_range = "ERR DB index is out of range";

std::optional<std::int64_t> read_database_number(std::string_view text) {
  const auto result = parse_integer(text);
  using limits_of_int = std::numeric_limits<std::int32_t>;
  return result && *result >= limits_of_int::min() && *result <= limits_of_int::max()
           ? result
           : std::nullopt;
}

bool is_database_number(std::int64_t x) {
  return x >= 0 && x < std::int64_t{databases_per_set};
}

std::string refuse_move(const data_command& x, live_rows& rows, const bounds&) {
  const auto to = read_database_number(x.arguments[1]);
  if (!to)
    return error_reply(not_an_integer);
  if (!is_database_number(*to))
    return error_reply(database_out_of_range);
  if (*to == std::int64_t{rows.database().id % databases_per_set})
    return error_reply("ERR source and destination objects are the same");
  if (!rows.find(x.arguments[0]))
    return integer_reply(0);
  return error_reply(
    "ERR MOVE is not supported, because databases may be on different shards; use DUMP and RESTORE");
}

std::string refuse_swapdb(const data_command& x, live_rows&, const bounds&) {
  const auto first = read_database_number(x.arguments[0]);
  const auto second = read_database_number(x.arguments[1]);
  if (!first || !second)
    return error_reply(
      first ? "ERR invalid second DB index" : "ERR invalid first DB index");
  if (!is_database_number(*first) || !is_database_number(*second))
    return error_reply(database_out_of_range);
  if (*first == *second)
    return simple_reply("OK");
  return error_reply(
    "ERR SWAPDB is not supported, because databases may be on different shards");
}

std::string expire_stored_rows(const data_command& x, live_rows& rows, const bounds&) {
  // The rows may have to be loaded, so it asks for more of them only when it knows their sizes.
  constexpr auto first_load_count = std::size_t{16};
  auto pending_eviction = std::optional<database_terms>{};
  auto largest = std::size_t{1};
  auto loads_left = first_load_count;
  for (const auto row : x.arguments) {
    const auto work = rows.work();
    if (work > 2 * database_loaded_bytes_max || (rows.lacks_rows() && loads_left-- == 0))
      break;
    if (const auto terms = rows.expire_row(row))
      pending_eviction = terms;
    if (!rows.lacks_rows()) {
      largest = std::max(largest, rows.work() - work);
      loads_left = std::max(first_load_count, database_loaded_bytes_max / largest);
    }
  }
  if (pending_eviction) {
    pending_eviction->id = rows.database().id;
    make_room(rows, *pending_eviction, 0);
  }
  return {};
}

std::string delete_keys_quietly(const data_command& x, live_rows& rows, const bounds&) {
  for (const auto key : x.arguments) {
    rows.remove(key);
    rows.tell_waiters(event_class::generic, "del", key);
  }
  return simple_reply("OK");
}

std::string only_make_room(const data_command&, live_rows&, const bounds&) {
  return simple_reply("OK");
}

constexpr std::uint16_t database_command_number(command_id x) {
  return static_cast<std::uint16_t>(x);
}

constexpr auto database_command_rows = std::array{
  data_spec(
    "database-size", database_command_number(database_size_id), 1, "internal readonly",
    {}, "server", "", "", database_counts),
  data_spec(
    "dbsize", database_command_number(dbsize_id), 1, "readonly fast", {}, "server",
    "1.0.0", "Tell how many keys the database holds", database_key_count),
  data_spec(
    "delete-keys", database_command_number(delete_keys_id), -2, "internal write",
    all_keys, "server", "", "", delete_keys_quietly),
  data_spec(
    "expire-rows", database_command_number(expire_rows_id), -2, "internal write", {},
    "server", "", "", expire_stored_rows),
  data_spec(
    "flushall", database_command_number(flushall_id), -1, "write", {}, "server", "1.0.0",
    "Deletes the keys of all databases of the connection.", refuse_flushall,
    read_flush_mode),
  data_spec(
    "flushdb", database_command_number(flushdb_id), -1, "write", {}, "server", "1.0.0",
    "Deletes all keys of the database.", flush_database, read_flush_mode),
  data_spec(
    "keys", database_command_number(keys_id), 2, "readonly", {}, "generic", "1.0.0",
    "Search the whole database for keys, by a glob pattern", database_keys),
  data_spec(
    "make-room", database_command_number(make_room_id), 1, "internal write", {}, "server",
    "", "", only_make_room),
  data_spec(
    "move", 742, 3, "write fast", one_key, "generic", "1.0.0",
    "Fails if the key exists: databases may be on different shards.", refuse_move),
  with_seed(data_spec(
    "randomkey", database_command_number(randomkey_id), 1, "readonly", {}, "generic",
    "1.0.0", "Pick one of the database's keys at random", database_random_key)),
  data_spec(
    "scan", database_command_number(scan_id), -2, "readonly", {}, "generic", "2.8.0",
    "Returns the next part of the keys of the database.", database_scan,
    read_database_scan),
  data_spec(
    "swapdb", 743, 3, "write fast", {}, "server", "4.0.0",
    "Fails for two different databases: they may be on different shards.", refuse_swapdb),
};

} // namespace

std::span<const command_spec> database_commands() { return database_command_rows; }

std::string read_scan_request(request_arguments arguments, scan_request& out) {
  const auto cursor = parse_scan_cursor(arguments[0]);
  if (!cursor)
    return "ERR invalid cursor";
  out.cursor = *cursor;
  for (auto i = std::size_t{1}; i < arguments.size(); i += 2) {
    const auto is = [&](std::string_view option) {
      return i + 1 < arguments.size() && equals_ignoring_case(arguments[i], option);
    };
    if (is("match")) {
      out.pattern = arguments[i + 1];
    } else if (is("type")) {
      out.type = lower_case(arguments[i + 1]);
    } else if (is("count")) {
      const auto count = parse_integer(arguments[i + 1]);
      if (!count || *count < 1)
        return count ? "ERR syntax error" : not_an_integer;
      out.count = std::min(static_cast<std::size_t>(*count), scan_count_max);
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

bool key_matcher::operator()(std::string_view key) {
  return !is_staging_key(key) && !has_given_up()
         && (pattern_ == "*" || matches_pattern(pattern_, key, steps_left_));
}

std::size_t key_matcher::steps_for(std::string_view key) const {
  return pattern_steps(pattern_, key, steps_left_);
}

std::string keys_reply(const std::vector<std::string>& keys) {
  auto result = std::string{};
  put_bulk_array(result, keys);
  return result;
}

std::string scan_reply(std::uint64_t cursor, const std::vector<std::string>& keys) {
  return "*2\r\n" + bulk_reply(std::to_string(cursor)) + keys_reply(keys);
}

storage::command database_command(
  command_id id, const database_terms& database, request_arguments arguments) {
  auto result = data_command{};
  result.spec = find_data_command(id);
  result.arguments.assign(arguments.begin(), arguments.end());
  result.origin.database = database;
  return encode(result);
}

storage::command
command_to_expire_rows(std::uint32_t database, std::span<const std::string_view> rows) {
  auto count = std::size_t{0};
  auto bytes = std::size_t{0};
  while (count < std::min(rows.size(), expired_rows_at_once_max)
         && bytes < expired_names_bytes_max)
    bytes += rows[count++].size();
  return database_command(expire_rows_id, {.id = database}, rows.first(count));
}

} // namespace troupe::router::redis
