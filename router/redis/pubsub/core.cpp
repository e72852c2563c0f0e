#include "router/redis/pubsub/core.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/values/database.hpp"

#include <algorithm>
#include <memory>
#include <tuple>

#include <fmt/format.h>

namespace troupe::router::redis {

namespace {

message_ptr make_publication(pubsub_topic to, std::string_view text) {
  return std::make_shared<const pubsub_message>(
    pubsub_message{std::move(to), std::string{text}});
}

} // namespace

pubsub_topic channel_of(const note& message) {
  return {
    message.kind == note_kind::shard_message ? topic_kind::shard_channel
                                             : topic_kind::channel,
    message.database / databases_per_set, std::string{message.name}};
}

pubsub_core::pubsub_core(const pubsub_config& config, node_id self, incarnation life)
    : config_{config}, info_{self}, waiting_{config.turn_deadline}, last_mark_{
                                                                      life.value(), 0} {}

// -- interests

bool pubsub_core::fits(std::size_t count, std::size_t bytes) const {
  return subscription_count_ + count <= config_.subscriptions_max
         && name_bytes_ + bytes <= config_.names_max.bytes;
}

void pubsub_core::enter(const pubsub_topic& x, place at) {
  auto& by = local_[x];
  if (by.empty() && x.kind == topic_kind::pattern)
    ++pattern_count_;
  by.insert(at);
  ++subscription_count_;
  name_bytes_ += x.bytes();
  tell_interest(x, by);
}

void pubsub_core::leave(const pubsub_topic& x, place at) {
  const auto found = local_.find(x);
  found->second.erase(at);
  --subscription_count_;
  name_bytes_ -= x.bytes();
  tell_interest(x, found->second);
  if (!found->second.empty())
    return;
  if (x.kind == topic_kind::pattern)
    --pattern_count_;
  local_.erase(found);
}

void pubsub_core::tell_interest(const pubsub_topic& x, const std::set<place>& by) {
  const auto interest = topic_interest{
    static_cast<std::uint32_t>(by.size()), by.empty() ? 0 : by.begin()->first};
  info_.interests.set(info_.self, x, interest);
  waiting_.set(info_.self, x, interest);
  ++info_.change;
  for (auto& [node, peer] : peers_)
    peer.exchange.changed(x);
}

std::string_view
pubsub_core::subscribe(listener_id who, std::span<const pubsub_topic> topics) {
  auto& client = listeners_[who];
  auto added = std::set<pubsub_topic>{};
  auto bytes = std::size_t{0};
  auto patterns = pattern_count_;
  for (const auto& x : topics) {
    if (client.subscriptions.contains(x) || !added.insert(x).second)
      continue;
    bytes += x.bytes();
    if (x.kind == topic_kind::pattern && !local_.contains(x))
      ++patterns;
    if (patterns > config_.patterns_max)
      return "pubsub.patterns_max";
    if (!fits(added.size(), bytes))
      return fits(added.size(), 0) ? "pubsub.names_max" : "pubsub.subscriptions_max";
  }
  for (const auto& x : added)
    enter(x, {0, who});
  client.has_unconfirmed = client.has_unconfirmed || !added.empty();
  client.subscriptions.merge(added);
  return {};
}

void pubsub_core::unsubscribe(listener_id who, std::span<const pubsub_topic> topics) {
  auto& client = listeners_[who];
  for (const auto& x : topics)
    if (client.subscriptions.erase(x) > 0)
      leave(x, {0, who});
  client.is_confirmed = client.is_confirmed && !client.subscriptions.empty();
}

void pubsub_core::remind(listener_id who, time_point at) {
  auto& client = listeners_[who];
  alarms_.erase({std::exchange(client.alarm, at), who});
  if (at != time_point::max())
    alarms_.emplace(at, who);
}

void pubsub_core::close(listener_id who, output& out) {
  end_wait(who, out);
  for (const auto& x : listeners_[who].subscriptions)
    leave(x, {0, who});
  for (auto& [node, peer] : peers_)
    peer.passed_over.erase(who);
  listeners_.erase(who);
}

// -- messages

std::int64_t pubsub_core::publish(const message_ptr& x, time_point now, output& out) {
  if (x->to == monitor_topic(x->to.scope))
    return 0; // A client must not forge lines.
  connect_all(now);
  has_published_ = true;
  ++out.published_count;
  auto result = std::int64_t{0};
  const auto matches = info_.interests.matches(x->to, out.steps_left);
  for (const auto& match : matches)
    for (const auto& by : *match.by) {
      if (match.is_sure)
        result += by.interest.count;
      if (by.node == info_.self)
        deliver(x, match, out);
      else if (!match.is_sure)
        lose(by.node, *match.of, out);
    }
  forward(x, matches, out);
  return result;
}

void pubsub_core::show(std::uint32_t set, std::string line, output& out) {
  const auto x = std::make_shared<const pubsub_message>(
    pubsub_message{monitor_topic(set), std::move(line)});
  const auto* monitors = info_.interests.find(x->to);
  if (monitors == nullptr)
    return;
  for (const auto& by : *monitors)
    if (const auto peer = peers_.find(by.node); peer == peers_.end())
      deliver(x, {&x->to, monitors}, out);
    else if (!peer->second.exchange.has_room() || !peer->second.exchange.add(x))
      lose(by.node, x->to, out);
}

void pubsub_core::deliver(
  const message_ptr& x, const interest_table::match& to, output& out) {
  const auto found = local_.find(*to.of);
  if (found == local_.end())
    return;
  const auto pattern
    = to.of->kind == topic_kind::pattern ? std::optional{to.of->name} : std::nullopt;
  for (const auto& [since, who] : found->second)
    if (to.is_sure)
      out.deliveries.push_back({who, x, pattern});
    else
      lose(who, out);
}

std::int64_t pubsub_core::receiver_count(const pubsub_topic& channel) const {
  auto result = std::int64_t{0};
  auto steps_left = pattern_steps_max / 100; // A script may ask many times.
  for (const auto& match : info_.interests.matches(channel, steps_left))
    for (const auto& by : *match.by)
      result += match.is_sure ? by.interest.count : 0;
  return result;
}

void pubsub_core::lose(listener_id who, output& out) {
  if (config_.close_on_loss)
    out.signals.emplace_back(who, pubsub_signal::lost);
}

void pubsub_core::lose(const node_id& node, const pubsub_topic& x, output& out) {
  if (const auto peer = peers_.find(node); peer != peers_.end())
    peer->second.exchange.lose(x);
  else if (const auto found = local_.find(x); found != local_.end())
    for (const auto& [since, who] : found->second)
      lose(who, out);
}

void pubsub_core::lose_all(output& out) {
  for (const auto& [who, client] : listeners_)
    if (client.is_confirmed)
      lose(who, out);
}

// -- notes

std::uint16_t pubsub_core::event_flags(std::uint32_t set) const {
  return find_or(info_.settings, set).flags;
}

void pubsub_core::set_events(const event_setting& x) {
  auto& known = info_.settings[x.set];
  known.set = x.set;
  if (x.version <= known.version)
    return;
  known = x;
  wanted_events_ = 0;
  for (const auto& [set, setting] : info_.settings)
    wanted_events_ |= published_events(setting.flags);
  ++info_.change;
  for (auto& [node, peer] : peers_)
    peer.exchange.settings_changed();
}

std::vector<message_ptr> pubsub_core::messages_of(const note& x) const {
  if (x.kind == note_kind::message || x.kind == note_kind::shard_message)
    return {make_publication(channel_of(x), x.text)};
  const auto set = x.database / databases_per_set;
  const auto flags = event_flags(set);
  auto result = std::vector<message_ptr>{};
  if (x.kind != note_kind::event || (flags & static_cast<std::uint16_t>(x.of)) == 0)
    return result;
  const auto channel = [&](std::string_view side, std::string_view name) {
    return pubsub_topic{
      topic_kind::channel, set,
      fmt::format("__{}@{}__:{}", side, x.database % databases_per_set, name)};
  };
  if ((flags & keyspace_flag) != 0)
    result.push_back(make_publication(channel("keyspace", x.name), x.text));
  if ((flags & keyevent_flag) != 0)
    result.push_back(make_publication(channel("keyevent", x.text), x.name));
  return result;
}

void pubsub_core::take(const note& x, time_point now, output& out) {
  if (x.kind == note_kind::ready)
    return wake(x, out);
  for (const auto& message : messages_of(x))
    publish(message, now, out);
}

void pubsub_core::drop(const note& x, time_point now, output& out) {
  for (const auto& message : messages_of(x)) {
    connect_all(now);
    for (const auto& match : info_.interests.matches(message->to, out.steps_left))
      for (const auto& by : *match.by)
        lose(by.node, *match.of, out);
    for (auto& [node, peer] : peers_)
      if (!peer.exchange.knows_interests())
        peer.exchange.lose_any();
  }
}

// -- blocked clients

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
    tell_blocked(x, wake_for_turn, out);
}

