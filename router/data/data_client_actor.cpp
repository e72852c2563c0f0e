#include "router/data/data_client_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/engine/turn_end.hpp"
#include "storage/catalog/catalog_wire.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

// Deadlines are checked up to this late.
constexpr auto client_tick_period = 5ms;

/// Forwards events to the actor that owns the client, as long as it lives.
class actor_sink final : public data_sink {
public:
  explicit actor_sink(const data_client_parts& owner) : owner_{owner.address()} {}

  void take(shard_id, std::vector<storage::data_answer> answers) override {
    if (auto owner = caf::actor_cast<data_client_parts>(owner_))
      caf::anon_send(owner, data_answers{std::move(answers)});
  }

  void lost(const node_id& node) override {
    if (auto owner = caf::actor_cast<data_client_parts>(owner_))
      caf::anon_send(owner, data_node_lost{node});
  }

private:
  caf::actor_addr owner_; // Weak: the owner holds this.
};

/// Sends requests to the replica on this node, or to the data router. `sink` gets the
/// answers.
void hand_over(
  data_calls::dispatch x, const data_snapshot& snapshot, const data_router_actor& router,
  const std::shared_ptr<data_sink>& sink) {
  auto local = snapshot.local.find(x.shard);
  if (x.node == snapshot.self && local != snapshot.local.end())
    caf::anon_send(local->second, storage::local_requests{std::move(x.requests), sink});
  else
    caf::anon_send(router, forward{x.shard, x.node, std::move(x.requests), sink});
}

} // namespace

// -- data_client

data_client::data_client(
  const data_client_environment* environment, random_source random,
  const data_client_parts& owner)
    : environment_{environment}, calls_{environment->calls, random},
      sink_{std::make_shared<actor_sink>(owner)} {
  caf::anon_send(
    environment->router, subscribe_data{caf::actor_cast<data_listener>(owner)});
}

data_client::~data_client() {
  for (const auto& x : sessions_)
    environment_->sessions->close(x.client());
}

// A write to a shard without a master stays under way, and with it the oldest number of
// its session, until the session is full. Writes to other shards then use another
// session.
write_session* data_client::session_with_room() {
  auto found = std::ranges::find_if(sessions_, [](const auto& x) { return !x.full(); });
  if (found != sessions_.end())
    return &*found;
  if (sessions_.size() == sessions_max)
    return nullptr;
  return &sessions_.emplace_back(environment_->sessions->open());
}

void data_client::write(data_write_request x, callback done) {
  auto* session = session_with_room();
  if (session == nullptr)
    return done(outcome_of(data_refusal::too_many, x.shard, x.in));
  auto request = session->begin();
  auto what
    = storage::data_write{request, session->answered_below(), std::move(x.what), x.mode};
  begin(
    {x.shard, x.in, std::move(what), now() + x.time_left},
    {std::move(done), write_under_way{session, request.number}});
}

void data_client::read(data_read_request x, callback done) {
  auto seen = needed_by(x);
  auto what
    = storage::data_read{x.level, std::move(x.keys), std::move(x.what), {}, x.lag_max};
  begin(
    {x.shard, x.in, std::move(what), now() + x.time_left, seen},
    {std::move(done), std::nullopt});
}

void data_client::move_slots(
  shard_id shard, storage::slot_request x, duration time_left, callback done) {
  begin(
    {shard, slot{0}, std::move(x), now() + time_left}, {std::move(done), std::nullopt});
}

std::optional<seen_record> data_client::needed_by(const data_read_request& x) const {
  if (!is_for_slaves(x.level) || x.level == storage::read_level::any)
    return std::nullopt;
  const auto shard = x.shard ? x.shard : snapshot_->map->shard_of(x.in);
  if (!shard)
    return x.seen;
  auto result = seen_record{*shard, seen_.of(*shard)};
  if (x.seen && x.seen->shard == *shard)
    result.at = std::max(result.at, x.seen->at);
  else if (x.seen)
    return x.seen; // The slot has moved, so `data_calls` sends the read to the master.
  return result;
}

void data_client::note(const data_outcome& x) {
  if (x.status == data_status::done && x.shard)
    seen_.saw({*x.shard, x.shows()});
  else if (x.status == data_status::record_lost && x.shard)
    seen_.forget(*x.shard); // The caller is told once.
}

void data_client::begin(data_call x, under_way entry) {
  auto [tag, added] = under_way_.add();
  added = std::move(entry);
  x.tag = tag;
  static_cast<void>(calls_.call(std::move(x), now(), out_));
  perform();
}

void data_client::flush() {
  TROUPE_ASSERT(collecting_ > 0);
  --collecting_;
  perform();
}

