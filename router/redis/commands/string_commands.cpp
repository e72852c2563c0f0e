/// Commands on strings: their rows, their options, and what they do.
///
/// Source: Redis 7.0, t_string.c.
#include "actors/base/text.hpp"
#include "router/redis/commands/command_rows.hpp"
#include "router/redis/commands/expiry.hpp"
#include "router/redis/commands/float_text.hpp"
#include "router/redis/commands/string_bytes.hpp"
#include "router/redis/commands/string_evaluator.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <utility>

namespace troupe::router::redis {

namespace {

using flag = data_flag;
using storage::row;
using storage::row_ref;

row string_of(std::string_view bytes) { return {string_row, 0, 0, std::string{bytes}}; }

std::string value_or_nil(const std::optional<row_ref>& found, const data_command& x) {
  return found ? bulk_reply(found->bytes) : null_reply(x.protocol());
}

void set_string(live_rows& rows, std::string_view key, row value) {
  rows.put(key, std::move(value));
  rows.notify(event_class::string, "set", key);
}

void set_string_until(live_rows& rows, std::string_view key, row value, std::int64_t at) {
  // Redis stores such a key and lets it expire. Here it is never stored.
  if (is_past(rows, at) && !rows.peek(key))
    rows.notify(event_class::new_key, "new", key);
  put_until(rows, key, std::move(value), at);
  rows.notify(event_class::string, "set", key);
  rows.notify(event_class::generic, "expire", key);
  if (is_past(rows, at))
    rows.notify(event_class::expired, "expired", key);
}

// -- reads

void get(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (!found)
    put_null(out, x.protocol());
  else if (is_string(*found))
    put_bulk(out, found->bytes);
  else
    put_error(out, wrong_type);
}

void mget(const data_command& x, live_rows& rows, const bounds& most, std::string& out) {
  const auto begin = out.size();
  put_array(out, x.arguments.size());
  for (const auto& key : x.arguments) {
    const auto found = rows.find(key);
    if (found && is_string(*found))
      put_bulk(out, found->bytes);
    else
      put_null(out, x.protocol());
    if (out.size() - begin > most.reply_max.bytes)
      return replace_by_error(
        out, begin,
        "ERR the values exceed " + to_text(most.reply_max)
          + " together (resp.request_max); ask for fewer at a time");
  }
}

void strlen(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return put_error(out, wrong_type);
  put_integer(out, found ? static_cast<std::int64_t>(found->bytes.size()) : 0);
}

/// GETRANGE key first last. Negative positions count from the end.
void getrange(const data_command& x, live_rows& rows, const bounds&, std::string& out) {
  const auto first = parse_integer(x.arguments[1]);
  const auto last = parse_integer(x.arguments[2]);
  if (!first || !last)
    return put_error(out, not_an_integer);
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return put_error(out, wrong_type);
  const auto bytes = found ? found->bytes : std::string_view{};
  const auto size = static_cast<std::int64_t>(bytes.size());
  auto position = [size](std::int64_t from) {
    return std::max(from < 0 ? from + size : from, std::int64_t{0});
  };
  const auto begin = position(*first);
  const auto end = std::min(position(*last), size - 1) + 1;
  // A range that ends before it starts is empty, even if both are before the first byte.
  if (begin >= end || (*first < 0 && *last < *first))
    return put_bulk(out, {});
  put_bulk(
    out,
    bytes.substr(static_cast<std::size_t>(begin), static_cast<std::size_t>(end - begin)));
}

// -- SET and GETEX

/// Their options. Any may be repeated; the last of its kind counts.
class value_options {
public:
  value_options(bool sets, data_command& out) : sets_{sets}, out_{&out} {}