void pubsub_core::wake(const note& x, output& out) {
  const auto key = pubsub_topic{topic_kind::key, x.database, std::string{x.name}};
  for (const auto& match : info_.interests.matches(key, out.steps_left))
    for (const auto& by : *match.by)
      tell_blocked({by.node, *match.of}, {}, out);
}

void pubsub_core::tell_blocked(
  const waiting_lines::address& to, std::string_view text, output& out) {
  auto message = pubsub_message{to.topic, std::string{text}, true};
  if (const auto peer = peers_.find(to.node); peer == peers_.end())
    wake_here(message, out);
  else // If the queue is full, the client finds the element when it polls.
    std::ignore = peer->second.exchange.add(
      std::make_shared<const pubsub_message>(std::move(message)));
}

void pubsub_core::wake_here(const pubsub_message& x, output& out) {
  // A master of release 0.3 wakes every place. Only the first of them needs to look.
  const auto first
    = x.text.empty() ? waiting_.first_competitor({info_.self, x.to}) : std::nullopt;
  const auto found = local_.find(first.value_or(x.to));
  if (found == local_.end())
    return;
  const auto signal = x.text == wake_for_turn       ? pubsub_signal::woken
                      : x.text == wake_with_timeout ? pubsub_signal::unblock
                      : x.text == wake_with_error   ? pubsub_signal::unblock_with_error
                                                    : pubsub_signal::look;
  for (const auto& [since, who] : found->second) {
    listeners_[who].wakes_next |= first.has_value();
    auto& turns = listeners_[who].turns;
    if (signal == pubsub_signal::woken && !has_element(turns, x.to.name))
      turns.push_back(x.to.name);
    out.signals.emplace_back(who, signal);
  }
}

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

