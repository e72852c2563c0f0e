/// The commands of one connection to the RESP port: parses them, makes requests to shards
/// of those on data, and returns the replies in the order of the commands.
///
/// Shards may answer in any order; a reply waits until those before it are there.
///
/// Order: requests leave in the order of the commands, and the master of a shard handles
/// reads and writes in the order in which they arrive. So a command sees the earlier
/// writes of its connection to the same slot, and none of the later ones.
/// After READONLY, slaves may answer reads. The client still sees all that it has written or
/// read before: each read names the newest record that the client has seen. While writes are
/// under way, reads go to the master behind them. If a slave's reply is older than one before
/// it, which was on its way at the same time, the pipeline reads again. The pipeline can
/// also read rows directly, without a request (`near_rows`). To keep the order, it does so
/// only while the connection waits for no write, and for no read of the same slot.
/// A call of a service may read and write any key. So it begins when all earlier commands
/// are answered, and the later ones wait for its reply.
///
/// Commands on data are parsed in batches, before the first of them is executed
/// (`command_batch`). That changes neither their order nor any limit.
///
/// Bounds: it takes no more commands while `in_flight_max` are unanswered, or a limit on
/// bytes is reached. The caller then stops reading from the socket, which slows the
/// client down. Missing replies count with the size that is expected of them, so that
/// only a few reads of large values are under way at a time.
///
/// Pure. Not thread-safe; each connection owns one.
/// Cost: O(bytes).
#pragma once

#include "actors/base/config_key.hpp"
#include "router/data/calls.hpp"
#include "router/redis/commands/data_command.hpp"
#include "router/redis/port/near_rows.hpp"
#include "router/redis/port/port_commands.hpp"
#include "router/redis/port/reply_forecast.hpp"
#include "router/redis/port/vector_queue.hpp"
#include "router/redis/protocol/parser.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/container/small_vector.hpp>

namespace troupe::router {

/// Which clients are redirected to the master of a slot, instead of being served through
/// this node.
enum class redirect_mode : std::uint8_t {
  never,     ///< None.
  automatic, ///< Those that have asked for the cluster's map.
  always,    ///< All, as in Redis Cluster.
};

/// "never", "auto" or "always".
[[nodiscard]] std::string_view to_string(redirect_mode x);

/// How much of the node's memory for clients is in use (`actors::memory_budget`).
enum class memory_pressure : std::uint8_t {
  none,
  tight, ///< A pipeline has only a little under way, or one large command.
  full,  ///< It takes no commands.
};

struct resp_pipeline_config {
  resp_limits limits{};

  redirect_mode redirect = redirect_mode::automatic;

  /// Unanswered commands of one connection. Larger speeds up deep pipelines, and lets one
  /// client take a larger share of a shard. At most `session_writes_max`.
  std::size_t in_flight_max = 512;

  /// Size of the unanswered commands.
  byte_size in_flight_bytes_max = mib(16);

  /// Size of the replies that the client has not read yet or that are expected. Larger
  /// lets one client have more large values under way.
  byte_size output_max = mib(16);

  /// Describes each setting, with its range.
  [[nodiscard]] static const std::vector<config_key>& keys();

  /// None, or ec::invalid_config naming key, value and range.
  [[nodiscard]] error validate() const;
};

/// A read or write for the shard of a slot.
struct pipeline_request {
  std::uint64_t ticket = 0; ///< Identifies it in `ended`.
  slot in;
  bool writes = false;
  storage::command what;
  std::vector<std::string> keys;     ///< Of a read only.
  bool for_slaves = false;           ///< Slaves may answer this read.
  std::optional<seen_record> seen{}; ///< They must show at least this; none: anything.
};

/// A WAIT command. The caller asks each shard how many slaves hold the write in
/// `written`, and calls `ended` with the lowest number as an integer reply.
struct pipeline_wait {
  std::uint64_t ticket = 0;
  std::uint32_t replica_count = 0; ///< How many slaves the client wants.
  std::optional<duration> timeout; ///< None: the port's own deadline.
  /// The last write of the connection to each shard; not empty.
  std::vector<std::pair<shard_id, storage::position>> written;
};

/// A CALL command. The caller calls the service, and then `ended` with the reply.
struct pipeline_call {
  std::uint64_t ticket = 0;
  std::string service;
  std::string method;
  std::string json;
  actors::client_identity who{};
  std::vector<std::string> options{}; ///< The arguments after the JSON.
};

class resp_pipeline {
public:
  /// What the caller must do. Events add to it.
  struct output {
    boost::container::small_vector<pipeline_request, 16> requests; ///< In this order.
    std::vector<pipeline_wait> waits;                              ///< After them.
    std::vector<pipeline_call> calls; ///< After all others are answered.
    // For statistics:
    std::size_t command_count = 0;
    std::size_t rejected_count = 0; ///< Unknown or malformed commands.
    std::size_t redirect_count = 0; ///< Commands answered with MOVED.
  };

