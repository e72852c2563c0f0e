#include "router/calls/host_limits.hpp"

#include "actors/base/containers.hpp"
#include "router/calls/message_calls.hpp"

#include <string>

namespace troupe::router {

host_limits::host_limits(
  const service_definition& service, admission& load, const keyed_calls& keyed,
  std::size_t streams_max)
    : service_{&service}, load_{&load}, keyed_{&keyed}, streams_max_{streams_max},
      consumers_(service.methods.size()), messages_{service.methods.size()} {
  for (auto i = std::size_t{0}; i < service.methods.size(); ++i)
    messages_.limit_is(i, find_or(service.delivery, service.methods[i].name).at_once);
}

void host_limits::settings_are(const choice_table& policy) {
  for (auto i = std::size_t{0}; i < service_->methods.size(); ++i) {
    const auto& name = service_->methods[i].name;
    const auto& set = policy.settings_of(name);
    load_->limit_is(i, set.provider_calls_max);
    messages_.limit_is(
      i, set.at_once.value_or(find_or(service_->delivery, name).at_once));
  }
}

error host_limits::obstacle(
  const invocation& x, const taken_call& taken, const choice_table* policy) {
  if (x.remaining + (taken.at - x.arrived.at.value_or(taken.at)) <= duration{0})
    return fail(ec::deadline_exceeded, "the deadline had passed on arrival");
  const auto nodes_max
    = policy != nullptr ? policy->settings_of(x.method).consumer_nodes_max : 0;
  if (nodes_max > 0 && !consumers_[taken.index].admit(x.node, nodes_max, taken.at))
    return fail(
      ec::consumer_limit, "this provider serves " + std::to_string(nodes_max)
                            + " nodes already; see the setting consumer_nodes_max");
  return {};
}

error host_limits::overload(
  const invocation& x, taken_call& taken, std::size_t streams_count) {
  if (x.remaining <= duration{0})
    return fail(ec::deadline_exceeded, "the deadline has passed while the call waited");
  if (load_->is_hopeless(taken.index, x.remaining))
    return fail(
      ec::busy,
      "the provider is overloaded: the call has waited too long to end in time");
  if (x.keyed && keyed_->full())
    return fail(ec::busy, "the provider is full; try another one");
  if (taken.method.open && streams_count >= streams_max_)
    return fail(
      ec::busy,
      "the provider sends too many streams; see the setting service.streams_max");
  return taken.place ? error{} : load_->count(taken.index, taken.place);
}

invocation_result
host_limits::lack_of_room(const invocation& x, const taken_call& taken) const {
  const auto why = with_detail(
    fail(
      ec::provider_limit, "it waits, because the provider runs "
                            + std::to_string(messages_.limit(taken.index))
                            + " messages of " + x.method
                            + " already; see the setting at_once"),
    attempt_detail::no_room);
  auto result = invocation_result{.id = x.id, .outcome = outcome::not_executed};
  result.code = code_of(why);
  result.why = sentence_of(why);
  result.app_code = subject_of(why);
  return result;
}

} // namespace troupe::router
