/// Commands on many fields of a hash: all of them, a part, or random ones.
///
/// Source: Redis 7.0, t_hash.c and db.c.
#include "actors/base/letter_case.hpp"
#include "actors/base/random.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/pattern.hpp"
#include "router/redis/commands/stored_hash.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <set>
#include <utility>

namespace troupe::router {

namespace {

using limits = string_evaluator_config;

enum class field_parts : std::uint8_t { names, values, both };

std::string too_large(const std::string& what, const limits& most) {
  return error_reply(
    "ERR " + what + " exceeds " + to_text(most.reply_max) + " (resp.request_max) or "
    + std::to_string(most.hash_fields_max)
    + " fields (resp.hash_fields_max); read it in parts with HSCAN and a small COUNT");
}

/// Returns an array with the fields of these names.
std::string reply_with(
  const stored_hash& hash, const std::vector<std::string>& names, field_parts parts,
  const limits& most) {
  auto body = std::string{};
  auto count = std::size_t{0};
  for (const auto& name : names) {
    if (parts != field_parts::values) {
      put_bulk(body, name);
      ++count;
    }
    if (parts != field_parts::names) {
      put_bulk(body, hash.find(name).value_or(std::string{}));
      ++count;
    }
    if (body.size() > most.reply_max.bytes)
      return too_large("the reply", most);
  }
  auto result = std::string{};
  put_array(result, count);
  return result + body;
}

/// HGETALL, HKEYS and HVALS.
template <field_parts Parts>
std::string whole_hash(const data_command& x, live_rows& rows, const limits& most) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  if (hash.size() > most.hash_fields_max)
    return too_large("the hash", most);
  return reply_with(hash, hash.all_names(), Parts, most);
}

// -- HSCAN

struct scan_options {
  std::string_view pattern = "*";
  std::int64_t count = 10;
};

/// Returns Redis's error, or "" if there is none.
std::string read_scan_options(request_arguments words, scan_options& out) {
  for (std::size_t i = 0; i < words.size(); i += 2) {
    const auto has_value = i + 1 < words.size();
    if (has_value && equals_ignoring_case(words[i], "match")) {
      out.pattern = words[i + 1];
    } else if (has_value && equals_ignoring_case(words[i], "count")) {
      const auto count = parse_integer(words[i + 1]);
      if (!count)
        return not_an_integer;
      if (*count < 1)
        return "ERR syntax error";
      out.count = *count;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

std::optional<std::uint64_t> parse_cursor(std::string_view text) {
  auto result = std::uint64_t{};
  const auto* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, result);
  if (parsed.ec != std::errc{} || parsed.ptr != end)
    return std::nullopt;
  return result;
}

std::string read_hscan(request_arguments request, data_command&) {
  return parse_cursor(request[2]) ? "" : "ERR invalid cursor";
}

// Bounds how long a scan holds up its shard. Only long patterns behind a `*` need more for
// a page.
constexpr auto match_steps_max = std::size_t{20'000'000};

/// Returns the fields with these names, or a part of them if their values are too large for
/// one reply. Then `position` becomes that of the first one that is missing.
std::string reply_with_some(
  const stored_hash& hash, std::vector<std::string> names, std::uint32_t& position,
  const limits& most) {
  auto result = reply_with(hash, names, field_parts::both, most);
  if (!result.starts_with('-'))
    return result;
  const auto position_of
    = [&hash](const std::string& name) { return hash.position_of(name); };
  std::ranges::sort(names, {}, position_of);
  while (result.starts_with('-') && names.size() > 1) {
    const auto kept = names.size() / 2;
    const auto next = position_of(names[kept]);
    if (next == position_of(names[0]))
      break; // The next call would return the same.
    position = next;
    names.resize(kept);
    result = reply_with(hash, names, field_parts::both, most);
  }
  return result;
}

/// HSCAN key cursor [MATCH pattern] [COUNT count]. Like Redis, it reads the options only if
/// there is such a hash.
std::string hscan(const data_command& x, live_rows& rows, const limits& most) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  auto options = scan_options{};
  auto names = std::vector<std::string>{};
  auto position = std::uint32_t{0};
  if (hash.size() > 0) {
    const auto words = x.from(2);
    if (auto trouble = read_scan_options(words, options); !trouble.empty())
      return error_reply(trouble);
    position = static_cast<std::uint32_t>(parse_cursor(x.arguments[1]).value_or(0));
    // A page has 8 to 32 names, so this reads about as many names as were asked for.
    auto pages_left = std::min(options.count, std::int64_t{10'000}) / 16 + 1;
    auto steps_left = match_steps_max;
    do {
      const auto page = hash.page_at(position);
      for (auto& name : hash.names_in(page))
        if (
          hash.position_of(name) >= position
          && matches_pattern(options.pattern, name, steps_left))
          names.push_back(std::move(name));
      if (steps_left == 0)
        return error_reply("ERR MATCH takes too long; use a shorter pattern");
      position = hash.position_behind(page);
    } while (position != 0 && --pages_left > 0 && steps_left > match_steps_max / 2);
  }
  auto fields = reply_with_some(hash, std::move(names), position, most);
  if (fields.starts_with('-'))
    return fields;
  auto result = std::string{};
  put_array(result, 2);
  put_bulk(result, std::to_string(position));
  return result + fields;
}

// -- HRANDFIELD

/// Draws a field; each has the same chance. Returns none if the names are not in memory.
std::optional<std::string> draw_field(const stored_hash& hash, random_source& random) {
  if (hash.page_count() == 1) {
    auto names = hash.names_in(0);
    return names.empty() ? std::nullopt
                         : std::optional{names[random.below(names.size())]};
  }
  // Pages have different sizes. So draw a page and a place, until that place has a name.
  // Hardly any page has more names than this, and hardly any is empty.
  constexpr auto places = std::uint64_t{64};
  constexpr auto empty_pages_max = 20;
  for (auto empty_pages = 0; empty_pages < empty_pages_max;) {
    auto names
      = hash.names_in(static_cast<std::uint32_t>(random.below(hash.page_count())));
    if (const auto place = random.below(places); place < names.size())
      return std::move(names[place]);
    empty_pages += names.empty() ? 1 : 0;
  }
  return std::nullopt;
}

std::vector<std::string> draw_any(
  const stored_hash& hash, std::uint64_t count, random_source& random,
  const limits& most) {
  auto result = std::vector<std::string>{};
  // Each draw reads some pages, so many draws take longer than reading all names once.
  if (count > hash.page_count() && hash.size() <= most.hash_fields_max) {
    const auto names = hash.all_names();
    while (!names.empty() && result.size() < count)
      result.push_back(names[random.below(names.size())]);
    return result;
  }
  while (result.size() < count) {
    auto name = draw_field(hash, random);
    if (!name)
      break;
    result.push_back(*std::move(name));
  }
  return result;
}

/// Draws `count` fields without repetition.
std::vector<std::string>
draw_different(const stored_hash& hash, std::uint64_t count, random_source& random) {
  constexpr auto few = 3; // Draws are rarely repeated if there are three times as many.
  if (count * few < hash.size()) {
    auto result = std::set<std::string>{};
    while (result.size() < count) {
      auto name = draw_field(hash, random);
      if (!name)
        break;
      result.insert(*std::move(name));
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
  if (request.size() < 3)
    return {};
  const auto count = parse_integer(request[2]);
  if (!count)
    return not_an_integer;
  constexpr auto most = std::numeric_limits<std::int64_t>::max();
  if (*count < -most)
    return "ERR value is out of range, value must between -9223372036854775807 and "
           "9223372036854775807";
  if (request.size() == 3)
    return {};
  if (request.size() > 4 || !equals_ignoring_case(request[3], "withvalues"))
    return "ERR syntax error";
  return *count < -most / 2 || *count > most / 2 ? "ERR value is out of range" : "";
}

std::string hrandfield(const data_command& x, live_rows& rows, const limits& most) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  auto random
    = random_source{static_cast<std::uint64_t>(x.number) ^ (rows.wall_ms() << 20)};
  if (x.arguments.size() == 1) {
    const auto name = hash.size() == 0 ? std::nullopt : draw_field(hash, random);
    return name ? bulk_reply(*name) : nil_reply();
  }
  const auto count = parse_integer(x.arguments[1]).value_or(0);
  const auto wanted = static_cast<std::uint64_t>(count < 0 ? -(count + 1) + 1 : count);
  const auto parts = x.arguments.size() > 2 ? field_parts::both : field_parts::names;
  if (hash.size() == 0 || count == 0)
    return reply_with(hash, {}, parts, most);
  if ((count < 0 ? wanted : std::min(wanted, hash.size())) > most.hash_fields_max)
    return too_large("the reply", most);
  const auto names = count < 0 ? draw_any(hash, wanted, random, most)
                               : draw_different(hash, wanted, random);
  return reply_with(hash, names, parts, most);
}

constexpr command_spec random_spec(command_spec x) {
  x.is_random = true;
  return x;
}

constexpr auto hash_scan_rows = std::to_array<command_spec>({
  data_spec(
    "hgetall", 16, 2, "readonly", one_key, "hash", "2.0.0",
    "Get all the fields and values in a hash", whole_hash<field_parts::both>),
  data_spec(
    "hkeys", 17, 2, "readonly", one_key, "hash", "2.0.0", "Get all the fields in a hash",
    whole_hash<field_parts::names>),
  data_spec(
    "hvals", 18, 2, "readonly", one_key, "hash", "2.0.0", "Get all the values in a hash",
    whole_hash<field_parts::values>),
  data_spec(
    "hscan", 19, -3, "readonly", one_key, "hash", "2.8.0",
    "Incrementally iterate hash fields and associated values", hscan, read_hscan),
  random_spec(data_spec(
    "hrandfield", 20, -2, "readonly", one_key, "hash", "6.2.0",
    "Get one or multiple random fields from a hash", hrandfield, read_hrandfield)),
});

} // namespace

std::span<const command_spec> hash_scan_commands() { return hash_scan_rows; }

} // namespace troupe::router
