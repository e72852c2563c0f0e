#include "router/redis/pubsub/core.hpp"

#include "actors/base/containers.hpp"
#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/values/database.hpp"

#include <algorithm>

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
  greet_all(now);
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

std::vector<message_ptr> pubsub_core::letters_of(const note& x) const {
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
  for (const auto& letter : letters_of(x))
    publish(letter, now, out);
}

void pubsub_core::drop(const note& x, time_point now, output& out) {
  for (const auto& letter : letters_of(x)) {
    greet_all(now);
    for (const auto& match : info_.interests.matches(letter->to, out.steps_left))
      for (const auto& by : *match.by)
        lose(by.node, *match.of, out);
    for (auto& [node, peer] : peers_)
      if (!peer.exchange.has_told_all())
        peer.exchange.lose_any();
  }
}

} // namespace troupe::router::redis
