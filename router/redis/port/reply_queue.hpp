/// Keeps the replies of one Redis connection in the order of its commands. Shards may answer in any
/// order; a reply waits until those before it are there.
///
/// An *inner* request is one step of a multi-step command. Its reply keeps its place in the order,
/// but goes to `take_inner` instead of the client. A *ticket* identifies a request in `ended`.
///
/// After READONLY, slaves may answer reads. The client still sees all that it has written or
/// read before: each read names the newest record that the client has seen. While writes are
/// under way, reads go to the master behind them, and a write waits for the reads at slaves.
/// If a slave's reply is older than one before it, the queue reads again. Rows can also be read
/// directly, without a request (`near_rows`). To keep the order, that happens only while the
/// connection waits for no write, and for no read of the same slot.
/// Does no I/O. Not thread-safe; each connection owns one.
#pragma once

#include "router/data/calls.hpp"
#include "router/redis/port/command_batch.hpp"
#include "router/redis/port/command_order.hpp"
#include "router/redis/port/pipeline_output.hpp"
#include "router/redis/port/port_config.hpp"
#include "router/redis/port/vector_queue.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

/// Estimates the total size of the replies that a connection waits for.
///
/// Each missing reply is expected to be as large as the largest recent one. The estimate
/// rises at once and falls slowly, so that a few small replies do not hide large ones.
class reply_forecast {
public:
  /// `first`: expected size of a reply until one has arrived.
  explicit reply_forecast(std::size_t first) : each_{first} {}

  void asked() { ++missing_count_; } ///< Reports that one more reply is missing.

  /// Reports that a missing reply has arrived. At least one must be missing.
  void answered(std::size_t bytes) {
    --missing_count_;
    saw(bytes);
  }

  /// Reports the size of a reply that nobody had to wait for.
  void saw(std::size_t bytes) { each_ = std::max(bytes, each_ - each_ / 16); }

  /// The expected size of one reply.
  [[nodiscard]] std::size_t each() const { return each_; }

  /// The expected size of all missing replies.
  [[nodiscard]] std::size_t bytes() const { return missing_count_ * each_; }

private:
  std::size_t each_;
  std::size_t missing_count_ = 0;
};

/// Where a reply goes: to the socket, to `take_inner`, or nowhere (CLIENT REPLY).
enum class reply_route : std::uint8_t { client, inner, nobody };

struct inner_reply {
  data_status status = data_status::done;
  std::string bytes;
};

class reply_queue {
public:
  explicit reply_queue(const resp_pipeline_config& config);

  /// Whether to drop the client's replies to the commands that are added from now on.
  void mute(bool x) { client_route_ = x ? reply_route::nobody : reply_route::client; }
  [[nodiscard]] bool is_muted() const { return client_route_ == reply_route::nobody; }

  /// Reserves a place for the reply, and adds `x` with its ticket to `out`. `what` is its kind. It
  /// enforces no order of execution: ask `must_wait` first.
  void send(pipeline_request&& x, order_class what, reply_route to, pipeline_output& out);

  /// Joins the requests that `send` has added to `out`, from the index `first` on.
  void join(pipeline_output& out, std::size_t first, const resp_limits& limits);

  /// Reserves a place for the reply to WAIT, CALL or a plug-in's task. Returns its ticket.
  /// `bytes` count as `request_bytes` until then.
  [[nodiscard]] std::uint64_t add_other(reply_route to, std::size_t bytes = 0);

  /// Whether all commands before the one with this ticket are answered.
  [[nodiscard]] bool is_first(std::uint64_t ticket) const {
    return ticket == first_ticket_;
  }

  /// Adds a reply behind those of all commands so far.
  /// @pre `to` is the client, or the queue is idle.
  void answer_now(std::string_view reply, reply_route to = reply_route::client);

  /// Adds messages of subscriptions, which wait for no reply.
  void push(std::string_view messages) { ready_ += messages; }

  /// Answers the read from `rows` if that keeps the order. Returns its reply, which is valid until
  /// the next call; nothing if the shard must be asked.
  [[nodiscard]] std::string_view
  read_near(const parsed_command& x, bool by_slave, near_rows& rows, reply_route to);

  /// Reports the outcome of the request with this ticket. Late and repeated reports are ignored.
  void ended(std::uint64_t ticket, data_outcome&& outcome, pipeline_output& out);

  /// Drops all pending commands and replies, because the client is gone.
  void abandon();

  /// Whether a command must wait: it would overtake others, or force a stored reply onto disk.
  [[nodiscard]] bool must_wait(order_class what, slot in, overlap_mode mode) const;

  [[nodiscard]] bool is_idle() const { return waiting_.empty(); }
  [[nodiscard]] std::size_t size() const { return waiting_.size(); }
  [[nodiscard]] bool has_writes() const { return write_count_ > 0; }
  /// The newest position in the shard's log that the client has observed.
  [[nodiscard]] storage::position seen_of(shard_id shard) const {
    return seen_.of(shard);
  }

