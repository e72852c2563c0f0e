#include "registry/registry_actor.hpp"

#include "registry/registry_wire.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::registry {

namespace {

using namespace std::chrono_literals;

// The links' own deadlines for a dial are much shorter.
constexpr auto probe_deadline = 5min;

// A subscriber that does not answer within this time is stuck.
constexpr auto push_deadline = 1min;

// Further nodes learn of a new server by gossip.
constexpr auto told_nodes_max = std::size_t{64};

/// If `x` announces a server that takes calls, returns the node that has adopted it.
std::optional<node_id> announcing_node(const put_entry& x) {
  if (x.key.kind != entry_kind::provider)
    return std::nullopt;
  const auto entry = decode_provider(x.value);
  if (!entry || entry->server_name.empty() || entry->draining)
    return std::nullopt;
  return entry->node;
}

} // namespace

void registry_state::start(
  const actors::actor_context* context, cluster::links_actor links,
  const cluster::membership_actor& membership, registry_core core) {
  context_ = context;
  links_ = std::move(links);
  core_.emplace(std::move(core));
  self_->set_down_handler([this](const caf::down_msg& x) { ended(x); });
  self_->send(
    membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  perform(core_->tick(now()));
}

// -- other nodes

void registry_state::on(const cluster::peer_identity& from, const sync_message& x) {
  perform(core_->heard(from.id, x, now()));
}

void registry_state::on(const cluster::member_news& x) {
  const auto& id = x.about.node.id;
  auto incarnation = x.about.node.incarnation;
  if (x.what != cluster::member_event::reclaimed)
    addresses_.insert_or_assign(id, x.about.endpoints.link);
  switch (x.what) {
    case cluster::member_event::died:
      perform(core_->owner_down(id, incarnation, now()));
      break;
    case cluster::member_event::left:
      perform(core_->owner_left(id, incarnation, now()));
      break;
    case cluster::member_event::reclaimed:
      addresses_.erase(id);
      break; // The registry removes its entries after `retention`.
    default:
      if (!present(x.about.state))
        break;
      perform(core_->owner_up(id, incarnation, now()));
      if (x.what == cluster::member_event::joined)
        perform(core_->sync_with(id, now()));
  }
}

void registry_state::probe(const owner_watch::probe& x) {
  auto address = addresses_.find(x.node);
  if (address == addresses_.end() || address->second.empty()) {
    perform(core_->probed(x.node, x.incarnation, false, now()));
    return;
  }
  self_->request(links_, probe_deadline, cluster::contact{address->second})
    .then(
      [this, x](const cluster::peer_identity& peer) {
        auto is_it = peer.id == x.node && peer.incarnation == x.incarnation;
        perform(core_->probed(x.node, x.incarnation, is_it, now()));
      },
      [this, x](const error&) {
        perform(core_->probed(x.node, x.incarnation, false, now()));
      });
}

// -- this node

caf::result<caf::ok_atom> registry_state::settle(expected<registry_core::output> out) {
  if (!out)
    return std::move(out.error());
  perform(std::move(*out));
  return caf::ok_atom_v;
}

// A worker is about to say that it serves. From then on, people expect its new methods also at the
// nodes that have not called the service lately, to which nothing is pushed.
caf::result<caf::ok_atom> registry_state::on(put_entry& x) {
  const auto here = announcing_node(x);
  auto untold = here ? told_nodes_max : 0;
  auto result = settle(core_->put(x.key, std::move(x.value), now()));
  for (auto next = addresses_.begin(); untold > 0 && next != addresses_.end(); ++next)
    if (next->first != *here && core_->state_of(next->first) == owner_state::up) {
      perform(core_->sync_with(next->first, now()));
      --untold;
    }
  return result;
}

caf::result<caf::ok_atom> registry_state::on(const erase_entry& x) {
  return settle(core_->erase(x.key, now()));
}

caf::result<caf::ok_atom> registry_state::on(catalog_delta& x) {
  return settle(core_->catalog_changed(x.from, x.to, std::move(x.entries), now()));
}

caf::result<caf::ok_atom> registry_state::on(catalog_state& x) {
  return settle(core_->catalog_snapshot(x.at, std::move(x.entries), now()));
}

std::optional<subscriber_id>
registry_state::find(const pattern& wanted, const registry_listener& listener) const {
  const auto found = std::ranges::find_if(subscribers_, [&](const auto& entry) {
    return entry.second.wanted == wanted && entry.second.listener == listener;
  });
  return found == subscribers_.end() ? std::nullopt : std::optional{found->first};
}

bool registry_state::is_subscribed(const caf::actor_addr& listener) const {
  return std::ranges::any_of(subscribers_, [&](const auto& entry) {
    return entry.second.listener.address() == listener;
  });
}

caf::result<caf::ok_atom> registry_state::on(const subscribe_entries& x) {
  const auto known = find(x.wanted, x.listener);
  const auto id = known ? *known : subscriber_id{++last_subscriber_};
  auto out = core_->subscribe(id, x.wanted, now());
  if (!out)
    return std::move(out.error());
  if (!is_subscribed(x.listener.address()))
    self_->monitor(x.listener);
  subscribers_.insert_or_assign(id, subscriber{x.wanted, x.listener});
  perform(std::move(*out));
  return caf::ok_atom_v;
}

void registry_state::on(const unsubscribe_entries& x) {
  const auto id = find(x.wanted, x.listener);
  if (!id)
    return;
  subscribers_.erase(*id);
  if (!is_subscribed(x.listener.address()))
    self_->demonitor(x.listener.address());
  perform(core_->unsubscribe(*id, now()));
}

caf::result<caf::ok_atom> registry_state::withdraw() {
  perform(core_->deregister_all(now()));
  return caf::ok_atom_v;
}

std::vector<view_entry> registry_state::find(const lookup& x) const {
  return core_->lookup(x.kind, x.name);
}

std::size_t registry_state::on(const remind_consumers& x) {
  perform(core_->remind(x.kind, now()));
  return core_->behind(x.kind).size();
}

void registry_state::ended(const caf::down_msg& x) {
  auto ids = std::vector<subscriber_id>{};
  for (const auto& [id, each] : subscribers_)
    if (each.listener.address() == x.source)
      ids.push_back(id);
  for (const auto id : ids) {
    subscribers_.erase(id);
    perform(core_->unsubscribe(id, now()));
  }
}

// -- output

void registry_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  perform(core_->tick(now()));
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the loop moves messages out of `out`.
void registry_state::perform(registry_core::output out) {
  for (auto& [to, what] : out.sends)
    self_->send(
      links_, cluster::post{to, registry_name, caf::make_message(std::move(what))});
  for (const auto& x : out.pushes)
    send_push(x);
  for (const auto& x : out.probes)
    probe(x);
  for (const auto& x : out.reports)
    context_->log.warn(
      "a message of another registry is rejected", "peer", x.peer, "owner",
      to_string(x.owner), "why", render(x.why));
  alarm_.plan(self_, *context_->clock, out.wake);
}

void registry_state::send_push(const push& x) {
  const auto found = subscribers_.find(x.to);
  if (found == subscribers_.end())
    return;
  self_->request(found->second.listener, push_deadline, x)
    .then(
      [this, id = x.to](std::uint64_t number) {
        if (!subscribers_.contains(id))
          return; // It has unsubscribed meanwhile.
        if (auto out = core_->acked(id, number, now()))
          perform(std::move(*out));
        else
          context_->log.error(
            "a subscriber acknowledges a push that was not sent", "why",
            render(out.error()));
      },
      [this](const error& why) {
        context_->log.warn("a subscriber did not answer a push", "why", render(why));
      });
}

registry_actor::behavior_type make_registry(
  registry_actor::stateful_pointer<registry_state> self,
  const actors::actor_context* context, cluster::links_actor links,
  const cluster::membership_actor& membership, registry_core core) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, std::move(links), membership, std::move(core));
  return {
    [state](const cluster::peer_identity& from, const sync_message& x) {
      state->on(from, x);
    },
    [state](const cluster::member_news& x) { state->on(x); },
    [state](put_entry& x) { return state->on(x); },
    [state](const erase_entry& x) { return state->on(x); },
    [state](catalog_delta& x) { return state->on(x); },
    [state](catalog_state& x) { return state->on(x); },
    [state](const lookup& x) { return state->find(x); },
    [state](const subscribe_entries& x) { return state->on(x); },
    [state](const unsubscribe_entries& x) { state->on(x); },
    [state](const remind_consumers& x) { return state->on(x); },
    [state](atom::withdraw) { return state->withdraw(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::registry