  /// @pre `config.validate()` is none.
  resp_pipeline(const resp_pipeline_config& config, std::uint64_t id, std::string peer);

  /// Begins as if the client had sent READONLY.
  void begin_readonly() { client_.readonly = true; }

  /// Returns a buffer for up to `bytes` of input.
  /// @pre `wants_input()`.
  [[nodiscard]] std::span<char> space(std::size_t bytes) {
    ahead_ = {};
    return parser_.space(bytes);
  }

  /// Takes `bytes` of input from the buffer of the last `space`.
  void received(std::size_t bytes, const port_environment& in, output& out);

  /// Like `received`, but only adds the first commands to `batch`, which other connections may
  /// share. Returns whether these are all of the input. The caller passes `ahead()` to
  /// `near_rows::prefetch`, and then calls `take_ahead`, before it clears the batch.
  bool look_ahead(std::size_t bytes, command_batch& batch);

  /// The commands of `look_ahead`. Empty if another event has come since.
  [[nodiscard]] parsed_commands ahead() const { return ahead_; }

  /// Executes `ahead()`, and then goes on as `resume` does.
  void take_ahead(const port_environment& in, output& out);

  /// Reports the outcome of a request or wait. Late and repeated reports are ignored.
  /// Call `resume` after the last of several reports.
  void ended(std::uint64_t ticket, data_outcome&& outcome, output& out);

  /// Continues with input that arrived earlier. Call it after `ended` and `take_replies`.
  void resume(const port_environment& in, output& out);

  /// Whether `resume` would have nothing to do.
  [[nodiscard]] bool is_drained() const {
    return is_drained_ && pressure_ == memory_pressure::none;
  }

  /// The number of the command of which only a part has arrived, or of the login. None if
  /// there is no such command, or if the port must not read from the client now.
  [[nodiscard]] std::optional<std::uint64_t> unfinished_command() const;

  /// Ends the connection because that command takes too long. The client gets an error
  /// after the replies to its earlier commands.
  void give_up_command();

  /// Applies from the next `received` or `resume` on.
  void pressure_is(memory_pressure x) { pressure_ = x; }

  /// Frees all buffers, because the client is gone. Later reports are ignored.
  void abandon();

  /// Memory of the input, of the commands under way, and of the replies that were not taken.
  [[nodiscard]] std::size_t held_bytes() const {
    // A command that is under way exists twice: as it was sent, and for sending it again.
    return parser_.capacity_bytes() + 2 * in_flight_bytes_ + held_reply_bytes_
           + (replies_.empty() ? 0 : replies_.capacity());
  }

  [[nodiscard]] std::size_t expected_reply_bytes() const {
    return read_replies_.bytes() + write_replies_.bytes();
  }

  /// Whether to read from the socket.
  [[nodiscard]] bool wants_input() const { return may_take(); }

  /// Stops taking commands, after the one that has arrived in part. Call `resume` then.
  void stop() {
    stopping_ = true;
    is_drained_ = false;
  }

  /// Returns what to write to the socket.
  [[nodiscard]] std::string take_replies() { return std::exchange(replies_, {}); }
  [[nodiscard]] bool has_replies() const { return !replies_.empty(); }

  /// As above, in two steps that keep the buffer for the next replies.
  [[nodiscard]] std::string_view replies() const { return replies_; }
  void drop_replies();

  /// Size of the replies that were not taken, including those that wait for earlier ones.
  [[nodiscard]] std::size_t reply_bytes() const {
    return replies_.size() + held_reply_bytes_;
  }

