/// Parses the requests of ZooKeeper clients and encodes reply headers, for troupe's ZooKeeper port.
/// The numbers and layouts are those of ZooKeeper 3.8. A test compares them with its server.
#pragma once

#include "router/zookeeper/protocol/jute.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::zookeeper {

/// The default of ZooKeeper's `jute.maxbuffer`.
inline constexpr auto request_bytes_max = std::size_t{0xfffff};
inline constexpr auto password_bytes = std::size_t{16};

enum class opcode : std::int32_t {
  close_session = -11,
  failure = -1,
  create = 1,
  remove = 2,
  exists = 3,
  get_data = 4,
  set_data = 5,
  get_children = 8,
  sync = 9,
  ping = 11,
  get_children2 = 12,
  check = 13,
  multi = 14,
  create2 = 15,
  check_watches = 17,
  remove_watches = 18,
  create_container = 19,
  auth = 100,
  set_watches = 101,
  set_watches2 = 105,
  add_watch = 106,
};

/// ZooKeeper's name of an operation that troupe lacks, or "unknown".
[[nodiscard]] std::string_view name_of_missing(opcode x);

enum class status : std::int32_t {
  ok = 0,
  not_tried = -2, ///< An earlier operation of the multi has failed.
  unimplemented = -6,
  bad_arguments = -8,
  no_node = -101,
  no_auth = -102,
  bad_version = -103,
  ephemeral_parent = -108,
  node_exists = -110,
  not_empty = -111,
  session_expired = -112,
  invalid_acl = -114,
  auth_failed = -115,
  no_watcher = -121,
  quota_exceeded = -125,
};

enum class event_kind : std::int32_t {
  created = 1,
  deleted,
  data_changed,
  children_changed
};

/// In the order of the lists of setWatches2. `absent` waits for a znode's creation.
enum class watch_kind : std::uint8_t { data, absent, children, persistent, recursive };

enum class create_mode : std::int32_t {
  persistent,
  ephemeral,
  sequential,
  ephemeral_sequential,
  container
};

/// The first message of a connection (ZooKeeper's ConnectRequest).
struct greeting {
  std::int64_t seen_zxid = 0;  ///< The last transaction that the client has seen.
  std::int32_t timeout_ms = 0; ///< The session timeout.
  std::int64_t session = 0;    ///< 0 asks for a new one.
  std::string password{};
};

struct operation {
  opcode code = opcode::ping;
  std::string path{}; ///< `auth` has its scheme here.
  nullable_bytes data{};
  std::int32_t version = -1; ///< The expected version of the znode. -1: any.
  std::int32_t mode = 0;     ///< A `create_mode`, or the type of a watch.
  bool watches = false;      ///< The read also sets a watch.
  /// Whether the ACL asks for nothing but access for all, or for authenticated clients.
  bool has_plain_acl = true;

  [[nodiscard]] bool creates() const {
    return code == opcode::create || code == opcode::create2
           || code == opcode::create_container;
  }
  [[nodiscard]] bool writes() const {
    return creates() || code == opcode::remove || code == opcode::set_data;
  }
  [[nodiscard]] bool is(create_mode x) const { return create_mode{mode} == x; }
};

struct request {
  std::int32_t xid = 0; ///< The client's request number, echoed in the reply.
  opcode code = opcode::ping;
  std::vector<operation> operations{}; ///< Exactly one, except in a multi.
  std::optional<opcode> missing{};     ///< An operation that troupe lacks.
  // Only setWatches has these:
  std::int64_t seen_zxid = 0;
  std::vector<std::pair<watch_kind, std::string>> watches{};
};

/// These take a message without its size, and return none if it is malformed.
[[nodiscard]] std::optional<greeting> parse_greeting(std::string_view bytes);
[[nodiscard]] std::optional<request> parse_request(std::string_view bytes);

/// The reverse, for clients within the process. Not for setWatches and auth.
[[nodiscard]] std::string encode(const greeting& x);
[[nodiscard]] std::string encode(const request& x);

/// These encode messages to clients, with the size prefix. A timeout of 0 means "session expired".
/// After a `reply_head`, the caller sends the body, whose `body_bytes` the prefix includes.
[[nodiscard]] std::string greeting_reply(const greeting& x);
[[nodiscard]] std::string
reply_head(std::int32_t xid, std::int64_t zxid, status result, std::size_t body_bytes);
[[nodiscard]] std::string event_message(event_kind kind, std::string_view path);

} // namespace troupe::zookeeper
