#include "router/calls/call_policy_actor.hpp"

#include "router/calls/call_documents.hpp"
#include "router/rules/rule_file.hpp"

#include <chrono>
#include <memory>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::apps {

namespace {

using namespace std::chrono_literals;

constexpr auto subscription_deadline = 10s;

/// Replaces `result` if `x` has a value.
template <class T>
error take_value(expected<T> x, T& result) {
  if (!x)
    return std::move(x.error());
  result = std::move(*x);
  return {};
}

} // namespace

void call_policy_state::start(
  const actors::actor_context* context, const registry::registry_actor& registry,
  const router::service_router_actor& router) {
  context_ = context;
  router_ = router;
  auto wanted = registry::subscribe_entries{
    {registry::entry_kind::config, std::string{monitor::raised_weights_name}},
    caf::actor_cast<registry::registry_listener>(self_)};
  self_->request(registry, subscription_deadline, std::move(wanted))
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
}

std::uint64_t call_policy_state::on(const registry::push& x) {
  for (const auto& change : *x.changes)
    take_raised(change);
  return x.number;
}

void call_policy_state::on(const parts::document_text& x) {
  const auto wrong = read(x.name, x.text);
  if (!wrong)
    publish();
  x.done(wrong);
}

void call_policy_state::take_raised(const registry::view_change& x) {
  const auto& clock = *context_->clock;
  if (x.removed)
    raised_.erase(x.entry.key.instance);
  else if (const auto raised = monitor::read_raised_weight(as_text(x.entry.value)))
    raised_.set(*raised, clock.now(), clock.wall_time());
  publish();
}

void call_policy_state::publish() {
  const auto now = context_->clock->now();
  auto policy = std::make_shared<router::call_policy>(policy_);
  policy->providers = raised_.applied_to(std::move(policy->providers), now);
  self_->send(router_, router::policy_changed{std::move(policy)});
  if (const auto end = raised_.next_end(now); end != time_point::max())
    timer_.plan(self_, *context_->clock, end);
}

void call_policy_state::tick(std::uint64_t number) {
  if (timer_.rings(number))
    publish();
}

error call_policy_state::read(std::string_view document, std::string_view text) {
  if (document == rules_document.name)
    return take_value(parse_rule_file(text, std::string{document}), policy_.rules);
  if (document == service_document.name)
    return take_value(router::settings_changes::parse(text), policy_.settings);
  return take_value(registry::provider_controls::parse(text), policy_.providers);
}

call_policy_actor::behavior_type make_call_policy(
  call_policy_actor::stateful_pointer<call_policy_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const router::service_router_actor& router) {
  actors::install_defaults(self, context);
  auto* state = &self->state;
  state->start(context, registry, router);
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const parts::document_text& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

} // namespace troupe::apps
