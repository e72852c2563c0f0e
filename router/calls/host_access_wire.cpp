#include "actors/base/error.hpp"
#include "router/calls/authorizer.pb.h"
#include "router/calls/call.hpp"
#include "router/calls/call_table.hpp"
#include "router/calls/description_wire.hpp"
#include "router/calls/entity_key.hpp"
#include "router/calls/host_access.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/rules/app_functions.hpp"
#include "router/rules/authorizations.hpp"
#include "router/rules/rule.hpp"
#include "router/rules/term_logic.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

namespace troupe::router {

namespace {

// The query of a provider to an authorizer, and its answer.

/// @param service Whom the caller wants to call.
call_request authorize_request(
  const authorizations::query& x, const std::string& service, duration deadline) {
  auto message = v1::AuthorizeRequest{};
  message.set_caller(x.caller);
  message.set_service(service);
  message.set_method(x.method);
  auto result = call_request{};
  result.method = authorize_method;
  result.content = message.SerializeAsString();
  result.idempotent = true;
  result.deadline = deadline;
  return result;
}

/// Whether the authorizer admits the caller. None: it has not answered.
std::optional<bool> admits(const expected<call_answer>& x) {
  if (!x) // An error of its own code is an answer, and no permission.
    return x.error() == ec::app_failed ? std::optional{false} : std::nullopt;
  auto reply = v1::AuthorizeReply{};
  return reply.ParseFromString(x->content) ? std::optional{reply.allowed()}
                                           : std::nullopt;
}

/// Apps for 7d9aa6a, which list their methods themselves, had groups and versions before these
/// inherited access rules. Their rules keep their meaning.
/// @param spare Holds the result if it differs from the rules of `policy`.
const std::vector<routing_rule>& access_rules_of(
  const service_definition& service, const choice_table& policy,
  std::vector<routing_rule>& spare) {
  if (
    service.make_methods || (service.name.group.empty() && service.name.version.empty()))
    return policy.access_rules();
  for (const auto& x : policy.access_rules())
    if (glob_matches(x.service, policy.service()))
      spare.push_back(x);
  return spare;
}

/// The other built-in methods of entities show their keys, which may be secrets, such as those of
/// sessions. The right to call the service does not include them.
error listing_error(const invocation& x, const choice_table* policy) {
  if (!x.from.empty() || x.method == describe_method || !is_built_in(x.method))
    return {};
  // An entrance that lacks the description of the service passes on any method.
  if (x.form != content_form::protobuf)
    return fail(
      ec::unauthorized,
      x.method
        + " cannot be called with JSON; use 'keys' of a client, or 'stored' in the shell");
  const auto caller = caller_of(x); // Empty: it has the cluster key, or none is needed.
  if (
    caller.empty()
    || (policy != nullptr && has_own_rule(policy->access_rules(), x.method)))
    return {};
  return fail(
    ec::unauthorized,
    fmt::format(
      R"({0} may list keys only if a rule has methods = ["{1}"] and callers = ["{0}"])",
      caller, x.method));
}

} // namespace

bool host_access::knows_rules() const {
  return !with_.awaits_rules || (policy_ && !policy_->lacks_rules());
}

std::optional<error> host_access::check(const invocation& x) {
  // An entity takes timers only from itself, and they belong to its changes.
  if (with_.service.entity_field != 0 && x.method == timer_method)
    return error{};
  if (
    x.from.empty() && std::ranges::count(with_.service.internal_methods, x.method) > 0
    && !x.attachments.contains("job-run"))
    return fail(
      ec::unauthorized,
      fmt::format(
        "{}.{} is internal: only messages, timers, jobs and C++ services can call it",
        name_, x.method));
  if (!knows_rules() && x.method != describe_method)
    return fail(ec::busy, without_rules(with_.node));
  if (with_.service.entity_field != 0)
    if (auto why = listing_error(x, policy_.get()))
      return why;
  // Everybody may read descriptions: JSON calls are translated with them.
  if (!policy_ || x.method == describe_method)
    return error{};
  auto spare = std::vector<routing_rule>{};
  const auto& rules = access_rules_of(with_.service, *policy_, spare);
  if (auto why = check_access(rules, x.method, caller_of(x))) {
    auto decided = ask_authorizers(x, std::move(why));
    if (!decided || *decided)
      return decided;
  }
  return filter_error(x);
}

std::optional<error> host_access::ask_authorizers(const invocation& x, error why) {
  const auto caller = caller_of(x).empty() ? anonymous_caller : caller_of(x);
  auto spare = std::vector<routing_rule>{};
  const auto& rules = access_rules_of(with_.service, *policy_, spare);
  for (const auto& authorizer : authorizers_of(rules, x.method)) {
    if (authorizer == name_) {
      if (x.method == authorize_method) // Otherwise others could not ask it.
        return error{};
      continue;
    }
    const auto what = authorizations::query{authorizer, std::string{caller}, x.method};
    const auto known = authorizations_.find(what, with_.runtime.now());
    if (!known && x.remaining <= duration{0})
      return fail(ec::deadline_exceeded, "the deadline has passed");
    if (!known)
      return wait_for(what, x)
               ? std::nullopt
               : std::optional{fail(ec::busy, "too many calls wait for " + authorizer)};
    if (known->admits)
      return error{};
    why = fail(
      ec::unauthorized,
      authorizer
        + (known->was_silent ? " does not answer, so it is unknown whether " : " does not allow ")
        + std::string{caller} + (known->was_silent ? " may call " : " to call ")
        + x.method);
  }
  return why;
}

/// Keeps `x` until the authorizer has answered. Returns false if there is no room.
bool host_access::wait_for(const authorizations::query& what, const invocation& x) {
  const auto step = authorizations_.hold(
    what, sizeof(x) + x.content.size() + x.metadata.size(), with_.defer(x));
  if (step == authorizations::step::ask)
    with_.runtime.call(
      what.authorizer, authorize_request(what, name_, with_.authorizers.deadline),
      [this, what](const expected<call_answer>& answer) {
        for (const auto& resume :
             authorizations_.answered(what, admits(answer), with_.runtime.now()))
          resume();
      });
  return step != authorizations::step::refuse;
}

error host_access::filter_error(const invocation& x) const {
  for (const auto& wanted : policy_->settings_of(x.method).filters) {
    const auto filter = find_filter(wanted);
    if (!filter)
      return fail(
        ec::unauthorized, "the provider's program has no filter '" + wanted + "'");
    if (auto why = (*filter)({name_, x.method, caller_of(x), x.node, x.attachments}))
      return why;
  }
  return {};
}

} // namespace troupe::router
