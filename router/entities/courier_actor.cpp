#include "router/entities/courier_actor.hpp"

#include "cluster/model/uuid_wire.hpp"
#include "router/balance/target_set.hpp"
#include "router/data/ask_data.hpp"
#include "router/data/catalog_request.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

// How exactly the pauses between attempts are kept.
constexpr auto tick_interval = duration{50ms};

// Time to store a call.
constexpr auto store_deadline = duration{10s};

/// Whoever sends calls takes their results.
using caller = caf::typed_actor<caf::reacts_to<invocation_result>>;

// The rows of entities begin with other letters.
std::string key_of(const call_id& x) {
  return "f" + cluster::uuid_to_wire(x.caller.value()) + std::to_string(x.number);
}

// Covers the death of an actor that should have answered earlier.
constexpr auto patience = duration{60s};

/// Whether the error is an answer, which ends the message.
bool is_answer(const error& why, bool is_call) {
  if (why == ec::app_failed || why == ec::invalid_argument)
    return true;
  // These would have ended the first attempt of a call, too. But the messages of an entity
  // belong to its changes, and must not be lost: a newer version of the service or another
  // rule may accept them.
  return is_call && (why == ec::not_found || why == ec::unauthorized);
}

bool is_job(const storage::outbox_row& x) { return x.key.starts_with(job_mark); }

/// Takes the rows that are messages.
std::vector<outbox_queue::stored_message>
messages_of(std::vector<storage::outbox_row>& x) {
  auto result = std::vector<outbox_queue::stored_message>{};
  for (auto& each : x)
    if (!is_job(each))
      result.push_back(
        {{each.in, std::move(each.key)}, std::move(each.bytes), each.version});
  return result;
}

} // namespace

void courier_state::start(const courier_environment* environment, random_source random) {
  environment_ = environment;
  random_.emplace(random);
  auto& metrics = *environment->calls->context->metrics;
  metrics_.emplace(counters{
    metrics.make_counter(
      "troupe_router_outbox_delivered_total", "Stored messages that were delivered."),
    metrics.make_counter(
      "troupe_router_outbox_failures_total",
      "Attempts to deliver a message that failed."),
    metrics.make_gauge(
      "troupe_router_outbox_messages", "Stored messages that are to be delivered.")});
  self_->send(
    environment->shards,
    storage::subscribe_outbox{caf::actor_cast<storage::outbox_listener>(self_)});
}

// -- events

std::function<void(const courier_state::event&)> courier_state::reporter(shard_id shard) {
  return [this, shard, mastership = shards_.at(shard).mastership](const event& what) {
    const auto found = shards_.find(shard);
    if (found != shards_.end() && found->second.mastership == mastership)
      perform(shard, what(found->second.queue, now()));
  };
}

void courier_state::on(const storage::outbox_owned& x) {
  if (jobs_)
    self_->send(jobs_, x);
  // Messages of slots that have left are still delivered and deleted from here. They may
  // arrive twice then, as after a failover.
  if (x.slots_now)
    return;
  shards_.erase(x.shard);
  count_messages();
  if (!x.owned)
    return;
  const auto& clock = *environment_->calls->context->clock;
  const auto midnight = clock.now() - clock.wall_time().time_since_epoch();
  shards_.emplace(
    x.shard,
    shard_outbox{++masterships_, x.reader, outbox_queue{environment_->config, midnight}});
  reporter(x.shard)([](auto& queue, auto at) { return queue.tick(at); });
}

void courier_state::on(storage::outbox_grew& x) {
  const auto found = shards_.find(x.shard);
  if (found != shards_.end())
    if (auto messages = messages_of(x.added); !messages.empty())
      perform(x.shard, found->second.queue.added(std::move(messages), now()));
  std::erase_if(x.added, [](const auto& each) { return !is_job(each); });
  if (jobs_ && !x.added.empty())
    self_->send(jobs_, std::move(x));
}

void courier_state::on(const subscribe_jobs& x) {
  jobs_ = x.listener;
  for (const auto& [shard, each] : shards_)
    self_->send(jobs_, storage::outbox_owned{shard, true, each.reader});
}

