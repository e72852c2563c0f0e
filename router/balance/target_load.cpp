#include "router/balance/target_load.hpp"

#include "actors/base/assert.hpp"
#include "router/balance/target_group.hpp"

#include <algorithm>

namespace troupe::router {

using namespace std::chrono_literals;

namespace {

constexpr auto relaxed = std::memory_order_relaxed;

constexpr auto response_time_min = duration{1us};

// Not atomic as a whole: see the head of the header.
template <class T>
void add_one(std::atomic<T>& x) {
  x.store(x.load(relaxed) + 1, relaxed);
}

} // namespace

std::string_view to_string(ejection_reason x) {
  switch (x) {
    case ejection_reason::none:
      return "healthy";
    case ejection_reason::dead:
      return "does not answer";
    case ejection_reason::fails_often:
      return "fails often";
    case ejection_reason::slow:
      return "is much slower than the others";
  }
  return "?";
}

target_load::target_load(std::shared_ptr<target_group> group, ramp warm_up)
    : group_{std::move(group)}, ramp_from_{warm_up.from.time_since_epoch().count()},
      ramp_until_{warm_up.until.time_since_epoch().count()} {
  TROUPE_ASSERT(group_);
}

bool target_load::measured(time_point now) const {
  return response_time_.load(relaxed) > 0
         && now - time_point{duration{measured_at_.load(relaxed)}}
              <= group_->balancing().remembered;
}

duration target_load::response_time(time_point now) const {
  const auto result = measured(now) ? duration{response_time_.load(relaxed)}
                                    : group_->typical_response_time();
  return std::max(result, response_time_min);
}

double target_load::failure_ratio(time_point now) const {
  const auto age = now - time_point{duration{measured_at_.load(relaxed)}};
  return age <= group_->balancing().remembered ? failure_ratio_.load(relaxed) : 0;
}

double target_load::ramped(time_point now) const {
  const auto time = now.time_since_epoch().count();
  const auto until = ramp_until_.load(relaxed);
  if (time >= until)
    return 1;
  const auto from = ramp_from_.load(relaxed);
  return time <= from
           ? 0
           : static_cast<double>(time - from) / static_cast<double>(until - from);
}

bool target_load::begin_trial(time_point now) {
  return ejected() != ejection_reason::none && now >= next_trial()
         && !in_trial_.load(relaxed) && !in_trial_.exchange(true);
}

bool target_load::is_recent(const kind_time& x, time_point now) const {
  return now - time_point{duration{x.measured_at.load(relaxed)}}
         <= group_->balancing().remembered;
}

// Entries are never freed, only reused. So a search ends at the first free one.
target_load::kind_time* target_load::entry_for(std::uint64_t kind, time_point now) {
  kind_time* result = nullptr;
  for (std::size_t i = 0; i < kinds_.size(); ++i) {
    auto& x = kinds_.at((kind / 2 + i) % kinds_.size());
    const auto has = x.kind.load(relaxed);
    if (has == kind)
      return &x;
    if (result == nullptr && (has == 0 || !is_recent(x, now)))
      result = &x;
    if (has == 0)
      break;
  }
  if (result != nullptr) {
    result->kind.store(kind, relaxed);
    result->latest.store(0, relaxed);
  }
  return result;
}

// Only the faster one of two answers in a row counts, so a single slow answer changes nothing.
void target_load::measure(std::uint64_t kind, duration took, time_point now) {
  auto* x = entry_for(kind, now);
  if (x == nullptr)
    return;
  const auto time = std::max(took, duration{1}).count();
  const auto before = is_recent(*x, now) ? x->latest.load(relaxed) : 0;
  const auto average = x->average.load(relaxed);
  auto next = std::min(time, before);
  if (before == 0)
    x->answers.store(0, relaxed);
  else if (average != 0)
    next = average
           + static_cast<duration::rep>(
             group_->balancing().newest_share * static_cast<double>(next - average));
  x->average.store(next, relaxed);
  x->latest.store(time, relaxed);
  x->measured_at.store(now.time_since_epoch().count(), relaxed);
  add_one(x->answers);
}

void target_load::end(
  request_result result, duration took, time_point now, std::uint64_t kind) {
  if (result == request_result::refused)
    return;
  const auto failed = result == request_result::failed;
  const auto share = group_->balancing().newest_share;
  const auto is_new = now - time_point{duration{measured_at_.load(relaxed)}}
                      > group_->balancing().remembered;
  const auto ratio = is_new ? 0.0 : failure_ratio_.load(relaxed);
  failure_ratio_.store(
    static_cast<float>(ratio + share * ((failed ? 1.0 : 0.0) - ratio)), relaxed);
  add_one(ended_);
  if (failed) {
    add_one(failed_);
    add_one(failed_in_row_);
    if (failed_in_row_.load(relaxed) >= group_->health().failures_in_row)
      group_->failed_in_row(*this, now);
  } else {
    const auto before = response_time_.load(relaxed);
    const auto time = static_cast<double>(std::max(took, duration{1}).count());
    const auto average
      = is_new || before == 0
          ? time
          : static_cast<double>(before) + share * (time - static_cast<double>(before));
    response_time_.store(static_cast<duration::rep>(average), relaxed);
    failed_in_row_.store(0, relaxed);
    measure(kind, took, now);
  }
  measured_at_.store(now.time_since_epoch().count(), relaxed);
  group_->consider(now);
}

// -- a request

active_request::active_request(
  std::shared_ptr<target_load> target, time_point now, bool trial)
    : target_{std::move(target)}, began_{now}, trial_{trial} {
  target_->active_.fetch_add(1, relaxed);
}

active_request& active_request::operator=(active_request&& other) noexcept {
  std::swap(target_, other.target_);
  std::swap(began_, other.began_);
  std::swap(trial_, other.trial_);
  return *this;
}

void active_request::release() {
  target_->active_.fetch_sub(1, relaxed);
  if (trial_)
    target_->in_trial_.store(false);
  target_ = nullptr;
}

void active_request::end(request_result result, time_point now, std::uint64_t kind) {
  if (!target_)
    return;
  const auto took = now - began_;
  kind |= 1U; // 0 marks a free entry.
  if (trial_)
    target_->group_->trial_ended(*target_, result, took, now, kind);
  else
    target_->end(result, took, now, kind);
  release();
}

} // namespace troupe::router