  /// The last write to each shard, ascending by shard.
  [[nodiscard]] const std::vector<std::pair<shard_id, storage::position>>&
  written() const {
    return written_;
  }

  /// The replies that can be sent. `take_ready` and `drop_ready` remove them from the queue.
  [[nodiscard]] std::string_view ready() const { return ready_; }
  [[nodiscard]] std::string take_ready() { return std::exchange(ready_, {}); }
  void drop_ready();

  [[nodiscard]] bool has_inner() const { return !inner_.empty(); }
  [[nodiscard]] std::vector<inner_reply> take_inner() {
    return std::exchange(inner_, {});
  }

  /// Sizes of: pending requests, buffered replies, missing replies (estimated), and all memory.
  [[nodiscard]] std::size_t request_bytes() const { return request_bytes_; }
  [[nodiscard]] std::size_t reply_bytes() const {
    return ready_.size() + held_reply_bytes_;
  }
  [[nodiscard]] std::size_t expected_bytes() const {
    return read_replies_.bytes() + write_replies_.bytes();
  }
  [[nodiscard]] std::size_t held_bytes() const {
    // A command that is under way exists twice: as it was sent, and for sending it again.
    return 2 * request_bytes_ + held_reply_bytes_
           + (ready_.empty() ? 0 : ready_.capacity());
  }

private:
  /// A command that waits for a shard.
  struct slot_of_reply {
    std::optional<order_class> what; // None: no read or write.
    reply_route to = reply_route::client;
    data_status status = data_status::done;
    slot in;                         // The slot of a read or write.
    std::uint16_t command_count = 1; // Its request also answers the next ones.
    std::size_t bytes = 0;
    std::optional<std::string> reply;
    std::string after;                // Replies to later commands that needed no shard.
    std::optional<seen_record> shows; // The newest log record that the reply may reflect.
    std::unique_ptr<pipeline_request> repeat; // If the reply is too old; for slaves only.

    [[nodiscard]] bool writes() const { return what && what != order_class::read; }
  };

  [[nodiscard]] reply_route actual(reply_route x) const {
    return x == reply_route::client ? client_route_ : x;
  }
  [[nodiscard]] bool may_overtake(slot in, bool by_slave) const;
  void note_written(const seen_record& x);
  void take_reply(slot_of_reply& to, std::string&& reply);
  void pass_on_answered(pipeline_output& out);
  [[nodiscard]] bool is_too_old(const slot_of_reply& x) const;
  void read_again(slot_of_reply& x, pipeline_output& out);

  vector_queue<slot_of_reply, 32> waiting_; // In the order of the commands.
  std::uint64_t first_ticket_ = 1;          // The ticket of the first in `waiting_`.
  std::size_t request_bytes_ = 0;           // Size of the requests in `waiting_`.
  std::size_t held_reply_bytes_ = 0;        // Size of the replies in `waiting_`.
  std::size_t write_count_ = 0;             // In `waiting_`.
  std::size_t slave_read_count_ = 0;        // In `waiting_`.
  command_order order_;                     // Covers `waiting_`.
  reply_forecast read_replies_;             // For the reads in `waiting_`.
  reply_forecast write_replies_{0};         // For the writes; most replies are short.
  reply_forecast taken_replies_;            // Knows the size for `order_class::take`.
  std::size_t stored_bytes_max_;

  std::vector<std::pair<shard_id, storage::position>> written_;
  seen_records seen_;
  reply_route client_route_ = reply_route::client;
  bool joins_writes_ = true;
  std::string ready_;
  std::vector<inner_reply> inner_;
};

// -- turning the outcome of a request to a shard into a reply

/// Returns the shard's reply, or an error that names the shard. CLUSTERDOWN and TRYAGAIN
/// mean that nothing was done; clients retry these by themselves. UNKNOWN means that the
/// command may have been executed; clients do not retry it.
[[nodiscard]] std::string reply_of(data_outcome&& x);

/// How long the port keeps asking for the lost reply to a destructive read, such as LPOP.
inline constexpr auto inquiry_time_max = std::chrono::minutes{5};

/// Returns an *inquiry*: an empty write with the id of a write whose outcome is unknown. A shard
/// executes only the first of the two, so it returns the lost reply or never executes the command.
/// `answered_below` tells the shard that all lower request numbers were answered.
[[nodiscard]] storage::data_write
inquiry_about(const storage::request_id& write, std::uint64_t answered_below);

/// Returns what the outcome of an inquiry means for its command.
[[nodiscard]] data_outcome outcome_after_inquiry(data_outcome&& x, slot in);

} // namespace troupe::router::redis
