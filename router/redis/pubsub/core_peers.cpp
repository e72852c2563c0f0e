/// The side of `pubsub_core` that deals with other nodes.
#include "router/redis/pubsub/core.hpp"

#include <algorithm>

namespace troupe::router::redis {

// -- sessions

pubsub_core::peer_record& pubsub_core::peer_of(const node_id& node) {
  if (const auto found = peers_.find(node); found != peers_.end())
    return found->second;
  ++last_mark_.number;
  auto& result
    = peers_.emplace(node, peer_record{pubsub_peer{config_, last_mark_}}).first->second;
  if (has_published_)
    result.exchange.lose_any(); // It may have had subscribers all along.
  return result;
}

void pubsub_core::greet_all(time_point now) {
  for (auto& [node, peer] : peers_)
    peer.exchange.greet(now);
}

void pubsub_core::session_ended(
  const node_id& node, peer_record& x, bool was_orderly, output& out) {
  info_.interests.drop(node);
  waiting_.drop(node);
  forget_questions_of(node);
  x.passed_over.clear();
  x.leaves = false;
  if (has_published_) // Its interests may have been outdated for some time.
    x.exchange.lose_any();
  if (!was_orderly)
    lose_all(out);
  look_again(out); // A wake-up may have gone to that node.
}

void pubsub_core::give_up(
  const node_id& node, peer_record& x, time_point now, output& out) {
  if (x.exchange.is_open())
    session_ended(node, x, x.leaves && !x.exchange.had_more(), out);
  ++last_mark_.number;
  x.exchange.give_up(last_mark_, now);
}

void pubsub_core::member_is_present(
  const node_id& node, incarnation life, time_point now, output& out) {
  if (node == info_.self)
    return;
  auto& peer = peer_of(node);
  peer.is_member = true;
  if (peer.exchange.is_open() && peer.exchange.incarnation() < life.value())
    give_up(node, peer, now, out);
  link_is_up(node, now);
}

void pubsub_core::member_is_gone(
  const node_id& node, incarnation life, time_point now, output& out) {
  const auto found = peers_.find(node);
  if (found == peers_.end() || found->second.exchange.incarnation() > life.value())
    return;
  found->second.is_member = false;
  link_is_down(node, life, now, out);
}

void pubsub_core::link_is_up(const node_id& node, time_point now) {
  const auto found = peers_.find(node);
  if (found == peers_.end())
    return;
  found->second.exchange.reachable(now);
  if (!local_.empty())
    found->second.exchange.greet(now);
}

void pubsub_core::link_is_down(
  const node_id& node, incarnation life, time_point now, output& out) {
  const auto found = peers_.find(node);
  if (found == peers_.end() || found->second.exchange.incarnation() > life.value())
    return;
  auto& peer = found->second;
  // Without a session the link was not pinned, and may only have been idle.
  if (peer.exchange.is_open())
    give_up(node, peer, now, out);
  if (!peer.is_member)
    peers_.erase(found);
  open_barriers(now, out);
}

void pubsub_core::leaves(const node_id& node) {
  if (const auto found = peers_.find(node); found != peers_.end())
    found->second.leaves = true;
}

// -- packets

void pubsub_core::forward(
  const message_ptr& x, std::span<const interest_table::match> matches, output& out) {
  auto wanting = std::set<node_id>{};
  for (const auto& match : matches)
    for (const auto& by : *match.by)
      if (match.is_sure && by.node != info_.self)
        wanting.insert(by.node);
  auto missed = std::set<node_id>{};
  for (auto& [node, peer] : peers_) {
    auto& exchange = peer.exchange;
    // A node gets all messages until it has told all its interests.
    if ((exchange.has_told_all() && !wanting.contains(node)) || exchange.add(x))
      continue;
    if (exchange.has_told_all())
      missed.insert(node);
    else
      exchange.lose_any();
  }
  if (missed.empty())
    return;
  out.dropped_count += missed.size();
  for (const auto& match : matches)
    for (const auto& by : *match.by)
      if (missed.contains(by.node))
        lose(by.node, *match.of, out);
}

void pubsub_core::received(
  const node_id& from, const pubsub_packet& x, time_point now, output& out) {
  if (from == info_.self)
    return;
  auto& peer = peer_of(from);
  waiting_.heard_from(from);
  const auto was_open = peer.exchange.is_open();
  const auto was_complete = peer.leaves && !peer.exchange.had_more();
  const auto arrival = peer.exchange.received(x);
  if (arrival.has_begun) {
    // The same process reports by itself what it has dropped.
    if (was_open)
      session_ended(from, peer, !arrival.has_restarted || was_complete, out);
    for (const auto& [topic, by] : local_)
      peer.exchange.changed(topic);
  }
  if (arrival.has_confirmed)
    for (const auto who : std::exchange(peer.passed_over, {}))
      if (listeners_.at(who).is_confirmed)
        lose(who, out);
  if (arrival.batch != nullptr)
    apply(from, *arrival.batch, out);
  if (arrival.batch != nullptr && arrival.batch->question > 0)
    answer_after_delivery(from, arrival.batch->question, now);
  open_barriers(now, out);
}

void pubsub_core::apply(const node_id& from, const pubsub_batch& x, output& out) {
  for (const auto& setting : x.settings)
    set_events(setting);
  for (const auto& change : x.interests) {
    info_.interests.set(from, change.of, change.now);
    waiting_.set(from, change.of, change.now);
  }
  for (const auto& letter : x.letters)
    if (letter->to.kind == topic_kind::key)
      wake_here(*letter, out);
    else
      for (const auto& match : info_.interests.matches(letter->to, out.steps_left))
        deliver(letter, match, out);
  for (const auto& topic : x.lost)
    lose(info_.self, topic, out);
  if (x.has_lost_any)
    lose_all(out);
}

// -- commands that wait for other nodes

pubsub_core::readiness pubsub_core::readiness_of_peers() const {
  auto result = readiness{.confirmed_change = info_.change};
  for (const auto& [node, peer] : peers_) {
    const auto& x = peer.exchange;
    if (!x.is_awaited())
      continue;
    result.knows_all = result.knows_all && x.has_told_all();
    result.has_room = result.has_room && x.has_room();
    result.confirmed_change = std::min(result.confirmed_change, x.confirmed_change());
  }
  return result;
}

void pubsub_core::confirm(listener_id who, time_point now, output& out) {
  greet_all(now);
  listeners_[who].barrier = ++last_barrier_;
  confirmations_.push_back(
    {who, last_barrier_, info_.change, now + config_.confirm_deadline});
  open_barriers(now, out);
}

bool pubsub_core::await_room(listener_id who, time_point now) {
  greet_all(now);
  if (const auto peers = readiness_of_peers(); peers.knows_all && peers.has_room)
    return true;
  listeners_[who].barrier = ++last_barrier_;
  publishers_.push_back({who, last_barrier_, 0, now + config_.confirm_deadline});
  return false;
}

void pubsub_core::pass(const barrier& x, output& out) {
  const auto found = listeners_.find(x.who);
  if (found == listeners_.end() || found->second.barrier != x.number)
    return;
  auto& client = found->second;
  client.is_confirmed = !client.subscriptions.empty();
  if (std::exchange(client.has_unconfirmed, false))
    for (auto& [node, peer] : peers_)
      if (peer.exchange.is_open() && peer.exchange.confirmed_change() < x.change)
        peer.passed_over.insert(x.who);
  out.signals.emplace_back(x.who, pubsub_signal::confirmed);
}

void pubsub_core::open_barriers(time_point now, output& out) {
  end_delivery_waits(now, out);
  if (confirmations_.empty() && publishers_.empty())
    return;
  const auto peers = readiness_of_peers();
  const auto open = [&](std::deque<barrier>& barriers, bool is_ready) {
    for (; !barriers.empty(); barriers.pop_front()) {
      const auto& x = barriers.front();
      if (now < x.deadline && !(is_ready && x.change <= peers.confirmed_change))
        break;
      pass(x, out);
    }
  };
  open(confirmations_, peers.knows_all);
  open(publishers_, peers.knows_all && peers.has_room);
}

// -- time

std::vector<pubsub_core::addressed_packet>
pubsub_core::tick(time_point now, output& out) {
  give_turns(now, out);
  auto result = std::vector<addressed_packet>{};
  for (auto& [node, peer] : peers_)
    if (auto packet = peer.exchange.next_packet(info_, now))
      result.push_back({node, std::move(*packet)});
  open_barriers(now, out);
  while (!alarms_.empty() && alarms_.begin()->first <= now) {
    const auto who = alarms_.begin()->second;
    remind(who, time_point::max());
    out.signals.emplace_back(who, pubsub_signal::alarm);
  }
  return result;
}

time_point pubsub_core::wake_at() const {
  auto result = alarms_.empty() ? time_point::max() : alarms_.begin()->first;
  result = std::min(result, waiting_.wake_at());
  for (const auto* barriers : {&confirmations_, &publishers_})
    if (!barriers->empty())
      result = std::min(result, barriers->front().deadline);
  if (!delivery_waits_.empty())
    result = std::min(result, delivery_waits_.front().deadline);
  for (const auto& [node, peer] : peers_)
    result = std::min(result, peer.exchange.wake_at());
  return result;
}

} // namespace troupe::router::redis