void courier_state::on(invocation& x) {
  const auto expires = environment_->calls->context->clock->wall_time()
                       + duration{environment_->config.call_retention};
  const auto message = outgoing_message{
    .service = std::move(x.service),
    .method = std::move(x.method),
    .content = std::move(x.content),
    .attachments = std::move(x.attachments),
    .trace = cluster::uuid_to_wire(x.trace.value()),
    .from = std::move(x.from),
    .form = x.form,
    .call = x.id,
    .expires_at_ms = storage::to_wall_ms(expires)};
  const auto key = key_of(x.id);
  auto request = data_write_request{};
  request.in = slot{static_cast<std::uint16_t>(hash_of(key) % storage::slot_count)};
  request.what = storage::conditional_write{
    {}, {{key, storage::row{0, 0, 0, encode(message)}, storage::space::outbox}}, {}, {}};
  request.time_left = store_deadline;
  ask_data(
    self_, environment_->data, std::move(request),
    [this, id = x.id, to = caf::actor_cast<caller>(self_->current_sender())](
      const expected<data_reply>& reply) {
      auto result = invocation_result{.id = id, .attempt = 0, .outcome = outcome::stored};
      if (!reply) {
        result.outcome = outcome::failed;
        result.code = code_of(reply.error());
        result.why = sentence_of(reply.error());
      }
      self_->send(to, std::move(result));
    });
}

void courier_state::tick() {
  ticking_ = false;
  for (auto& [shard, x] : shards_)
    if (x.queue.wake_at() <= now())
      perform(shard, x.queue.tick(now()));
  plan_tick();
}

void courier_state::plan_tick() {
  const auto waits = std::ranges::any_of(
    shards_, [](const auto& x) { return x.second.queue.wake_at() != time_point::max(); });
  if (waits && !std::exchange(ticking_, true))
    environment_->calls->context->clock->after(self_, tick_interval, caf::tick_atom_v);
}

// -- output

void courier_state::perform(shard_id shard, outbox_queue::output out) {
  for (const auto& x : out.deliveries)
    deliver(shard, x);
  for (const auto& x : out.splits)
    split(shard, x);
  for (const auto& x : out.removals)
    remove(shard, x);
  for (const auto& what : out.expired)
    environment_->calls->context->log.warn("a stored call has expired", "what", what);
  if (out.read)
    read(shard, *out.read);
  if (out.subscriptions)
    read_subscriptions(
      {}, std::make_shared<subscriptions>(),
      [report = reporter(shard)](const expected<subscriptions>& all) {
        report([&](outbox_queue& queue, time_point at) {
          return queue.subscriptions_read(all ? std::optional{*all} : std::nullopt, at);
        });
      });
  count_messages();
  plan_tick();
}

void courier_state::count_messages() {
  auto count = std::size_t{0};
  for (const auto& [shard, x] : shards_)
    count += x.queue.size();
  metrics_->waiting.set(static_cast<double>(count));
}

external_calls_actor courier_state::caller_for(const std::string& service) {
  auto& result = callers_[service];
  if (!result)
    result = self_->spawn<caf::linked>(
      make_external_calls, environment_->calls, service, random_->fork());
  return result;
}

void courier_state::deliver(shard_id shard, const outbox_queue::delivery& x) {
  const auto& message = *x.message;
  const auto done = [this, report = reporter(shard), what = x.what,
                     service = message.service, method = message.method,
                     is_call = message.call.has_value()](const error& why) {
    const auto refused = is_answer(why, is_call);
    (!why || refused ? metrics_->delivered : metrics_->failed).add();
    if (refused)
      environment_->calls->context->log.warn(
        "a service has refused a stored message; it is not repeated", "service", service,
        "method", method, "why", why);
    report([&](outbox_queue& queue, time_point at) {
      return !why || refused ? queue.acknowledged(what, at) : queue.failed(what, why, at);
    });
  };
  const auto limit = duration{environment_->config.deadline};
  auto trace = uuid{};
  static_cast<void>(
    cluster::uuid_from_wire(message.trace, trace)); // Else it gets another.
  auto target = provider_of({message.service, message.method});
  auto call = external_call{
    .service = std::move(target.service),
    .method = std::move(target.method),
    .content = message.content,
    .form = message.form,
    .key = x.what.key,
    .deadline = limit,
    .attachments = message.attachments,
    .trace = trace_id{trace},
    .from_outbox = true,
    .id = message.call};
  self_->request(caller_for(message.from), limit + patience, std::move(call))
    .then(
      [done](const external_answer& answer) { done(answer.why); },
      [done](const error& why) { done(actors::ours(why)); });
}

