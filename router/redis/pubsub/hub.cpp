#include "router/redis/pubsub/hub.hpp"

#include "actors/parts/rpc.hpp"

#include <string>

namespace troupe::router::redis {

namespace {

counter& closed_subscribers(metrics_registry& registry, const std::string& why) {
  return registry.make_counter(
    "troupe_pubsub_closed_total",
    "Subscribers that were disconnected because they were slow, or may have lost a message.",
    {{"why", why}});
}

bool has_note(std::string_view notes, bool (*test)(note_kind)) {
  while (!notes.empty())
    if (test(next_note(notes).kind))
      return true;
  return false;
}

/// Each process counts from a place of its own among 2^62 numbers.
std::int64_t first_waiter_of(const node_id& node, incarnation life) {
  const auto name = to_string(node) + std::to_string(life.value());
  return static_cast<std::int64_t>(std::hash<std::string>{}(name) >> 2U);
}

} // namespace

pubsub_metrics::pubsub_metrics(metrics_registry& registry)
    : subscriptions{registry.make_gauge(
      "troupe_pubsub_subscriptions",
      "Channels, patterns and keys that the clients of this node wait for.")},
      buffered_bytes{registry.make_gauge(
        "troupe_pubsub_buffered_bytes",
        "Messages that wait for subscribers of this node.")},
      published{registry.make_counter(
        "troupe_pubsub_published_total",
        "Messages that began on this node, including keyspace notifications.")},
      delivered{registry.make_counter(
        "troupe_pubsub_delivered_total", "Messages for subscribers of this node.")},
      dropped{registry.make_counter(
        "troupe_pubsub_dropped_total",
        "Messages that did not fit into the queue to a node.")},
      wakeups{registry.make_counter(
        "troupe_pubsub_wakeups_total",
        "Blocked clients of this node that were told to try again.")},
      missed_turns{registry.make_counter(
        "troupe_pubsub_missed_turns_total",
        "How often masters of this node have stopped waiting for blocked clients, because "
        "of pubsub.turn_deadline.")},
      closed_slow{closed_subscribers(registry, "slow")}, closed_lost{closed_subscribers(
                                                           registry, "lost")} {}

pubsub_hub::pubsub_hub(
  const pubsub_config& config, node_id self, incarnation life,
  const actors::node_clock& clock, metrics_registry& metrics)
    : config_{config}, clock_{&clock}, metrics_{metrics},
      last_waiter_{first_waiter_of(self, life)}, core_{config, self, life}, inboxes_{
                                                                              config} {}

// -- masters

std::int64_t pubsub_hub::receiver_count(const note& message) const {
  const auto channel = channel_of(message);
  return ask([&](const pubsub_core& core) { return core.receiver_count(channel); });
}

void pubsub_hub::take(std::string_view notes) {
  if (!has_waiters_ && !has_note(notes, [](note_kind x) { return x < note_kind::ready; }))
    return;
  use([&](access in) {
    while (!notes.empty())
      in.core.take(next_note(notes), in.now, in.out);
  });
}

void pubsub_hub::dropped(std::string_view notes) {
  use([&](access in) {
    while (!notes.empty())
      in.core.drop(next_note(notes), in.now, in.out);
  });
}

void pubsub_hub::evaluated(slot in, std::string_view notes) {
  if (has_note(notes, [](note_kind x) { return x > note_kind::ready; }))
    use([&](access to) { to.core.evaluated(in, notes); });
}

bool pubsub_hub::must_wait(const upcoming_use& x) const {
  if (!ask([&](const pubsub_core& core) { return core.waiting().must_wait(x); }))
    return false;
  const auto is_overdue = x.waited >= turn_deadlines_max * config_.turn_deadline;
  if (is_overdue)
    metrics_.missed_turns.add();
  return !is_overdue;
}

bool pubsub_hub::must_yield(std::int64_t waiter, std::string_view key) const {
  return ask(
    [&](const pubsub_core& core) { return core.waiting().must_yield(waiter, key); });
}

// -- connections

listener_id pubsub_hub::open(std::function<void()> wake) {
  const auto lock = std::lock_guard{mutex_};
  last_listener_ = last_listener_.next();
  inboxes_.open(last_listener_, std::move(wake));
  return last_listener_;
}

void pubsub_hub::close(listener_id who) {
  use([&](access in) {
    inboxes_.close(who);
    in.core.close(who, in.out);
  });
}

pubsub_mail pubsub_hub::take_mail(listener_id who, std::size_t room_bytes) {
  const auto lock = std::lock_guard{mutex_};
  auto result = inboxes_.take(who, room_bytes);
  metrics_.buffered_bytes.set(static_cast<double>(inboxes_.bytes()));
  return result;
}

void pubsub_hub::when_confirmed(std::function<void()> done) {
  use([&](access in) {
    last_listener_ = last_listener_.next();
    tasks_.emplace(last_listener_, std::move(done));
    in.core.confirm(last_listener_, in.now, in.out);
  });
}

void pubsub_hub::when_delivered(bool of_all_nodes, std::function<void()> done) {
  use([&](access in) {
    last_listener_ = last_listener_.next();
    tasks_.emplace(last_listener_, std::move(done));
    in.core.await_delivery(last_listener_, of_all_nodes, in.now, in.out);
  });
}

void pubsub_hub::store_events(event_request x) {
  auto lock = std::unique_lock{mutex_};
  if (!call_actor_) {
    lock.unlock();
    return x.done(parts::not_joined());
  }
  event_requests_.push_back(std::move(x));
  call_actor();
}

void pubsub_hub::perform(pubsub_core::output& out, std::unique_lock<std::mutex>& lock) {
  metrics_.published.add(out.published_count);
  metrics_.dropped.add(out.dropped_count);
  metrics_.missed_turns.add(out.missed_turn_count);
  metrics_.delivered.add(out.deliveries.size());
  metrics_.closed_slow.add(inboxes_.add(out.deliveries));
  auto due = std::vector<std::function<void()>>{};
  for (const auto& [who, signal] : out.signals) {
    if (auto task = tasks_.extract(who); !task.empty()) {
      due.push_back(std::move(task.mapped()));
      auto nothing = pubsub_core::output{}; // A task has neither topics nor wake-ups.
      core_.close(who, nothing);
    } else if (inboxes_.signal(who, signal) && signal == pubsub_signal::lost) {
      metrics_.closed_lost.add();
    } else if (signal == pubsub_signal::woken || signal == pubsub_signal::look) {
      metrics_.wakeups.add();
    }
  }
  metrics_.subscriptions.set(static_cast<double>(core_.subscription_count()));
  metrics_.buffered_bytes.set(static_cast<double>(inboxes_.bytes()));
  wanted_events_ = core_.wanted_events();
  monitored_sets_ = core_.interests().monitored_sets();
  has_waiters_ = core_.interests().has_keys();
  if (core_.wake_at() < next_turn_)
    call_actor();
  lock.unlock();
  for (const auto& done : due)
    done();
}

// -- the actor

void pubsub_hub::call_actor() {
  if (std::exchange(next_turn_, time_point::min()) != time_point::min() && call_actor_)
    call_actor_();
}

void pubsub_hub::attach(std::function<void()> call) {
  const auto lock = std::lock_guard{mutex_};
  call_actor_ = std::move(call);
}

void pubsub_hub::release() {
  const auto lock = std::lock_guard{mutex_};
  call_actor_ = nullptr;
  tasks_.clear();
  event_requests_.clear();
}

pubsub_hub::turn_output pubsub_hub::turn(const std::function<void(access)>& event) {
  auto result = turn_output{};
  use([&](access in) {
    if (event)
      event(in);
    result.packets = in.core.tick(in.now, in.out);
    result.event_requests = std::exchange(event_requests_, {});
    result.wake_at = next_turn_ = in.core.wake_at();
  });
  return result;
}

} // namespace troupe::router::redis
