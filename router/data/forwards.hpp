/// Tracks the shard requests that this node has forwarded to other nodes, until they are answered.
///
/// Callers choose their own request ids. `forwards` replaces them by unique ones on the way out,
/// and restores them in the answers. A batch consists of the requests that one caller forwards at
/// one time. It is *in transit* until the other node has accepted it. It ends when all requests in
/// it are answered, or at its latest deadline, when the caller no longer waits.
///
/// Bounds, for each node: unanswered requests, and bytes in transit. Does no I/O. Not thread-safe.
/// Cost: an answer O(log batches); a lost node O(batches).
#pragma once

#include "actors/base/config.hpp"
#include "actors/base/config_key.hpp"
#include "actors/base/time.hpp"
#include "router/data/call.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::router {

struct forwards_config {
  /// Unanswered requests to one node. Larger lets more clients wait for a slow node.
  std::size_t requests_max = 65'536;

  /// Bytes in transit to one node; a single batch may exceed it. Larger uses long links
  /// better, and costs memory while a node accepts nothing.
  byte_size transit_max = mib(8);

  [[nodiscard]] static const std::vector<config_key>& keys();
};

class forwards {
public:
  using batch_id = std::uint64_t;

  /// Answers for one caller.
  struct reply {
    std::shared_ptr<data_sink> to; ///< The caller's callback object for answers.
    shard_id shard;
    std::vector<storage::data_answer> answers;
  };

  /// @pre `validate_config(config)` is none.
  explicit forwards(const forwards_config& config) : config_{config} {}

  /// Records requests that are about to leave, and replaces their ids. Returns none, and changes
  /// nothing, if too much is under way to `node`. Requests that migrate hash slots are exempt.
  /// @pre `requests` is not empty.
  [[nodiscard]] std::optional<batch_id> add(
    const node_id& node, shard_id shard, std::shared_ptr<data_sink> sink,
    std::vector<storage::data_request>& requests, time_point now);

  /// The node has accepted the batch. Repeated calls do nothing.
  void taken(batch_id batch);

  /// The batch has not arrived. Returns a refusal with `why` for each of its requests, or
  /// none if the batch has ended.
  [[nodiscard]] std::optional<reply> refused(batch_id batch, storage::answer_status why);

  /// The fate of the batch is unknown. Removes it and returns its sink, or null if it has ended.
  [[nodiscard]] std::shared_ptr<data_sink> lost(batch_id batch);

  /// Returns the answers with the callers' ids, grouped by caller. Ignores answers to
  /// requests that have ended.
  [[nodiscard]] std::vector<reply> answered(std::vector<storage::data_answer> answers);

  /// Removes all batches to `node`. Returns the sink of each caller once.
  [[nodiscard]] std::vector<std::shared_ptr<data_sink>> lost(const node_id& node);

  /// Removes batches whose deadline has passed.
  void tick(time_point now);

  /// The number of unanswered requests.
  [[nodiscard]] std::size_t size() const;

private:
  struct batch {
    node_id node;
    shard_id shard;
    std::shared_ptr<data_sink> sink;
    std::vector<std::uint64_t> callers_ids; // In the order of the requests.
    std::vector<bool> open;                 // Not answered yet.
    std::size_t open_count = 0;
    std::size_t transit_bytes = 0; // 0: the node has accepted it.
    time_point deadline;
  };

  struct node_load {
    std::size_t requests = 0;
    std::size_t transit_bytes = 0;
  };

  using batches = std::map<batch_id, batch>; // By the id of the first request.

  [[nodiscard]] batches::iterator find(std::uint64_t request);
  batches::iterator erase(batches::iterator x);

  forwards_config config_;
  batches batches_;
  std::map<node_id, node_load> loads_;
  std::uint64_t last_ = 0;
};

} // namespace troupe::router
