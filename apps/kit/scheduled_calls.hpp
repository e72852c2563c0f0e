/// Implements `troupe::schedule`: stores a call as a job, which the cluster runs at set times.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "apps/kit/row_callbacks.hpp"
#include "router/actors/jobs/job.hpp"
#include "router/actors/jobs/job_changes.hpp"
#include "router/calls/service.hpp"

#include <functional>
#include <string>
#include <vector>

#include <troupe/service.hpp>

namespace troupe::apps {

/// Returns the specification of a job that makes the call `what`. `read_job_time` adds its time.
[[nodiscard]] jobs::job_spec
order_of(const detail::job_time& when, detail::outgoing_call what);

/// Sets the time of the job `to` from `when`. Fails if the time or its zone is invalid.
[[nodiscard]] error read_job_time(
  const detail::job_time& when, wall_point now, jobs::time_zones& zones,
  jobs::job_spec& to);

/// Fails `done` with `why`, and logs the error, because the service may ignore the result.
void refuse_job(
  detail::host& host, const std::string& name, const error& why,
  const std::function<void(outcome<bool>)>& done);

/// Adds (or replaces) and removes jobs for the service in `host`. Retries storing a repeating job.
class scheduled_calls : public noncopyable {
public:
  /// Receives whether a job was added, changed or removed.
  using answered = std::function<void(outcome<bool>)>;

  /// @pre all arguments outlive this object.
  scheduled_calls(
    detail::host& host, router::service_runtime& runtime,
    const actors::actor_context* context);

  void add(
    const std::string& name, const detail::job_time& when, detail::outgoing_call what,
    answered done);
  void remove(const std::string& name, answered done);

private:
  struct scheduled_call {
    std::string name;
    detail::job_time when;
    jobs::job_spec order;
  };

  void store(const scheduled_call& x, const answered& done);
  [[nodiscard]] wall_point now() const { return context_->clock->wall_time(); }

  detail::host& host_;
  const actors::actor_context* context_;
  jobs::time_zones zones_;
  jobs::row_tools rows_;
  row_callbacks callbacks_;
  std::vector<std::function<void()>> failed_; // To be tried again.
};

} // namespace troupe::apps
