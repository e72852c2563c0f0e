#include "apps/kit/entity_timers.hpp"

#include "actors/base/sip_hash.hpp"
#include "apps/kit/scheduled_calls.hpp"
#include "apps/kit/service_object.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "registry/entries.hpp"
#include "router/calls/entity_key.hpp"
#include "router/jobs/job_changes.hpp"

#include <algorithm>
#include <chrono>
#include <stdexcept>
#include <utility>

#include <fmt/format.h>
#include <google/protobuf/unknown_field_set.h>

namespace troupe::apps {

namespace {

using router::timer_kind;
using router::timer_name;

// By then, the node that has begun has usually deleted all rows.
constexpr auto erasure_check_after = std::chrono::seconds{10};

constexpr auto timer_delay_max = std::chrono::milliseconds{std::chrono::years{100}};

router::outgoing_message envelope_to_itself(const timer_tools& with) {
  return {.service = with.served_as, .from = with.service};
}

router::new_timer to_new_timer(
  const timer_tools& with, router::v1::DueTimer what, router::outgoing_message envelope) {
  const auto is_job = router::is_kind(what.name(), timer_kind::job);
  const auto which
    = router::entity_timer{what.due_ms(), what.id(), is_job && what.job().empty()};
  auto request = router::v1::TimerCall{};
  request.GetReflection()->MutableUnknownFields(&request)->AddLengthDelimited(
    static_cast<int>(with.key_field), what.key());
  *request.mutable_timer() = std::move(what);
  envelope.method = router::timer_method;
  envelope.content = request.SerializeAsString();
  return {which, encode(envelope), is_job};
}

} // namespace

bool is_stored(const router::v1::DueTimer& x, const router::timer_table& in) {
  const auto found = in.find(x.name());
  return found != in.end() && found->second.id == x.id()
         && found->second.due_ms == x.due_ms();
}

router::new_timer
erasure_timer(const timer_tools& with, const std::string& key, wall_point now) {
  auto what = router::v1::DueTimer{};
  what.set_key(key);
  what.set_name(timer_name(timer_kind::erasure));
  what.set_due_ms(storage::to_wall_ms(now + erasure_check_after));
  return to_new_timer(with, std::move(what), envelope_to_itself(with));
}

// -- timers

wall_point entity_timers::now() const {
  return wall_point{host_.wall_time().time_since_epoch()};
}

// A time that is over counts as now. Rounds up, because no timer may be early.
std::uint64_t entity_timers::due_ms_of(const detail::job_time& when) const {
  using std::chrono::milliseconds;
  if (!when.delay && !when.time)
    throw std::invalid_argument{
      "a timer is due once: use troupe::in or troupe::at, and set it again in its method; "
      "troupe::schedule repeats a call"};
  const auto present = std::chrono::ceil<milliseconds>(now().time_since_epoch());
  const auto delay
    = when.delay
        ? *when.delay
        : std::chrono::ceil<milliseconds>(when.time->time_since_epoch()) - present;
  return static_cast<std::uint64_t>(
    (present + std::clamp(delay, milliseconds::zero(), timer_delay_max)).count());
}

entity_timers::planned&
entity_timers::plan(const std::string& name, std::uint64_t due_ms) {
  auto& result = changed_[name].emplace(planned{{}, envelope_to_itself(with_)});
  result.what.set_key(key_);
  result.what.set_due_ms(due_ms);
  result.envelope.trace = host_.trace();
  return result;
}

bool entity_timers::is_own(const router::outgoing_message& x) const {
  const auto service = registry::parse_service_name(x.service);
  if (!service || service->interface_name != with_.service)
    return false;
  const auto key = router::entity_key(x.content, with_.key_field);
  if (key.empty() && !key_.empty())
    throw std::invalid_argument{fmt::format(
      "the request of a timer for {}.{} lacks the key of the entity; set it to key()",
      x.service, x.method)};
  return key == key_;
}

void entity_timers::set(
  const std::optional<std::string>& name, const detail::job_time& when,
  router::outgoing_message what) {
  const auto due_ms = due_ms_of(when);
  const auto own = is_own(what);
  auto& to = plan(
    name ? timer_name(timer_kind::named, *name)
         : timer_name(timer_kind::unnamed, std::to_string(unnamed_count_++)),
    due_ms);
  if (!own) {
    to.what.set_message(encode(what));
    return;
  }
  to.what.set_method(std::move(what.method));
  to.what.set_request(std::move(what.content));
  to.envelope = std::move(what);
}

void entity_timers::set_expiry(const std::optional<detail::job_time>& when) {
  const auto name = timer_name(timer_kind::expiry);
  if (when)
    plan(name, due_ms_of(*when));
  else
    changed_[name].reset();
}

void entity_timers::cancel(const std::string& name) {
  changed_[timer_name(timer_kind::named, name)].reset();
}

expected<router::timer_changes>
entity_timers::take(const router::call_id& call, bool erases) {
  auto result = router::timer_changes{};
  if (changed_.empty())
    return result;
  unnamed_count_ = 0;
  const auto caller = cluster::uuid_to_wire(call.caller.value());
  for (auto& [name, x] : std::exchange(changed_, {})) {
    if (!x) {
      result.emplace(name, std::nullopt);
      continue;
    }
    const auto id = router::sip_hash({call.number, x->what.due_ms()}, caller + name);
    const auto unique = router::is_kind(name, timer_kind::unnamed)
                          ? timer_name(timer_kind::unnamed, fmt::format("{:x}", id))
                          : name;
    x->what.set_id(id);
    x->what.set_name(unique);
    result.emplace(
      unique, to_new_timer(with_, std::move(x->what), std::move(x->envelope)));
  }
  if (auto why = excess(result, erases))
    return why;
  return result;
}

error entity_timers::excess(const router::timer_changes& changes, bool erases) const {
  const auto& stored = stored_();
  if (stored.size() + changes.size() <= with_.timers_max)
    return {};
  const auto is_part = [](const auto& x) { return router::is_part_of_entity(x.first); };
  const auto before = std::ranges::count_if(stored, is_part);
  auto after = before;
  auto adds_job = false;
  for (const auto& x : changes)
    if (is_part(x))
      after += (x.second ? 1 : 0) - (stored.contains(x.first) ? 1 : 0);
    else
      adds_job = adds_job || !stored.contains(x.first);
  if (!erases && after > before && std::cmp_greater(after, with_.timers_max))
    return troupe::fail(
      ec::too_large,
      fmt::format(
        "the entity '{}' of {} would have more than {} timers; spread them over more "
        "entities, or raise entity.timers_max",
        key_, with_.service, with_.timers_max));
  if (adds_job && std::cmp_greater_equal(std::ssize(stored) - before, with_.timers_max))
    return troupe::fail(
      ec::busy, fmt::format(
                  "{} changes of jobs by the entity '{}' of {} are not performed yet",
                  with_.timers_max, key_, with_.service));
  return {};
}

// -- jobs

std::optional<bool> entity_timers::will_exist(const std::string& job) const {
  const auto name = timer_name(timer_kind::job, job);
  if (const auto found = changed_.find(name); found != changed_.end())
    return found->second && !found->second->what.job().empty();
  const auto& stored = stored_();
  const auto found = stored.find(name);
  return found == stored.end() ? std::nullopt : std::optional{!found->second.removes_job};
}

void entity_timers::read_job(
  const std::string& name, std::function<bool(std::optional<jobs::job>)> judge,
  answered done) {
  jobs::fetch_row(
    with_.rows, name,
    [on_behalf = host_.answering(), judge = std::move(judge),
     done = std::move(done)](const expected<std::optional<jobs::job_row>>& found) {
      auto present = found && *found ? jobs::decode_job((*found)->bytes) : std::nullopt;
      if (present && present->removed)
        present.reset();
      on_behalf([&] {
        done(
          found ? outcome<bool>{judge(present)}
                : outcome<bool>{to_failure(found.error())});
      });
    });
}

void entity_timers::schedule(
  const std::string& name, const detail::job_time& when, detail::outgoing_call what,
  answered done) {
  auto order = order_of(when, std::move(what));
  const auto wall = now();
  auto why = jobs::check(name, order);
  if (!why)
    why = read_job_time(when, wall, with_.zones, order);
  if (!why)
    if (const auto first = jobs::order_job(order, std::nullopt, true, wall, with_.zones);
        !first)
      why = first.error();
  if (why)
    return refuse_job(host_, name, why, done);
  const auto is_changing = will_exist(name).has_value();
  plan(timer_name(timer_kind::job, name), storage::to_wall_ms(wall))
    .what.set_job(encode(jobs::job{order}));
  if (!when.repeats || is_changing)
    return done(true);
  read_job(
    name,
    [order, wall, &zones = with_.zones](const std::optional<jobs::job>& present) {
      const auto next = jobs::order_job(order, present, true, wall, zones);
      return !next || next->what != present;
    },
    std::move(done));
}

void entity_timers::unschedule(const std::string& name, answered done) {
  if (jobs::check_name(name))
    return done(false);
  const auto existed = will_exist(name);
  plan(timer_name(timer_kind::job, name), storage::to_wall_ms(now()));
  if (existed)
    return done(*existed);
  read_job(
    name, [](const std::optional<jobs::job>& present) { return present.has_value(); },
    std::move(done));
}

} // namespace troupe::apps
