/// The leader of the built-in ZooKeeper: orders all changes, stores them, and expires sessions. It
/// runs on the master of the shard that stores the tree, while followers need it. Does no I/O.
///
/// It first reads all rows. Then it works in *rounds*: it executes the followers' requests in
/// memory, stores their changes in one write, and only then tells the followers. A round without
/// changes reads the *head* instead, a fencing row that each write updates. Both fail if another
/// leader or a restore has changed the head, so safety does not depend on who is the master. Any
/// failure discards the leader's state. Source: docs/internals/decisions/0026-zookeeper-port.md.
#pragma once

#include "actors/base/random.hpp"
#include "router/zookeeper/tree/channel.hpp"
#include "router/zookeeper/tree/config.hpp"
#include "router/zookeeper/tree/rows.hpp"
#include "storage/model/evaluator.hpp"
#include "storage/model/row_scan.hpp"

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <variant>

namespace troupe::zookeeper {

/// A read of the row `head_key`.
struct head_fetch {};

/// A read or write that the caller must send to the shard that owns `tree_slot`.
struct store_request {
  std::uint64_t term = 0; ///< Identifies this period of leadership. Pass it to `stored`.
  std::variant<head_fetch, storage::row_scan, storage::conditional_write> what;
};

class leader {
public:
  struct output {
    std::vector<addressed_packet> packets;
    std::optional<store_request> store; ///< Send to the shard, then call `stored`.
    std::vector<std::string> expired;   ///< The clients of sessions that have expired.
    error failure;                      ///< Why the leader has discarded its state.
  };

  /// @pre `config` outlives it.
  leader(const zookeeper_config& config, random_source random)
      : config_{config}, random_{random} {}

  void set_master(bool is_master); ///< Whether this node is the shard's master.
  void receive(const node_id& from, const packet& x, time_point now);

  /// Takes the shard's reply. After an error, a write may still be executed. Ignores an old `term`.
  void stored(std::uint64_t term, const expected<std::string>& reply, time_point now);

  /// Returns what the caller must do. Call it after events, and each `tick_interval` if active.
  /// `wall_ms` is the time in ms since 1970, for the timestamps of znodes.
  [[nodiscard]] output flush(time_point now, std::int64_t wall_ms);

  [[nodiscard]] bool is_active() const { return term_.has_value(); }

private:
  enum class phase { fetching, scanning, loaded, idle, writing, confirming };

  struct peer {
    channel link;
    bool has_joined = false;
    std::string copy_from{}; // The next path, while it gets the rows.
    std::deque<proposal> proposals{};
    jute_writer held{}; // News of the present round.
  };

  struct attachment {
    duration expires_at{}; // Compared with `uptime`.
    node_id node{};
    std::int64_t channel_id = 0;
    std::int64_t connection = 0;
  };

  struct term_state {
    std::uint64_t id = 0;
    phase at = phase::fetching;
    std::optional<storage::row> head{};
    tree_loader loader{};
    znode_tree tree{};
    std::map<node_id, peer> peers{};
    std::map<std::int64_t, attachment> sessions{};
    duration uptime{}; // Stands still while the shard or this process does.
    duration swept_at{};
    duration containers_at{};
    // The state of the present round:
    time_point began_at{};
    std::int64_t wall_ms = 0;
    std::set<std::string> changed_keys{};
    std::size_t round_bytes = 0;
    std::vector<std::string> expired{};
  };

  void resign();
  [[nodiscard]] error take_reply(const std::string& reply);
  [[nodiscard]] error take_page(const std::string& reply);
  void scan_from(std::string key);
  void claim();
  void write(storage::precondition when);
  void begin_round(time_point now);
  [[nodiscard]] bool take_turns();
  [[nodiscard]] bool is_copying() const;
  void end_round();
  [[nodiscard]] bool has_room() const;

  [[nodiscard]] proposal_result
  execute(const node_id& node, peer& from, const proposal& x);
  [[nodiscard]] proposal_result
  greet(const node_id& node, const peer& from, const proposal& x);
  [[nodiscard]] proposal_result serve(const peer& from, const proposal& x);
  void touch(std::int64_t session);
  void sweep();
  void end_session(std::int64_t session);
  void commit(const std::vector<change>& changes);
  void publish(const std::vector<change>& changes);

  const zookeeper_config& config_;
  random_source random_;
  bool is_master_ = false;
  time_point retry_at_ = time_point::min();
  std::optional<term_state> term_;
  output out_;
};

} // namespace troupe::zookeeper
