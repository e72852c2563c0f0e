/// Commands on hashes.
///
/// Source: Redis 7.0, t_hash.c and db.c.
#include "actors/base/random.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/collections.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/float_text.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/pattern.hpp"
#include "router/redis/values/stored_hash.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

std::string long_name() {
  return "ERR the name of a field exceeds 64 KiB; use the value for so much data";
}

bool is_long_name(std::string_view x) { return x.size() > field_name_bytes_max; }

// -- reads

void hget(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  const auto found = hash.find(x.arguments[1]);
  if (found)
    put_bulk(out, *found);
  else
    put_null(out, x.protocol());
}

void hmget(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  const auto begin = out.size();
  const auto names = x.from(1);
  put_array(out, names.size());
  for (auto i = std::size_t{0}; i < names.size(); ++i) {
    if (const auto found = hash.find(names, i))
      put_bulk(out, *found);
    else
      put_null(out, x.protocol());
    if (out.size() - begin > most.reply_max.bytes)
      return replace_by_error(
        out, begin,
        "ERR the values exceed " + to_text(most.reply_max)
          + " together (resp.request_max); ask for fewer at a time");
  }
}

void hexists(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  put_integer(out, hash.find(x.arguments[1]) ? 1 : 0);
}

void hlen(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(hash.size()));
}

void hstrlen(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  const auto found = hash.find(x.arguments[1]);
  put_integer(out, found ? static_cast<std::int64_t>(found->size()) : 0);
}

// -- writes

/// HSET and HMSET key field value [field value ...]
std::string read_hset(request_arguments request, data_command& out) {
  if (request.size() % 2 != 0)
    return "ERR wrong number of arguments for '" + std::string{out.spec->name}
           + "' command";
  for (std::size_t i = 2; i < request.size(); i += 2)
    if (is_long_name(request[i]))
      return long_name();
  return {};
}

/// Returns how many fields are new; none if the key holds another type.
std::optional<std::int64_t> set_fields(const data_command& x, live_rows& rows) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return std::nullopt;
  const auto added = hash.put_all(x.from(1));
  rows.notify(event_class::hash, "hset", x.arguments[0]);
  return static_cast<std::int64_t>(added);
}

std::string hset(const data_command& x, live_rows& rows, const bounds&) {
  const auto added = set_fields(x, rows);
  return added ? integer_reply(*added) : error_reply(wrong_type);
}

std::string hmset(const data_command& x, live_rows& rows, const bounds&) {
  return set_fields(x, rows) ? simple_reply("OK") : error_reply(wrong_type);
}

std::string read_hsetnx(request_arguments request, data_command&) {
  return is_long_name(request[2]) ? long_name() : "";
}

std::string hsetnx(const data_command& x, live_rows& rows, const bounds&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  if (hash.find(x.arguments[1]))
    return integer_reply(0);
  hash.put(x.arguments[1], x.arguments[2]);
  rows.notify(event_class::hash, "hset", x.arguments[0]);
  return integer_reply(1);
}

std::string read_hextend(request_arguments request, data_command&) {
  return is_long_name(request[3]) ? long_name() : "";
}

/// HEXTEND key present field value. Redis has no such command: there, HSETNX would bring a
/// hash back that has just expired or was deleted.
std::string hextend(const data_command& x, live_rows& rows, const bounds&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  if (!hash.find(x.arguments[1]) || hash.find(x.arguments[2]))
    return integer_reply(0);
  hash.put(x.arguments[2], x.arguments[3]);
  rows.notify(event_class::hash, "hset", x.arguments[0]);
  return integer_reply(1);
}

std::string hdel(const data_command& x, live_rows& rows, const bounds&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  auto count = std::int64_t{0};
  for (const auto& field : x.from(1))
    count += hash.remove(field) ? 1 : 0;
  if (count > 0) {
    rows.notify(event_class::hash, "hdel", x.arguments[0]);
    if (hash.is_empty())
      rows.notify(event_class::generic, "del", x.arguments[0]);
  }
  return integer_reply(count);
}

std::string read_hincrby(request_arguments request, data_command& out) {
  const auto number = parse_integer(request[3]);
  out.number = number.value_or(0);
  if (!number)
    return not_an_integer;
  return is_long_name(request[2]) ? long_name() : "";
}

std::string hincrby(const data_command& x, live_rows& rows, const bounds&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  const auto number = parse_integer(hash.find(x.arguments[1]).value_or("0"));
  if (!number)
    return error_reply("ERR hash value is not an integer");
  auto sum = std::int64_t{};
  if (__builtin_add_overflow(*number, x.number, &sum))
    return error_reply("ERR increment or decrement would overflow");
  hash.put(x.arguments[1], std::to_string(sum));
  rows.notify(event_class::hash, "hincrby", x.arguments[0]);
  return integer_reply(sum);
}

