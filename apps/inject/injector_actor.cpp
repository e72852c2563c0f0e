#include "apps/inject/injector_actor.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "apps/inject/injected_transport.hpp"
#include "cluster/link/link_wire.hpp"

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

// The first frame of a node is smaller.
constexpr auto first_frame_bytes_max = std::size_t{64} << 10;

// The limit of delayed bytes that a connection reads before anybody asks for them.
constexpr auto read_ahead_bytes = std::size_t{256} << 10;

// The answer to the order must leave before the process stops.
constexpr auto pause_begins_after = 200ms;

// TCP repeats a lost packet after this at the earliest, and doubles the time for each
// further attempt (Linux: TCP_RTO_MIN).
constexpr auto first_repeat_after = duration{200ms};
constexpr auto repeats_max = 6;

std::string listed(const std::vector<node_name>& nodes) {
  const auto result = join(nodes, ",", [](const node_name& x) { return x.value(); });
  return result.empty() ? "all" : result;
}

} // namespace

injector_metrics::injector_metrics(metrics_registry& registry)
    : standing{registry.make_gauge(
      "troupe_apps_injected_faults",
      "Injected faults that stand now. There is no such metric where none can.")},
      injected{registry.make_counter(
        "troupe_apps_injections_total", "Faults that were injected.")} {}

// -- life

void injector_state::start(
  const actors::actor_context* context, injector_config config, random_source random) {
  context_ = context;
  config_ = std::move(config);
  random_.emplace(random);
  metrics_.emplace(*context->metrics);
  faults_.emplace(config_.longest);
  context->log.warn("faults may be injected", "longest_ms", config_.longest / 1ms);
}

injector_state::~injector_state() {
  if (config_.disk != nullptr)
    config_.disk->set({});
  for (auto& [id, s] : streams_)
    s.below->close();
}

void injector_state::wake_at(time_point when) {
  if (wakes_at_ && *wakes_at_ <= when)
    return;
  wakes_at_ = when;
  context_->clock->after(
    self_, std::max(when - now(), duration::zero()), caf::tick_atom_v, ++plan_);
}

void injector_state::tick(std::uint64_t plan) {
  if (plan != plan_)
    return; // An earlier time has been planned since.
  wakes_at_.reset();
  if (auto ended = faults_->tick(now()); !ended.empty()) {
    tell_ended(ended);
    conditions_changed();
  } else if (auto end = faults_->next_end()) {
    wake_at(*end);
  }
  move_all();
  starve();
}

void injector_state::starve() {
  const auto length = faults_->starved_for();
  if (length == duration::zero())
    return;
  if (now() >= starves_at_) {
    if (auto failure = config_.pause(length))
      context_->log.error("the process cannot be paused", "why", render(failure));
    starves_at_ = now() + starve_period - length;
  }
  wake_at(starves_at_);
}

// -- orders

caf::result<inject_reply> injector_state::on(const inject_command& x) {
  auto id = faults_->add(x.what, now());
  if (!id)
    return id.error();
  metrics_->injected.add();
  context_->log.warn(
    "fault injected", "id", id->value(), "kind", to_string(x.what.kind), "peers",
    listed(x.what.peers), "values", parameters_of(x.what));
  if (x.what.kind == fault_kind::pause)
    context_->clock->after(self_, pause_begins_after, x.what.length);
  if (x.what.kind == fault_kind::starve) {
    starves_at_ = now() + pause_begins_after;
    wake_at(starves_at_);
  }
  conditions_changed();
  move_all();
  return inject_reply{*id};
}

caf::result<faults_reply> injector_state::faults() {
  return faults_reply{faults_->standing(now())};
}

caf::result<heal_reply> injector_state::heal() {
  auto ended = faults_->heal(now());
  tell_ended(ended);
  conditions_changed();
  move_all();
  return heal_reply{static_cast<std::uint32_t>(ended.size())};
}

void injector_state::tell_ended(const std::vector<standing_fault>& faults) const {
  for (const auto& x : faults)
    context_->log.warn(
      "injected fault ended", "id", x.id.value(), "kind", to_string(x.what.kind));
}

void injector_state::conditions_changed() {
  config_.disk->set(faults_->disk());
  if (config_.clock != nullptr)
    config_.clock->set_wall_error(faults_->wall_error());
  metrics_->standing.set(static_cast<double>(faults_->standing(now()).size()));
  if (auto end = faults_->next_end())
    wake_at(*end);
}

void injector_state::pause(duration length) {
  if (auto failure = config_.pause(length))
    context_->log.error("the process cannot be paused", "why", render(failure));
  else
    context_->log.warn("injected fault ended", "kind", "pause");
}

// -- dials

