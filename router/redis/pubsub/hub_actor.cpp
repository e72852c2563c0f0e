#include "router/redis/pubsub/hub_actor.hpp"

#include "actors/base/bytes.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/catalog_access.hpp"
#include "router/redis/protocol/integer.hpp"
#include "router/redis/pubsub/event_flags.hpp"
#include "router/redis/values/database.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router::redis {

namespace {

// Long enough for an election.
constexpr auto event_setting_deadline = duration{std::chrono::seconds{5}};

/// The index of a set of databases follows.
constexpr auto event_entry_prefix = std::string_view{"redis-events/"};

std::optional<event_setting> event_setting_in(const registry::view_change& x) {
  const auto name = std::string_view{x.entry.key.name};
  if (x.removed || !x.entry.owner.is_catalog() || !name.starts_with(event_entry_prefix))
    return std::nullopt;
  const auto set = parse_integer(name.substr(event_entry_prefix.size()));
  const auto flags = parse_event_flags(as_text(x.entry.value));
  if (!set || *set < 0 || *set >= database_sets_max || !flags)
    return std::nullopt;
  return event_setting{static_cast<std::uint32_t>(*set), *flags, x.entry.written.number};
}

} // namespace

void pubsub_state::start(pubsub_environment environment) {
  in_ = std::move(environment);
  in_.hub->attach([self = caf::actor_cast<pubsub_actor>(self_)] {
    caf::anon_send(self, caf::flush_atom_v);
  });
  self_->send(
    in_.links, cluster::subscribe_links{caf::actor_cast<cluster::link_listener>(self_)});
  self_->send(
    in_.membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  registry::subscribe_or_quit(
    self_, in_.registry, 2 * event_setting_deadline, {registry::entry_kind::config, {}});
  turn();
}

void pubsub_state::on(const cluster::peer_identity& from, const pubsub_packet& x) {
  if (
    from.role == cluster::link_role::node
    && x.from.incarnation == from.incarnation.value())
    turn([&](pubsub_hub::access in) { in.core.received(from.id, x, in.now, in.out); });
}

void pubsub_state::on(const cluster::member_news& x) {
  using event = cluster::member_event;
  const auto& node = x.about.node;
  if (x.what == event::reclaimed)
    in_.hub->ports().forget(node.id);
  else if (x.what != event::outlived)
    in_.hub->ports().member_is(x.about);
  if (x.what == event::joined || x.what == event::restarted || x.what == event::refuted) {
    turn([&](pubsub_hub::access in) {
      in.core.member_is_present(node.id, node.incarnation, in.now, in.out);
    });
  } else if (x.what == event::died || x.what == event::left) {
    if (pinned_.erase(node.id) > 0)
      self_->send(in_.links, cluster::pin_link{node.id, false});
    turn([&](pubsub_hub::access in) {
      if (x.what == event::left)
        in.core.leaves(node.id);
      in.core.member_is_gone(node.id, node.incarnation, in.now, in.out);
    });
  }
}

void pubsub_state::on(const cluster::link_news& x) {
  if (x.kind == cluster::link_news_kind::leaving)
    in_.hub->ports().leaves(x.peer.id, x.peer.incarnation);
  turn([&](pubsub_hub::access in) {
    if (x.kind == cluster::link_news_kind::up)
      in.core.link_is_up(x.peer.id, in.now);
    else if (x.kind == cluster::link_news_kind::leaving)
      in.core.leaves(x.peer.id);
    else if (x.kind == cluster::link_news_kind::down)
      in.core.link_is_down(x.peer.id, x.peer.incarnation, in.now, in.out);
  });
}

std::uint64_t pubsub_state::on(const registry::push& x) {
  for (const auto& change : *x.changes)
    if (const auto setting = event_setting_in(change))
      turn([&](pubsub_hub::access in) { in.core.set_events(*setting); });
  return x.number;
}

void pubsub_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    turn();
}

void pubsub_state::turn(const std::function<void(pubsub_hub::access)>& event) {
  auto out = in_.hub->turn(event);
  for (auto& x : out.packets) {
    if (pinned_.insert(x.to).second)
      self_->send(in_.links, cluster::pin_link{x.to, true});
    self_->send(
      in_.links, cluster::post{x.to, pubsub_name, caf::make_message(std::move(x.what))});
  }
  for (auto& x : out.event_requests)
    store(std::move(x));
  auto& clock = *in_.context->clock;
  alarm_.plan(self_, clock, std::max(out.wake_at, clock.now()));
}

void pubsub_state::store(event_request x) {
  const auto put = storage::catalog_put{
    std::string{event_entry_prefix} + std::to_string(x.set), event_letters(x.flags), {}};
  catalog_access{self_, in_.data, event_setting_deadline}.write(
    event_entry_prefix, put, [this, x = std::move(x)](const catalog_written& written) {
      if (written.why)
        return x.done(written.why);
      turn([&](pubsub_hub::access in) {
        in.core.set_events({x.set, x.flags, written.version});
      });
      x.done({});
    });
}

pubsub_actor::behavior_type make_pubsub(
  pubsub_actor::stateful_pointer<pubsub_state> self, pubsub_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const cluster::peer_identity& from, const pubsub_packet& x) {
      state->on(from, x);
    },
    [state](const cluster::member_news& x) { state->on(x); },
    [state](const cluster::link_news& x) { state->on(x); },
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::flush_atom) { state->turn(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::router::redis
