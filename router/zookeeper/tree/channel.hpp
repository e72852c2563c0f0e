/// A reliable, ordered message stream between a follower and the leader of the built-in ZooKeeper.
/// Links between nodes may drop packets, and cannot queue a whole znode tree. So packets are
/// numbered, few are in flight, and unacknowledged ones are resent after a while (go-back-N).
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "router/zookeeper/protocol/requests.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::zookeeper {

// docs/internals/formats/zookeeper.md specifies the messages.

/// How often the leader and the followers need `tick` while they are active.
inline constexpr auto tick_interval = std::chrono::milliseconds{250};

enum class proposal_kind : std::int32_t {
  join = 1, ///< Asks for all rows, and for all later transactions.
  touch,    ///< Keep-alive. The bytes are the ids of the active sessions.
  greet,    ///< Opens or resumes a session. The bytes: client address and `greeting`.
  request,  ///< The bytes are a write, a sync or the end of the session.
};

/// A follower's request to the leader, which answers all proposals in order.
struct proposal {
  proposal_kind kind = proposal_kind::touch;
  std::int64_t connection = 0; ///< The client connection; unique within the follower.
  std::int64_t session = 0;
  std::string bytes{};
};

struct proposal_result {
  status code = status::ok;
  std::string body{}; ///< After `greet`: the id of the session.
};

/// The first field of a message from the leader.
enum class news_kind : std::int32_t {
  row = 1, ///< A piece of the initial copy of the tree.
  transaction,
  answer,   ///< A `proposal_result`.
  eviction, ///< The session of a connection has moved to another one.
};

struct packet {
  bool is_for_leader = false;
  std::int64_t from = 0;   ///< Sender's `channel::id`. 0: the leader has no such channel.
  std::int64_t to = 0;     ///< Receiver's id. 0 until the leader has answered.
  std::int64_t number = 0; ///< The sequence number.
  std::int64_t received_count = 0; ///< The cumulative acknowledgement.
  std::string bytes{};             ///< Empty: only an acknowledgement.
};

struct addressed_packet {
  node_id node;
  packet what;
};

[[nodiscard]] std::string encode(const packet& x);
[[nodiscard]] std::optional<packet> parse_packet(std::string_view bytes);

class channel {
public:
  /// Creates one end of a stream, the leader's if `leads`. `random` becomes the id of this end.
  channel(node_id peer, bool leads, std::uint64_t random, time_point now)
      : peer_{peer}, leads_{leads}, id_{static_cast<std::int64_t>(random | 1)}, heard_at_{
                                                                                  now} {}

  /// Queues messages for `flush`. Each message in `frames` must have its size prefix.
  void send(std::string_view frames);

  /// Whether the packet belongs to this channel.
  [[nodiscard]] bool accepts(const packet& x) const;

  /// Returns the messages that are complete now. @pre `accepts(x)`
  [[nodiscard]] std::vector<std::string> receive(const packet& x, time_point now);

  /// Appends the packets to send now: new data, retransmissions or an acknowledgement.
  void flush(time_point now, std::vector<addressed_packet>& out);

  [[nodiscard]] std::int64_t id() const { return id_; }
  [[nodiscard]] std::int64_t peer_id() const { return peer_id_; }
  [[nodiscard]] time_point heard_at() const { return heard_at_; }
  [[nodiscard]] std::size_t queued_bytes() const { return queued_bytes_; }
  [[nodiscard]] bool has_unsent() const { return queue_.size() > sent_count_; }

private:
  node_id peer_;
  bool leads_;
  std::int64_t id_;
  std::int64_t peer_id_ = 0;
  time_point heard_at_;

  std::deque<std::string> queue_; // The bytes of unacknowledged packets.
  std::int64_t first_number_ = 0;
  std::size_t sent_count_ = 0; // Sent packets in `queue_`.
  std::size_t queued_bytes_ = 0;
  time_point progress_at_{};

  std::string input_;
  std::int64_t received_count_ = 0;
  bool owes_ack_ = false;
};

} // namespace troupe::zookeeper