void injector_state::on(const injected_dial& x) {
  dials_.insert_or_assign(x.id, dial{x, now() + x.deadline, false});
  wake_at(now() + x.deadline);
  move_dials();
}

// A dial during a partition continues when that ends, as TCP repeats its first packet.
void injector_state::move_dials() {
  for (auto i = dials_.begin(); i != dials_.end();) {
    auto& [id, x] = *i;
    const auto conditions = over(x.what.where);
    const auto left = x.end - now();
    if (!x.under_way && left <= duration::zero()) {
      caf::anon_send(
        x.what.owner,
        actors::dial_failed{
          id, fail(ec::unreachable, to_string(x.what.where) + " did not answer")});
      i = dials_.erase(i);
      continue;
    }
    if (!x.under_way && !conditions.cut_in && !conditions.cut_out) {
      x.under_way = true;
      config_.transport->dial(
        x.what.where, id, left, caf::actor_cast<actors::dial_owner>(self_));
    }
    if (!x.under_way)
      wake_at(x.end);
    ++i;
  }
}

void injector_state::on(const actors::connected& x) {
  auto found = dials_.extract(x.dial);
  if (found.empty()) {
    x.connection->close();
    return;
  }
  const auto& what = found.mapped().what;
  auto* peer = find_or_null(names_, to_string(what.where));
  caf::anon_send(
    what.owner,
    actors::connected{
      x.dial,
      adopt(x.connection, peer == nullptr ? std::nullopt : std::optional{*peer})});
}

void injector_state::on(const actors::dial_failed& x) {
  if (auto found = dials_.extract(x.dial); !found.empty())
    caf::anon_send(found.mapped().what.owner, x);
}

// -- connections

void injector_state::on(const actors::accepted& x) {
  if (listener_)
    caf::anon_send(listener_, actors::accepted{adopt(x.connection, std::nullopt)});
  else
    x.connection->close();
}

actors::connection_ptr injector_state::adopt(
  const actors::connection_ptr& below, std::optional<node_name> peer) {
  auto backlog = std::make_shared<injected_backlog>();
  streams_.emplace(
    below->id(), stream{
                   below,
                   backlog,
                   cluster::frame_reader{first_frame_bytes_max},
                   std::move(peer),
                   false,
                   {},
                   {},
                   {},
                   false,
                   {},
                   false});
  return make_injected_connection(
    below, caf::actor_cast<injector_actor>(self_), std::move(backlog));
}

link_conditions injector_state::over(const stream& s) const {
  return s.peer ? faults_->over(*s.peer) : link_conditions{};
}

link_conditions injector_state::over(const actors::address& where) const {
  auto* found = find_or_null(names_, to_string(where));
  return found == nullptr ? link_conditions{} : faults_->over(*found);
}

time_point injector_state::due(const link_conditions& conditions) {
  auto result
    = now() + conditions.delay + random_->between(duration::zero(), conditions.jitter);
  auto repeat_after = first_repeat_after;
  for (auto i = 0; i < repeats_max && happens(conditions.loss_ratio); ++i) {
    result += repeat_after;
    repeat_after *= 2;
  }
  return result;
}

bool injector_state::happens(double ratio) { return ratio > 0 && random_->chance(ratio); }

void injector_state::on(injected_write& x) {
  auto* found = find_or_null(streams_, x.connection);
  if (found == nullptr)
    return;
  auto& s = *found;
  if (s.closing || s.ended) {
    s.backlog->bytes -= x.bytes.size();
    return;
  }
  const auto conditions = over(s);
  s.out.push(std::move(x.bytes), due(conditions));
  if (happens(conditions.reset_ratio))
    break_off(s);
  move_bytes(x.connection);
}

void injector_state::on(const injected_read& x) {
  auto* found = find_or_null(streams_, x.connection);
  if (found == nullptr)
    return;
  found->reader = x.owner;
  move_bytes(x.connection);
}

void injector_state::on(const injected_close& x) {
  auto* found = find_or_null(streams_, x.connection);
  if (found == nullptr)
    return;
  found->closing = true;
  found->reader = nullptr;
  move_bytes(x.connection);
}

void injector_state::on(actors::received& x) {
  auto* found = find_or_null(streams_, x.connection);
  if (found == nullptr)
    return;
  auto& s = *found;
  s.reading = false;
  if (!s.known)
    identify_peer(s, x.bytes);
  const auto conditions = over(s);
  s.in.push(std::move(x.bytes), due(conditions));
  if (happens(conditions.reset_ratio))
    break_off(s);
  move_bytes(x.connection);
}

void injector_state::on(const actors::disconnected& x) {
  auto* found = find_or_null(streams_, x.connection);
  if (found == nullptr)
    return;
  found->reading = false;
  found->known = true;
  found->ended = x.why;
  drop_held(*found);
  move_bytes(x.connection);
}

