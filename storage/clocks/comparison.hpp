/// Compares a node's wall clock with those of the others, and decides which time the node uses.
///
/// A round asks the four members that follow this node in the order of ids, so its cost does
/// not grow with the cluster, and it uses the same links each time. After a jump or a
/// disagreement it asks sixteen. The majority is that of the asked nodes and this one.
///
/// | result | time that the node uses |
/// |---|---|
/// | the majority agrees with the own clock | the own clock |
/// | the majority agrees on another time | that time |
/// | no majority | the last one that a majority had, continued with the monotonic clock |
///
/// All times are kept as *skews*: wall time minus this node's monotonic time. So a jump during a
/// round does not spoil the answers. A `reading` has both clocks of the machine at one moment.
///
/// Does no I/O: the caller performs the output. Not thread-safe. Cost: an event O(log members).
/// The offset and its error follow Cristian, "Probabilistic clock synchronization" (1989).
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "storage/clocks/reading.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <vector>

namespace troupe::clocks {

/// The messages with which nodes compare their wall clocks. They may be lost or delayed.
struct clock_query {
  std::uint64_t round = 0;
  /// The caller's clock has just jumped, so the majority may be another one now.
  bool has_jumped = false;

  friend bool operator==(const clock_query&, const clock_query&) = default;
};

struct clock_answer {
  std::uint64_t round = 0;
  wall_point system;      ///< What the machine's clock shows.
  wall_point used;        ///< The time that the node uses.
  bool confirmed = false; ///< `used` derives from a majority's time.

  friend bool operator==(const clock_answer&, const clock_answer&) = default;
};

/// The result of comparing this machine's wall clock with the others.
enum class verdict : std::uint8_t {
  agrees,   ///< The own clock matches the majority, or nothing contradicts it.
  differs,  ///< The majority agrees on another time.
  disputed, ///< No majority, and the clock contradicts other nodes or its own past.
};

/// The progress of the first comparison after the node's start.
enum class startup : std::uint8_t {
  waiting, ///< For the first answers.
  alone,   ///< None has come for a while.
  done,
};

/// Whether another node can take part in comparisons.
enum class peer_kind : std::uint8_t {
  answers,
  too_old, ///< Runs a version that does not compare clocks.
  absent,  ///< Has died or left.
};

class comparison {
public:
  struct settings {
    duration offset_max{};      ///< Clocks agree if they differ by at most this.
    duration interval{};        ///< Between rounds, while all is well.
    bool expects_peers = false; ///< The node knows addresses of others.
  };

  /// What the caller must do. It also reads `skew`, `state` and `result` after each event.
  struct output {
    std::vector<node_id> ask; ///< Send `question` to each.
    clock_query question{};
    std::optional<duration> jump{}; ///< The system's clock has jumped by so much.
    time_point wake_at;             ///< Call `tick` then.
  };

  comparison(const settings& config, const node_id& self, reading at);

  /// Events: a peer's state changed, a query came (then send `answer_to`), an answer came, a timer.
  [[nodiscard]] output member(const node_id& id, peer_kind kind, reading at);
  [[nodiscard]] output asked(const clock_query& x, reading at);
  [[nodiscard]] output answered(const node_id& from, const clock_answer& x, reading at);
  [[nodiscard]] output tick(reading at);

  [[nodiscard]] clock_answer answer_to(const clock_query& x, reading at) const;

  /// Returns the skew of the time that the node uses.
  [[nodiscard]] duration skew() const { return used_; }
  [[nodiscard]] startup state() const { return state_; }
  [[nodiscard]] verdict result() const { return verdict_; }

  /// How far the system's clock is ahead of the majority, or else of the other nodes.
  [[nodiscard]] duration offset() const { return system_ - reference_; }

private:
  struct sample {
    duration system{};
    duration used{};
    duration error_max{}; ///< Half the round trip.
    bool confirmed = false;
  };

  struct open_round {
    time_point began;
    std::size_t asked_count = 0;
    std::set<node_id> silent{};
    std::vector<sample> samples{};
    bool is_final = false; ///< No round with more nodes could follow.
  };

  [[nodiscard]] output observe(reading at);
  [[nodiscard]] output finish(output out, time_point now);
  void begin_round(output& out, time_point now);
  void judge(time_point now, bool is_over);
  void judge_without_majority(time_point now);
  void settle(verdict x, duration used, duration reference);
  [[nodiscard]] bool agree(const sample& a, const sample& b) const;
  [[nodiscard]] bool is_far(duration a, duration b) const;

  settings config_;
  node_id self_;
  std::set<node_id> peers_; // Those that answer.
  std::set<node_id> too_old_;
  bool is_only_node_; // It has never heard of another one.

  duration system_;    // Skew of the system's clock at the last event.
  duration used_;      // Skew of the time that the node uses.
  duration reference_; // Skew of the others.
  bool confirmed_ = false;
  verdict verdict_ = verdict::agrees;
  startup state_;
  time_point alone_at_;
  std::optional<time_point> first_answer_at_;

  std::optional<open_round> round_;
  std::uint64_t round_number_ = 0;
  time_point round_at_;
  bool asks_widely_ = false;
  bool has_jumped_ = false; // Since the last round began.
};

} // namespace troupe::clocks
