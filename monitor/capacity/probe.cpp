#include "monitor/capacity/probe.hpp"

#include "actors/parts/readable.hpp"

#include <algorithm>
#include <cmath>

namespace troupe::monitor {

namespace {

// The other instances keep a little, so that their response times stay known.
constexpr auto share_max = 0.95;

// Fewer calls say nothing about the response time.
constexpr auto calls_needed = std::uint64_t{20};

// Callers do not use an instance that executes less than this part of what it did before.
constexpr auto used_above = 0.7;

// What differs between instances, and between the loads of two minutes.
constexpr auto uncertainty = 0.03;

} // namespace

double capacity_probe::sum::per_second() const {
  const auto seconds = std::chrono::duration<double>{length}.count();
  return seconds > 0 ? static_cast<double>(calls) / seconds : 0;
}

capacity_probe::capacity_probe(
  const capacity_probe_config& config, const probed_service& service)
    : config_{config}, service_{service}, share_{
                                            service.weight
                                            / (service.weight + service.other_weights)} {}

error capacity_probe::obstacle() const {
  if (service_.weight > 0 && service_.other_weights > 0)
    return {};
  return fail(
    ec::wrong_state,
    "a probe moves calls from other instances to one, so the service needs "
    "at least two that take calls; start another one");
}

capacity_probe::output capacity_probe::measured(const measurement& x) {
  if (threshold_ == duration{}) {
    step_.add(x);
    if (x.response_time)
      usual_times_.push_back(*x.response_time);
    return step_.length < config_.usual_for ? output{} : usual_measured();
  }
  length_ += x.length;
  settled_for_ += x.length;
  if (settled_for_ <= config_.settling)
    return {};
  step_.add(x);
  const auto is_slow = x.response_time >= threshold_;
  const auto is_used
    = sum{x.calls, x.length}.per_second() > used_above * best_.per_second();
  if (last_slow_ && is_used) // Else it was used for a part of that time only.
    slow_.add(*last_slow_);
  last_slow_ = is_slow && is_used ? std::optional{x} : std::nullopt;
  const auto is_enough
    = slow_.calls >= config_.slow_calls_min && slow_.length >= config_.step;
  if (
    slow_.length >= config_.slow_max || slow_.calls >= config_.slow_calls_wanted
    || (is_enough && !is_used) || length_ >= config_.length_max)
    return end(is_enough, slow_.per_second() > best_.per_second() ? slow_ : best_);
  if (!is_used) // The step begins again when the callers use the instance again.
    step_ = {};
  if (is_slow || step_.length < config_.step)
    return {};
  if (step_.per_second() > best_.per_second())
    best_ = step_;
  return share_ < share_max ? next_step() : end(false, best_);
}

capacity_probe::output capacity_probe::usual_measured() {
  if (step_.calls < calls_needed || usual_times_.empty())
    return {
      .failed = fail(
        ec::wrong_state,
        "there is too little load: the instance has executed "
          + std::to_string(step_.calls) + " calls in "
          + std::to_string(std::chrono::round<std::chrono::seconds>(step_.length).count())
          + " s; probe the service while it is in use")};
  const auto middle = usual_times_.begin() + std::ssize(usual_times_) / 2;
  std::ranges::nth_element(usual_times_, middle);
  usual_ = *middle;
  threshold_ = config_.threshold.value_or(
    std::chrono::duration_cast<duration>(config_.threshold_factor * usual_));
  if (threshold_ <= usual_)
    return {
      .failed = fail(
        ec::invalid_argument,
        "calls already take longer than the threshold: "
          + parts::readable_seconds(std::chrono::duration<double>{usual_}.count())
          + "; use a larger one")};
  best_ = step_;
  return next_step();
}

capacity_probe::output capacity_probe::next_step() {
  share_ = std::min(share_ * config_.growth, share_max);
  settled_for_ = {};
  step_ = {};
  return {.weight = service_.other_weights * share_ / (1 - share_)};
}

capacity_probe::output capacity_probe::end(bool reached, const sum& load) const {
  const auto instances = (service_.weight + service_.other_weights) / service_.weight;
  const auto all = load.per_second() * instances;
  const auto noise
    = uncertainty + 2 / std::sqrt(std::max(static_cast<double>(load.calls), 1.0));
  return {
    .found = capacity_estimate{
      .reached = reached,
      .instance_per_second = load.per_second(),
      .per_second = all,
      .low_per_second = all * (1 - noise),
      .high_per_second = all * (1 + noise),
      .usual = usual_,
      .threshold = threshold_}};
}

} // namespace troupe::monitor
