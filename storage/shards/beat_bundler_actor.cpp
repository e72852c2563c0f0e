#include "storage/shards/beat_bundler_actor.hpp"

#include "actors/engine/turn_end.hpp"
#include "storage/catalog/placement.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

// Much shorter than a beat, but long enough for all replicas of the node to handle their
// timers.
constexpr auto gather_for = std::chrono::milliseconds{2};

} // namespace

void beat_bundler_state::start(const actors::actor_context* context, note_sender links) {
  context_ = context;
  links_ = std::move(links);
}

template <class Bundle>
void beat_bundler_state::send(const node_id& to, Bundle x) {
  self_->send(
    links_, cluster::post{to, beat_bundler_name, caf::make_message(std::move(x))});
}

void beat_bundler_state::send_alone(node_beat& x) {
  self_->send(links_, post_of(x.to, std::move(x.what)));
}

cluster::post post_of(const node_id& to, message x) {
  auto name = shard_name(x.shard);
  return {
    to, std::move(name),
    std::holds_alternative<ship>(x.body) ? caf::make_message(shipment{std::move(x)})
                                         : caf::make_message(std::move(x))};
}

void beat_bundler_state::on(node_beat& x) {
  if (is_of_stream(x.what)) {
    add_to_streams(x);
    return;
  }
  auto was_empty = core_.empty();
  auto advice = core_.add(x.to, x.what, context_->clock->now());
  if (advice.greets)
    send(x.to, beat_bundle{});
  if (!advice.bundled)
    send_alone(x);
  else if (was_empty)
    context_->clock->after(self_, duration{gather_for}, caf::flush_atom_v);
}

void beat_bundler_state::on(const cluster::peer_identity& from, const beat_bundle& x) {
  if (core_.heard(from.id, from.incarnation))
    send(from.id, beat_bundle{});
  for (const auto& each : x.messages)
    if (auto replica = replicas_.find(each.shard); replica != replicas_.end())
      self_->send(replica->second, from, each);
}

void beat_bundler_state::on(const cluster::link_news& x) {
  if (x.kind != cluster::link_news_kind::up)
    return;
  core_.is_up(x.peer.id, x.peer.incarnation);
  streams_.is_up(x.peer.id, x.peer.incarnation);
}

void beat_bundler_state::on(const replica_opened& x) {
  replicas_.insert_or_assign(x.shard, x.replica);
}

void beat_bundler_state::flush() {
  for (auto& [to, bundle] : core_.take())
    send(to, std::move(bundle));
}

void beat_bundler_state::add_to_streams(node_beat& x) {
  const auto was_empty = streams_.empty();
  const auto advice = streams_.add(x.to, x.what, context_->clock->recent());
  if (advice.greets)
    send(x.to, ack_bundle{});
  if (!advice.bundled)
    send_alone(x);
  else if (was_empty)
    actors::send_at_turn_end(
      caf::actor_cast<caf::strong_actor_ptr>(self_), caf::make_message(atom::round_v));
}

void beat_bundler_state::flush_streams() {
  for (auto& [to, collected] : streams_.take()) {
    auto bundles = bundle_streams(std::move(collected.messages));
    if (!bundles.acks.messages.empty())
      send(to, std::move(bundles.acks));
    for (auto& each : bundles.ships)
      send(to, std::move(each));
  }
}

void beat_bundler_state::take_streams(
  const cluster::peer_identity& from, std::vector<message>& messages) {
  if (streams_.heard(from.id, from.incarnation))
    send(from.id, ack_bundle{});
  for (auto& each : messages)
    if (auto replica = replicas_.find(each.shard); replica != replicas_.end())
      self_->send(replica->second, from, std::move(each));
}

beat_bundler_actor::behavior_type make_beat_bundler(
  beat_bundler_actor::stateful_pointer<beat_bundler_state> self,
  const actors::actor_context* context, note_sender links) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, std::move(links));
  return {
    [state](node_beat& x) { state->on(x); },
    [state](const cluster::peer_identity& from, const beat_bundle& x) {
      state->on(from, x);
    },
    [state](const cluster::peer_identity& from, ship_bundle& x) {
      state->take_streams(from, x.messages);
    },
    [state](const cluster::peer_identity& from, ack_bundle& x) {
      state->take_streams(from, x.messages);
    },
    [state](const cluster::link_news& x) { state->on(x); },
    [state](const replica_opened& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](caf::flush_atom) { state->flush(); },
    [state](atom::round) { state->flush_streams(); },
  };
}

} // namespace troupe::storage
