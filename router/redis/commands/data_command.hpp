/// A parsed Redis read or write, as the port (the node's Redis server) sends it to the master
/// (leader) of a shard. The port checks all that needs no stored data, so that a mistyped command
/// costs no log record. docs/internals/formats/command.md describes the encoding.
#pragma once

#include "router/redis/commands/command_table.hpp"
#include "router/redis/protocol/reply.hpp"
#include "router/redis/values/database.hpp"
#include "storage/model/evaluator.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <boost/container/small_vector.hpp>

namespace troupe::router::redis {

/// Options of a command. The port checks which of them may be combined. They are sent
/// between nodes, so no value is ever reused.
enum class data_flag : std::uint16_t {
  if_absent = 1,     ///< NX
  if_present = 2,    ///< XX
  if_later = 4,      ///< GT
  if_earlier = 8,    ///< LT
  reply_old = 16,    ///< GET
  keep_expiry = 32,  ///< KEEPTTL
  drop_expiry = 64,  ///< PERSIST
  expires = 128,     ///< `number` is an expiry.
  from_now = 256,    ///< `number` counts from the time of evaluation, not from 1970.
  replaces = 512,    ///< REPLACE
  blocks = 1024,     ///< May wait, like BLPOP; `number` is the timeout in ms.
  has_waited = 2048, ///< The port repeats a blocked command.
};

/// What a command needs of the connection that has sent it.
struct command_origin {
  resp_version protocol = resp_version::two;
  database_terms database{}; ///< The selected database: id, size limit, eviction policy.
  /// Commands of a hash slot keep their order only if they have the same lane number. Each
  /// connection has its own lane, except in the database that spans all slots, which uses lane 0.
  std::uint64_t lane = 0;

  friend bool operator==(const command_origin&, const command_origin&) = default;
};

struct data_command {
  const command_spec* spec = nullptr; ///< Which command it is.
  std::uint16_t flags = 0;            ///< Bits of `data_flag`.
  /// An expiry in milliseconds, an increment, or a seed. 0 for commands that have none.
  std::int64_t number = 0;
  /// Keys and values, and other arguments that are sent verbatim.
  boost::container::small_vector<std::string_view, 4> arguments;
  command_origin origin{};

  [[nodiscard]] resp_version protocol() const { return origin.protocol; }
  /// Returns the arguments from the one at `first` on.
  [[nodiscard]] request_arguments from(std::size_t first) const {
    return {arguments.data() + first, arguments.size() - first};
  }
  [[nodiscard]] bool has(data_flag x) const {
    return (flags & static_cast<std::uint16_t>(x)) != 0;
  }
  void add(data_flag x) {
    flags = static_cast<std::uint16_t>(flags | static_cast<std::uint16_t>(x));
  }
  void drop(data_flag x) {
    flags = static_cast<std::uint16_t>(flags & ~static_cast<std::uint16_t>(x));
  }

  /// Calls `visit(key)` for each key, in order.
  template <class Visit>
  void for_each_key(Visit visit) const {
    redis::for_each_key(*spec, from(0), visit);
  }

  friend bool operator==(const data_command&, const data_command&) = default;
};

struct command_syntax_error {
  std::string text; ///< In the words of Redis.
};

/// Parses a request. One difference from Redis: GETEX with an expiry that is out of range
/// fails even if there is no such key.
/// @pre `spec` is the command of `request`, and a read or write.
[[nodiscard]] std::variant<data_command, command_syntax_error>
parse_data_command(const command_spec& spec, request_arguments request);

/// Parses into a reusable `out`. Returns Redis's error, or "" if there is none.
[[nodiscard]] std::string parse_data_command(
  const command_spec& spec, request_arguments request, data_command& out);

/// Returns the slot that all keys are in. None if they are in several, or if there are no keys.
[[nodiscard]] std::optional<slot> common_slot(const data_command& x);

[[nodiscard]] storage::command encode(const data_command& x);

/// Encodes a request that this process makes itself: {"get", key}.
/// @pre it is a valid read or write.
[[nodiscard]] storage::command encode_request(request_arguments request);

/// Returns none if `bytes` are not the encoding of a valid command. The result points
/// into `bytes`.
[[nodiscard]] std::optional<data_command> decode_data_command(std::string_view bytes);

/// Returns the first argument of an encoded command, or "". Does not check the rest.
[[nodiscard]] std::string_view first_argument_of(std::string_view bytes);

/// Like `first_argument_of`, for its origin.
[[nodiscard]] command_origin origin_of(std::string_view bytes);

} // namespace troupe::router::redis
