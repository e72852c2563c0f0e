/// What one connection has to do with other clients: its subscriptions, and a command that blocks.
///
/// `execute` and `block` begin a command. Call them only when all earlier
/// commands of the connection are answered, and take no later command while `is_busy()`. Most
/// commands end within the call. The hub has all timers.
///
/// Not thread-safe. A connection creates one when it first needs it, and destroys it when it
/// closes or gets RESET.
#pragma once

#include "actors/access/rights.hpp"
#include "router/data/call.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/pubsub/sentinel_channels.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

class pubsub_hub;

/// The state of the connection at the time of a call.
struct pubsub_caller {
  resp_version protocol = resp_version::two;
  /// The id of the selected database. Clients of different sets do not hear each other.
  std::uint32_t database = 0;
  actors::rights_ptr rights{};
};

/// A request of a blocked command to the master of its slot.
struct blocked_attempt {
  slot in;
  bool writes = false;
  storage::command what;
  std::vector<std::string> keys{}; ///< Of a read only.
};

/// Whether `pubsub_client::execute` takes the command. PUBLISH and SPUBLISH are also writes, but
/// only in transactions and scripts. PUBSUB is a task of `pubsub_feature`.
[[nodiscard]] inline bool is_pubsub_command(const command_spec& x) {
  return x.group == "pubsub" && !x.name.starts_with("pubsub");
}

class pubsub_client {
public:
  /// What the caller must do. Events add to it.
  struct output {
    std::string replies; ///< Whole replies and messages. They wait for no other reply.
    std::optional<blocked_attempt> attempt; ///< Send it, and then call `attempt_ended`.
    bool closes = false; ///< Messages were lost: close the connection at once.
  };

  /// @param wake must make the connection call `poll` soon. It is called on any thread, with a
  /// lock held, and not after the destructor.
  pubsub_client(pubsub_hub& hub, std::function<void()> wake);
  pubsub_client(const pubsub_client&) = delete;
  pubsub_client& operator=(const pubsub_client&) = delete;
  ~pubsub_client();

  /// @pre `is_pubsub_command(spec)`, and `spec` accepts the request.
  void execute(
    const command_spec& spec, request_arguments request, const pubsub_caller& by,
    output& out);

  /// Executes MONITOR. The caller has checked the rights.
  void monitor(const pubsub_caller& by, output& out);
  [[nodiscard]] bool is_monitor() const;

  /// Executes a command that has `data_flag::blocks`, from its first attempt on.
  /// @pre its origin is set, and the client has the rights for it.
  /// @param client as CLIENT ID says it
  void block(const data_command& x, slot in, std::uint64_t client, output& out);

  /// @param reply as a client would get it, also after a failure
  void attempt_ended(data_status status, std::string reply, output& out);

  /// Call it after `wake`, and when there is room again while `has_messages()`.
  /// @param room_bytes no further message is added once `out` has this many bytes. May be 0.
  void poll(const pubsub_caller& by, std::size_t room_bytes, output& out);

  /// Ends a blocked command as its timeout would, or with `error` if that is not empty. An attempt
  /// that is under way ends first, and may still serve the client. Call it when
  /// the port drains, and when the client's input has ended.
  void unblock(std::string_view error, output& out);

  /// Returns the messages that its subscriptions get now.
  [[nodiscard]] std::string announce(const sentinel_event& x, resp_version in);

  [[nodiscard]] bool is_busy() const;

  /// The connection must notice the end of its input meanwhile.
  [[nodiscard]] bool is_blocked() const;

  /// See `blocked_command::is_waiting`.
  [[nodiscard]] bool is_waiting() const;
  [[nodiscard]] bool has_messages() const;

  /// Whether it has subscriptions. In RESP2, `answer_subscriber` then comes before each command.
  [[nodiscard]] bool is_subscribed() const;

  struct subscription_counts {
    std::size_t channels = 0;
    std::size_t patterns = 0;
    std::size_t shard_channels = 0;
  };
  [[nodiscard]] subscription_counts counts() const;

private:
  class state;
  std::unique_ptr<state> state_;
};

/// Returns the reply to PING, or the error for a command that a subscriber cannot use in RESP2.
/// Empty: execute the command as usual.
[[nodiscard]] std::string
answer_subscriber(const command_spec& spec, request_arguments request);

} // namespace troupe::router::redis
