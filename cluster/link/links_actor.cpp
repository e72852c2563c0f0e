#include "cluster/link/links_actor.hpp"

#include "cluster/link/link_wire.hpp"

#include <algorithm>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/exit_reason.hpp>
#include <caf/send.hpp>

namespace troupe::cluster {

namespace {

// The maximum size of a frame during the handshake, before the peer is known.
constexpr std::size_t greeting_bytes_max = 8U << 10;

// For how long a refused clone is reported.
constexpr auto clone_failure_time = std::chrono::minutes{10};

/// Removes and returns the values in `map` for which `matches` returns true.
template <class Map, class Matches>
std::vector<typename Map::mapped_type> take_out(Map& map, Matches matches) {
  auto result = std::vector<typename Map::mapped_type>{};
  for (auto i = map.begin(); i != map.end();)
    if (matches(i->second)) {
      result.push_back(std::move(i->second));
      i = map.erase(i);
    } else {
      ++i;
    }
  return result;
}

/// Whether a peer that wants a key has sent this. Our first frame is too short to begin so.
bool is_tls(const byte_buffer& bytes) {
  return bytes.size() > 2 && (bytes[0] == std::byte{21} || bytes[0] == std::byte{22})
         && bytes[1] == std::byte{3} && bytes[2] != std::byte{0};
}

/// Returns the frame that counts in the handshake, or none if more bytes are needed.
///
/// Each end sends one frame and waits for an answer. But it sends a refusal when it has waited
/// too long, and an end that was slow then reads both at once. The refusal counts: an outdated
/// hello would replace the link that the peer has opened since.
expected<std::optional<link_frame>>
read_greeting(frame_reader& reader, std::optional<link_frame>& first) {
  for (;;) {
    const auto body = reader.next();
    if (!body)
      return body.error();
    if (!*body)
      return std::optional<link_frame>{};
    auto frame = decode_link_frame(**body);
    if (!frame)
      return frame.error();
    const auto is_refusal = std::holds_alternative<refuse>(*frame);
    if (first && !is_refusal)
      return fail(
        ec::malformed, "unexpected bytes after the first frame of a connection");
    if (is_refusal || reader.empty())
      return std::optional{std::move(*frame)};
    first = std::move(*frame);
  }
}

/// Returns the peer with a link to `address` that is up, or null.
template <class Peers>
const typename Peers::mapped_type*
connected_at(const Peers& peers, const std::string& address) {
  auto found = std::ranges::find_if(
    peers, [&](const auto& x) { return x.second.up && x.second.address == address; });
  return found == peers.end() ? nullptr : &found->second;
}

} // namespace

void links_state::start(
  const link_environment* environment, const link_config& config,
  const local_identity& self, random_source random) {
  environment_ = environment;
  config_ = config;
  greeter_.emplace(config, self);
  random_.emplace(random);
  self_->set_down_handler([this](const caf::down_msg& x) { on(x); });
  environment_->context->clock->after(
    self_, config_.handshake_deadline / 4, caf::tick_atom_v);
}

links_state::~links_state() {
  for (const auto& [id, peer] : peers_)
    caf::anon_send_exit(peer.link, caf::exit_reason::user_shutdown);
}

void links_state::tick() {
  if (clone_failure_until_ && now() >= *clone_failure_until_) {
    clone_failure_until_.reset();
    environment_->troubles->end("clone_refused", greeter_->self().self.name.value());
  }
  perform(greeter_->tick(now()));
  auto late = take_out(contacts_, [&](const auto& x) { return now() >= x.deadline; });
  for (auto& waiting : late)
    waiting.promise.deliver(
      fail(ec::deadline_exceeded, "the link did not come up in time"));
  environment_->context->clock->after(
    self_, config_.handshake_deadline / 4, caf::tick_atom_v);
}

// -- requests

caf::result<std::string> links_state::on(const listen_at& x) {
  auto where = actors::parse_address(x.address);
  if (!where)
    return std::move(where.error());
  listener_.reset();
  auto listener = environment_->transport->listen(
    *where, caf::actor_cast<actors::listener_owner>(self_));
  if (!listener)
    return std::move(listener.error());
  listener_ = std::move(*listener);
  return to_string(listener_->where());
}

// If the link is up already, dialling would replace its association and fail unanswered
// requests.
caf::result<peer_identity> links_state::on(const contact& x) {
  // Clients have an empty address, which must not match.
  if (!leaving_ && !x.address.empty())
    if (const auto* peer = connected_at(peers_, x.address))
      return peer->identity;
  auto promise = self_->make_response_promise<peer_identity>();
  auto association = association_id{(*random_)()};
  auto deadline
    = now()
      + 2 * (config_.dial_deadline + config_.handshake_deadline + config_.down_after);
  contacts_.emplace(association, pending_contact{promise, std::nullopt, deadline});
  dial({association, lane::control, std::nullopt}, x.address);
  return promise;
}

caf::result<caf::strong_actor_ptr> links_state::on(const refer& x) {
  return self_->delegate(entry_of(x.peer).link, x);
}

void links_state::on(const post& x) {
  auto content = environment_->codecs->encode(x.content);
  if (!content) {
    environment_->context->log.error(
      "message cannot be sent to another node", "why", render(content.error()));
    return;
  }
  self_->send(entry_of(x.peer).link, link_post{x.name, std::move(*content)});
}

void links_state::on(const subscribe_links& x) {
  listeners_.emplace(x.listener.address(), x.listener);
  self_->monitor(x.listener);
  for (const auto& [id, peer] : peers_)
    if (peer.up)
      for (auto kind : {link::news_kind::up, link::news_kind::leaving})
        if (kind == link::news_kind::up || peer.leaving)
          self_->send(x.listener, link_news{kind, peer.identity, peer.address, {}});
}

void links_state::on(const peer_moved& x) {
  addresses_.insert_or_assign(x.peer, x.address);
  if (auto found = peers_.find(x.peer); found != peers_.end()) {
    found->second.address = x.address;
    self_->send(found->second.link, x);
  }
}

void links_state::on(const peer_died& x) {
  if (auto found = peers_.find(x.peer); found != peers_.end())
    self_->send(found->second.link, x);
}

void links_state::on(const peer_forgotten& x) {
  addresses_.erase(x.peer);
  latest_processes_.erase(x.peer);
  for (const auto& [owner, peers] : pins_)
    unpin(owner, x.peer);
}

void links_state::on(const cluster_joined& x) {
  greeter_->joined(x.cluster);
  for (const auto& [id, peer] : peers_)
    self_->send(peer.link, x);
}

void links_state::on(const pin_link& x) {
  auto owner = caf::actor_cast<caf::actor_addr>(self_->current_sender());
  if (x.pinned)
    pin(owner, x.peer);
  else
    unpin(owner, x.peer);
}

// A link actor only learns of the first pin and of the end of the last one.
void links_state::pin(const caf::actor_addr& owner, const node_id& peer) {
  auto [held, is_new] = pins_.try_emplace(owner);
  if (is_new && owner)
    self_->monitor(owner);
  auto is_first = !is_pinned(peer);
  held->second.insert(peer);
  if (!is_first)
    return;
  if (auto found = peers_.find(peer); found != peers_.end())
    self_->send(found->second.link, atom::pin_v);
  else
    entry_of(peer); // This creates the link and pins it.
}

void links_state::unpin(const caf::actor_addr& owner, const node_id& peer) {
  auto held = pins_.find(owner);
  if (held == pins_.end() || held->second.erase(peer) == 0 || is_pinned(peer))
    return;
  if (auto found = peers_.find(peer); found != peers_.end())
    self_->send(found->second.link, atom::unpin_v);
}

bool links_state::is_pinned(const node_id& peer) const {
  return std::any_of(pins_.begin(), pins_.end(), [&](const auto& entry) {
    return entry.second.contains(peer);
  });
}

std::vector<link_summary> links_state::list() const {
  auto result = std::vector<link_summary>{};
  for (const auto& [id, peer] : peers_)
    result.push_back({peer.identity, peer.address, peer.up});
  return result;
}

// -- link actors

links_state::peer_entry& links_state::entry_of(const node_id& peer) {
  auto [found, is_new] = peers_.try_emplace(peer);
  auto& entry = found->second;
  if (is_new) {
    if (auto known = addresses_.find(peer); known != addresses_.end())
      entry.address = known->second;
    if (auto known = latest_processes_.find(peer); known != latest_processes_.end())
      entry.latest = known->second;
    entry.identity.id = peer;
    entry.link = self_->spawn(
      make_link, environment_, config_, greeter_->self(), peer, entry.address,
      entry.latest, random_->fork(), caf::actor_cast<link_owner_actor>(self_));
    if (announced_)
      self_->send(entry.link, atom::announce_v);
    if (is_pinned(peer))
      self_->send(entry.link, atom::pin_v);
    self_->monitor(entry.link);
    link_actors_.emplace(entry.link.address(), peer);
  }
  return entry;
}

// A node that lost its disk returns under a new id at its old address. Dialling it for the
// old id would replace the association of the new one, and fail unanswered requests.
void links_state::on(const link_dial& x) {
  const auto wanted = greeting_dial{x.dial.association, x.dial.lane, x.peer};
  const auto* other = connected_at(peers_, x.dial.where);
  if (other != nullptr && other->identity.id != x.peer)
    dial_has_failed(wanted, fail(ec::unreachable, "another node now uses that address"));
  else
    dial(wanted, x.dial.where);
}

void links_state::on(const link_report& x) {
  auto address = std::string{};
  // Do not use `entry_of`: the report may come from a link that was ended because it was
  // unused.
  if (auto found = peers_.find(x.peer); found != peers_.end()) {
    found->second.identity = x.news.peer;
    found->second.up = is_up(x.news.kind);
    found->second.leaving = x.news.kind == link::news_kind::leaving;
    address = found->second.address;
  }
  settle_contacts(x.peer, x.news);
  fan_out({x.news.kind, x.news.peer, address, x.news.why, x.news.silent_for});
}

void links_state::fan_out(const link_news& x) {
  for (const auto& [address, listener] : listeners_)
    self_->send(listener, x);
}

void links_state::on(const caf::down_msg& x) {
  listeners_.erase(x.source);
  if (auto owned = pins_.find(x.source); owned != pins_.end()) {
    for (const auto& peer : std::set{owned->second})
      unpin(x.source, peer);
    pins_.erase(owned);
  }
  auto actor = link_actors_.extract(x.source);
  if (!actor.empty())
    if (auto peer = peers_.extract(actor.mapped()); !peer.empty()) {
      if (addresses_.contains(peer.key()))
        latest_processes_[peer.key()] = peer.mapped().latest;
      if (peer.mapped().up)
        fan_out(
          {link::news_kind::down, peer.mapped().identity, peer.mapped().address,
           fail(ec::internal, "the link actor has ended")});
      if (!leaving_ && is_pinned(actor.mapped()))
        entry_of(actor.mapped());
    }
  finish_leaving();
}

// -- dials and greetings

void links_state::dial(const greeting_dial& dial, const std::string& where) {
  auto target = actors::parse_address(where);
  if (!target || leaving_)
    return dial_has_failed(
      dial, target ? fail(ec::stopping, "this node is leaving") : target.error());
  auto id = actors::dial_id{++last_dial_};
  dials_.emplace(id, pending_dial{dial, where});
  environment_->transport->dial(
    *target, id, config_.dial_deadline, caf::actor_cast<actors::dial_owner>(self_));
}

void links_state::on(const actors::connected& x) {
  auto dial = dials_.extract(x.dial);
  if (dial.empty())
    return;
  take(x.connection);
  dial.mapped().dial.where = dial.mapped().where;
  perform(greeter_->dialled(x.connection->id(), dial.mapped().dial, now()));
}

void links_state::on(const actors::dial_failed& x) {
  auto dial = dials_.extract(x.dial);
  if (!dial.empty())
    dial_has_failed(dial.mapped().dial, x.why);
}

void links_state::dial_has_failed(const greeting_dial& dial, const error& why) {
  if (dial.probes)
    return perform(greeter_->not_reached(dial));
  if (auto waiting = contacts_.extract(dial.association); !waiting.empty())
    waiting.mapped().promise.deliver(error{why});
  if (dial.expected)
    if (auto found = peers_.find(*dial.expected); found != peers_.end())
      self_->send(found->second.link, link_dial_failed{dial.association, why});
}

void links_state::on(const actors::accepted& x) {
  if (leaving_) {
    x.connection->close();
    return;
  }
  take(x.connection);
  perform(greeter_->accepted(x.connection->id(), now()));
}

void links_state::take(const actors::connection_ptr& connection) {
  connections_.insert_or_assign(
    connection->id(), open_connection{connection, frame_reader{greeting_bytes_max}});
  connection->read(caf::actor_cast<actors::connection_owner>(self_));
}

void links_state::on(const actors::received& x) {
  if (!connections_.contains(x.connection))
    return;
  // The key may have been revoked while this node was down. The handshake's deadline ends the wait.
  if (environment_->awaits_rules())
    if (const auto role = connections_.at(x.connection).connection->proof().role;
        role != actors::key_role::none && role != actors::key_role::node)
      return environment_->context->clock->after(self_, std::chrono::milliseconds{20}, x);
  take_bytes(x.connection, x.bytes);
  // The connection may have been passed to its link, or closed. If its hello waits, the
  // next read is that of its link.
  if (const auto found = connections_.find(x.connection);
      found != connections_.end() && !greeter_->waits_for_probe(x.connection))
    found->second.connection->read(caf::actor_cast<actors::connection_owner>(self_));
}

void links_state::take_bytes(connection_id id, const byte_buffer& bytes) {
  auto& open = connections_.at(id);
  open.reader.feed(bytes);
  auto frame = read_greeting(open.reader, open.first);
  if (is_tls(bytes))
    frame = fail(
      ec::unauthorized,
      "the other end wants a key; name a file with --key-file, or set TROUPE_KEY");
  if (frame && !*frame)
    return;
  if (frame) {
    const auto& from = *open.connection;
    if (const auto* refusal = std::get_if<refuse>(&**frame))
      environment_->context->log.debug(
        "the peer has ended a handshake", "peer", from.peer(), "why", refusal->why);
    perform(greeter_->arrived(id, **frame, from.proof(), from.refusal()));
    return;
  }
  auto connection = open.connection;
  connections_.erase(id);
  environment_->context->log.warn(
    "connection does not use the link protocol", "peer", connection->peer(), "why",
    render(frame.error()));
  connection->close();
  perform(greeter_->broke(id, frame.error()));
}

void links_state::on(const actors::disconnected& x) {
  if (!connections_.contains(x.connection))
    return;
  perform(greeter_->broke(x.connection, x.why)); // Logs it with the peer's address.
  connections_.erase(x.connection);
}

/// Another process has the identity of this one. It ends when it learns of that.
void links_state::note_clone(const std::string& where) {
  if (!environment_->troubles)
    return;
  const auto& node = greeter_->self().self.name.value();
  clone_failure_until_ = now() + clone_failure_time;
  // The port is that of an outgoing connection, and helps nobody to find the process.
  const auto source = actors::parse_address(where);
  const auto host = source ? source->host : where;
  environment_->troubles->raise(
    {"clone_refused", node,
     "A process on " + host + " was started with a copy of the data directory of " + node
       + ", and was refused. Give it an empty directory and a name of its own.",
     false});
}

void links_state::perform(greeter::output out) {
  for (const auto& [connection, why] : out.refusals)
    if (auto found = connections_.find(connection);
        found != connections_.end() && why == ec::in_use)
      note_clone(found->second.connection->peer());
  for (const auto& [connection, why] : out.refusals)
    if (auto found = connections_.find(connection); found != connections_.end())
      if (auto told = refusals_.refused(why, now()))
        environment_->context->log.warn(
          "link refused", "peer", found->second.connection->peer(), "why", told->why,
          "suppressed", told->suppressed);
  // Before the answer, or the transport would take the client for a node.
  for (const auto& x : out.offers)
    if (x.offer.peer.role == link_role::client)
      connections_.at(x.connection).connection->serves_client(0);
  for (auto& x : out.frames)
    if (auto found = connections_.find(x.connection); found != connections_.end()) {
      auto bytes = byte_buffer{};
      append_frame(bytes, std::move(x.frame));
      found->second.connection->write(std::move(bytes));
    }
  for (auto id : out.closes)
    if (auto open = connections_.extract(id); !open.empty())
      open.mapped().connection->close();
  for (const auto& x : out.offers)
    offer(x);
  for (const auto& x : out.failures)
    dial_has_failed(x.dial, x.why);
  for (const auto& x : out.dials)
    dial(x, x.where);
}

void links_state::offer(const greeter::ready& x) {
  auto open = connections_.extract(x.connection);
  auto& peer = entry_of(x.offer.peer.id);
  if (!x.offer.address.empty() && !peer.up) // Else it may be a clone, which is refused.
    peer.address = x.offer.address;
  self_->send(peer.link, link_offered{open.mapped().connection, x.offer});
  auto waiting = contacts_.find(x.offer.association);
  if (waiting == contacts_.end())
    return;
  waiting->second.peer = x.offer.peer.id;
  if (peer.up)
    settle_contacts(x.offer.peer.id, {link::news_kind::up, peer.identity, {}});
}

void links_state::settle_contacts(const node_id& peer, const link::news& x) {
  for (auto& waiting : take_out(contacts_, [&](const auto& y) { return y.peer == peer; }))
    if (is_up(x.kind))
      waiting.promise.deliver(x.peer);
    else
      waiting.promise.deliver(error{x.why});
}

links_actor::behavior_type make_links(
  links_actor::stateful_pointer<links_state> self, const link_environment* environment,
  const link_config& config, const local_identity& local, random_source random) {
  actors::install_defaults(self, environment->context);
  auto* state = &self->state;
  state->start(environment, config, local, random);
  return {
    [state](const listen_at& x) { return state->on(x); },
    [state](const contact& x) { return state->on(x); },
    [state](const refer& x) { return state->on(x); },
    [state](const post& x) { state->on(x); },
    [state](const subscribe_links& x) { state->on(x); },
    [state](const peer_moved& x) { state->on(x); },
    [state](const peer_died& x) { state->on(x); },
    [state](const peer_forgotten& x) { state->on(x); },
    [state](const cluster_joined& x) { state->on(x); },
    [state](const pin_link& x) { state->on(x); },
    [state](const close_link& x) { state->on(x); },
    [state](atom::list_links) { return state->list(); },
    [state](atom::announce) { state->announce_leave(); },
    [state](atom::leave_links) { return state->leave(); },
    [state](const link_dial& x) { state->on(x); },
    [state](const link_report& x) { state->on(x); },
    [state](const link_unused& x) { state->on(x); },
    [state](const actors::accepted& x) { state->on(x); },
    [state](const actors::connected& x) { state->on(x); },
    [state](const actors::dial_failed& x) { state->on(x); },
    [state](const actors::received& x) { state->on(x); },
    [state](const actors::disconnected& x) { state->on(x); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

// -- The part of the links actor that ends links: unused ones, and all when the process
// leaves.

void links_state::on(const link_unused& x) {
  // It may have been pinned after it sent this report.
  if (!is_pinned(x.peer))
    end_link(x.peer);
}

void links_state::on(const close_link& x) {
  for (auto& [owner, peers] : pins_)
    peers.erase(x.peer);
  end_link(x.peer);
}

// The link actor first handles the messages that were sent to it before. Later messages
// through its references fail.
void links_state::end_link(const node_id& peer) {
  if (const auto entry = peers_.find(peer);
      entry != peers_.end() && addresses_.contains(peer))
    latest_processes_[peer] = entry->second.latest;
  if (auto found = peers_.find(peer); found != peers_.end()) {
    self_->send(found->second.link, atom::leave_links_v);
    link_actors_.erase(found->second.link.address());
    peers_.erase(found);
  }
}

void links_state::announce_leave() {
  announced_ = true;
  for (const auto& [id, peer] : peers_)
    self_->send(peer.link, atom::announce_v);
}

caf::result<caf::ok_atom> links_state::leave() {
  auto promise = self_->make_response_promise<caf::ok_atom>();
  leaving_ = promise;
  listener_.reset();
  for (auto& [id, open] : std::exchange(connections_, {}))
    open.connection->close();
  for (auto& [association, waiting] : std::exchange(contacts_, {}))
    waiting.promise.deliver(fail(ec::stopping, "this node is leaving"));
  for (const auto& [id, peer] : peers_)
    self_->send(peer.link, atom::leave_links_v);
  finish_leaving();
  return promise;
}

void links_state::finish_leaving() {
  if (leaving_ && link_actors_.empty() && leaving_->pending())
    leaving_->deliver(caf::ok_atom_v);
}

} // namespace troupe::cluster
