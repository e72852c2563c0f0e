#include "router/calls/admission.hpp"

#include "actors/base/containers.hpp"

#include <chrono>

#include <fmt/format.h>

namespace troupe::router {

namespace {

constexpr auto unordered = std::memory_order_relaxed;

error provider_is_full() {
  return fail(
    ec::busy, "the provider is full; try another one, or see the setting "
              "service.running_max");
}

} // namespace

admission::admission(std::size_t calls_max, const std::vector<std::string>& methods)
    : calls_max_{calls_max}, methods_(methods.size()) {
  for (std::size_t i = 0; i < methods.size(); ++i)
    methods_[i].name = methods[i];
}

void admission::limit_is(std::size_t method, std::uint32_t calls_max) {
  methods_[method].calls_max.store(calls_max, unordered);
}

error admission::arrive(std::size_t method, invocation& x, time_point now) {
  const auto cost = methods_[method].cost.load(unordered);
  const auto waiting = waiting_.load(unordered);
  if (waiting == 0 && !in_method_.load(unordered)) {
    next_turn_.store(now, unordered);
  } else if (x.remaining > duration::zero()) {
    // A tenth is left for errors of the estimate, and for the way back.
    const auto needed = expected_wait(now) + cost;
    if (needed > x.remaining - x.remaining / 10)
      return fail(
        ec::busy,
        fmt::format(
          "the provider is overloaded: it would answer in {} ms, which is too late; try "
          "another one",
          std::chrono::ceil<std::chrono::milliseconds>(needed).count()));
  }
  auto full = acquire(method);
  if (full && (!x.keyed || waiting >= calls_max_))
    return full;
  x.arrived = {
    .at = now,
    .cost = cost,
    .cost_is_known = methods_[method].cost_is_known.load(unordered),
    .waits = true,
    .counted = !full};
  waiting_.fetch_add(1, unordered);
  waiting_cost_.fetch_add(cost.count(), unordered);
  return {};
}

// A thread that is late is expected to stay blocked for as long again.
duration admission::expected_wait(time_point now) const {
  return std::chrono::abs(next_turn_.load(unordered) - now)
         + duration{waiting_cost_.load(unordered)};
}

admission::place
admission::take(std::size_t method, const invocation& x, time_point now) {
  if (!x.arrived.waits)
    return {};
  next_turn_.store(now, unordered);
  waiting_.fetch_sub(1, unordered);
  waiting_cost_.fetch_sub(x.arrived.cost.count(), unordered);
  return x.arrived.counted ? place{this, method} : place{};
}

error admission::count(std::size_t method, place& result) {
  auto full = acquire(method);
  if (!full)
    result = place{this, method};
  return full;
}

error admission::acquire(std::size_t method) {
  if (calls_.fetch_add(1, unordered) >= calls_max_) {
    calls_.fetch_sub(1, unordered);
    return provider_is_full();
  }
  auto& of = methods_[method];
  const auto most = of.calls_max.load(unordered);
  if (of.calls.fetch_add(1, unordered) < most || most == 0)
    return {};
  release(method);
  return fail(
    ec::provider_limit,
    fmt::format(
      "this provider executes {} calls of {} already; see the setting provider_calls_max",
      most, of.name));
}

void admission::release(std::size_t method) {
  methods_[method].calls.fetch_sub(1, unordered);
  calls_.fetch_sub(1, unordered);
}

bool admission::is_hopeless(std::size_t method, duration left) const {
  return methods_[method].cost.load(unordered) > left && waiting_.load(unordered) > 0;
}

void admission::begins(std::size_t method, time_point now) {
  began_ = now;
  next_turn_.store(now + methods_[method].cost.load(unordered), unordered);
  in_method_.store(true, unordered);
}

void admission::returned(std::size_t method, time_point now) {
  next_turn_.store(now, unordered);
  in_method_.store(false, unordered);
  auto& of = methods_[method];
  of.usual.add(now - began_);
  of.cost.store(of.usual.value(), unordered);
  of.cost_is_known.store(of.usual.is_known(), unordered);
}

bool consumer_nodes::admit(std::string_view node, std::uint32_t max, time_point now) {
  if (last_calls_.size() > max)
    last_calls_.clear(); // The limit was lowered.
  if (auto* known = find_or_null(last_calls_, node)) {
    *known = now;
    return true;
  }
  if (last_calls_.size() >= max)
    std::erase_if(
      last_calls_, [&](const auto& x) { return now - x.second > remembered; });
  if (last_calls_.size() >= max)
    return false;
  last_calls_.emplace(node, now);
  return true;
}

} // namespace troupe::router
