/// The routing table of Redis Pub/Sub: which nodes, including this one, have clients that wait for
/// a *topic*: a channel, pattern or key. A node's *interest* counts those clients.
/// Cost: O(log topics), and for a message also the patterns whose literal prefix matches.
#pragma once

#include "actors/base/ids.hpp"
#include "router/redis/pubsub/protocol.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace troupe::router::redis {

/// Limits pattern matching for one event to some 100 ms, because the thread also sends heartbeats.
inline constexpr auto pattern_steps_max = std::size_t{50'000'000};

class interest_table {
public:
  /// A node that wants a topic.
  struct holder {
    node_id node;
    topic_interest interest;
  };
  using holders = std::vector<holder>;

  /// A topic and the nodes that want it. Valid until the next change.
  struct match {
    const pubsub_topic* of = nullptr;
    const holders* by = nullptr;
    bool is_sure = true; ///< False: the comparison with the pattern took too long.
  };

  struct total {
    pubsub_topic of;
    std::int64_t client_count = 0;
    std::size_t node_count = 0;
  };

  /// Sets how many clients of `node` want the topic. A count of 0 removes the interest.
  void set(const node_id& node, const pubsub_topic& of, topic_interest to);

  /// Removes all interests of a node. Cost: O(topics).
  void drop(const node_id& node);

  /// Returns null if no node has the topic.
  [[nodiscard]] const holders* find(const pubsub_topic& x) const;
  [[nodiscard]] topic_interest of(const node_id& node, const pubsub_topic& x) const;
  [[nodiscard]] std::int64_t client_count(const pubsub_topic& x) const;

  /// Returns the topics that get a message for `x`. For a channel: itself and matching patterns.
  /// For a key: its queues of blocked clients, except those that `waiting_lines` wakes one by one.
  /// Subtracts the steps of pattern matching from `steps_left`.
  [[nodiscard]] std::vector<match>
  matches(const pubsub_topic& x, std::size_t& steps_left) const;

  /// Lists the topics of a kind with cluster-wide counts, ascending, without MONITOR's channel.
  /// @param scope only this set (namespace) of databases, or for keys this database; none: any
  [[nodiscard]] std::vector<total>
  list(topic_kind kind, std::optional<std::uint32_t> scope) const;

  [[nodiscard]] bool has_keys() const {
    return !entries_.empty() && entries_.rbegin()->first.kind == topic_kind::key;
  }

  /// Returns a mask with bit `set % 64` for each set of databases that any client monitors.
  [[nodiscard]] std::uint64_t monitored_sets() const { return monitored_sets_; }

private:
  void find_monitored_sets();

  std::map<pubsub_topic, holders> entries_;
  std::uint64_t monitored_sets_ = 0;
};

} // namespace troupe::router::redis
