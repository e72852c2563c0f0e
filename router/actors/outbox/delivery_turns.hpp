/// Picks the next receiver for the outbox (durable message queue), so a slow one delays no others.
///
/// A receiver is an entity (a persistent actor) or a plain service. Each service has its own limit
/// for the messages that are under way, and an entity takes at most half of the unused limit.
/// Receivers of a service take turns.
/// If a receiver does not answer, one unanswered message *probes* it after a pause, and the other
/// unanswered messages wait. New messages do not wait for the probe. A probe that outlasts the wait
/// for a provider has found one, and so counts as an answer.
/// Does no I/O. Not thread-safe. Cost: an event O(log tickets), `next` O(services) more.
#pragma once

#include "actors/base/time.hpp"
#include "router/actors/outbox/outbox_config.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

namespace troupe::router {

struct receiver_name {
  std::string service;
  std::optional<std::string> entity{}; ///< The entity's key; none for a plain service.

  friend bool operator==(const receiver_name&, const receiver_name&) = default;
  friend bool operator<(const receiver_name& a, const receiver_name& b) {
    return a.service != b.service ? a.service < b.service : a.entity < b.entity;
  }
};

class delivery_turns {
public:
  /// Permission to send now, for the sender that got `ticket` from `enqueue`. Report with `began`.
  struct turn {
    std::uint64_t ticket = 0;
    std::size_t count_max = 0; ///< The most messages to send.
    bool probes = false;       ///< It tries a receiver that has not answered.
  };

  /// @pre `config` outlives the object.
  explicit delivery_turns(const outbox_config& config) : config_{&config} {}

  /// Queues a sender and returns its ticket, never 0. `got_no_answer` is about its last attempt.
  [[nodiscard]] std::uint64_t enqueue(const receiver_name& to, bool got_no_answer);
  void withdraw(const receiver_name& to, std::uint64_t ticket); ///< Undoes `enqueue`.

  /// Dequeues the ticket that may send next; none if all must wait.
  [[nodiscard]] std::optional<turn> next(time_point now);

  /// Report the start and the end of each message, with equal `bytes`. `probes` is `turn::probes`.
  void began(const receiver_name& to, std::size_t bytes, bool probes, time_point now);
  void ended(
    const receiver_name& to, std::size_t bytes, bool probes, bool answered,
    time_point now);

  /// When `next` may return more.
  [[nodiscard]] time_point wake_at() const {
    return pauses_.empty() ? time_point::max() : pauses_.begin()->first;
  }

private:
  struct receiver_state {
    std::set<std::uint64_t> tickets;
    std::set<std::uint64_t> unanswered; // Tickets that wait while `silences` is not 0.
    std::size_t under_way = 0;
    std::uint32_t silences = 0; // Unanswered attempts in a row.
    std::optional<time_point> paused_until;
    bool probing = false;
    bool is_candidate = false;
  };
  using receiver_map = std::map<std::optional<std::string>, receiver_state>;

  struct service_state {
    receiver_map receivers;
    std::deque<receiver_map::iterator> candidates; // They may have something to send.
    std::size_t under_way = 0;
    std::size_t bytes = 0;
  };

  /// Also makes the receiver a candidate, which is the only way to remove it.
  receiver_state& touch(const receiver_name& x);
  void end_pause(const receiver_name& x, receiver_state& state);
  [[nodiscard]] std::optional<turn> next_of(service_state& service);

  const outbox_config* config_;
  std::map<std::string, service_state> services_;
  std::set<std::pair<time_point, receiver_name>> pauses_;
  std::uint64_t last_ticket_ = 0;
};

} // namespace troupe::router
