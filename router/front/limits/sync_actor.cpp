#include "router/front/limits/sync_actor.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

// The name of the registry's entries. The instance is the name of a limit.
constexpr auto limit_entries_name = "front.limits";

constexpr auto limit_entries_deadline = std::chrono::seconds{10};

registry::entry_key entry_of_limit(const std::string& name) {
  return {registry::entry_kind::config, limit_entries_name, name};
}

} // namespace

// Without its entry a node still obeys the owners, so a failure does not end it.
template <class Request>
void limits_sync_state::tell_registry(Request x) {
  self_->request(in_.registry, limit_entries_deadline, std::move(x))
    .then(
      [](caf::ok_atom) {},
      [this](const error& why) {
        in_.context->log.error(
          "the nodes may disagree on who counts for a rate limit", "why",
          sentence_of(actors::ours(why)));
      });
}

void limits_sync_state::start(const limits_sync_environment& environment) {
  in_ = environment;
  in_.gate->join(
    in_.self, in_.cluster,
    [self = caf::actor_cast<limits_sync_actor>(self_)](limits_output x) {
      caf::anon_send(self, std::move(x));
    });
  tell_registry(registry::subscribe_entries{
    {registry::entry_kind::config, limit_entries_name},
    caf::actor_cast<registry::registry_listener>(self_)});
  announce();
}

void limits_sync_state::announce() {
  const auto former = std::exchange(announced_, in_.gate->shared_names());
  for (const auto& limit : announced_)
    if (!former.contains(limit))
      tell_registry(registry::put_entry{entry_of_limit(limit), {}});
  for (const auto& limit : former)
    if (!announced_.contains(limit))
      tell_registry(registry::erase_entry{entry_of_limit(limit)});
}

void limits_sync_state::on(const cluster::peer_identity& from, const token_request& x) {
  if (from.role != cluster::link_role::node)
    return;
  if (auto answer = in_.gate->asked(x))
    self_->send(
      in_.links,
      cluster::post{from.id, limits_sync_name, caf::make_message(std::move(*answer))});
}

void limits_sync_state::on(
  const cluster::peer_identity& from, const token_answer& x) const {
  if (from.role == cluster::link_role::node)
    in_.gate->answered(from.id, x);
}

void limits_sync_state::on(const limits_output& x) {
  for (const auto& [to, question] : x.questions)
    self_->send(
      in_.links, cluster::post{to, limits_sync_name, caf::make_message(question)});
  alarm_.plan(self_, *in_.context->clock, x.wake_at);
  if (x.has_new_rules)
    announce();
}

std::uint64_t limits_sync_state::on(const registry::push& x) {
  if (x.snapshot)
    fronts_.clear();
  for (const auto& [entry, removed] : *x.changes) {
    if (entry.owner.is_catalog())
      continue;
    if (removed || entry.unconfirmed)
      fronts_[entry.key.instance].erase(entry.owner.node());
    else
      fronts_[entry.key.instance].insert(entry.owner.node());
  }
  std::erase_if(fronts_, [](const auto& each) { return each.second.empty(); });
  in_.gate->fronts_are(fronts_);
  return x.number;
}

void limits_sync_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    alarm_.plan(self_, *in_.context->clock, in_.gate->tick());
}

limits_sync_actor::behavior_type make_limits_sync(
  limits_sync_actor::stateful_pointer<limits_sync_state> self,
  const limits_sync_environment& environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(environment);
  return {
    [state](const cluster::peer_identity& from, const token_request& x) {
      state->on(from, x);
    },
    [state](const cluster::peer_identity& from, const token_answer& x) {
      state->on(from, x);
    },
    [state](const limits_output& x) { state->on(x); },
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::router::front
