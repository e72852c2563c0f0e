/// Schedules service calls for a later time, once or repeatedly.
///
///     using shop::Order, shop::Report;
///     troupe::schedule(*this, "close-17", troupe::in(30min), &Order::client::Close, request);
///     troupe::schedule(
///       *this, "report", troupe::cron("0 6 * * mon-fri", "Europe/Berlin"),
///       &Report::client::Send, request);
///     troupe::unschedule(*this, "close-17");
///
/// The call is stored in the cluster as a job, and made by one node, so it survives node failures.
/// Job names are unique in the cluster: scheduling a name again replaces the job. An unchanged
/// repeating job keeps its schedule, so a service can schedule it in its constructor.
///
/// A one-time call is retried until the service accepts it, as with `service::later`. A repeating
/// call is given up after some attempts, and made again at its next time. `jobs` in the shell lists
/// all jobs.
///
/// In a method of an entity (a persistent service object), both functions commit atomically with
/// the method's changes, and change the job shortly after the reply.
///
/// Elsewhere, wait for the result if the method must not succeed without the job.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include <troupe/service.hpp>

namespace troupe {

/// Repeats a job at the times of a cron expression, in UTC or in a zone such as "Europe/Berlin".
[[nodiscard]] inline detail::job_time
cron(std::string expression, std::string zone = {}) {
  return {std::move(expression), std::move(zone), true};
}

/// Repeats a job whenever `length` has passed, which is at least a second.
[[nodiscard]] inline detail::job_time every(std::chrono::milliseconds length) {
  return {"every " + std::to_string(length.count()) + " ms", {}, true};
}

namespace detail {

/// Records a call instead of sending it.
class call_recorder final : public caller {
public:
  std::uint64_t call(outgoing_call what, reply /*done*/) override {
    made = std::move(what);
    return 0;
  }
  void cancel(std::uint64_t /*call*/) override {}

  outgoing_call made;
};

} // namespace detail

/// A result that you need not wait for.
class scheduled final : public result<bool> {
public:
  /// `schedule` and `unschedule` create it. Not for apps.
  using result<bool>::result;
};

/// Stores the job `name`, which calls `method` with `request` at `when`. The result arrives when
/// the job is stored, and is false if the same job existed. `options.deadline` limits each attempt.
/// Fails with `code::invalid_argument`; a one-time job also fails if its shard does not answer in
/// time. A repeating job is stored as soon as the cluster accepts writes.
template <std::derived_from<client> Client, class Request, class Reply>
scheduled schedule(
  // NOLINTNEXTLINE(performance-unnecessary-value-param): both are moved below.
  service& owner, std::string name, detail::job_time when,
  result<Reply> (Client::*method)(const Request&, const call_options&),
  const Request& request, const call_options& options = {}) {
  auto recorder = detail::call_recorder{};
  auto target
    = Client{static_cast<detail::caller&>(recorder), detail::served_name_of(owner)};
  static_cast<void>((target.*method)(request, options));
  auto to = std::make_shared<detail::delivery<bool>>();
  detail::host_of(owner).schedule(
    std::move(name), std::move(when), std::move(recorder.made),
    [to](const outcome<bool>& x) { to->deliver(x); });
  return scheduled{to};
}

/// Removes a job. The result is false if there is none.
inline scheduled unschedule(service& owner, std::string name) {
  auto to = std::make_shared<detail::delivery<bool>>();
  detail::host_of(owner).unschedule(
    std::move(name), [to](const outcome<bool>& x) { to->deliver(x); });
  return scheduled{to};
}

} // namespace troupe
