/// Collects the changes that a method of an entity (a virtual actor with durable state) makes to
/// the entity's own timers, and to jobs (cluster-wide scheduled calls).
/// The row of a job is in another shard, so it cannot be part of the entity's write. A change of a
/// job is stored as a timer that is due at once and has the job's name. So a later change replaces
/// an earlier one that is still on its way. `change_job` performs the change.
#pragma once

#include "router/actors/jobs/job_changes.hpp"
#include "router/actors/timers/timer_plan_wire.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <troupe/service.hpp>

namespace troupe::apps {

/// What the timers of all entities of a service have in common.
struct timer_tools : router::timer_terms {
  jobs::row_tools rows{};   ///< Reads and writes the stored jobs.
  jobs::time_zones zones{}; ///< For the schedules of jobs.
};

class entity_timers {
public:
  using answered = std::function<void(outcome<bool>)>;
  /// Returns the timers as earlier calls have left them.
  using table_reader = std::function<const router::timer_table&()>;

  /// `key` is the entity's key, and `host` its actor. @pre `with` and `host` outlive this object.
  entity_timers(
    timer_tools& with, detail::host& host, std::string key, table_reader stored)
      : with_{with}, host_{host}, plan_{with, std::move(key)}, stored_{
                                                                 std::move(stored)} {}

  /// `set` plans to send `what` at `when`, replacing a timer with the same name. `set_expiry` plans
  /// to erase the entity; none cancels that. Both throw std::invalid_argument for an invalid timer.
  void set(
    const std::optional<std::string>& name, const detail::job_time& when,
    router::outgoing_message what);
  void set_expiry(const std::optional<detail::job_time>& when);
  void cancel(const std::string& name);

  /// Set or remove a job, like `troupe::schedule` and `troupe::unschedule`, even if not awaited.
  /// `done` receives whether the job changes (`schedule`) or existed (`unschedule`), perhaps at
  /// once.
  void schedule(
    const std::string& name, const detail::job_time& when, detail::outgoing_call what,
    answered done);
  void unschedule(const std::string& name, answered done);

  /// Returns the changes made during `call`. `erases`: the method has erased the entity. Fails if
  /// the timers exceed the setting `entity.timers_max`.
  [[nodiscard]] expected<router::timer_changes>
  take(const router::call_id& call, bool erases) {
    return plan_.take(call, stored_(), erases);
  }

private:
  [[nodiscard]] wall_point now() const;
  [[nodiscard]] std::uint64_t due_ms_of(const detail::job_time& when) const;
  /// Whether `job` will exist after its pending change. None if no change is pending.
  [[nodiscard]] std::optional<bool> will_exist(const std::string& job) const;
  void read_job(
    const std::string& name, std::function<bool(std::optional<jobs::job>)> judge,
    answered done);

  timer_tools& with_;
  detail::host& host_;
  router::timer_plan plan_;
  table_reader stored_;
};

/// Performs a change of a job that an entity has stored.
///
/// Two nodes may run the entity, and one of them may have an outdated change. So each reads the
/// job, then checks that the entity still has this change, and then writes the job if it is
/// unchanged. A newer change writes the row in any case, so the outdated one cannot follow it.
/// Calls `done` later, without an error if the change is performed or outdated. Idempotent.
/// @pre `with` lives until then, or drops its callbacks.
void change_job(
  timer_tools& with, const router::v1::DueTimer& change, wall_point now,
  std::function<void(const error&)> done);

} // namespace troupe::apps
