#include "cluster/membership/membership_actor.hpp"

#include "cluster/link/handshake.hpp"

#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::cluster {

namespace {

// Never reached: the link's own deadlines end a dial earlier.
constexpr auto probed_contact_deadline = std::chrono::minutes{5};

} // namespace

void membership_state::start(
  const actors::actor_context* context, links_actor links, membership core) {
  context_ = context;
  links_ = std::move(links);
  core_.emplace(std::move(core));
  self_->set_down_handler([this](const caf::down_msg& x) { listeners_.erase(x.source); });
  self_->send(
    links_, subscribe_links{caf::actor_cast<link_listener>(
              membership_actor{static_cast<membership_actor::pointer>(self_)})});
  perform(core_->start(now()));
}

void membership_state::on(const peer_identity& from, const membership_message& x) {
  perform(std::visit(
    [&](const auto& message) { return core_->received(from.id, message, now()); }, x));
}

void membership_state::on(const link_news& x) {
  if (x.peer.role != link_role::node)
    return;
  if (x.kind == link_news_kind::up)
    perform(core_->peer_connected(x.peer.id, x.peer.incarnation, {}, now()));
  else if (!is_up(x.kind))
    perform(core_->link_broke(x.peer.id, now(), x.silent_for));
}

void membership_state::on(const subscribe_members& x) {
  listeners_.emplace(x.listener.address(), x.listener);
  self_->monitor(x.listener);
  for (const auto& [id, about] : core_->members())
    self_->send(x.listener, member_news{member_event::joined, about, {}});
}

std::vector<member> membership_state::list() const {
  auto result = std::vector<member>{};
  for (const auto& [id, about] : core_->members())
    result.push_back(about);
  return result;
}

caf::result<caf::ok_atom> membership_state::depart() {
  auto promise = self_->make_response_promise<caf::ok_atom>();
  departing_.push_back(promise);
  perform(core_->leave(now()));
  return promise;
}

void membership_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  perform(core_->tick(now()));
}

void membership_state::perform(membership::output out) {
  for (const auto& x : out.sends)
    if (const auto* asked = std::get_if<ping_req>(&x.message)) {
      ask_why_silent(asked->target);
      break;
    }
  for (auto& x : out.sends)
    self_->send(
      links_, post{x.to, membership_name, caf::make_message(std::move(x.message))});
  for (const auto& x : out.news)
    tell(x);
  for (const auto& x : out.redials)
    redial(x);
  alarm_.plan(self_, *context_->clock, out.next_wake);
}

void membership_state::tell(const member_news& x) {
  log(x);
  const auto& about = x.about;
  if (x.what == member_event::departed)
    for (auto& promise : std::exchange(departing_, {}))
      promise.deliver(caf::ok_atom_v);
  if (about.node.id != core_->self().node.id) {
    if (present(about.state))
      self_->send(links_, peer_moved{about.node.id, about.endpoints.link});
    else
      self_->send(links_, peer_died{about.node.id, about.node.incarnation});
    if (x.what == member_event::reclaimed)
      self_->send(links_, peer_forgotten{about.node.id});
  }
  for (const auto& [address, listener] : listeners_)
    self_->send(listener, x);
}

void membership_state::log(const member_news& x) {
  const auto& about = x.about;
  // Usually this is one node that lost its disk and returned with a new id, before the
  // old id was declared dead. If both are alive, the two nodes detect it themselves.
  if (x.what == member_event::name_conflict)
    context_->log.info(
      "two members have the same name", "name", about.node.name, "id", about.node.id,
      "rival", x.rival);
  else
    context_->log.info(
      "member", "event", to_string(x.what), "name", about.node.name, "incarnation",
      about.node.incarnation, "link", about.endpoints.link, "id", about.node.id);
}

// Failed dials are not reported to the core, which repeats them.
void membership_state::redial(const membership::contact& x) {
  self_->request(links_, probed_contact_deadline, contact{x.address})
    .then(
      [this, dialled = x.address](const peer_identity& peer) {
        if (peer.role == link_role::node)
          perform(core_->peer_connected(peer.id, peer.incarnation, dialled, now()));
      },
      [this, dialled = x.address](const error& why) {
        context_->log.debug("dial failed", "address", dialled, "why", render(why));
        note_refusal(why);
      });
}

// A member that refuses this node answers through helpers, so it is never dialled as a dead one.
void membership_state::ask_why_silent(const node_id& id) {
  const auto found = core_->members().find(id);
  if (found == core_->members().end())
    return;
  self_->request(links_, probed_contact_deadline, contact{found->second.endpoints.link})
    .then([](const peer_identity&) {}, [this](const error& why) { note_refusal(why); });
}

// Without a link, no claim could tell this node that its data directory is a copy.
void membership_state::note_refusal(const error& why) {
  const auto& own = core_->self();
  const auto sign = copy_sign_in(
    why, {own.node.id, own.node.name, own.node.incarnation, link_role::node});
  if (!sign)
    return;
  context_->log.warn("a member refuses this node as a copy", "why", render(why));
  tell(
    {*sign == copy_sign::ended ? member_event::outlived : member_event::cloned, own, {}});
}

membership_actor::behavior_type make_membership(
  membership_actor::stateful_pointer<membership_state> self,
  const actors::actor_context* context, links_actor links, membership core) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, std::move(links), std::move(core));
  return {
    [state](const peer_identity& from, const membership_message& x) {
      state->on(from, x);
    },
    [state](const link_news& x) { state->on(x); },
    [state](const subscribe_members& x) { state->on(x); },
    [state](atom::members) { return state->list(); },
    [state](atom::depart) { return state->depart(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::cluster