  /// Whether to close the connection: the client has quit or broken the protocol, and all
  /// replies were taken.
  [[nodiscard]] bool finished() const {
    return closing_ && waiting_.empty() && replies_.empty();
  }

  [[nodiscard]] std::size_t in_flight_count() const { return waiting_.size(); }
  [[nodiscard]] const client_state& client() const { return client_; }

private:
  enum class request_kind : std::uint8_t { wait, read, write };

  /// A command that waits for a shard.
  struct slot_of_reply {
    request_kind kind = request_kind::wait;
    slot in; // Of a read or write.
    std::size_t bytes = 0;
    std::optional<std::string> reply;
    std::string after;                // Replies to later commands that needed no shard.
    std::optional<seen_record> shows; // What the reply may show at most.
    std::unique_ptr<pipeline_request> repeat; // If the reply is too old; for slaves only.
  };

  struct held_wait {
    pipeline_wait what;
    std::size_t slave_count = 0; // The reply if the connection has written nothing.
  };

  void note_stranger(const port_environment& in);
  /// These return whether they have taken a command.
  [[nodiscard]] bool take_batch(const port_environment& in, output& out);
  [[nodiscard]] bool take_next(const port_environment& in, output& out);
  void take(parsed_commands commands, const port_environment& in, output& out);
  [[nodiscard]] parsed_commands add_to(command_batch& batch) const;
  void free_input();

  void execute(request_arguments request, const port_environment& in, output& out);
  /// Answers with `refusal`, unless that is empty. Returns whether it has.
  bool refuse(std::string_view refusal, output& out);
  void parse_and_execute(
    const command_spec& spec, request_arguments request, const port_environment& in,
    output& out);
  void execute_data(parsed_command& x, const port_environment& in, output& out);
  [[nodiscard]] bool read_near(const parsed_command& x, bool for_slaves, near_rows& rows);
  void execute_wait(request_arguments request, const cluster_view& cluster, output& out);
  void send(pipeline_request&& request, output& out);
  void send(pipeline_wait wait, output& out);
  void execute_call(request_arguments request, output& out);
  /// Sends the held WAIT or CALL once all earlier commands are answered.
  void release_held(output& out);

  [[nodiscard]] bool may_overtake(slot in, bool by_slave) const;
  [[nodiscard]] bool may_ask_slaves(slot in, const cluster_view& cluster) const;
  void answer_now(std::string_view reply);
  void note_written(const seen_record& x);
  void write_answered(output& out);
  [[nodiscard]] bool is_too_old(const slot_of_reply& x) const;
  void read_again(slot_of_reply& x, output& out);

  [[nodiscard]] bool may_take() const;
  void take_reply(slot_of_reply& to, std::string&& reply);
  [[nodiscard]] bool redirects(slot in, bool writes, const cluster_view& cluster) const;

  resp_pipeline_config config_;
  client_state client_;
  bool is_stranger_ = false; // It has not logged in yet.
  resp_parser parser_;
  std::vector<std::string_view>
    arguments_; // Of the current command; a member to reuse its memory.

  parsed_commands ahead_;
  bool is_drained_ = false; // `resume` has taken all input.
  std::uint64_t taken_count_ = 0;

  vector_queue<slot_of_reply, 32> waiting_; // In the order of the commands.
  std::uint64_t first_ticket_ = 1;          // Of the first in `waiting_`.
  std::size_t in_flight_bytes_ = 0;         // Of the requests in `waiting_`.
  std::size_t held_reply_bytes_ = 0;        // Of the replies in `waiting_`.
  reply_forecast read_replies_;             // For the reads in `waiting_`.
  reply_forecast write_replies_{0};         // For the writes; most replies are short.
  // Until earlier commands are answered:
  std::optional<held_wait> held_wait_;
  std::optional<pipeline_call> held_call_;
  bool calling_ = false; // A service.

  std::vector<std::pair<shard_id, storage::position>> written_; // Ascending by shard.
  seen_records seen_;
  std::string replies_;
  memory_pressure pressure_ = memory_pressure::none;
  bool stopping_ = false;
  std::optional<std::uint64_t>
    last_command_; // Once it stops; counts like `taken_count_`.
  bool closing_ = false;
};

} // namespace troupe::router
