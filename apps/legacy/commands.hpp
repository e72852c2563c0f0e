/// Lets apps written for release 0.1 (7d9aa6a) build Redis commands with that release's API.
/// former_commands.hpp exports these names to the namespace `router`, where such apps expect them.
#pragma once

#include "storage/model/evaluator.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::legacy {

/// The numbers are those of docs/internals/formats/command.md.
enum class command_id : std::uint8_t {
  get = 1,
  mget = 2,
  exists = 3,
  strlen = 4,
  ttl = 5,
  pttl = 6,
  expiretime = 7,
  pexpiretime = 8,
  type = 9,
  set = 32,
  setnx = 33,
  setex = 34,
  psetex = 35,
  getset = 36,
  getdel = 37,
  getex = 38,
  mset = 39,
  msetnx = 40,
  append = 41,
  incr = 42,
  incrby = 43,
  decr = 44,
  decrby = 45,
  del = 46,
  unlink = 47,
  expire = 48,
  pexpire = 49,
  expireat = 50,
  pexpireat = 51,
  persist = 52,
};

/// The options of a Redis command, as in router/redis/commands/data_command.hpp.
enum class data_flag : std::uint16_t {
  if_absent = 1,    ///< NX
  if_present = 2,   ///< XX
  if_later = 4,     ///< GT
  if_earlier = 8,   ///< LT
  reply_old = 16,   ///< GET
  keep_expiry = 32, ///< KEEPTTL
  drop_expiry = 64, ///< PERSIST
  expires = 128,    ///< `number` is an expiry.
  from_now = 256,   ///< That expiry is relative, not a Unix time.
};

struct data_command {
  command_id what{};
  std::uint16_t flags = 0; ///< Bits of `data_flag`.
  std::int64_t number = 0; ///< An expiry in milliseconds, or an increment.
  std::vector<std::string_view> arguments;

  [[nodiscard]] bool has(data_flag x) const {
    return (flags & static_cast<std::uint16_t>(x)) != 0;
  }
  void add(data_flag x) {
    flags = static_cast<std::uint16_t>(flags | static_cast<std::uint16_t>(x));
  }
};

/// Serialises `x` for execution by a shard. @pre `x.what` is set.
[[nodiscard]] storage::command encode(const data_command& x);

} // namespace troupe::legacy
