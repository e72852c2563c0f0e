/// A test client's connection to the storage of a simulated node, with pipelined requests. Half of
/// the connections send Redis commands; the others send requests as an actor does. Some writes to
/// other nodes are sent again long after they were answered, as by a slow network. Their second
/// answer must equal the first, or say that the write is not executed again.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/base/random.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/ordered_client.hpp"
#include "apps/lab/world/virtual_engine.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/redis/port/pipeline.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

/// Sends the Redis commands of a simulated client through the pipeline of the RESP port,
/// as a socket would: as bytes, in parts of any size. The client reads its replies up to
/// some milliseconds late, so the limits of the pipeline are reached.
class command_pipe : public std::enable_shared_from_this<command_pipe> {
public:
  /// Receives the reply, or the error that it reports: see `data_client_actor`.
  using callback = std::function<void(expected<router::data_reply>)>;

  struct environment {
    virtual_engine* engine = nullptr; ///< The simulation's clock and scheduler.
    router::data_client_actor client; ///< Routes the requests to the shards.
    duration deadline{};              ///< Applies to each request.
    double lease_read_ratio = 0.5;    ///< The part of the reads that use leases.
    std::uint64_t connection = 1;     ///< The connection's id.
    /// Runs Lua scripts. Null: the client sends only plain commands.
    router::redis::port_feature* scripts = nullptr;
    router::redis::pubsub_hub* hub = nullptr;  ///< Null: no command blocks.
    std::shared_ptr<ordered_client> ordered{}; ///< If set, it replaces `client`.
  };

  /// Use it through a `shared_ptr`.
  command_pipe(
    environment in, const router::redis::resp_pipeline_config& config,
    random_source random);

  /// Sends a command. All are answered in order; with a log position only if `scripts` is null.
  void send(const std::vector<std::string>& words, callback done);

  /// Like `send`, but the command leaves together with the next one.
  void buffer(const std::vector<std::string>& words, callback done);

private:
  struct pending {
    callback done;
    router::data_reply answer{}; // Without the reply.
  };

  [[nodiscard]] router::redis::connection_terms terms();
  void send_input();
  void perform(router::redis::resp_pipeline::output out);
  template <class Request>
  void ask_shard(std::uint64_t ticket, Request request);
  void ended(std::uint64_t ticket, router::data_outcome outcome);
  void read_later();
  void read_replies();

  environment in_;
  router::redis::feature_table features_;
  router::redis::resp_pipeline pipeline_;
  random_source random_;
  std::string input_;              // That the port has not read yet.
  std::deque<pending> waiting_;    // In the order of the commands.
  std::uint64_t first_ticket_ = 1; // The ticket of the first in `waiting_`.
};

/// One client session on the simulated machine `to`. Send through `commands()` or `client()`.
class data_connection : public noncopyable {
public:
  /// What the connections share. Outlives their actors.
  struct environment {
    virtual_engine* engine = nullptr;
    std::function<void(const std::string& what)> violated; ///< Fails the run.
    duration deadline{};           ///< Applies to the commands of Redis clients.
    double lease_read_ratio = 0.5; ///< The part of their reads that use leases.
    /// Writes are repeated more often, and go to the present master of their slot.
    bool repeats_follow_slots = false;
    std::uint64_t repeat_count = 0;          ///< Counts writes that were sent again.
    std::vector<std::shared_ptr<void>> kept; ///< Keeps the state of their actors alive.
  };

  /// Whether clients can connect to the node.
  [[nodiscard]] static bool accepts(const machine& x);

  /// @pre `accepts(to)`.
  data_connection(environment& in, machine& to, random_source random);

  /// Closes the session. Requests under way fail.
  ~data_connection();

  [[nodiscard]] machine& to() const { return *to_; }

  /// Whether the process that it was opened to still runs.
  [[nodiscard]] bool open() const { return to_->up() && to_->life_count() == life_; }

  /// The actor to which this connection's read and write requests are sent.
  [[nodiscard]] const router::data_client_actor& client() const { return client_; }

  /// The pipe for Redis commands; null if this connection uses `client()` directly.
  [[nodiscard]] command_pipe* commands() const { return commands_.get(); }

private:
  machine* to_;
  std::uint64_t life_;
  router::data_client_actor client_;
  std::shared_ptr<command_pipe> commands_;
};

} // namespace troupe::lab