std::string read_hincrbyfloat(request_arguments request, data_command&) {
  const auto number = parse_float(request[3]);
  if (!number)
    return "ERR value is not a valid float";
  if (!std::isfinite(*number))
    return "ERR value is NaN or Infinity";
  return is_long_name(request[2]) ? long_name() : "";
}

std::string hincrbyfloat(const data_command& x, live_rows& rows, const bounds&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  const auto number = parse_float(hash.find(x.arguments[1]).value_or("0"));
  if (!number)
    return error_reply("ERR hash value is not a float");
  const auto sum = *number + parse_float(x.arguments[2]).value_or(0);
  if (!std::isfinite(sum))
    return error_reply("ERR increment would produce NaN or Infinity");
  const auto text = to_float_text(sum);
  hash.put(x.arguments[1], text);
  rows.notify(event_class::hash, "hincrbyfloat", x.arguments[0]);
  return bulk_reply(text);
}

// -- all fields

/// What a reply has of each field. Only RESP3 has maps and arrays of pairs.
enum class field_parts : std::uint8_t { names, values, both, map, pairs };

void put_fields_head(std::string& out, field_parts parts, std::size_t count) {
  if (parts == field_parts::map)
    put_map(out, resp_version::three, count);
  else
    put_array(out, count * (parts == field_parts::both ? 2 : 1));
}

using field_names = std::vector<std::string_view>;

std::string too_large(std::string_view what, const bounds& most) {
  return fmt::format(
    "ERR {} exceeds {} (resp.request_max) or {} fields (resp.hash_fields_max); read it in "
    "parts with HSCAN and a small COUNT",
    what, to_text(most.reply_max), most.hash_fields_max);
}

/// Appends an array with the fields of these names. Returns false, with `out` as it was, if
/// they exceed `bytes_max`.
bool put_fields(
  std::string& out, const stored_hash& hash, const field_names& names, field_parts parts,
  std::size_t bytes_max) {
  const auto begin = out.size();
  put_fields_head(out, parts, names.size());
  const auto body = out.size();
  for (auto i = std::size_t{0}; i < names.size(); ++i) {
    if (parts == field_parts::pairs)
      put_array(out, 2);
    if (parts != field_parts::values)
      put_bulk(out, names[i]);
    if (parts != field_parts::names)
      put_bulk(out, hash.find(names, i).value_or(""));
    if (out.size() - body > bytes_max) {
      out.resize(begin);
      return false;
    }
  }
  return true;
}

void put_fields_or_error(
  std::string& out, const stored_hash& hash, const field_names& names, field_parts parts,
  const bounds& most) {
  if (!put_fields(out, hash, names, parts, most.reply_max.bytes))
    put_error(out, too_large("the reply", most));
}

/// HGETALL, HKEYS and HVALS.
template <field_parts Parts>
void whole_hash(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  const auto size = hash.size();
  if (size > most.hash_fields_max)
    return put_error(out, too_large("the hash", most));
  const auto is_map = Parts == field_parts::both && x.protocol() == resp_version::three;
  const auto parts = is_map ? field_parts::map : Parts;
  if (!hash.is_small())
    return put_fields_or_error(out, hash, hash.all_names(), parts, most);
  const auto begin = out.size();
  put_fields_head(out, parts, size);
  const auto body = out.size();
  for (auto in = hash.small_fields(); !in.at_end();) {
    const auto field = in.next();
    if (Parts != field_parts::values)
      put_bulk(out, field.name);
    if (Parts != field_parts::names)
      put_bulk(out, field.value);
  }
  if (out.size() - body > most.reply_max.bytes)
    replace_by_error(out, begin, too_large("the reply", most));
}

// -- HSCAN

std::string read_hscan(request_arguments request, data_command&) {
  return parse_number<std::uint64_t>(request[2]) ? "" : "ERR invalid cursor";
}

// Bounds how long a scan holds up its shard. Only long patterns behind a `*` need more for
// a page.
constexpr auto match_steps_max = std::size_t{20'000'000};

/// A part of a scan: names, and the position at which the next part begins. 0 is the end.
struct scanned_names {
  field_names names;
  std::uint32_t next = 0;
};

