/// The state machine of a web site's waiting room on one load balancer (*front*). It numbers the
/// visitors, admits each with a *pass* (a signed cookie), and updates the queue's shared record.
///
/// No front leads. Each reads the record twice a second, and changes it by compare-and-swap: to
/// take one number for each request that it holds, to apply a changed rule, to open the room, and
/// to confirm or revoke passes.
///
/// A number is issued only after the write that reserves it, so none is issued twice. If a write's
/// reply is lost, its numbers go unused. A *claim* binds a pass to a session. Not thread-safe.
#pragma once

#include "actors/base/random.hpp"
#include "router/front/room/clock.hpp"
#include "router/front/room/line.hpp"
#include "router/front/room/returns.hpp"
#include "router/front/room/ticket.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::front {

/// The values of a request's cookies.
struct room_visitor {
  std::string_view ticket{};  ///< The room's cookie: a number or a pass.
  std::string_view session{}; ///< The site's session cookie, from `session_of`.
};

enum class room_outcome : std::uint8_t {
  passed,      ///< The visitor has a valid pass.
  admitted,    ///< The visitor gets a new pass.
  waiting,     ///< The visitor has a place in the queue.
  early,       ///< The visitor's place is drawn by lot when the room opens.
  unavailable, ///< The record cannot be read or written.
};

struct room_decision {
  room_outcome outcome = room_outcome::unavailable;
  std::string ticket{};       ///< The new value of the cookie, if there is one.
  std::uint64_t place = 0;    ///< Counted from the room's first visitor.
  std::uint64_t position = 0; ///< Counted from the queue's head: 1 is next.
  double wait_seconds = 0;    ///< Until the turn or the opening, at least.
};

/// The result of storing a claim. `refused`: the pass already has too many sessions.
enum class claim_result : std::uint8_t { granted, refused, failed };

class room_machine {
public:
  /// The longest time that a request is held. Exceeds a leader election in the storage.
  static constexpr auto hold_max = duration{std::chrono::seconds{4}};
  static constexpr std::size_t held_count_max = 20'000;

  struct answer {
    std::uint64_t request = 0; ///< The id from `hold`.
    room_decision decision;
  };

  struct write {
    room_line line;
    std::uint64_t expected = 0; ///< The version to replace. 0: there is no record.
  };

  /// The I/O that the caller must do. Report each result through one of the named methods.
  struct output {
    std::vector<answer> answers{};          ///< Decisions for held requests.
    std::vector<room_claim> claims{};       ///< Ends with `claimed`.
    std::optional<write> put{};             ///< Ends with `written`, `lost` or `failed`.
    bool read = false;                      ///< Ends with `seen` or `failed`.
    time_point wake_at = time_point::max(); ///< Call `tick` then.
  };

  room_machine(room_rule rule, random_source random);

  void rule_is(const room_rule& x); ///< Applies a new configuration.
  [[nodiscard]] const room_rule& rule() const { return rule_; }

  /// Sets the cluster's secret, from which `room_key` derives the cookies' key. Call before `seen`.
  void cluster_key_is(const sip_key& x);

  /// Decides about a request from memory. Returns nothing if storage is needed; then call `hold`.
  [[nodiscard]] std::optional<room_decision>
  decide(const room_visitor& x, const room_moment& at);

  /// Queues a request. Returns the id under which an output will answer within `hold_max`, or
  /// nothing if too many requests are held. Call `tick` afterwards.
  [[nodiscard]] std::optional<std::uint64_t>
  hold(const room_visitor& x, const room_moment& at);

  /// Ends overdue requests, and starts the next read or write if one is due.
  [[nodiscard]] output tick(const room_moment& at);

  /// Reports a finished read. If there is no usable record, pass an `x` with only a new secret.
  [[nodiscard]] output seen(std::uint64_t version, room_line x, const room_moment& at);
  /// Reports a successful write, with the record's new version.
  [[nodiscard]] output written(std::uint64_t version, const room_moment& at);

  /// Loads a record of any age. Until `seen`, it serves to verify passes, but admits nobody new.
  [[nodiscard]] output
  recalled(room_line x, const sip_key& cluster_key, const room_moment& at);

  /// Reports that the compare-and-swap has failed: another front changed the record first.
  [[nodiscard]] output lost(const room_moment& at);
  /// Reports a read or write that the storage could not complete.
  [[nodiscard]] output failed(const room_moment& at);
  [[nodiscard]] bool is_busy() const { return is_busy_; } ///< I/O is under way.
  [[nodiscard]] output
  claimed(std::uint64_t request, claim_result result, const room_moment& at);

  /// Returns the queue's record, advanced to `now`. Null until the record is known.
  [[nodiscard]] const room_line* line(time_point now);

  /// When the storage has answered last.
  [[nodiscard]] std::optional<time_point> heard_at() const { return heard_at_; }

private:
  struct held_request {
    std::string ticket;
    std::string session;
    time_point deadline;
    bool is_ticket_new = false;
    room_ticket pass{}; // While it is in `claiming_`.
  };

  // By id, and so by deadline.
  using held_requests = std::map<std::uint64_t, held_request>;

  enum class need : std::uint8_t {
    nothing,
    number,
    newer_record,
    exact_time,
    opening,
    claim
  };

  struct judgement {
    need needs = need::nothing;
    room_decision decision{};
    room_ticket pass{}; // For a claim, without the new session.
  };

  [[nodiscard]] judgement
  judge(const room_visitor& x, bool is_ticket_new, const room_moment& at);
  [[nodiscard]] judgement judge_waiting(std::uint64_t place, const room_moment& at) const;
  [[nodiscard]] room_decision decide_alone(need needs, const room_moment& at);
  [[nodiscard]] judgement
  judge_pass(const room_ticket& pass, bool is_new, std::string_view session) const;
  [[nodiscard]] room_decision admission(const room_ticket& pass) const;

  /// Answers the request or begins its claim if possible. Otherwise returns what is missing.
  need settle(std::uint64_t id, held_request& x, const room_moment& at);
  void take_read(std::uint64_t version, room_line x, const room_moment& at);
  void take_record(std::uint64_t version, room_line x);
  void begin_write(const room_moment& at);
  void end_round(duration pause, const room_moment& at);
  void end_overdue(const room_moment& at);

  room_rule rule_;
  time_point yields_until_ = time_point::min(); // Another front's rule wins so long.
  random_source random_;
  sip_key cluster_key_{};
  sip_key key_{};
  room_clock clock_;
  room_returns returns_;

  std::uint64_t version_ = 0;
  room_line stored_;
  room_line present_;                        // `stored_`, advanced.
  std::optional<time_point> recalled_start_; // When the time of a recalled record was 0.
  std::optional<time_point> heard_at_;
  time_point cut_off_at_ = time_point::max(); // Unless a read succeeds before.
  room_line alone_;                           // Counts the passes of `admit_alone`.

  bool is_busy_ = false; // A read or a write is under way.
  time_point pause_until_ = time_point::min();
  time_point poll_at_ = time_point::min();
  room_line proposed_;

  std::uint64_t next_id_ = 1;
  std::uint64_t ids_before_read_ = 0; // These requests came before the last read began.
  held_requests asking_;              // They wait for a read.
  held_requests numbering_;           // The write under way takes numbers for them.
  held_requests claiming_;
  output out_;
};

} // namespace troupe::router::front
