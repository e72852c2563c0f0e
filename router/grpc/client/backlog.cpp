#include "router/grpc/client/backlog.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

namespace troupe::router::grpc {

namespace {

constexpr auto backlog_calls_max = 10'000;
constexpr auto calls_per_message = 3;

// The calls of an entity wait behind its message, which can wait in the outbox instead.
constexpr auto message_wait_max = duration{std::chrono::milliseconds{500}};

// Calls leave in batches, so a shorter time would not show their pace.
constexpr auto pace_period = duration{std::chrono::milliseconds{200}};

error overloaded() {
  return fail(ec::busy, "the server is overloaded, so the call would not end in time");
}

} // namespace

error backlog::add(const wait_terms& terms, continuation then, time_point now) {
  if (empty()) {
    pace_ = {};
    counted_since_ = now;
    counted_ = 0;
  }
  measure(now);
  const auto left = terms.deadline - now;
  // Even a method that needs nearly all its time may wait for a burst to pass.
  const auto patience = std::max(left / 10, left - std::max(left / 4, 2 * terms.usual));
  if (terms.is_resumed) {
    calls_.push_front({terms.deadline, std::move(then)});
    return {};
  }
  const auto until
    = now + (terms.is_message ? std::min(patience, message_wait_max) : patience);
  const auto calls = std::ssize(calls_);
  const auto messages = std::ssize(messages_);
  const auto ahead = terms.is_message
                       ? messages + std::min(calls, (messages + 1) * calls_per_message)
                       : calls + std::min(messages, calls / calls_per_message + 1);
  if (now + pace_ * (ahead + 1) >= until || calls + messages >= backlog_calls_max)
    return overloaded();
  (terms.is_message ? messages_ : calls_).push_back({until, std::move(then)});
  return {};
}

backlog::released backlog::take(time_point now) {
  const auto is_message
    = calls_.empty() || (!messages_.empty() && calls_in_a_row_ >= calls_per_message);
  auto& from = is_message ? messages_ : calls_;
  auto first = std::move(from.front());
  from.pop_front();
  if (first.until < now)
    return {std::move(first.then), overloaded()};
  calls_in_a_row_ = is_message ? 0 : calls_in_a_row_ + 1;
  if (counted_++ == 0)
    counted_since_ = now;
  measure(now);
  return {std::move(first.then), {}};
}

std::vector<backlog::released> backlog::take_overdue(time_point now) {
  auto result = std::vector<released>{};
  const auto is_overdue = [now](const entry& x) { return x.until < now; };
  for (auto* from : {&calls_, &messages_}) {
    for (auto& x : *from)
      if (is_overdue(x))
        result.push_back({std::move(x.then), overloaded()});
    std::erase_if(*from, is_overdue);
  }
  return result;
}

// A server that only pauses has no pace, and the calls may wait for it.
void backlog::measure(time_point now) {
  if (now - counted_since_ < pace_period || counted_ < 2)
    return;
  pace_ = (now - std::exchange(counted_since_, now)) / std::exchange(counted_, 0);
}

} // namespace troupe::router::grpc
