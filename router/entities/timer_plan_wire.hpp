/// Collects what a method of an entity does to its timers.
#pragma once

#include "actors/base/time.hpp"
#include "router/entities/entity_call.hpp"
#include "router/entities/outgoing_message.hpp"
#include "router/entities/timer.pb.h"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace troupe::router {

/// What the timers of all entities of a service have in common.
struct timer_terms {
  std::string service;   ///< The name without group and version.
  std::string served_as; ///< The full name.
  std::uint32_t key_field = 0;
  std::uint32_t timers_max = 0;
};

/// Whether the timer has neither taken effect, nor been replaced or cancelled.
[[nodiscard]] bool is_stored(const v1::DueTimer& x, const timer_table& in);

/// Returns the timer that continues to erase an entity.
[[nodiscard]] new_timer
erasure_timer(const timer_terms& with, const std::string& key, wall_point now);

/// Returns `now + delay` in ms since 1970, at least `now`. Rounds up: no timer may be early.
[[nodiscard]] std::uint64_t due_ms_after(std::chrono::milliseconds delay, wall_point now);

class timer_plan {
public:
  struct planned {
    v1::DueTimer what;
    outgoing_message envelope;
  };
  /// By `timer_name`. None: the timer is cancelled.
  using planned_timers = std::map<std::string, std::optional<planned>>;

  /// @pre `with` outlives this object.
  timer_plan(const timer_terms& with, std::string key)
      : with_{with}, key_{std::move(key)} {}

  /// Sets a timer of the app. Fails if it could never take effect.
  [[nodiscard]] error set(
    const std::optional<std::string>& name, std::uint64_t due_ms, outgoing_message what);

  /// Set or cancel a timer of any kind. `name` is a result of `timer_name`.
  planned& plan(const std::string& name, std::uint64_t due_ms, std::string trace);
  void cancel(const std::string& name) { changed_[name].reset(); }

  [[nodiscard]] const planned_timers& changed() const { return changed_; }

  /// Returns the changes of the method, which `call` has run. Fails if they and the `stored`
  /// timers exceed `entity.timers_max`.
  [[nodiscard]] expected<timer_changes>
  take(const call_id& call, const timer_table& stored, bool erases);

private:
  [[nodiscard]] error
  excess(const timer_changes& changes, const timer_table& stored, bool erases) const;

  const timer_terms& with_;
  std::string key_;
  planned_timers changed_;
  std::uint32_t unnamed_count_ = 0; // Unnamed timers that the method has set.
};

} // namespace troupe::router
