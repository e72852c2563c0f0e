#include "cluster/link/link_actor.hpp"

#include "actors/base/assert.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/link/link_carrier_actor.hpp"
#include "cluster/link/link_wire.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/make_message.hpp>
#include <caf/send.hpp>

namespace troupe::cluster {

namespace {

// A link is reported as unused only after this many ticks, so that a new link is not
// ended before its first message.
constexpr std::uint64_t ticks_unused_max = 50;

/// Ticks fall on multiples of their period, as the Beats of shards do. So all links of an idle
/// node share one wake-up of its loop.
duration until_next_tick(time_point now, const link_config& config) {
  const auto period = duration{config.heartbeat_interval} / 2;
  const auto longest = period + period / 2;
  return longest - (now + longest).time_since_epoch() % period;
}

// Frames share a buffer up to this size. Beyond it, growing would copy more than it saves.
constexpr auto shared_buffer_bytes_max = std::size_t{64} << 10;

// The memory of a larger burst of messages is given back.
constexpr auto carried_count_kept = std::size_t{256};

link_target to_link(actors::remote_target x) {
  if (auto* number = std::get_if<caf::actor_id>(&x))
    return actor_number{*number};
  return std::get<std::string>(std::move(x));
}

actors::remote_target to_remote(const link_target& x) {
  if (const auto* number = std::get_if<actor_number>(&x))
    return number->value();
  return std::get<std::string>(x);
}

// Removes CAF's flags from a message id. What remains is the same in request and answer.
std::uint64_t call_of(caf::message_id x) {
  return x.integer_value()
         & ~(caf::message_id::response_flag_mask | caf::message_id::answered_flag_mask);
}

payload to_payload(actors::outgoing x) {
  auto kind = payload_kind::note;
  if (x.mid.is_response())
    kind = payload_kind::answer;
  else if (x.mid.is_request())
    kind = payload_kind::request;
  return {
    .kind = kind,
    .to = to_link(std::move(x.to)),
    .from = actor_number{x.from ? x.from->id() : 0},
    .call = kind == payload_kind::note ? 0 : call_of(x.mid),
    .type = std::move(x.content.type),
    .content = std::move(x.content.payload)};
}

// Returns none for ids that a correct peer cannot have sent.
std::optional<caf::message_id> mid_of(const payload& x) {
  if (x.kind == payload_kind::note || x.kind == payload_kind::note_with_origin)
    return caf::make_message_id();
  auto request = caf::message_id{x.call};
  if (call_of(request) != x.call || !request.is_request() || request.is_stream_message())
    return std::nullopt;
  return x.kind == payload_kind::request ? request : request.response_id();
}

} // namespace

/// Counts the processed bytes of one lane and association. Reports them to the link in
/// portions, which takes fewer messages than one report per delivery.
class receipt_table final : public actors::consumption {
public:
  receipt_table(
    const link_actor& link, association_id association, lane lane,
    std::uint64_t portion_bytes)
      : link_{caf::actor_cast<caf::actor_addr>(link)},
        association_{association}, lane_{lane}, portion_bytes_{portion_bytes} {}

  void consumed(std::uint64_t bytes) override {
    auto total = pending_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
    if (total < portion_bytes_)
      return;
    if (auto portion = pending_.exchange(0, std::memory_order_relaxed); portion > 0)
      if (auto link = caf::actor_cast<link_actor>(link_))
        caf::anon_send(link, link_consumed{association_, lane_, portion});
  }

