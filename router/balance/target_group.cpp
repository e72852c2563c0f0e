#include "router/balance/target_group.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>

namespace troupe::router {

namespace {

bool healthy(const std::shared_ptr<target_load>& x) {
  return x->ejected() == ejection_reason::none;
}

std::size_t count_ejected(const std::vector<std::shared_ptr<target_load>>& all) {
  return all.size()
         - static_cast<std::size_t>(std::count_if(all.begin(), all.end(), healthy));
}

/// Of two, the faster one is typical.
duration::rep typical_of(std::vector<duration::rep>& times) {
  const auto middle = times.begin() + static_cast<std::ptrdiff_t>((times.size() - 1) / 2);
  std::nth_element(times.begin(), middle, times.end());
  return *middle;
}

} // namespace

target_group::target_group(balance_config balancing, health_config health)
    : balancing_{balancing}, health_{health} {
  TROUPE_ASSERT(!validate_config(balancing_) && !health_.validate());
}

void target_group::members_are(std::vector<std::weak_ptr<target_load>> all) {
  const auto guard = std::scoped_lock{mutex_};
  members_ = std::move(all);
  ejected_ = count_ejected(present());
}

target_group::members target_group::present() const {
  auto result = members{};
  for (const auto& x : members_)
    if (auto target = x.lock())
      result.push_back(std::move(target));
  return result;
}

// -- comparison

void target_group::consider(time_point now) {
  const auto time = now.time_since_epoch().count();
  auto next = next_look_.load(std::memory_order_relaxed);
  const auto after = (now + health_.interval).time_since_epoch().count();
  if (time < next || !next_look_.compare_exchange_strong(next, after))
    return;
  const auto guard = std::scoped_lock{mutex_};
  compare(present(), now);
}

void target_group::compare(const members& all, time_point now) {
  find_typical_times(all, now);
  for (const auto& x : all) {
    if (!healthy(x))
      continue;
    const auto is_slow = judge_times(*x, now);
    if (const auto ended = x->ended_.load(std::memory_order_relaxed);
        ended >= health_.answers_min) {
      x->ended_ = 0;
      if (x->failed_.exchange(0) >= health_.failure_ratio * ended)
        eject(*x, ejection_reason::fails_often, all, now);
    }
    if (is_slow)
      eject(*x, ejection_reason::slow, all, now);
  }
}

void target_group::find_typical_times(const members& all, time_point now) {
  auto times = std::vector<duration::rep>{};
  auto by_kind = std::map<std::uint64_t, std::vector<duration::rep>>{};
  for (const auto& x : all) {
    if (!healthy(x) || !x->measured(now))
      continue;
    times.push_back(x->response_time_.load(std::memory_order_relaxed));
    for (const auto& each : x->kinds_)
      if (const auto average = each.average.load();
          average > 0 && x->is_recent(each, now))
        by_kind[each.kind].push_back(average);
  }
  if (times.empty())
    return;
  typical_response_time_.store(typical_of(times), std::memory_order_relaxed);
  typical_by_kind_.clear();
  for (auto& [kind, averages] : by_kind)
    typical_by_kind_.emplace(kind, typical_of(averages));
}

// Returns whether `x` is slow for a kind of which it has given enough answers.
bool target_group::judge_times(target_load& x, time_point now) const {
  auto result = false;
  for (auto& each : x.kinds_) {
    if (each.answers < health_.answers_min)
      continue;
    each.answers = 0;
    result
      = result
        || (x.is_recent(each, now) && duration{each.average.load()} > slow_from(each.kind));
  }
  return result;
}

duration target_group::slow_from(std::uint64_t kind) const {
  const auto* found = find_or_null(typical_by_kind_, kind);
  if (found == nullptr)
    return duration::max();
  const auto typical = static_cast<double>(found->count());
  return std::max<duration>(
    duration{static_cast<duration::rep>(typical * health_.slow_factor)},
    health_.slow_min);
}

// -- ejection

void target_group::set_suspended(target_load& target, bool suspends, time_point now) {
  if (is_suspended(target) == suspends)
    return;
  const auto guard = std::scoped_lock{mutex_};
  target.next_trial_ = (suspends ? time_point::max() : now).time_since_epoch().count();
  if (!suspends)
    return recover(target, now);
  target.ejected_ = ejection_reason::slow;
  ejected_ = count_ejected(present());
}

void target_group::failed_in_row(target_load& target, time_point now) {
  const auto guard = std::scoped_lock{mutex_};
  target.failed_in_row_ = 0; // If it cannot be ejected now, ask again after as many more.
  eject(target, ejection_reason::dead, present(), now);
}

void target_group::eject(
  target_load& target, ejection_reason why, const members& all, time_point now) {
  const auto is_target = [&](const auto& x) { return x.get() == &target; };
  const auto ejected = count_ejected(all);
  const auto suspended = static_cast<std::size_t>(
    std::ranges::count_if(all, [](const auto& x) { return is_suspended(*x); }));
  const auto allowed = health_.ejected_max * static_cast<double>(all.size());
  if (
    target.ejected() != ejection_reason::none
    || static_cast<double>(ejected - suspended + 1) > allowed
    || std::none_of(all.begin(), all.end(), is_target))
    return;
  target.trials_passed_ = 0;
  target.ejection_ = health_.ejection;
  target.next_trial_ = (now + target.ejection_).time_since_epoch().count();
  target.ejected_ = why;
  ejected_ = ejected + 1;
}

void target_group::trial_ended(
  target_load& target, request_result result, duration took, time_point now,
  std::uint64_t kind) {
  const auto guard = std::scoped_lock{mutex_};
  if (is_suspended(target)) // The trial began before that.
    return;
  const auto slow = target.ejected() == ejection_reason::slow && took > slow_from(kind);
  if (result == request_result::answered && !slow) {
    target.next_trial_ = now.time_since_epoch().count();
    if (++target.trials_passed_ >= health_.trials)
      recover(target, now);
    return;
  }
  if (result == request_result::refused) { // It is alive, but has too much to do.
    target.next_trial_ = (now + target.ejection_).time_since_epoch().count();
    return;
  }
  target.trials_passed_ = 0;
  target.ejection_ = std::min<duration>(2 * target.ejection_, health_.ejection_max);
  target.next_trial_ = (now + target.ejection_).time_since_epoch().count();
}

void target_group::recover(target_load& target, time_point now) {
  // A warm-up that would take longer goes on.
  const auto until = (now + health_.slow_start).time_since_epoch().count();
  if (until > target.ramp_until_.load(std::memory_order_relaxed)) {
    target.ramp_from_ = now.time_since_epoch().count();
    target.ramp_until_ = until;
  }
  target.response_time_ = 0;
  for (auto& x : target.kinds_) {
    x.latest = 0;
    x.average = 0;
  }
  target.failure_ratio_ = 0;
  target.ended_ = 0;
  target.failed_ = 0;
  target.failed_in_row_ = 0;
  target.ejected_ = ejection_reason::none;
  ejected_ = count_ejected(present());
}

} // namespace troupe::router
