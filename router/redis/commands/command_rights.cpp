#include "router/redis/commands/command_rights.hpp"

#include "router/redis/protocol/reply.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace troupe::router {

namespace {

/// Writes whose replies and effects show nothing of the former values. All others, such as
/// GETDEL, INCR and RENAME, do.
constexpr auto blind_writes = std::to_array<std::string_view>(
  {"append", "del", "expire", "expireat", "hdel", "hmset", "hset", "hsetnx", "mset",
   "msetnx", "persist", "pexpire", "pexpireat", "psetex", "restore", "set", "setex",
   "setnx", "unlink"});

bool shows_values(const data_command& x) {
  return is_read(x.spec->id) || x.has(data_flag::reply_old)
         || std::ranges::find(blind_writes, x.spec->name) == blind_writes.end();
}

} // namespace

std::string refusal_of(const data_command& x, const actors::rights_ptr& rights) {
  using actors::right;
  if (!rights)
    return {};
  auto covered = x.spec->keys.first > 0;
  x.for_each_key([&](std::string_view key) {
    covered = covered && (!shows_values(x) || rights->cover(right::read, key))
              && (is_read(x.spec->id) || rights->cover(right::write, key));
  });
  return covered
           ? std::string{}
           : error_reply(
             "NOPERM this user has no permissions to access one of the keys used as "
             "arguments");
}

std::string channel_refusal(
  std::string_view channel, actors::right needed, const actors::rights_ptr& rights) {
  if (actors::permits(rights, needed, channel))
    return {};
  return error_reply(
    "NOPERM this user has no permissions to access one of the channels used as arguments");
}

} // namespace troupe::router
