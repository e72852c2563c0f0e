/// Commands that copy a value: to another key, or out of the database and back.
///
/// Source: Redis 7.0, db.c and cluster.c.
#include "actors/base/letter_case.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/dump.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/stored_hash.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace troupe::router {

namespace {

using flag = data_flag;
using limits = string_evaluator_config;

// -- RENAME and RENAMENX

/// Moves only the row of the key, whatever the size of a hash.
template <bool Replaces>
std::string rename(const data_command& x, live_rows& rows, const limits&) {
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
  }
  return Replaces ? simple_reply("OK") : integer_reply(1);
}

// -- DUMP and RESTORE

void dump_key(
  const data_command& x, live_rows& rows, const limits& most, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    return put_nil(out);
  auto result = std::string{};
  if (is_string(*found)) {
    result = dump(std::string{found->bytes});
  } else if (is_hash(*found)) {
    const auto hash = stored_hash{rows, x.arguments[0]};
    auto fields = fields_and_values{};
    auto bytes = std::size_t{0};
    if (hash.size() <= most.hash_fields_max)
      for (const auto name : hash.all_names()) {
        const auto value = hash.find(name).value_or("");
        bytes += name.size() + value.size();
        if (bytes > most.value_max.bytes)
          break;
        fields.emplace_back(name, value);
      }
    if (fields.size() == hash.size())
      result = dump(fields);
  } else {
    return put_error(out, wrong_type);
  }
  if (result.empty() || result.size() > most.value_max.bytes)
    return put_error(
      out,
      "ERR the value is too large for RESTORE (resp.bulk_max or resp.hash_fields_max)");
  put_bulk(out, result);
}

/// The options of RESTORE. IDLETIME and FREQ are for the eviction of keys, which does not
/// exist here.
std::string read_restore_options(request_arguments words, data_command& out) {
  out.add(flag::from_now);
  for (std::size_t i = 0; i < words.size(); ++i) {
    const auto has_value = i + 1 < words.size();
    if (equals_ignoring_case(words[i], "replace")) {
      out.add(flag::replaces);
    } else if (equals_ignoring_case(words[i], "absttl")) {
      out.drop(flag::from_now);
    } else if (
      has_value
      && (equals_ignoring_case(words[i], "idletime") || equals_ignoring_case(words[i], "freq"))) {
      if (!parse_integer(words[++i]))
        return not_an_integer;
    } else {
      return "ERR syntax error";
    }
  }
  return {};
}

/// RESTORE key time value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]
std::string read_restore(request_arguments request, data_command& out) {
  out.arguments[1] = request[3];
  if (auto trouble = read_restore_options(request.subspan(4), out); !trouble.empty())
    return trouble;
  const auto time = parse_integer(request[2]);
  if (!time)
    return not_an_integer;
  if (*time < 0)
    return "ERR Invalid TTL value, must be >= 0";
  if (*time > 0) {
    out.number = *time;
    out.add(flag::expires);
  }
  return {};
}

/// Returns false if the value cannot be stored.
bool put_value(
  live_rows& rows, std::string_view key, const dumped_value& value, const limits& most) {
  if (const auto* text = std::get_if<std::string>(&value)) {
    rows.put(key, {string_row, 0, 0, *text});
    return true;
  }
  const auto& fields = std::get<fields_and_values>(value);
  if (
    fields.size() > most.hash_fields_max
    || std::ranges::any_of(
      fields, [](const auto& x) { return x.first.size() > field_name_bytes_max; }))
    return false;
  rows.remove(key); // The new hash must not share rows with an old one.
  auto hash = stored_hash{rows, key};
  for (const auto& [field, text] : fields)
    hash.put(field, text);
  return true;
}

std::string restore(const data_command& x, live_rows& rows, const limits& most) {
  const auto key = x.arguments[0];
  if (rows.find(key) && !x.has(flag::replaces))
    return error_reply("BUSYKEY Target key name already exists.");
  if (!is_dump(x.arguments[1]))
    return error_reply("ERR DUMP payload version or checksum are wrong");
  const auto value = read_dump(x.arguments[1], most.reply_max.bytes);
  if (!value)
    return error_reply("ERR Bad data format");
  const auto expiry = x.has(flag::expires) ? expiry_of(x, rows) : 0;
  if (!expiry)
    return error_reply(bad_expiry(x));
  if (!put_value(rows, key, *value, most))
    return error_reply(
      "ERR the hash has more than " + std::to_string(most.hash_fields_max)
      + " fields (resp.hash_fields_max), or names above 64 KiB");
  if (x.has(flag::expires))
    put_until(rows, key, rows.find(key).value().copy(), *expiry);
  return simple_reply("OK");
}

constexpr auto two_keys = key_positions{1, 2, 1};

constexpr auto copy_rows = std::to_array<command_spec>({
  data_spec(
    "dump", 21, 2, "readonly", one_key, "generic", "2.6.0",
    "Return a serialized version of the value stored at the specified key.", dump_key),
  data_spec(
    "rename", 59, 3, "write", two_keys, "generic", "1.0.0", "Rename a key", rename<true>),
  data_spec(
    "renamenx", 60, 3, "write fast", two_keys, "generic", "1.0.0",
    "Rename a key, only if the new key does not exist", rename<false>),
  data_spec(
    "restore", 61, -4, "write denyoom", one_key, "generic", "2.6.0",
    "Create a key using the provided serialized value, previously obtained using DUMP.",
    restore, read_restore, 2),
});

} // namespace

std::span<const command_spec> copy_commands() { return copy_rows; }

} // namespace troupe::router
