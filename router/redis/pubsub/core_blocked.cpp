/// The side of `pubsub_core` that deals with blocked clients.
#include "actors/base/containers.hpp"
#include "router/redis/pubsub/core.hpp"

#include <algorithm>
#include <memory>
#include <tuple>
#include <utility>

namespace troupe::router::redis {

void pubsub_core::wait(
  listener_id who, std::span<const pubsub_topic> lines, std::uint64_t since_us) {
  auto& client = listeners_[who];
  client.since_us = since_us;
  for (const auto& x : lines)
    if (
      x.name.size() + x.line.size() <= topic_name_bytes_max && fits(1, x.bytes())
      && client.lines.insert(x).second)
      enter(x, {since_us, who});
}

void pubsub_core::end_wait(listener_id who, output& out) {
  remind(who, time_point::max());
  auto& client = listeners_[who];
  for (const auto& x : std::exchange(client.lines, {})) {
    leave(x, {client.since_us, who});
    if (client.wakes_next)
      wake_here({x}, out);
  }
  client.wakes_next = false;
  client.barrier = 0;
  client.turns.clear();
}

std::vector<std::string> pubsub_core::take_turns(listener_id who) {
  return std::exchange(listeners_[who].turns, {});
}

void pubsub_core::look_again(output& out) {
  // Each blocked client has an alarm, also beyond the limits.
  for (const auto& [at, who] : alarms_)
    out.signals.emplace_back(who, pubsub_signal::look);
}

void pubsub_core::give_turns(time_point now, output& out) {
  waiting_.heard_from(info_.self);
  const auto due = waiting_.advance(now);
  out.missed_turn_count += due.missed_count;
  for (const auto& x : due.turns)
    tell_blocked(x, letter_of_turn, out);
}

void pubsub_core::wake(const note& x, output& out) {
  const auto key = pubsub_topic{topic_kind::key, x.database, std::string{x.name}};
  for (const auto& match : info_.interests.matches(key, out.steps_left))
    for (const auto& by : *match.by)
      tell_blocked({by.node, *match.of}, {}, out);
}

void pubsub_core::tell_blocked(
  const waiting_lines::address& to, std::string_view text, output& out) {
  auto letter = pubsub_message{to.topic, std::string{text}, true};
  if (const auto peer = peers_.find(to.node); peer == peers_.end())
    wake_here(letter, out);
  else // If the queue is full, the client finds the element when it polls.
    std::ignore = peer->second.exchange.add(
      std::make_shared<const pubsub_message>(std::move(letter)));
}

void pubsub_core::wake_here(const pubsub_message& x, output& out) {
  // A master of release 0.3 wakes every place. Only the first of them needs to look.
  const auto first
    = x.text.empty() ? waiting_.first_competitor({info_.self, x.to}) : std::nullopt;
  const auto found = local_.find(first.value_or(x.to));
  if (found == local_.end())
    return;
  const auto signal = x.text == letter_of_turn      ? pubsub_signal::woken
                      : x.text == letter_of_timeout ? pubsub_signal::unblock
                      : x.text == letter_of_error   ? pubsub_signal::unblock_with_error
                                                    : pubsub_signal::look;
  for (const auto& [since, who] : found->second) {
    listeners_[who].wakes_next |= first.has_value();
    auto& turns = listeners_[who].turns;
    if (signal == pubsub_signal::woken && !has_element(turns, x.to.name))
      turns.push_back(x.to.name);
    out.signals.emplace_back(who, signal);
  }
}

} // namespace troupe::router::redis
