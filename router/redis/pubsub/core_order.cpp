/// The side of `pubsub_core` that waits until messages have arrived. That keeps the order of a
/// client whose messages begin on different nodes.
#include "router/redis/pubsub/core.hpp"

#include <algorithm>
#include <utility>

namespace troupe::router::redis {

pubsub_core::delivery_wait
pubsub_core::begin_delivery_wait(bool needs_answers, time_point now) const {
  auto result = delivery_wait{.deadline = now + config_.confirm_deadline};
  for (const auto& [node, peer] : peers_) {
    const auto sent = peer.exchange.sent();
    result.due.push_back({node, {sent.letters, needs_answers ? sent.questions : 0}});
  }
  return result;
}

void pubsub_core::await_delivery(
  listener_id who, bool of_all_nodes, time_point now, output& out) {
  if (of_all_nodes) {
    greet_all(now);
    for (auto& [node, peer] : peers_)
      peer.exchange.ask_for_delivery();
  }
  auto added = begin_delivery_wait(of_all_nodes, now);
  added.who = who;
  if (!try_to_end(added, now, out))
    delivery_waits_.push_back(std::move(added));
}

void pubsub_core::answer_after_delivery(
  const node_id& node, std::uint64_t question, time_point now) {
  // Two nodes that ask each other must not wait for each other's answers.
  auto added = begin_delivery_wait(false, now);
  added.who = peer_query{node, question};
  delivery_waits_.push_back(std::move(added));
}

bool pubsub_core::try_to_end(const delivery_wait& x, time_point now, output& out) {
  const auto is_late = [this](const auto& due) {
    const auto peer = peers_.find(due.first);
    return peer != peers_.end() && peer->second.exchange.is_awaited()
           && !peer->second.exchange.has_settled(due.second);
  };
  if (now < x.deadline && std::ranges::any_of(x.due, is_late))
    return false;
  if (const auto* client = std::get_if<listener_id>(&x.who)) {
    out.signals.emplace_back(*client, pubsub_signal::confirmed);
    return true;
  }
  const auto& [node, question] = std::get<peer_query>(x.who);
  if (const auto peer = peers_.find(node); peer != peers_.end())
    peer->second.exchange.answer_delivered(question);
  return true;
}

void pubsub_core::end_delivery_waits(time_point now, output& out) {
  std::erase_if(delivery_waits_, [&](const auto& x) { return try_to_end(x, now, out); });
}

void pubsub_core::forget_questions_of(const node_id& node) {
  std::erase_if(delivery_waits_, [&](const delivery_wait& x) {
    const auto* question = std::get_if<peer_query>(&x.who);
    return question != nullptr && question->first == node;
  });
}

} // namespace troupe::router::redis
