/// Commands on single fields of hashes.
///
/// Source: Redis 7.0, t_hash.c.
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/float_text.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/stored_hash.hpp"

#include <array>
#include <cmath>
#include <utility>

namespace troupe::router::redis {

namespace {

using limits = string_evaluator_config;

std::string long_name() {
  return "ERR the name of a field exceeds 64 KiB; use the value for so much data";
}

bool is_long_name(std::string_view x) { return x.size() > field_name_bytes_max; }

// -- reads

void hget(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  const auto found = hash.find(x.arguments[1]);
  if (found)
    put_bulk(out, *found);
  else
    put_null(out, x.protocol());
}

void hmget(const data_command& x, live_rows& rows, const limits& most, std::string& out) {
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

void hexists(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  put_integer(out, hash.find(x.arguments[1]) ? 1 : 0);
}

void hlen(const data_command& x, live_rows& rows, const limits&, std::string& out) {
  const auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return put_error(out, wrong_type);
  put_integer(out, static_cast<std::int64_t>(hash.size()));
}

void hstrlen(const data_command& x, live_rows& rows, const limits&, std::string& out) {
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

std::string hset(const data_command& x, live_rows& rows, const limits&) {
  const auto added = set_fields(x, rows);
  return added ? integer_reply(*added) : error_reply(wrong_type);
}

std::string hmset(const data_command& x, live_rows& rows, const limits&) {
  return set_fields(x, rows) ? simple_reply("OK") : error_reply(wrong_type);
}

std::string read_hsetnx(request_arguments request, data_command&) {
  return is_long_name(request[2]) ? long_name() : "";
}

std::string hsetnx(const data_command& x, live_rows& rows, const limits&) {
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
std::string hextend(const data_command& x, live_rows& rows, const limits&) {
  auto hash = stored_hash{rows, x.arguments[0]};
  if (hash.is_other())
    return error_reply(wrong_type);
  if (!hash.find(x.arguments[1]) || hash.find(x.arguments[2]))
    return integer_reply(0);
  hash.put(x.arguments[2], x.arguments[3]);
  rows.notify(event_class::hash, "hset", x.arguments[0]);
  return integer_reply(1);
}

std::string hdel(const data_command& x, live_rows& rows, const limits&) {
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

std::string hincrby(const data_command& x, live_rows& rows, const limits&) {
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

std::string hincrbyfloat(const data_command& x, live_rows& rows, const limits&) {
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

constexpr auto hash_rows = std::to_array<command_spec>({
  data_spec(
    "hget", 11, 3, "readonly fast", one_key, "hash", "2.0.0",
    "Get the value of a hash field", hget),
  data_spec(
    "hmget", 12, -3, "readonly fast", one_key, "hash", "2.0.0",
    "Get the values of all the given hash fields", hmget),
  data_spec(
    "hexists", 13, 3, "readonly fast", one_key, "hash", "2.0.0",
    "Determine if a hash field exists", hexists),
  data_spec(
    "hlen", 14, 2, "readonly fast", one_key, "hash", "2.0.0",
    "Get the number of fields in a hash", hlen),
  data_spec(
    "hstrlen", 15, 3, "readonly fast", one_key, "hash", "3.2.0",
    "Get the length of the value of a hash field", hstrlen),
  data_spec(
    "hset", 53, -4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Set the string value of a hash field", hset, read_hset),
  data_spec(
    "hmset", 54, -4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Set multiple hash fields to multiple values", hmset, read_hset),
  data_spec(
    "hsetnx", 55, 4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Set the value of a hash field, only if the field does not exist", hsetnx,
    read_hsetnx),
  data_spec(
    "hextend", 62, 5, "write denyoom fast", one_key, "hash", "7.0.0",
    "Set the value of a new hash field, if the hash has another field", hextend,
    read_hextend),
  data_spec(
    "hdel", 56, -3, "write fast", one_key, "hash", "2.0.0",
    "Delete one or more hash fields", hdel),
  data_spec(
    "hincrby", 57, 4, "write denyoom fast", one_key, "hash", "2.0.0",
    "Increment the integer value of a hash field by the given number", hincrby,
    read_hincrby, 2),
  data_spec(
    "hincrbyfloat", 58, 4, "write denyoom fast", one_key, "hash", "2.6.0",
    "Increment the float value of a hash field by the given amount", hincrbyfloat,
    read_hincrbyfloat),
});

} // namespace

std::span<const command_spec> hash_commands() { return hash_rows; }

} // namespace troupe::router::redis
