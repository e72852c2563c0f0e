/// The load balancer's admission check (*gate*) for waiting rooms, which queue a site's visitors.
/// The load balancer's threads decide about most requests at once. They hold the others and wake
/// the rooms' actor (room_part.cpp), which alone reads and writes the stored queues. Thread-safe.
#pragma once

#include "actors/base/metrics.hpp"
#include "actors/engine/node_clock.hpp"
#include "router/front/proxy/gate_io.hpp"
#include "router/front/room/machine.hpp"
#include "router/front/room/response.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router::front {

/// A snapshot of one room, for operators.
struct room_status {
  room_rule rule;                  ///< The room's configuration.
  std::optional<room_line> line{}; ///< The queue's state. None until it was read.
  std::optional<duration> age{};   ///< The time since the storage last answered.
};

/// The state machine of a room, and the requests that wait for it.
class shared_room {
public:
  using event = std::function<room_machine::output(room_machine&, const room_moment&)>;

  shared_room(
    std::string name, room_machine machine, const actors::node_clock& clock,
    metrics_registry& metrics);

  [[nodiscard]] const std::string& name() const { return name_; }
  void rule_is(const room_rule& x); ///< Applies a new configuration.

  /// Decides about a request. Returns nothing if the request is held, to be answered later. Without
  /// `can_hold`, or if too many are held, a request that needs storage gets `unavailable`.
  [[nodiscard]] std::optional<gate_verdict> check(const gate_request& x, bool can_hold);

  /// Runs `x` on the machine and answers held requests. Returns the I/O that the actor must do.
  [[nodiscard]] room_machine::output take(const event& x);

  /// Call it when the room leaves the configuration. Releases held requests; ignores later events.
  void end();

  [[nodiscard]] room_status status();

private:
  struct waiting_client {
    room_client client;
    gate_reply reply;
  };

  [[nodiscard]] room_moment moment() const { return {clock_.now(), clock_.wall_time()}; }
  [[nodiscard]] gate_verdict
  verdict_of(const room_decision& x, const room_client& client);

  const std::string name_;
  const std::string cookie_;
  const actors::node_clock& clock_;
  std::array<std::shared_ptr<counter>, 5> requests_; // By `room_outcome`.
  std::shared_ptr<gauge> waiting_;
  std::shared_ptr<gauge> active_;
  counter& waits_; // Outlives the room, because the monitor subtracts it from the errors.

  std::mutex mutex_; // Guards the rest.
  room_machine machine_;
  std::map<std::uint64_t, waiting_client> held_;
  bool has_ended_ = false;
};

/// Owns all rooms of the configuration, and passes each request to the room of its route.
class room_gate final : public gate {
public:
  /// `wake` must make the actor call `woken`. No request is held before the first `woken`.
  room_gate(
    const actors::node_clock& clock, metrics_registry& metrics, random_source random,
    std::function<void()> wake);

  void rules_are(const front::rules& rules) override;
  [[nodiscard]] std::optional<gate_verdict> check(const gate_request& x) override;

  /// Acknowledges `wake` and returns all rooms. The actor must then tick the machine of each.
  [[nodiscard]] std::vector<std::shared_ptr<shared_room>> woken();

  [[nodiscard]] std::vector<std::shared_ptr<shared_room>> all() const;

private:
  void wake();

  const actors::node_clock& clock_;
  metrics_registry& metrics_;
  const std::function<void()> wake_;
  std::atomic<bool> has_actor_ = false;
  std::atomic<bool> is_waking_ = false;

  mutable std::mutex mutex_; // Guards the rest.
  random_source random_;
  std::map<std::string, std::shared_ptr<shared_room>> rooms_;
};

} // namespace troupe::router::front