void injector_state::break_off(stream& s) {
  s.in = {};
  drop_held(s);
  s.below->close();
  s.ended = fail(ec::link_lost, "an injected fault broke the connection");
}

void injector_state::drop_held(stream& s) {
  s.backlog->over = true;
  s.backlog->bytes -= s.out.size();
  s.out = {};
}

void injector_state::identify_peer(stream& s, byte_view bytes) {
  s.first_frame.feed(bytes);
  auto body = s.first_frame.next();
  if (body && !*body)
    return;
  s.known = true;
  if (body)
    if (auto frame = cluster::decode_link_frame(**body)) {
      meet(s, *frame);
      return;
    }
  s.peer.reset();
}

// The first frame of each side has its name.
void injector_state::meet(stream& s, const cluster::link_frame& frame) {
  auto take = [&](const cluster::peer_identity& who, const std::string& address) {
    if (who.role != cluster::link_role::node) {
      s.peer.reset();
      return;
    }
    s.peer = who.name;
    if (!address.empty())
      names_.insert_or_assign(address, who.name);
  };
  if (const auto* x = std::get_if<cluster::hello>(&frame))
    take(x->from, x->link_address);
  else if (const auto* y = std::get_if<cluster::welcome>(&frame))
    take(y->from, y->link_address);
}

// -- bytes

void injector_state::move_bytes(actors::connection_id id) {
  auto& s = streams_.at(id);
  const auto conditions = over(s);
  write_below(s, conditions);
  deliver(id, s, conditions);
  const auto gone = s.ended || (s.out.empty() && !conditions.cut_out);
  if (s.closing && gone) {
    s.below->close();
    streams_.erase(id);
    return;
  }
  read_below(s, conditions);
}

void injector_state::write_below(stream& s, const link_conditions& conditions) {
  if (s.ended || conditions.cut_out)
    return;
  while (!s.out.empty() && !s.out.is_stuck(conditions)) {
    auto bytes = s.out.pop(now());
    if (!bytes)
      return wake_at(*s.out.due());
    s.backlog->bytes -= bytes->size();
    s.below->write(std::move(*bytes));
  }
}

void injector_state::deliver(
  actors::connection_id id, stream& s, const link_conditions& conditions) {
  if (
    !s.reader || conditions.cut_in || s.in.is_stuck(conditions)
    || (!s.known && !faults_->empty()))
    return;
  if (auto bytes = s.in.pop(now()))
    caf::anon_send(std::exchange(s.reader, {}), actors::received{id, std::move(*bytes)});
  else if (s.in.empty() && s.ended)
    caf::anon_send(std::exchange(s.reader, {}), actors::disconnected{id, *s.ended});
  else if (auto next = s.in.due())
    wake_at(*next);
}

void injector_state::read_below(stream& s, const link_conditions& conditions) {
  if (s.reading || s.ended || conditions.cut_in)
    return;
  const auto late = conditions.delay + conditions.jitter > duration::zero()
                    || conditions.loss_ratio > 0;
  // While there are faults, the first frame is needed to learn the name of the peer.
  const auto unknown = !s.known && !faults_->empty();
  const auto wanted
    = (s.reader && (s.in.empty() || unknown)) || (late && s.in.size() < read_ahead_bytes);
  if (!wanted)
    return;
  s.reading = true;
  s.below->read(caf::actor_cast<actors::connection_owner>(self_));
}

void injector_state::move_all() {
  auto ids = std::vector<actors::connection_id>{};
  for (const auto& [id, s] : streams_)
    ids.push_back(id);
  for (const auto id : ids)
    move_bytes(id);
  move_dials();
}

injector_actor::behavior_type make_injector(
  injector_actor::stateful_pointer<injector_state> self,
  const actors::actor_context* context, injector_config config, random_source random) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, std::move(config), random);
  return {
    [state](const inject_command& x) { return state->on(x); },
    [state](const faults_query&) { return state->faults(); },
    [state](const heal_command&) { return state->heal(); },
    [state](const injected_listen& x) { state->on(x); },
    [state](const injected_dial& x) { state->on(x); },
    [state](injected_write& x) { state->on(x); },
    [state](const injected_read& x) { state->on(x); },
    [state](const injected_close& x) { state->on(x); },
    [state](const actors::accepted& x) { state->on(x); },
    [state](const actors::connected& x) { state->on(x); },
    [state](const actors::dial_failed& x) { state->on(x); },
    [state](actors::received& x) { state->on(x); },
    [state](const actors::disconnected& x) { state->on(x); },
    [state](duration length) { state->pause(length); },
    [state](caf::tick_atom, std::uint64_t plan) { state->tick(plan); },
  };
}

} // namespace troupe::apps
