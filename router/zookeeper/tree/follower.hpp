/// A node's copy of the ZooKeeper tree, and its channel for *proposals* (requests) to the leader,
/// which executes all writes. The copy has only stored transactions, in order. An answer arrives
/// after the transactions that it shows. Without a responsive leader, there is no tree. No I/O.
#pragma once

#include "actors/base/random.hpp"
#include "router/zookeeper/tree/channel.hpp"
#include "router/zookeeper/tree/rows.hpp"

#include <deque>
#include <functional>
#include <optional>
#include <vector>

namespace troupe::zookeeper {

/// Is notified after each change, because a watch must fire before a read shows a later state.
class tree_observer {
public:
  virtual ~tree_observer() = default;

  /// The change is applied, but perhaps not the rest of its transaction.
  virtual void changed(const change& x) = 0;
  virtual void evicted(std::int64_t /*connection*/) {} ///< Its session has moved away.

  /// The tree is gone. Proposals under way get no answer, and may have been executed.
  virtual void lost() = 0;
};

class follower {
public:
  using callback = std::function<void(const proposal_result&, time_point now)>;

  explicit follower(random_source random) : random_{random} {}

  /// Adds an observer. @pre `x` lives as long as the follower gets events.
  void observe(tree_observer& x) { observers_.push_back(&x); }

  /// Sets the leader's node. Pass nullopt if there is none, or if this node needs no tree. A change
  /// drops the tree, which is then fetched from the new leader.
  void follow(const std::optional<node_id>& master);
  void receive(const packet& x, time_point now); ///< Takes a packet of the leader.

  /// Returns the packets to send. Call it after events, and every `tick_interval` while following.
  [[nodiscard]] std::vector<addressed_packet> flush(time_point now);

  /// Returns null while the follower has no tree.
  [[nodiscard]] const znode_tree* tree() const { return tree_ ? &*tree_ : nullptr; }

  /// Queues a proposal for the leader. `done` gets the answer, and may be null. @pre has a tree.
  void ask(const proposal& x, callback done);

  /// Whether there is a tree, and few enough unanswered proposals to accept client requests.
  [[nodiscard]] bool has_room() const;

  /// Whether proposals wait for `flush`.
  [[nodiscard]] bool has_unsent() const { return link_ && link_->has_unsent(); }

private:
  struct pending {
    std::size_t bytes = 0;
    callback done;
  };

  void reset();
  [[nodiscard]] bool take(std::string_view message, time_point now);
  [[nodiscard]] bool take_transaction(jute_reader& in);

  random_source random_;
  std::vector<tree_observer*> observers_;
  std::optional<node_id> master_;
  std::optional<channel> link_;
  time_point retry_at_ = time_point::min();
  time_point news_at_{};
  tree_loader loader_;
  std::optional<znode_tree> tree_;
  std::deque<pending> pending_;
  std::size_t pending_bytes_ = 0;
};

} // namespace troupe::zookeeper
