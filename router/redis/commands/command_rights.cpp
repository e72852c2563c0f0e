#include "router/redis/commands/command_rights.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/redis/commands/sort_commands.hpp"
#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

using actors::right;

/// Writes whose replies and effects show nothing of the former values. All others, such as
/// GETDEL, INCR and RENAME, do.
constexpr auto blind_writes = std::to_array<std::string_view>(
  {"append",  "del",     "expire",    "expireat", "hdel",   "hmset",    "hset",
   "hsetnx",  "lpush",   "lpushx",    "lset",     "ltrim",  "mset",     "msetnx",
   "persist", "pexpire", "pexpireat", "pfadd",    "psetex", "restore",  "rpush",
   "rpushx",  "sadd",    "set",       "setex",    "setnx",  "setrange", "srem",
   "unlink",  "xack",    "xadd",      "xdel",     "xtrim",  "zadd",     "zrem"});

/// These replace their first key, and only read the others.
constexpr auto writes_to_first_key = std::to_array<std::string_view>(
  {"bitop", "sdiffstore", "sinterstore", "sunionstore", "zdiffstore", "zinterstore",
   "zrangestore", "zunionstore"});

/// These only read their first key, and replace the other.
constexpr auto writes_to_second_key = std::to_array<std::string_view>({"copy", "sort"});

struct needed_rights {
  bool read = false;
  bool write = false;
};

bool shows_values(const data_command& x) {
  const auto is_increment
    = [](std::string_view word) { return equals_ignoring_case(word, "incr"); };
  return !has_element(blind_writes, x.spec->name)
         || (x.spec->name == "set" && x.has(data_flag::reply_old))
         || (x.spec->name == "zadd" && std::ranges::any_of(x.from(1), is_increment));
}

needed_rights needed_for(const data_command& x, bool is_first_key) {
  if (is_read(x.spec->id))
    return {.read = true};
  if (has_element(writes_to_first_key, x.spec->name))
    return {!is_first_key, is_first_key};
  if (has_element(writes_to_second_key, x.spec->name))
    return {is_first_key, !is_first_key};
  return {shows_values(x), !(x.spec->name == "pfmerge" && !is_first_key)};
}

bool covers_all_keys(const actors::granted_rights& rights, right x) {
  return has_element(rights.patterns(x), "*");
}

bool covers_keys_of(const actors::granted_rights& rights, const data_command& x) {
  // KEYS, FLUSHDB and the like. The other commands without keys only print help.
  if (x.spec->keys.first == 0 && x.spec->find_keys == nullptr)
    return x.spec->name.ends_with("|help")
           || covers_all_keys(rights, is_read(x.spec->id) ? right::read : right::write);
  const auto of_first = needed_for(x, true);
  const auto of_others = needed_for(x, false);
  const auto* needed = &of_first;
  auto result = true;
  x.for_each_key([&](std::string_view key) {
    result = result && (!needed->read || rights.cover(right::read, key))
             && (!needed->write || rights.cover(right::write, key));
    needed = &of_others;
  });
  return result;
}

} // namespace

std::string refusal_of(const data_command& x, const actors::rights_ptr& rights) {
  if (!rights)
    return {};
  if (x.spec->group == "pubsub")
    return channel_refusal(x.arguments.front(), right::write, rights);
  if (!covers_keys_of(*rights, x))
    return error_reply(
      "NOPERM this user has no permissions to access one of the keys used as arguments");
  if (const auto option = sort_pattern_option(x);
      !option.empty() && !covers_all_keys(*rights, right::read))
    return error_reply(fmt::format(
      "ERR {} option of SORT denied due to insufficient ACL permissions.", option));
  return {};
}

std::string channel_refusal(
  std::string_view channel, right needed, const actors::rights_ptr& rights) {
  if (actors::permits(rights, needed, channel))
    return {};
  return error_reply(
    "NOPERM this user has no permissions to access one of the channels used as arguments");
}

} // namespace troupe::router::redis
