#include "router/redis/pubsub/hub.hpp"

namespace troupe::router {

namespace {

counter& closed_subscribers(metrics_registry& registry, const std::string& why) {
  return registry.make_counter(
    "troupe_pubsub_closed_total",
    "Subscribers that were disconnected because they were slow, or may have lost a message.",
    {{"why", why}});
}

bool are_all_ready(std::string_view notes) {
  while (!notes.empty())
    if (next_note(notes).kind != note_kind::ready)
      return false;
  return true;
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
      closed_slow{closed_subscribers(registry, "slow")}, closed_lost{closed_subscribers(
                                                           registry, "lost")} {}

pubsub_hub::pubsub_hub(
  const pubsub_config& config, node_id self, incarnation life,
  const actors::node_clock& clock, metrics_registry& metrics)
    : config_{config}, clock_{&clock}, metrics_{metrics}, core_{config, self, life},
      inboxes_{config} {}

// -- masters

std::int64_t pubsub_hub::receiver_count(const note& message) const {
  const auto channel = channel_of(message);
  return ask([&](const pubsub_core& core) { return core.receiver_count(channel); });
}

void pubsub_hub::take(std::string_view notes) {
  if (!has_waiters_ && are_all_ready(notes))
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

void pubsub_hub::order(event_order x) {
  auto lock = std::unique_lock{mutex_};
  if (!call_actor_) {
    lock.unlock();
    return x.done(fail(ec::wrong_state, "this node has not joined its cluster yet"));
  }
  orders_.push_back(std::move(x));
  call_actor();
}

void pubsub_hub::perform(pubsub_core::output& out, std::unique_lock<std::mutex>& lock) {
  metrics_.published.add(out.published_count);
  metrics_.dropped.add(out.dropped_count);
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
  orders_.clear();
}

pubsub_hub::turn_output pubsub_hub::turn(const std::function<void(access)>& event) {
  auto result = turn_output{};
  use([&](access in) {
    if (event)
      event(in);
    result.packets = in.core.tick(in.now, in.out);
    result.orders = std::exchange(orders_, {});
    result.wake_at = next_turn_ = in.core.wake_at();
  });
  return result;
}

} // namespace troupe::router