void pubsub_core::connect_all(time_point now) {
  for (auto& [node, peer] : peers_)
    peer.exchange.connect(now);
}

void pubsub_core::session_ended(
  const node_id& node, peer_record& x, bool was_orderly, output& out) {
  info_.interests.drop(node);
  waiting_.drop(node);
  forget_delivery_requests_of(node);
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
    found->second.exchange.connect(now);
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
    if ((exchange.knows_interests() && !wanting.contains(node)) || exchange.add(x))
      continue;
    if (exchange.knows_interests())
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
  if (arrival.batch != nullptr && arrival.batch->delivery_request > 0)
    answer_after_delivery(from, arrival.batch->delivery_request, now);
  open_barriers(now, out);
}

void pubsub_core::apply(const node_id& from, const pubsub_batch& x, output& out) {
  for (const auto& setting : x.settings)
    set_events(setting);
  for (const auto& change : x.interests) {
    info_.interests.set(from, change.of, change.now);
    waiting_.set(from, change.of, change.now);
  }
  for (const auto& message : x.messages)
    if (message->to.kind == topic_kind::key)
      wake_here(*message, out);
    else
      for (const auto& match : info_.interests.matches(message->to, out.steps_left))
        deliver(message, match, out);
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
    result.knows_all = result.knows_all && x.knows_interests();
    result.has_room = result.has_room && x.has_room();
    result.confirmed_change = std::min(result.confirmed_change, x.confirmed_change());
  }
  return result;
}

void pubsub_core::confirm(listener_id who, time_point now, output& out) {
  connect_all(now);
  listeners_[who].barrier = ++last_barrier_;
  confirmations_.push_back(
    {who, last_barrier_, info_.change, now + config_.confirm_deadline});
  open_barriers(now, out);
}

bool pubsub_core::await_room(listener_id who, time_point now) {
  connect_all(now);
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

// -- waits for delivery, which keep the order of messages that begin on different nodes

pubsub_core::delivery_wait
pubsub_core::begin_delivery_wait(bool needs_answers, time_point now) const {
  auto result = delivery_wait{.deadline = now + config_.confirm_deadline};
  for (const auto& [node, peer] : peers_) {
    const auto sent = peer.exchange.sent();
    result.due.push_back(
      {node, {sent.messages, needs_answers ? sent.delivery_requests : 0}});
  }
  return result;
}

void pubsub_core::await_delivery(
  listener_id who, bool of_all_nodes, time_point now, output& out) {
  if (of_all_nodes) {
    connect_all(now);
    for (auto& [node, peer] : peers_)
      peer.exchange.ask_for_delivery();
  }
  auto added = begin_delivery_wait(of_all_nodes, now);
  added.who = who;
  if (!try_to_end(added, now, out))
    delivery_waits_.push_back(std::move(added));
}

void pubsub_core::answer_after_delivery(
  const node_id& node, std::uint64_t delivery_request, time_point now) {
  // Two nodes that ask each other must not wait for each other's answers.
  auto added = begin_delivery_wait(false, now);
  added.who = peer_query{node, delivery_request};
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
  const auto& [node, delivery_request] = std::get<peer_query>(x.who);
  if (const auto peer = peers_.find(node); peer != peers_.end())
    peer->second.exchange.answer_delivered(delivery_request);
  return true;
}

void pubsub_core::end_delivery_waits(time_point now, output& out) {
  std::erase_if(delivery_waits_, [&](const auto& x) { return try_to_end(x, now, out); });
}

void pubsub_core::forget_delivery_requests_of(const node_id& node) {
  std::erase_if(delivery_waits_, [&](const delivery_wait& x) {
    const auto* delivery_request = std::get_if<peer_query>(&x.who);
    return delivery_request != nullptr && delivery_request->first == node;
  });
}

} // namespace troupe::router::redis
