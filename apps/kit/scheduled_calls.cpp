#include "apps/kit/scheduled_calls.hpp"

#include "apps/kit/service_object.hpp"
#include "router/actors/jobs/job_text.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

namespace troupe::apps {

namespace {

// Services schedule repeating jobs while they start, and their shard may have no master
// then.
constexpr auto ask_again_after = std::chrono::seconds{1};

bool may_pass(const error& why) {
  return why == ec::unreachable || why == ec::deadline_exceeded || why == ec::link_lost
         || why == ec::busy;
}

} // namespace

jobs::job_spec order_of(const detail::job_time& when, detail::outgoing_call what) {
  auto order = jobs::job_spec{};
  order.zone = when.zone;
  order.action = when.repeats ? jobs::job_action::call : jobs::job_action::message;
  order.service = std::move(what.service);
  order.method = what.what->name;
  order.content = std::move(what.request);
  order.is_protobuf = true;
  if (what.deadline)
    order.timeout = *what.deadline;
  return order;
}

error read_job_time(
  const detail::job_time& when, wall_point now, jobs::time_zones& zones,
  jobs::job_spec& to) {
  if (!when.time)
    return jobs::read_time(when.text, now, zones, to);
  to.at = wall_point{when.time->time_since_epoch()};
  return {};
}

void refuse_job(
  detail::host& host, const std::string& name, const error& why,
  const std::function<void(outcome<bool>)>& done) {
  host.log(
    detail::log_severity::error, "a job cannot be scheduled",
    {{"job", name}, {"why", sentence_of(why)}});
  done(outcome<bool>{to_failure(why)});
}

scheduled_calls::scheduled_calls(
  detail::host& host, router::service_runtime& runtime,
  const actors::actor_context* context)
    : host_{host}, context_{context} {
  rows_.read = [this, &runtime](router::data_read_request x, router::rows_answered done) {
    runtime.read(std::move(x), callbacks_.add(std::move(done)));
  };
  rows_.write
    = [this, &runtime](router::data_write_request x, router::rows_answered done) {
        runtime.write(std::move(x), callbacks_.add(std::move(done)));
      };
}

void scheduled_calls::add(
  const std::string& name, const detail::job_time& when, detail::outgoing_call what,
  answered done) {
  auto order = order_of(when, std::move(what));
  if (const auto why = jobs::check(name, order))
    return refuse_job(host_, name, why, done);
  store(
    {name, when, std::move(order)},
    [on_behalf = host_.answering(), done = std::move(done)](const outcome<bool>& x) {
      on_behalf([&] { done(x); });
    });
}

void scheduled_calls::store(const scheduled_call& x, const answered& done) {
  const auto is_new = std::make_shared<bool>(false);
  jobs::change_row(
    rows_, x.name,
    [this, x, is_new](std::optional<jobs::job> present) -> expected<jobs::changed_job> {
      auto timed = x.order;
      const auto wall = now();
      if (auto why = read_job_time(x.when, wall, zones_, timed))
        return why;
      const auto before = present;
      auto result = jobs::order_job(timed, std::move(present), true, wall, zones_);
      *is_new = result && result->what != before;
      return result;
    },
    [this, x, done, is_new](const expected<jobs::job>& stored) {
      if (stored)
        return done(outcome<bool>{*is_new});
      if (!x.when.repeats || !may_pass(stored.error()))
        return refuse_job(host_, x.name, stored.error(), done);
      host_.log(
        detail::log_severity::warning, "a job cannot be stored yet; it is tried again",
        {{"job", x.name}, {"why", sentence_of(stored.error())}});
      failed_.emplace_back([this, x, done] { store(x, done); });
      host_.after(ask_again_after, [this] {
        for (const auto& again : std::exchange(failed_, {}))
          again();
      });
    });
}

void scheduled_calls::remove(const std::string& name, answered done) {
  jobs::change_row(
    rows_, name,
    [this](std::optional<jobs::job> present) {
      return jobs::remove(std::move(present), now());
    },
    [on_behalf = host_.answering(),
     done = std::move(done)](const expected<jobs::job>& x) {
      on_behalf([&] {
        if (!x && x.error() != ec::not_found)
          done(to_failure(x.error()));
        else
          done(static_cast<bool>(x));
      });
    });
}

} // namespace troupe::apps