/// Returns none if the pattern takes too long.
std::optional<scanned_names> scan_names(
  const stored_hash& hash, std::uint32_t from, const scan_options& options,
  live_rows& rows) {
  auto steps_left = match_steps_max;
  auto result = scanned_names{};
  const auto add_if_it_matches = [&](std::string_view name) {
    rows.add_work(pattern_steps(options.pattern, name, steps_left));
    if (matches_pattern(options.pattern, name, steps_left))
      result.names.push_back(name);
  };
  // All at once, from any cursor. So no scan is under way when the hash becomes a family.
  if (hash.is_small()) {
    std::ranges::for_each(hash.all_names(), add_if_it_matches);
  } else {
    // A page has 8 to 32 names, so this reads about as many names as were asked for.
    auto pages_left = std::min(options.count, std::uint64_t{10'000}) / 16 + 1;
    result.next = from;
    do {
      const auto page = hash.page_at(result.next);
      for (const auto name : hash.names_in(page))
        if (hash.position_of(name) >= result.next)
          add_if_it_matches(name);
      result.next = hash.position_behind(page);
    } while (result.next != 0 && --pages_left > 0 && steps_left > match_steps_max / 2);
  }
  return steps_left == 0 ? std::nullopt : std::optional{std::move(result)};
}

/// Leaves the later half of the names to the next part. Returns false if that cannot be done.
bool halve(const stored_hash& hash, scanned_names& x) {
  if (x.names.size() <= 1)
    return false;
  const auto position_of
    = [&hash](std::string_view name) { return hash.position_of(name); };
  std::ranges::sort(x.names, {}, position_of);
  const auto kept = x.names.size() / 2;
  x.next = position_of(x.names[kept]);
  x.names.resize(kept);
  return x.next != position_of(x.names[0]); // Else the next call would return the same.
}

/// HSCAN key cursor [MATCH pattern] [COUNT count]. Like Redis, it reads the options only if
/// there is such a hash.
void hscan(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  auto options = scan_options{};
  if (hash.size() > 0)
    if (const auto failure = read_scan_options(x.from(2), options); !failure.empty())
      return put_error(out, failure);
  const auto from
    = static_cast<std::uint32_t>(parse_number<std::uint64_t>(x.arguments[1]).value_or(0));
  auto part = scan_names(hash, from, options, rows);
  if (!part)
    return put_error(out, "ERR MATCH takes too long; use a shorter pattern");
  const auto bytes_max
    = hash.is_small() ? std::numeric_limits<std::size_t>::max() : most.reply_max.bytes;
  const auto begin = out.size();
  do {
    out.resize(begin);
    put_array(out, 2);
    put_bulk(out, std::to_string(part->next));
    if (put_fields(out, hash, part->names, field_parts::both, bytes_max))
      return;
  } while (halve(hash, *part));
  replace_by_error(out, begin, too_large("the reply", most));
}

// -- HRANDFIELD

/// Draws a field; each has the same chance. Returns none if the names are not in memory.
std::optional<std::string_view>
draw_field(const stored_hash& hash, random_source& random) {
  if (hash.page_count() <= 1) {
    const auto names = hash.all_names();
    return names.empty() ? std::nullopt
                         : std::optional{names[random.below(names.size())]};
  }
  // Pages have different sizes. So draw a page and a place, until that place has a name.
  // Hardly any page has more names than this, and hardly any is empty.
  constexpr auto places = std::uint64_t{64};
  constexpr auto empty_pages_max = 20;
  for (auto empty_pages = 0; empty_pages < empty_pages_max;) {
    const auto names
      = hash.names_in(static_cast<std::uint32_t>(random.below(hash.page_count())));
    if (const auto place = random.below(places); place < names.size())
      return names[place];
    empty_pages += names.empty() ? 1 : 0;
  }
  return std::nullopt;
}

field_names draw_any(
  const stored_hash& hash, std::uint64_t count, random_source& random,
  const bounds& most) {
  auto result = field_names{};
  // Each draw reads some pages, so many draws take longer than reading all names once.
  if (
    hash.is_small()
    || (count > hash.page_count() && hash.size() <= most.hash_fields_max)) {
    const auto names = hash.all_names();
    while (!names.empty() && result.size() < count)
      result.push_back(names[random.below(names.size())]);
    return result;
  }
  while (result.size() < count) {
    const auto name = draw_field(hash, random);
    if (!name)
      break;
    result.push_back(*name);
  }
  return result;
}

/// Draws `count` fields without repetition.
field_names
draw_different(const stored_hash& hash, std::uint64_t count, random_source& random) {
  constexpr auto few = 3; // Draws are rarely repeated if there are three times as many.
  if (!hash.is_small() && count * few < hash.size()) {
    auto result = std::set<std::string_view>{};
    while (result.size() < count) {
      const auto name = draw_field(hash, random);
      if (!name)
        break;
      result.insert(*name);
    }
    return {result.begin(), result.end()};
  }
  auto result = hash.all_names();
  if (count >= result.size())
    return result;
  for (std::size_t i = 0; i < count; ++i)
    std::swap(result[i], result[i + random.below(result.size() - i)]);
  result.resize(count);
  return result;
}

/// HRANDFIELD key [count [WITHVALUES]]
std::string read_hrandfield(request_arguments request, data_command&) {
  return check_random_count(request, "withvalues");
}

void hrandfield(
  const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  auto random = random_for(x, rows);
  if (x.arguments.size() == 1) {
    const auto name = hash.size() == 0 ? std::nullopt : draw_field(hash, random);
    return name ? put_bulk(out, *name) : put_null(out, x.protocol());
  }
  const auto count = parse_integer(x.arguments[1]).value_or(0);
  const auto wanted = static_cast<std::uint64_t>(count < 0 ? -(count + 1) + 1 : count);
  const auto with_values
    = x.protocol() == resp_version::three ? field_parts::pairs : field_parts::both;
  const auto parts = x.arguments.size() > 2 ? with_values : field_parts::names;
  if (hash.size() == 0 || count == 0)
    return put_array(out, 0);
  if ((count < 0 ? wanted : std::min(wanted, hash.size())) > most.hash_fields_max)
    return put_error(out, too_large("the reply", most));
  rows.add_work(16 * std::min(wanted, most.hash_fields_max));
  const auto names = count < 0 ? draw_any(hash, wanted, random, most)
                               : draw_different(hash, wanted, random);
  put_fields_or_error(out, hash, names, parts, most);
}

constexpr auto hash_rows = std::to_array<command_spec>({
  data_spec(
    "hget", 11, 3, "readonly fast", one_key, "hash", "2.0.0", "Read one field of a hash",
    hget),
  data_spec(
    "hmget", 12, -3, "readonly fast", one_key, "hash", "2.0.0",
    "Read several fields of a hash", hmget),
  data_spec(
    "hexists", 13, 3, "readonly fast", one_key, "hash", "2.0.0",
    "Tell whether a hash has a field", hexists),
  data_spec(
    "hlen", 14, 2, "readonly fast", one_key, "hash", "2.0.0",
    "Tell how many fields a hash has", hlen),
  data_spec(
    "hstrlen", 15, 3, "readonly fast", one_key, "hash", "3.2.0",
    "Tell how many bytes a field holds", hstrlen),
  data_spec(
    "hset", 53, -4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Write fields of a hash, and count the new ones", hset, read_hset),
  data_spec(
    "hmset", 54, -4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Like HSET, but reply with OK", hmset, read_hset),
  data_spec(
    "hsetnx", 55, 4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Write a field, unless the hash already has it", hsetnx, read_hsetnx),
  data_spec(
    "hextend", 62, 5, "write denyoom fast", one_key, "hash", "7.0.0",
    "Set the value of a new hash field, if the hash has another field", hextend,
    read_hextend),
  data_spec(
    "hdel", 56, -3, "write fast", one_key, "hash", "2.0.0",
    "Remove fields from a hash, and count those that existed", hdel),
  data_spec(
    "hincrby", 57, 4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Add an integer to a field, and get the sum", hincrby, read_hincrby, 2),
  data_spec(
    "hincrbyfloat", 58, 4, "write denyoom fast", one_key, "hash", "2.6.0",
    "Add a decimal number to a field, and get the sum", hincrbyfloat, read_hincrbyfloat),
  data_spec(
    "hgetall", 16, 2, "readonly", one_key, "hash", "2.0.0",
    "Read a whole hash, as pairs of field and value", whole_hash<field_parts::both>),
  data_spec(
    "hkeys", 17, 2, "readonly", one_key, "hash", "2.0.0", "List a hash's field names",
    whole_hash<field_parts::names>),
  data_spec(
    "hvals", 18, 2, "readonly", one_key, "hash", "2.0.0",
    "List a hash's values, without the field names", whole_hash<field_parts::values>),
  data_spec(
    "hscan", 19, -3, "readonly", one_key, "hash", "2.8.0", "Read a hash in parts", hscan,
    read_hscan),
  with_seed(data_spec(
    "hrandfield", 20, -2, "readonly", one_key, "hash", "6.2.0",
    "Pick fields of a hash at random", hrandfield, read_hrandfield)),
});

} // namespace

std::span<const command_spec> hash_commands() { return hash_rows; }

} // namespace troupe::router::redis
