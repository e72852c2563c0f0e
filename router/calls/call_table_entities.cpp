// What a `call_table` tells entities, so that they can trim their replies.
//
// A provider of 0c2b9207 does not see the replies to calls with `answered_below`, and would
// execute such a call again. So a call carries the number only if no such provider is known, and
// then never goes to one. See docs/internals/decisions/0021-replies-of-entities.md.
#include "actors/base/containers.hpp"
#include "router/calls/call_table.hpp"

#include <fmt/format.h>

namespace troupe::router {

namespace {

// Others repeat a call with a key, and a stream has no reply. A call that is idempotent for its
// caller counts, because the entity keeps its reply unless the method says so, too.
bool only_its_caller_repeats(const call_request& x) { return !x.id && !x.each; }

} // namespace

void call_table::prepare_entity_call(std::uint64_t number, pending& x) {
  for (; answered_below_ < number; ++answered_below_)
    if (const auto* call = calls_.find(answered_below_);
        call != nullptr && only_its_caller_repeats(call->request))
      break;
  if (!x.may_have_run) {
    x.trims_replies = routes_->trims_replies() && only_its_caller_repeats(x.request)
                      && settings_of(x.request.method).mode != cluster_mode::failback;
  } else if (x.trims_replies) {
    // The balancer avoids the providers that were tried. The last one stays the last.
    for (const auto& each : routes_->providers())
      if (!each.trims_replies && !has_element(x.tried, each.load))
        x.tried.insert(x.tried.begin(), each.load);
  }
}

error call_table::entity_obstacle(const pending& x, std::size_t provider) const {
  const auto& chosen = routes_->providers()[provider];
  if (!x.trims_replies || chosen.trims_replies)
    return {};
  return fail(
    ec::link_lost,
    fmt::format(
      "the call may have been executed, and {} runs an earlier version, which would not "
      "recognise it",
      chosen.name));
}

} // namespace troupe::router