/// Changes the outbox. If a condition does not hold, another node has done the same.
void courier_state::write(
  shard_id shard, const outbox_queue::place& x, storage::conditional_write what) {
  auto request = data_write_request{};
  request.in = x.in; // Another shard may own the slot by now.
  request.what = std::move(what);
  request.time_left = environment_->config.deadline;
  ask_data(
    self_, environment_->data, std::move(request),
    [report = reporter(shard), x](const expected<data_reply>& reply) {
      report([&](outbox_queue& queue, time_point at) {
        return queue.removed(x, static_cast<bool>(reply), at);
      });
    });
}

void courier_state::remove(shard_id shard, const outbox_queue::place& x) {
  write(shard, x, {{}, {{x.key, std::nullopt, storage::space::outbox}}, {}, {}});
}

void courier_state::split(shard_id shard, const outbox_queue::split& x) {
  using storage::space;
  auto what = storage::conditional_write{
    {{x.what.key, storage::has_version{x.version}, space::outbox}},
    {{x.what.key, std::nullopt, space::outbox}},
    {},
    {}};
  for (const auto& [key, bytes] : x.rows)
    what.effects.push_back({key, storage::row{0, 0, 0, bytes}, space::outbox});
  write(shard, x.what, std::move(what));
}

void courier_state::read(shard_id shard, const outbox_queue::place& from) {
  const auto report = reporter(shard);
  self_
    ->request(
      shards_.at(shard).reader, patience,
      storage::read_outbox{
        shard, {from.in, from.key}, outbox_queue::page_count, outbox_queue::page_bytes})
    .then(
      [report](storage::outbox_page& x) {
        report([&](outbox_queue& queue, time_point at) {
          auto next = std::optional<outbox_queue::place>{};
          if (x.next)
            next = outbox_queue::place{x.next->in, std::move(x.next->key)};
          return queue.page_read(messages_of(x.rows), std::move(next), at);
        });
      },
      [report](const error&) {
        report([](outbox_queue& queue, time_point at) { return queue.page_failed(at); });
      });
}

void courier_state::read_subscriptions(
  const std::string& from, const std::shared_ptr<subscriptions>& known,
  const subscriptions_receiver& done) {
  ask_data(
    self_, environment_->data,
    read_catalog(
      storage::catalog_list{std::string{subscription_prefix}, from, 0},
      environment_->config.deadline),
    [this, known, done](const expected<data_reply>& reply) {
      const auto found = catalog_reply_of(reply);
      if (!found) {
        done(found.error());
        return;
      }
      for (const auto& x : found->entries)
        add_subscription(x.key, x.value, *known);
      if (found->more)
        read_subscriptions(found->entries.back().key + "!", known, done);
      else
        done(std::move(*known));
    });
}

// -- people

outbox_list courier_state::on(const list_outbox& x) const {
  auto result = outbox_list{};
  for (const auto& [shard, each] : shards_) {
    result.count += each.queue.size();
    std::ranges::move(
      each.queue.list(x.count_max - result.messages.size(), now()),
      std::back_inserter(result.messages));
  }
  return result;
}

caf::result<subscription_list> courier_state::on(const list_subscriptions&) {
  auto promise = self_->make_response_promise<subscription_list>();
  read_subscriptions(
    {}, std::make_shared<subscriptions>(), [promise](expected<subscriptions> x) mutable {
      if (x)
        promise.deliver(subscription_list{std::move(*x)});
      else
        promise.deliver(std::move(x.error()));
    });
  return promise;
}

caf::result<caf::ok_atom> courier_state::on(const drop_from_outbox& x) {
  for (auto& [shard, each] : shards_)
    if (auto out = each.queue.drop(x.id, now())) {
      perform(shard, std::move(*out));
      return caf::ok_atom_v;
    }
  return fail(ec::not_found, "no message '" + x.id + "' waits on this node");
}

courier_actor::behavior_type make_courier(
  courier_actor::stateful_pointer<courier_state> self,
  const courier_environment* environment, random_source random) {
  actors::install_defaults(self, environment->calls->context);
  auto* state = &self->state;
  state->start(environment, random);
  return {
    [state](const storage::outbox_owned& x) { state->on(x); },
    [state](storage::outbox_grew& x) { state->on(x); },
    [state](invocation& x) { state->on(x); },
    [state](const list_outbox& x) { return state->on(x); },
    [state](const drop_from_outbox& x) { return state->on(x); },
    [state](const list_subscriptions& x) { return state->on(x); },
    [state](const subscribe_jobs& x) { state->on(x); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

} // namespace troupe::router
