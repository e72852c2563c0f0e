/// Decides when the *host* of a service (the actor that executes its calls) registers as a provider,
/// and what the registry then says about it. Does no I/O. Not thread-safe.
#pragma once

#include "registry/entries.hpp"
#include "router/calls/service.hpp"
#include "router/rules/condition.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

namespace troupe::router {

/// What an entry says about the host, whichever service it has. See `registry::provider_entry`.
struct provider_origin {
  node_id node;
  troupe::incarnation incarnation;
  std::string actor;
  registry::wall_time started;
  std::chrono::milliseconds warm_up{0};
  call_side side; ///< Of the node. An outside server has its own.
};

[[nodiscard]] registry::provider_entry
provider_entry_of(const service_definition& service, const provider_origin& origin);

class provider_registration {
public:
  /// Nothing is due between `hold` and `resume`, which returns whether it was held.
  void hold() { is_held_ = true; }
  [[nodiscard]] bool resume() { return std::exchange(is_held_, false); }
  [[nodiscard]] bool is_held() const { return is_held_; }

  /// From now on, the provider registers also without the rules that say who may call.
  void stop_awaiting_rules() { awaits_rules_ = false; }

  /// Whether to `offer` now. That is so at first, and again when late rules have arrived.
  [[nodiscard]] bool is_due(bool knows_rules) const;

  /// Returns the entry to register for `x`.
  [[nodiscard]] registry::provider_entry
  offer(registry::provider_entry x, bool knows_rules);

  /// Ends all offers. Returns the entry to register, unless there is nothing to change.
  [[nodiscard]] std::optional<registry::provider_entry> drain();
  [[nodiscard]] bool is_draining() const { return entry_.draining; }

private:
  registry::provider_entry entry_;
  std::optional<bool> offered_with_rules_; // None: it has not registered.
  bool is_held_ = false;
  bool awaits_rules_ = true;
};

} // namespace troupe::router
