/// Serves blocked Redis clients first come, first served. When a master of this node changes a key
/// that they wait for, it decides whose turn it is, and which other commands must wait meanwhile.
///
/// A *line* has the clients of all nodes that wait for the same thing at one key. A *round* gives
/// them turns, line after line, until the key has nothing for them. Each line has its own round,
/// unless a command with several keys names its key: all such lines of a slot share one.
///
/// A client executes its own command in its turn. So this class only decides the order, and a
/// turn that is lost or late cannot lose or double an element.
/// Does no I/O. Not thread-safe, except `awaited`. Source of the order: Redis 7.0, blocked.c.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "router/redis/pubsub/protocol.hpp"
#include "router/redis/values/awaited_keys.hpp"
#include "router/redis/values/notes.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace troupe::router::redis {

/// The first character in the names of lines whose clients get turns. They sort after all others.
inline constexpr auto mark_of_turns = '~';

/// Identifies one blocked command; stored as text in `pubsub_topic::line`. A node of troupe 0.3
/// takes that text for the name of a line, and so it can wake the command too.
struct place_in_line {
  std::int64_t waiter = 0; ///< Identifies the command in the cluster.
  std::int64_t client = 0; ///< As CLIENT ID says it.
  std::int64_t key_count = 1;
  std::string line{}; ///< What it awaits, such as "list". Empty: it only writes the key.
};

[[nodiscard]] std::string to_string(const place_in_line& x);

/// Returns none for a line of release 0.3.
[[nodiscard]] std::optional<place_in_line> parse_place_in_line(std::string_view text);

/// A command or a round waits at most this many times `turn_deadline`.
inline constexpr auto turn_deadlines_max = 4;

class waiting_lines {
public:
  /// Where a message reaches a blocked command.
  struct address {
    node_id node;
    pubsub_topic topic;
  };

  struct output {
    std::vector<address> turns;   ///< The commands to wake, so that they retry.
    std::size_t missed_count = 0; ///< Turns that exceeded `turn_deadline`.
  };

  explicit waiting_lines(duration turn_deadline) : turn_deadline_{turn_deadline} {}

  // Events. Call `advance` after one or several of them.

  /// Adds a blocked command; a count of 0 removes it. Ignores topics without a `place_in_line`.
  void set(const node_id& node, const pubsub_topic& of, topic_interest to);
  void drop(const node_id& node); ///< Removes all commands of the node.
  /// Reports a sign of life from a node, which may have missed a turn.
  void heard_from(const node_id& node) { silent_.erase(node); }
  /// Reports what a write in the slot `in` has done to awaited keys, as encoded `note`s.
  void evaluated(slot in, std::string_view notes);

  [[nodiscard]] output advance(time_point now); ///< Gives the turns that are due.
  [[nodiscard]] time_point wake_at() const;     ///< When to call `advance` again.

  // Whether blocked clients go before the command `x`; whether another waiter has the key's turn.
  [[nodiscard]] bool must_wait(const upcoming_use& x) const;
  [[nodiscard]] bool must_yield(std::int64_t waiter, std::string_view key) const;
  /// A lock-free filter of the keys that have lines.
  [[nodiscard]] const awaited_keys& awaited() const { return *awaited_; }

  /// Returns an address for each key of the client's command. Cost: O(blocked commands).
  [[nodiscard]] std::vector<address> addresses_of(std::int64_t client) const;

  /// Returns the node's first place in the same line, if its commands take elements away.
  [[nodiscard]] std::optional<pubsub_topic> first_competitor(const address& x) const;

private:
  using line_id = pubsub_topic;              // With `place_in_line::line`.
  using round_id = std::pair<slot, line_id>; // The shared one has only a database.

  struct waiter_record {
    node_id node;
    std::int64_t client = 0;
    std::uint64_t since_us = 0;
    bool has_several_keys = false;
    bool is_skipped = false; // It is served, or has a turn that nobody waits for.
    std::map<line_id, std::string> places{}; // With the line of each topic.
  };

  struct line_record {
    std::set<std::pair<std::uint64_t, std::int64_t>> waiters; // By `since_us`.
    std::size_t shared_count = 0; // Counts those with several keys.
    std::optional<round_id> round;
    std::set<std::int64_t> in_turn;
    bool has_more = false; // Further waiters get turns in this round.
  };

  struct round_record {
    std::deque<line_id> lines;
    time_point due = time_point::max();
    int miss_count = 0;
  };

  using line_map = std::map<line_id, line_record>;

  void leave(std::int64_t waiter, const line_id& id);
  void erase_if_unused(line_map::iterator line);
  void attempted(const note& x);
  void end_turn(line_record& line, std::int64_t waiter);
  void add_to_round(slot in, line_map::value_type& line);
  [[nodiscard]] bool is_shared(std::uint32_t database, std::string_view key) const;
  void plan(const round_id& id, time_point due);
  void advance(const round_id& id, time_point now, output& out);
  void give_turns(line_map::value_type& line, bool waits_for_each, output& out);

  duration turn_deadline_;
  std::map<std::int64_t, waiter_record> waiters_;
  line_map lines_;
  std::map<round_id, round_record> rounds_;
  std::set<std::pair<time_point, round_id>> due_;
  std::set<node_id> silent_; // Nodes that missed a turn, and have sent nothing since.
  std::unique_ptr<awaited_keys> awaited_ = std::make_unique<awaited_keys>();
};

} // namespace troupe::router::redis