void data_client::on(const data_changed& x) {
  auto before = std::exchange(snapshot_, x.now);
  calls_.home_is(snapshot_->self);
  for (const auto& [shard, replica] : before->local) {
    const auto found = snapshot_->local.find(shard);
    if (found == snapshot_->local.end() || found->second != replica)
      calls_.lost(shard, snapshot_->self, now(), out_);
  }
  calls_.map_is(snapshot_->map, now(), out_);
  perform();
}

void data_client::on(data_answers& x) {
  calls_.answered(std::move(x.answers), now(), out_);
  perform();
}

void data_client::on(const data_node_lost& x) {
  calls_.lost(x.node, now(), out_);
  perform();
}

void data_client::tick() {
  calls_.tick(now(), out_);
  perform();
}

// A callback may call `collect`, and leave the `flush` to a later message.
void data_client::perform() {
  while (collecting_ == 0 && (!out_.dispatches.empty() || !out_.endings.empty())) {
    auto out = std::exchange(out_, {});
    for (auto& each : out.dispatches)
      hand_over(std::move(each), *snapshot_, environment_->router, sink_);
    ++collecting_;
    for (auto& each : out.endings)
      end(each);
    --collecting_;
  }
}

void data_client::end(data_calls::ending& x) {
  auto* found = under_way_.find(x.tag);
  TROUPE_ASSERT(found != nullptr);
  const auto ended = std::move(*found);
  under_way_.erase(x.tag);
  if (ended.write)
    ended.write->in->ended(ended.write->number);
  note(x.outcome);
  ended.done(std::move(x.outcome));
}

// -- catalog_client

void catalog_client::ask(
  const storage::catalog_command& x, duration time_left, callback done) {
  auto finish = [done = std::move(done)](const data_outcome& outcome) {
    if (outcome.status != data_status::done)
      return done(error_of(outcome));
    auto reply = storage::decode_catalog_reply(outcome.reply);
    if (reply)
      done(catalog_answer{std::move(*reply), outcome.at});
    else
      done(std::move(reply.error()));
  };
  auto is_write = std::holds_alternative<storage::catalog_put>(x)
                  || std::holds_alternative<storage::catalog_delete>(x);
  if (is_write) {
    calls_->write(
      {storage::catalog_shard, storage::catalog_slot, storage::encode(x), {}, time_left},
      std::move(finish));
    return;
  }
  auto read = storage::read_of(x);
  calls_->read(
    {storage::catalog_shard, storage::catalog_slot, std::move(read.keys),
     std::move(read.what), read.level, time_left},
    std::move(finish));
}

// -- data_client_actor

namespace {

using pointer = data_client_actor::stateful_pointer<data_client_state>;

void keep_ticking(pointer self, const actors::actor_context* context) {
  auto& state = self->state;
  if (!state.ticking && state.calls->calls_count() > 0) {
    state.ticking = true;
    context->clock->after(self, client_tick_period, caf::tick_atom_v);
  }
}

void collect_for_turn(pointer self) {
  if (std::exchange(self->state.collecting, true))
    return;
  self->state.calls->collect();
  actors::send_at_turn_end(
    caf::actor_cast<caf::strong_actor_ptr>(self), caf::make_message(caf::flush_atom_v));
}

data_client::callback answer_by(caf::typed_response_promise<data_reply> promise) {
  return [promise](data_outcome x) mutable {
    if (x.status == data_status::done)
      promise.deliver(
        data_reply{*x.shard, std::move(x.reply), x.at, {*x.shard, x.shows()}, x.version});
    else
      promise.deliver(error_of(x));
  };
}

} // namespace

data_client_actor::behavior_type make_data_client(
  pointer self, const data_client_environment* environment, random_source random) {
  const auto* context = environment->context;
  actors::install_defaults(self, context);
  auto& calls = self->state.calls;
  calls.emplace(environment, random, caf::actor_cast<data_client_parts>(self));
  return {
    [self, context](data_write_request& x) {
      auto promise = self->make_response_promise<data_reply>();
      collect_for_turn(self);
      self->state.calls->write(std::move(x), answer_by(promise));
      keep_ticking(self, context);
      return promise;
    },
    [self, context](data_read_request& x) {
      auto promise = self->make_response_promise<data_reply>();
      collect_for_turn(self);
      self->state.calls->read(std::move(x), answer_by(promise));
      keep_ticking(self, context);
      return promise;
    },
    [self](const data_changed& x) { self->state.calls->on(x); },
    [self](data_answers& x) { self->state.calls->on(x); },
    [self](const data_node_lost& x) { self->state.calls->on(x); },
    [self](caf::flush_atom) {
      self->state.collecting = false;
      self->state.calls->flush();
    },
    [self, context](caf::tick_atom) {
      self->state.ticking = false;
      self->state.calls->tick();
      keep_ticking(self, context);
    },
  };
}

} // namespace troupe::router
