/// Reads and writes of keys as release 0.1 (7d9aa6a) makes them. former_commands.hpp puts these
/// names into the namespace `router`, where today's types have the same ones.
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

/// See router/redis/commands/data_command.hpp.
enum class data_flag : std::uint16_t {
  if_absent = 1,
  if_present = 2,
  if_later = 4,
  if_earlier = 8,
  reply_old = 16,
  keep_expiry = 32,
  drop_expiry = 64,
  expires = 128,
  from_now = 256,
};

struct data_command {
  command_id what{};
  std::uint16_t flags = 0;
  std::int64_t number = 0; ///< An expiry in milliseconds, or an increment.
  std::vector<std::string_view> arguments;

  [[nodiscard]] bool has(data_flag x) const {
    return (flags & static_cast<std::uint16_t>(x)) != 0;
  }
  void add(data_flag x) {
    flags = static_cast<std::uint16_t>(flags | static_cast<std::uint16_t>(x));
  }
};

/// @pre `x.what` is set.
[[nodiscard]] storage::command encode(const data_command& x);

} // namespace troupe::legacy
