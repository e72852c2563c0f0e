#include "apps/lab/world/mark_faults.hpp"

#include "actors/base/bytes.hpp"
#include "actors/base/containers.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>
#include <utility>

namespace troupe::lab {

namespace {

// Long enough for a sync, or for a message to another node.
constexpr auto strike_delay_max = duration{std::chrono::milliseconds{25}};

constexpr auto freeze_mark = std::string_view{"moves: slots are frozen"};
constexpr auto freeze_storm_length = duration{std::chrono::milliseconds{500}};

// Some bugs need a place to act in nearly each pass, and others need work to complete in between.
constexpr auto buggify_rates = std::array{0.01, 0.05, 0.2, 0.5};

} // namespace

mark_faults::mark_faults(environment in, focus areas, std::uint64_t seed)
    : in_{std::move(in)}, areas_{std::move(areas)}, seed_{seed}, random_{seed} {}

void mark_faults::buggify_for(duration length, std::uint64_t seed) {
  buggifies_until_ = std::max(buggifies_until_, in_.engine->now() + length);
  random_ = random_source{seed};
}

void mark_faults::heal() {
  waiting_.clear();
  buggifies_until_ = {};
}

const machine* mark_faults::running_machine() const {
  for (const auto& x : *in_.machines)
    if (&x->clock() == in_.engine->clock_of_step())
      return x.get();
  return nullptr;
}

// Most moves that begin in a storm are aborted before their freeze. So the few moments from there
// to the decision get storms of their own, once the run has had its first one.
void mark_faults::buggify_after_freeze() {
  if (buggifies_until_ == duration{} || !random_.chance(0.5))
    return;
  const auto fault = planned_fault{
    .at = in_.engine->now(),
    .kind = fault_kind::buggify,
    .seed = random_(),
    .length = freeze_storm_length};
  in_.engine->after(duration{}, [this, fault] { in_.strike(fault); });
}

void mark_faults::reached(const mark_site& x) {
  const auto times = static_cast<double>(count(x));
  if (x.name() == freeze_mark && has_element(areas_, x.area()))
    buggify_after_freeze();
  if (
    waiting_.empty()
    || !random_.chance((has_element(areas_, x.area()) ? 1 : 0.05) / times))
    return;
  auto fault = std::move(waiting_.front());
  waiting_.pop_front();
  if (const auto* at = running_machine())
    fault.target = at->name();
  in_.trace->add(in_.engine->now(), "nemesis", "mark", std::string{x.name()});
  const auto delay
    = random_.chance(0.5) ? duration{} : random_.between(duration{}, strike_delay_max);
  in_.engine->after(delay, [this, fault] { in_.strike(fault); });
}

double mark_faults::buggify(const mark_site& x) {
  if (buggifies_until_ == duration{} || in_.engine->now() >= buggifies_until_)
    return 0;
  // By its name, so that a new place does not change which others a seed chooses.
  auto of_place
    = random_source{seed_ ^ (std::uint64_t{crc32c(as_bytes(x.name()))} << 32)};
  const auto is_in_focus = has_element(areas_, x.area());
  if (!of_place.chance(is_in_focus ? 0.5 : 0.15))
    return 0;
  // A place that a run passes only a few times would hardly ever act at a low rate.
  const auto rate_min = is_in_focus ? 0.5 / static_cast<double>(++passes_[&x]) : 0;
  const auto rate = buggify_rates.at(of_place.below(buggify_rates.size()));
  if (!random_.chance(std::max(rate, rate_min)))
    return 0;
  reached(x);
  return 1 - random_.uniform();
}

} // namespace troupe::lab