  [[nodiscard]] association_id association() const { return association_; }

private:
  caf::actor_addr link_; // Weak, so that undelivered messages do not keep the link alive.
  association_id association_;
  lane lane_;
  std::uint64_t portion_bytes_;
  std::atomic<std::uint64_t> pending_ = 0;
};

link_metrics::link_metrics(metrics_registry& registry)
    : frames_in{registry.make_counter(
      "troupe_cluster_link_frames_in_total", "Frames read from other processes.")},
      frames_out{registry.make_counter(
        "troupe_cluster_link_frames_out_total", "Frames written to other processes.")},
      bytes_in{registry.make_counter(
        "troupe_cluster_link_bytes_in_total", "Bytes read from other processes.")},
      bytes_out{registry.make_counter(
        "troupe_cluster_link_bytes_out_total", "Bytes written to other processes.")},
      dropped_notes{registry.make_counter(
        "troupe_cluster_link_dropped_notes_total",
        "Messages without an answer that could not be delivered.")},
      failed_calls{registry.make_counter(
        "troupe_cluster_link_failed_calls_total", "Requests that a link failed.")},
      malformed{registry.make_counter(
        "troupe_cluster_link_malformed_total", "Frames or messages that did not parse.")},
      lost{registry.make_counter(
        "troupe_cluster_link_lost_total", "Links that broke while up.")} {}

// -- lifetime

void link_state::start(
  const link_environment& environment, const link_config& config, link core, node_id peer,
  std::shared_ptr<latest_process> latest, link_owner_actor owner) {
  environment_ = environment;
  config_ = config;
  core_.emplace(std::move(core));
  peer_ = peer;
  latest_ = std::move(latest);
  {
    const auto lock = std::scoped_lock{latest_->mutex};
    core_->remember(latest_->mark);
  }
  owner_ = std::move(owner);
  metrics_.emplace(*environment.context->metrics);
  room_ = std::make_shared<send_room>(config.queue_bytes_max);
  carrier_ = std::make_shared<link_carrier>(
    caf::actor_cast<link_actor>(self_), room_, config.frame_bytes_max);
  self_->set_down_handler([this](const caf::down_msg& x) { on(x); });
  environment_.context->clock->after(
    self_, until_next_tick(now(), config_), caf::tick_atom_v);
}

link_state::~link_state() {
  if (carrier_)
    carrier_->close();
  references_.end_all(fail(ec::link_lost, "the link has ended"));
  for (const auto& x : room_wanted_)
    tell_room_came(x.who);
  for (auto& [id, open] : connections_)
    open.connection->close();
}

void link_state::tick() {
  perform(core_->tick(now()));
  check_keys();
  report_memory();
  ticks_unused_ = core_->unused() ? ticks_unused_ + 1 : 0;
  if (ticks_unused_ >= ticks_unused_max)
    self_->send(owner_, link_unused{peer_});
  environment_.context->clock->after(
    self_, until_next_tick(now(), config_), caf::tick_atom_v);
}

/// Each connection of a client reports an equal part of what waits in the link's queues.
void link_state::report_memory() {
  if (!serves_client_)
    return;
  const auto queued
    = core_->queued_bytes(lane::control) + core_->queued_bytes(lane::bulk);
  for (const auto& [id, open] : connections_)
    open.connection->serves_client(
      queued / connections_.size() + open.reader.buffered_bytes());
}

/// Ends a connection whose key is not valid any more. Nodes get a chance to use their new one.
void link_state::check_keys() {
  for (const auto& [id, open] : connections_)
    if (const auto why = open.connection->refusal()) {
      perform(
        who_.role == actors::key_role::node ? core_->renew(why, now())
                                            : core_->broke(id, why, now()));
      return;
    }
}

void link_state::pin() { perform(core_->pin(now())); }

void link_state::announce_leave() { perform(core_->announce_leave(now())); }

void link_state::leave() {
  perform(core_->leave(now()));
  self_->quit();
}

// -- connections

void link_state::on(const link_offered& x) {
  auto id = x.connection->id();
  connections_.insert_or_assign(
    id, open_connection{
          x.connection, frame_reader{config_.frame_bytes_max}, x.offer.version});
  who_ = x.offer.who;
  serves_client_ = x.offer.peer.role == link_role::client;
  perform(core_->offered(id, x.offer, now()));
  // The core may have refused it.
  if (connections_.contains(id))
    x.connection->read(caf::actor_cast<actors::connection_owner>(self_));
}

void link_state::on(const link_dial_failed& x) {
  perform(core_->dial_failed(x.association, x.why, now()));
}

void link_state::on(actors::received& x) {
  if (!connections_.contains(x.connection))
    return;
  metrics_->bytes_in.add(x.bytes.size());
  const auto at = now();
  core_->heard(x.connection, at);
  take_bytes(x.connection, std::move(x.bytes), at);
  // A frame may have ended the connection.
  if (auto found = connections_.find(x.connection); found != connections_.end())
    found->second.connection->read(caf::actor_cast<actors::connection_owner>(self_));
}

void link_state::take_bytes(connection_id id, byte_buffer bytes, time_point at) {
  connections_.at(id).reader.adopt(std::move(bytes));
  for (;;) {
    auto found = connections_.find(id);
    if (found == connections_.end())
      return;
    auto body = found->second.reader.next();
    if (body && !*body)
      return;
    auto frame = body ? decode_link_frame(**body) : expected<link_frame>{body.error()};
    if (!frame) {
      metrics_->malformed.add();
      perform(core_->broke(id, frame.error(), at));
      return;
    }
    metrics_->frames_in.add();
    perform(core_->arrived(id, std::move(*frame), at));
  }
}

void link_state::on(const actors::disconnected& x) {
  if (connections_.erase(x.connection) > 0)
    perform(core_->broke(x.connection, x.why, now()));
}

void link_state::write(std::vector<link::frame_out>&& frames) {
  for (auto& [connection, frame] : frames) {
    const auto found = connections_.find(connection);
    if (found == connections_.end())
      continue;
    auto& open = found->second;
    append_frame(open.written, std::move(frame), open.version);
    if (open.written.size() >= shared_buffer_bytes_max)
      send_written();
  }
  metrics_->frames_out.add(frames.size());
}

void link_state::send_written() {
  for (auto& [id, open] : connections_)
    if (!open.written.empty()) {
      metrics_->bytes_out.add(open.written.size());
      open.connection->write(std::exchange(open.written, {}));
    }
}

// -- messages from this process

void link_state::carry() {
  carrier_->take(carried_);
  const auto at = now();
  more_frames_follow_ = true;
  for (auto& x : carried_) {
    if (!may_be_sent(x))
      continue;
    if (x.from)
      exports_.add(x.from);
    const auto lane = x.content.lane;
    const auto claimed_bytes = x.claimed_bytes;
    perform(core_->send(to_payload(std::move(x)), lane, at, claimed_bytes));
  }
  more_frames_follow_ = false;
  send_written();
  carried_.clear();
  if (carried_.capacity() > carried_count_kept)
    carried_.shrink_to_fit();
}

void link_state::on(const link_room_wanted& x) {
  // An actor that claims again keeps its place in the queue. So there is one entry per
  // actor.
  auto known = std::ranges::find(room_wanted_, x.who, &link_room_wanted::who);
  if (known == room_wanted_.end())
    room_wanted_.push_back(x);
  else
    known->bytes = std::min(known->bytes, x.bytes);
  tell_of_room();
}

// Notifies the waiting actors in order, as long as there is enough space.
void link_state::tell_of_room() {
  while (!room_wanted_.empty() && room_->has(room_wanted_.front().bytes)) {
    tell_room_came(room_wanted_.front().who);
    room_wanted_.pop_front();
  }
}

void link_state::on(link_post& x) {
  auto lane = x.content.lane;
  perform(core_->send(
    {.kind = payload_kind::note_with_origin,
     .to = std::move(x.name),
     .from = {},
     .type = std::move(x.content.type),
     .content = std::move(x.content.payload)},
    lane, now()));
}

void link_state::on(const link_watch& x) {
  references_.keep(x.target, x.reference);
  perform(core_->watch(to_link(x.target), now()));
}

void link_state::on(const link_consumed& x) {
  perform(core_->consumed(x.association, x.lane, x.bytes));
}

void link_state::on(const peer_died& x) {
  perform(core_->peer_dead(x.incarnation, now()));
}

caf::strong_actor_ptr link_state::reference(const actors::remote_target& target) {
  ticks_unused_ = 0;
  return references_.get(self_->system(), carrier_, *environment_.codecs, target);
}

// -- the core's output

void link_state::perform(link::output out) {
  if (!out.frames.empty())
    write(std::move(out.frames));
  if (!more_frames_follow_ || !out.closes.empty())
    send_written();
  for (auto id : out.closes)
    if (auto open = connections_.extract(id); !open.empty())
      open.mapped().connection->close();
  for (auto& x : out.dials)
    self_->send(owner_, link_dial{peer_, std::move(x)});
  for (const auto& x : out.arrivals)
    deliver(x);
  for (const auto& x : out.watches)
    watch_here(x);
  for (auto& x : out.failures) {
    metrics_->failed_calls.add();
    actors::answer_with_error(
      exports_.find(x.from.value()), caf::message_id{x.call}, std::move(x.why));
  }
  for (const auto& x : out.ended_actors)
    references_.end(to_remote(x.target), fail(x.code, x.why));
  for (const auto& x : out.news)
    tell(x);
  for (const auto& x : out.undelivered)
    return_to_sender(x);
  if (out.dropped > 0)
    metrics_->dropped_notes.add(out.dropped);
  if (out.released_bytes > 0) {
    room_->give_back(out.released_bytes);
    tell_of_room();
  }
}

void link_state::return_to_sender(const link::undelivered_note& x) const {
  auto sender = exports_.find(x.payload.from.value());
  if (!sender)
    return;
  auto told = environment_.codecs->undelivered(x.payload.type, x.payload.content, x.why);
  if (told)
    sender->enqueue(nullptr, caf::make_message_id(), std::move(*told), nullptr);
}

void link_state::tell(const link::news& x) {
  if (x.kind == link::news_kind::lost)
    metrics_->lost.add();
  if (!is_up(x.kind))
    for (const auto& [actor, targets] : std::exchange(watched_here_, {}))
      self_->demonitor(actor);
  if (x.kind == link::news_kind::down)
    references_.end_all(x.why);
  carrier_->version_is(core_->version());
  if (x.kind == link::news_kind::up) {
    const auto lock = std::scoped_lock{latest_->mutex};
    latest_->mark = core_->latest();
  }
  self_->send(owner_, link_report{peer_, x});
}

// -- messages from the peer

caf::strong_actor_ptr link_state::target_of(const link_target& x) const {
  if (const auto* number = std::get_if<actor_number>(&x))
    return exports_.find(number->value());
  return environment_.directory->find(std::get<std::string>(x));
}

void link_state::deliver(const link::arrival& x) {
  const auto& message = x.payload;
  auto cost = credit_cost(message);
  auto book = receipt_for(x.association, x.lane);
  auto target = target_of(message.to);
  auto mid = mid_of(message);
  auto content = environment_.codecs->decode(message.type, message.content);
  if (!content && environment_.codecs->ends_link(message.type)) {
    metrics_->malformed.add();
    perform(core_->reject(x.association, content.error(), now()));
    return;
  }
  if (!content && core_->peer()->role == link_role::client)
    content = explain_unknown_type(message.type, content.error());
  if (
    content && core_->peer()->role == link_role::client
    && !environment_.codecs->sign(message.type, *content, who_))
    content = fail(ec::unauthorized, "only nodes may send " + message.type);
  if (!target || !mid || !content) {
    book->consumed(cost);
    metrics_->dropped_notes.add();
    if (!target) {
      answer(message, fail(ec::not_found, "the actor does not exist"));
      return_to_peer(message);
    } else if (!content)
      answer(message, std::move(content.error()));
    return;
  }
  if (message.kind == payload_kind::note_with_origin)
    *content = caf::make_message(*core_->peer()) + *content;
  auto from = message.from.value() == 0 ? nullptr : reference(message.from.value());
  actors::deliver(target, std::move(from), *mid, std::move(*content), book, cost);
}

std::shared_ptr<actors::consumption>
link_state::receipt_for(association_id association, lane lane) {
  auto& book = receipts_[lane == lane::control ? 0 : 1];
  if (!book || book->association() != association)
    book = std::make_shared<receipt_table>(
      caf::actor_cast<link_actor>(self_), association, lane,
      config_.window_bytes(lane) / 8);
  return book;
}

void link_state::watch_here(const link_target& target) {
  auto actor = target_of(target);
  if (!actor) {
    perform(
      core_->tell_ended({target, ec::not_found, "the actor does not exist"}, now()));
    return;
  }
  auto& targets = watched_here_[caf::actor_cast<caf::actor_addr>(actor)];
  if (targets.empty())
    self_->monitor(actor);
  if (std::find(targets.begin(), targets.end(), target) == targets.end())
    targets.push_back(target);
}

void link_state::on(const caf::down_msg& x) {
  auto entry = watched_here_.extract(x.source);
  if (entry.empty())
    return;
  auto why
    = x.reason ? actors::ours(x.reason) : fail(ec::stopping, "the actor has ended");
  for (const auto& target : entry.mapped())
    perform(core_->tell_ended({target, code_of(why), render(why)}, now()));
}

link_actor::behavior_type make_link(
  link_actor::stateful_pointer<link_state> self, const link_environment* environment,
  const link_config& config, const local_identity& local, node_id peer,
  const std::string& address, std::shared_ptr<latest_process> latest,
  random_source random, link_owner_actor owner) {
  actors::install_defaults(self, environment->context);
  auto* state = &self->state;
  state->start(
    *environment, config, link{config, local, peer, address, random}, peer,
    std::move(latest), std::move(owner));
  return {
    [state](actors::received& x) { state->on(x); },
    [state](link_carry) { state->carry(); },
    [state](const actors::disconnected& x) { state->on(x); },
    [state](const link_offered& x) { state->on(x); },
    [state](const link_dial_failed& x) { state->on(x); },
    [state](const link_room_wanted& x) { state->on(x); },
    [state](const link_watch& x) { state->on(x); },
    [state](const link_consumed& x) { state->on(x); },
    [state](link_post& x) { state->on(x); },
    [state](const refer& x) { return state->reference(x.name); },
    [state](const peer_moved& x) { state->on(x); },
    [state](const peer_died& x) { state->on(x); },
    [state](const cluster_joined& x) { state->on(x); },
    [state](atom::pin) { state->pin(); },
    [state](atom::unpin) { state->unpin(); },
    [state](atom::announce) { state->announce_leave(); },
    [state](atom::leave_links) { state->leave(); },
    [state](caf::tick_atom) { state->tick(); },
  };
}

// -- What a link replies when it cannot deliver a message of its peer.

// Tells the sender of a note that the addressed actor does not exist.
void link_state::return_to_peer(const payload& note) {
  if (note.kind != payload_kind::note || note.from.value() == 0)
    return;
  const auto told = environment_.codecs->undelivered(
    note.type, note.content,
    fail(ec::unreachable, "the actor does not exist at present"));
  if (!told)
    return;
  auto content = environment_.codecs->encode(*told);
  TROUPE_ASSERT(content);
  perform(core_->send(
    {.kind = payload_kind::note,
     .to = note.from,
     .from = {},
     .call = {},
     .type = std::move(content->type),
     .content = std::move(content->payload)},
    content->lane, now()));
}

void link_state::answer(const payload& request, error why) {
  if (request.kind != payload_kind::request || request.from.value() == 0)
    return;
  auto content = environment_.codecs->encode(caf::make_message(std::move(why)));
  TROUPE_ASSERT(content);
  perform(core_->send(
    {.kind = payload_kind::answer,
     .to = request.from,
     .from = {},
     .call = request.call,
     .type = std::move(content->type),
     .content = std::move(content->payload)},
    content->lane, now()));
}

} // namespace troupe::cluster