  /// Returns Redis's error, or "" if there is none.
  std::string read(request_arguments words) {
    for (std::size_t i = 0; i < words.size(); ++i) {
      const auto name = lower_case(words[i].substr(0, name_bytes_max + 1));
      if (is_expiry(name) && i + 1 < words.size() && may_expire_by(name)) {
        expiry_name_ = name;
        expiry_ = words[++i];
      } else if (!take_word(name)) {
        return "ERR syntax error";
      }
    }
    if (expiry_name_.empty())
      return {};
    if (!expiry_name_.ends_with("at"))
      out_->add(flag::from_now);
    const auto in_milliseconds = expiry_name_.starts_with('p');
    return read_expiry(
      expiry_, in_milliseconds ? time_unit::milliseconds : time_unit::seconds, false,
      *out_);
  }

private:
  static constexpr std::size_t name_bytes_max = 7; // PERSIST, KEEPTTL

  static bool is_expiry(std::string_view name) {
    return name == "ex" || name == "px" || name == "exat" || name == "pxat";
  }

  [[nodiscard]] bool may_expire_by(std::string_view name) const {
    return !out_->has(flag::keep_expiry) && !out_->has(flag::drop_expiry)
           && (expiry_name_.empty() || expiry_name_ == name);
  }

  bool take(flag x, bool allowed) {
    if (allowed)
      out_->add(x);
    return allowed;
  }

  bool take_word(std::string_view name) {
    if (name == "nx")
      return take(flag::if_absent, sets_ && !out_->has(flag::if_present));
    if (name == "xx")
      return take(flag::if_present, sets_ && !out_->has(flag::if_absent));
    if (name == "get")
      return take(flag::reply_old, sets_);
    if (name == "keepttl")
      return take(flag::keep_expiry, sets_ && expiry_name_.empty());
    if (name == "persist")
      return take(flag::drop_expiry, !sets_ && expiry_name_.empty());
    return false;
  }

