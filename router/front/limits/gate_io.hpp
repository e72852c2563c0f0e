/// Applies the load balancer's rate limits to requests, as a *gate* (an admission check). The
/// proxy's threads, and the sync actor that exchanges tokens with other nodes, share the limiters
/// through it. Thread-safe, with a mutex per limit. A request that needs no other node stays on its
/// thread.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/metrics.hpp"
#include "actors/base/sip_hash.hpp"
#include "router/front/limits/limiter.hpp"
#include "router/front/proxy/gate_io.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::front {

/// Work for the sync actor.
struct limits_output {
  std::vector<std::pair<node_id, token_request>> questions{}; ///< To send to these nodes.
  time_point wake_at = time_point::max(); ///< Call `tick` then, at the latest.
  bool has_new_rules = false;             ///< `shared_names` may have changed.
};

struct limit_row { ///< One limit's statistics, for operators.
  std::string name;
  limit_rule rule;
  limit_counts counts; ///< Since this node has had a limit of this name.
};

class limits_gate final : public gate {
public:
  using dispatcher = std::function<void(limits_output)>;

  /// The nodes that have each limit.
  using fronts_by_limit = std::map<std::string, std::set<node_id>>;

  limits_gate(std::function<time_point()> clock, metrics_registry& metrics);

  /// Joins the other load balancers (*fronts*); before, limits are local. Any thread calls `send`.
  void join(const node_id& self, const cluster_id& cluster, dispatcher send);

  /// Declares a floating IP address: one node at a time has all clients, so `active_max` is not
  /// divided among nodes. Call it before `join`.
  void has_moving_address() { divides_active_ = false; }

  /// Shuts down: drops the `send` callback, the limits, and the requests that wait.
  void release();

  void rules_are(const front::rules& rules) override;
  [[nodiscard]] std::optional<gate_verdict> check(const gate_request& x) override;

  void fronts_are(fronts_by_limit all); ///< Sets which nodes share each limit.

  /// Grants tokens to another node. Returns none for an unknown limit; then send no reply.
  [[nodiscard]] std::optional<token_answer> asked(const token_request& x);
  void answered(const node_id& from, const token_answer& x);

  /// Handles the timeouts of waiting requests. Returns when to call it again.
  [[nodiscard]] time_point tick();

  /// Returns the names of the limits that count across the cluster.
  [[nodiscard]] std::set<std::string> shared_names() const;

  [[nodiscard]] std::vector<limit_row> rows() const;

private:
  struct limit;
  struct passage;

  /// Immutable, so a request takes the gate's own mutex only to get the pointer.
  struct setup {
    std::map<std::string, std::shared_ptr<limit>> limits{};
    sip_key salt{}; // Clients do not know it, so they cannot choose keys that collide.
    dispatcher send = [](const limits_output&) {};
  };

  [[nodiscard]] std::shared_ptr<const setup> current() const;
  [[nodiscard]] passage passage_of(const gate_request& x) const;
  [[nodiscard]] std::optional<gate_verdict>
  advance(passage x, const std::function<gate_reply()>& wait);
  template <class Event>
  void handle(limit& x, Event event);
  void tell_fronts();

  std::function<time_point()> clock_;
  metrics_registry& metrics_;
  mutable std::mutex mutex_; // Never taken while that of a limit is held.
  std::shared_ptr<const setup> setup_;
  bool divides_active_ = true;
  node_id self_{};
  fronts_by_limit fronts_;
};

} // namespace troupe::router::front