  bool sets_;
  data_command* out_;
  std::string expiry_name_;
  std::string_view expiry_;
};

std::string read_set(request_arguments request, data_command& out) {
  if (request.size() == 3)
    return {};
  return value_options{true, out}.read(request.subspan(3));
}

/// SETEX key time value
template <time_unit In>
std::string read_setex(request_arguments request, data_command& out) {
  out.arguments[1] = request[3];
  out.add(flag::from_now);
  return read_expiry(request[2], In, false, out);
}

std::string set(const data_command& x, live_rows& rows, const bounds&) {
  const auto key = x.arguments[0];
  auto found = std::optional<row_ref>{};
  // A plain SET does not read the row: that would be most of its cost.
  if (
    x.has(flag::reply_old) || x.has(flag::if_absent) || x.has(flag::if_present)
    || x.has(flag::keep_expiry))
    found = rows.find(key);
  if (x.has(flag::reply_old) && found && !is_string(*found))
    return error_reply(wrong_type);
  const auto expiry = x.has(flag::expires) ? expiry_of(x, rows) : 0;
  if (!expiry)
    return error_reply(bad_expiry(x));

  const auto sets
    = (!x.has(flag::if_absent) || !found) && (!x.has(flag::if_present) || found);
  if (sets) {
    auto value = string_of(x.arguments[1]);
    if (found && x.has(flag::keep_expiry))
      value.expire_at_ms = found->expire_at_ms;
    if (x.has(flag::expires))
      set_string_until(rows, key, std::move(value), *expiry);
    else
      set_string(rows, key, std::move(value));
  }
  if (x.has(flag::reply_old))
    return value_or_nil(found, x);
  return sets ? simple_reply("OK") : null_reply(x.protocol());
}

std::string read_getex(request_arguments request, data_command& out) {
  return value_options{false, out}.read(request.subspan(2));
}

std::string getex(const data_command& x, live_rows& rows, const bounds&) {
  const auto key = x.arguments[0];
  const auto found = rows.find(key);
  if (!found)
    return null_reply(x.protocol());
  if (!is_string(*found))
    return error_reply(wrong_type);
  auto reply = value_or_nil(found, x);
  if (x.has(flag::expires)) {
    const auto expiry = expiry_of(x, rows);
    if (!expiry)
      return error_reply(bad_expiry(x));
    change_expiry(rows, key, *found, *expiry);
  } else if (x.has(flag::drop_expiry) && found->expire_at_ms != 0) {
    remove_expiry(rows, key, *found);
  }
  return reply;
}

// -- other writes

std::string getset(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  set_string(rows, x.arguments[0], string_of(x.arguments[1]));
  return value_or_nil(found, x);
}

std::string getdel(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  if (found) {
    rows.remove(x.arguments[0]);
    rows.notify(event_class::generic, "del", x.arguments[0]);
  }
  return value_or_nil(found, x);
}

std::string mset(const data_command& x, live_rows& rows, const bounds&) {
  for (std::size_t i = 0; i < x.arguments.size(); i += 2)
    set_string(rows, x.arguments[i], string_of(x.arguments[i + 1]));
  return simple_reply("OK");
}

/// SETNX and MSETNX.
std::string msetnx(const data_command& x, live_rows& rows, const bounds& most) {
  auto taken = false;
  x.for_each_key([&](std::string_view key) { taken = taken || rows.find(key); });
  if (!taken)
    mset(x, rows, most);
  return integer_reply(taken ? 0 : 1);
}

std::string append(const data_command& x, live_rows& rows, const bounds& most) {
  const auto key = x.arguments[0];
  const auto found = rows.find(key);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  const auto old_size = found ? found->bytes.size() : 0;
  const auto size = old_size + x.arguments[1].size();
  if (size > most.value_max.bytes)
    return error_reply(string_too_long);
  x.arguments[1].copy(&revise_string(rows, key, found, size)[old_size], size - old_size);
  rows.notify(event_class::string, "append", key);
  return integer_reply(static_cast<std::int64_t>(size));
}

/// SETRANGE key offset value
std::string setrange(const data_command& x, live_rows& rows, const bounds& most) {
  const auto key = x.arguments[0];
  const auto offset = parse_integer(x.arguments[1]);
  const auto value = x.arguments[2];
  if (!offset)
    return error_reply(not_an_integer);
  if (*offset < 0)
    return error_reply("ERR offset is out of range");
  const auto found = rows.find(key);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  if (value.empty())
    return integer_reply(found ? static_cast<std::int64_t>(found->bytes.size()) : 0);
  const auto begin = static_cast<std::size_t>(*offset);
  if (begin + value.size() > most.value_max.bytes)
    return error_reply(string_too_long);
  auto& bytes = revise_string(rows, key, found, begin + value.size());
  value.copy(&bytes[begin], value.size());
  rows.notify(event_class::string, "setrange", key);
  return integer_reply(static_cast<std::int64_t>(bytes.size()));
}

template <std::int64_t By>
std::string add_always(request_arguments, data_command& out) {
  out.number = By;
  return {};
}

std::string read_incrby(request_arguments request, data_command& out) {
  const auto number = parse_integer(request[2]);
  out.number = number.value_or(0);
  return number ? "" : not_an_integer;
}

std::string read_decrby(request_arguments request, data_command& out) {
  auto failure = read_incrby(request, out);
  if (out.number == std::numeric_limits<std::int64_t>::min())
    return "ERR decrement would overflow";
  out.number = -out.number;
  return failure;
}

std::string add(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  const auto old = found.value_or(row_ref{string_row, 0, 0, "0"});
  const auto number = parse_integer(old.bytes);
  if (!number)
    return error_reply(not_an_integer);
  auto sum = std::int64_t{};
  if (__builtin_add_overflow(*number, x.number, &sum))
    return error_reply("ERR increment or decrement would overflow");
  rows.put(x.arguments[0], {string_row, 0, old.expire_at_ms, std::to_string(sum)});
  rows.notify(event_class::string, "incrby", x.arguments[0]);
  return integer_reply(sum);
}

std::string incrbyfloat(const data_command& x, live_rows& rows, const bounds&) {
  const auto found = rows.find(x.arguments[0]);
  if (found && !is_string(*found))
    return error_reply(wrong_type);
  const auto old = found.value_or(row_ref{string_row, 0, 0, "0"});
  const auto number = parse_float(old.bytes);
  const auto increment = parse_float(x.arguments[1]);
  if (!number || !increment)
    return error_reply("ERR value is not a valid float");
  const auto sum = *number + *increment;
  if (!std::isfinite(sum))
    return error_reply("ERR increment would produce NaN or Infinity");
  const auto text = to_float_text(sum);
  rows.put(x.arguments[0], {string_row, 0, old.expire_at_ms, text});
  rows.notify(event_class::string, "incrbyfloat", x.arguments[0]);
  return bulk_reply(text);
}

constexpr auto string_rows = std::to_array<command_spec>({
  data_spec(
    "get", 1, 2, "readonly fast", one_key, "string", "1.0.0", "Read a string", get),
  data_spec(
    "mget", 2, -2, "readonly fast", all_keys, "string", "1.0.0", "Read several strings",
    mget),
  data_spec(
    "strlen", 4, 2, "readonly fast", one_key, "string", "2.2.0",
    "Tell how many bytes a string has", strlen),
  data_spec(
    "getrange", 10, 4, "readonly", one_key, "string", "2.4.0",
    "Read the bytes between two offsets of a string", getrange),
  data_spec(
    "set", 32, -3, "write denyoom", one_key, "string", "1.0.0",
    "Write a string, replacing whatever the key holds", set, read_set, 2),
  data_spec(
    "setnx", 33, 3, "write denyoom fast", one_key, "string", "1.0.0",
    "Write a string, unless the key is taken", msetnx),
  data_spec(
    "setex", 34, 4, "write denyoom", one_key, "string", "2.0.0",
    "Write a string that expires after a number of seconds", set, read_setex<in_seconds>,
    2),
  data_spec(
    "psetex", 35, 4, "write denyoom", one_key, "string", "2.6.0",
    "Write a string that expires after a number of milliseconds", set,
    read_setex<in_milliseconds>, 2),
  data_spec(
    "getset", 36, 3, "write denyoom fast", one_key, "string", "1.0.0",
    "Replace a string, and get the one that was there", getset),
  data_spec(
    "getdel", 37, 2, "write fast", one_key, "string", "6.2.0",
    "Read a string, then remove it", getdel),
  data_spec(
    "getex", 38, -2, "write fast", one_key, "string", "6.2.0",
    "Read a string; options change when it expires", getex, read_getex, 1),
  data_spec(
    "mset", 39, -3, "write denyoom", keys_with_values, "string", "1.0.1",
    "Write several strings", mset),
  data_spec(
    "msetnx", 40, -3, "write denyoom", keys_with_values, "string", "1.0.1",
    "Write several strings, or none if one of the keys is taken", msetnx),
  data_spec(
    "append", 41, 3, "write denyoom fast", one_key, "string", "2.0.0",
    "Add bytes at the end of a string, and get its new length", append),
  data_spec(
    "incr", 42, 2, "write denyoom fast", one_key, "string", "1.0.0",
    "Add 1 to a counter, and get the sum", add, add_always<1>),
  data_spec(
    "incrby", 43, 3, "write denyoom fast", one_key, "string", "1.0.0",
    "Add an integer to a counter, and get the sum", add, read_incrby, 1),
  data_spec(
    "decr", 44, 2, "write denyoom fast", one_key, "string", "1.0.0",
    "Subtract 1 from a counter, and get the result", add, add_always<-1>),
  data_spec(
    "decrby", 45, 3, "write denyoom fast", one_key, "string", "1.0.0",
    "Subtract an integer from a counter, and get the result", add, read_decrby, 1),
  data_spec(
    "substr", 360, 4, "readonly", one_key, "string", "1.0.0", "Another name for GETRANGE",
    getrange),
  data_spec(
    "incrbyfloat", 650, 3, "write denyoom fast", one_key, "string", "2.6.0",
    "Add a decimal number to a counter, and get the sum", incrbyfloat),
  data_spec(
    "setrange", 651, 4, "write denyoom", one_key, "string", "2.2.0",
    "Overwrite a part of a string, from the given offset on", setrange),
});

} // namespace

std::span<const command_spec> string_commands() { return string_rows; }

} // namespace troupe::router::redis
