#include "actors/parts/admin_actor.hpp"

#include "actors/engine/behavior.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/rights_of.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace troupe::parts {

namespace {

using namespace std::chrono_literals;

// The minimum leaves time for rpcs that the handler asks other nodes in turn.
constexpr auto deadline_min = duration{10ms};
constexpr auto deadline_max = duration{10min};

// A request may have a whole file.
constexpr auto logged_bytes_max = std::size_t{200};

bool permits(actors::key_role role, const rpc& what) {
  if (role == actors::key_role::join || what.for_tokens)
    return role == actors::key_role::join && what.for_tokens;
  switch (role) {
    case actors::key_role::viewer:
      return what.for_viewers;
    case actors::key_role::app:
      return what.for_apps;
    case actors::key_role::op:
      return !what.for_nodes_only;
    default:
      return true;
  }
}

error with_parts_that_are_off(const error& why, locator* values) {
  if (why != ec::stopping || values == nullptr)
    return why;
  auto off = std::string{};
  for (const auto& x : alerts_of(*values)->list())
    if (x.condition == "part_off")
      off += (off.empty() ? "" : ", ") + x.subject;
  return off.empty()
           ? why
           : fail(
             ec::stopping, sentence_of(why) + "; off until the node restarts: " + off);
}

} // namespace

void admin_state::start(const environment* node, const std::vector<rpc>& rpcs) {
  node_ = node;
  for (const auto& x : rpcs)
    rpcs_.emplace(x.method, x);
}

caf::result<admin_reply> admin_state::on(const admin_request& x) {
  auto promise = self_->make_response_promise<admin_reply>();
  answer(
    {x.method, x.body, std::clamp(x.deadline, deadline_min, deadline_max), x.who},
    [promise, values = node_->locator](expected<std::string> body) mutable {
      if (!promise.pending())
        return;
      if (body)
        promise.deliver(admin_reply{std::move(*body)});
      else
        promise.deliver(with_parts_that_are_off(actors::ours(body.error()), values));
    });
  return promise;
}

void admin_state::answer(const admin_request& x, const receiver<std::string>& done) {
  const auto mark = x.method.ends_with(read_only_mark) ? std::string{read_only_mark} : "";
  const auto found = rpcs_.find(x.method.substr(0, x.method.size() - mark.size()));
  if (found == rpcs_.end()) {
    done(fail(
      ec::not_found,
      "this node has no method " + x.method
        + "; it may run an older version, or its part may be switched off"));
    return;
  }
  if (auto why = refusal(found->second, x))
    return done(std::move(why));
  // What an rpc leads to is also asked by the same person.
  auto others = [this, deadline = x.deadline, who = x.who, mark](
                  const std::string& method, const std::string& body,
                  const receiver<std::string>& to) {
    answer({method + mark, body, deadline, who}, to);
  };
  found->second.run(
    {self_, node_, x.deadline, others, x.who ? x.who->name : std::string{},
     x.who && x.who->role == actors::key_role::viewer},
    x.body, done);
}

/// Returns an error if the sender's key does not permit the rpc. Logs who changes
/// something.
error admin_state::refusal(const rpc& what, const admin_request& x) {
  if (!x.who)
    return {};
  const auto& who = *x.who;
  const auto& log = node_->context.log;
  const auto changes = !what.for_viewers && !what.for_apps;
  const auto is_covered
    = !changes || what.for_tokens // Rights for `*` mean people and programs.
      || actors::permits(
        rights_of(who.name, node_->locator), actors::right::operate, x.method);
  if (
    !permits(who.role, what) || !is_covered
    || (x.method.ends_with(read_only_mark) && !what.for_viewers)) {
    if (const auto suppressed = refusals_.take(node_->context.clock->now()))
      log.warn(
        "refused", "who", who.name, "from", who.address, "method", x.method, "suppressed",
        *suppressed);
    return fail(ec::unauthorized, "the key of " + who.name + " does not permit this");
  }
  if (changes && what.print)
    log.info(
      "change", "who", who.name, "from", who.address, "method", x.method, "what",
      what.print(x.body).substr(0, logged_bytes_max));
  return {};
}

admin_actor::behavior_type make_admin(
  admin_actor::stateful_pointer<admin_state> self, const environment* node,
  const std::vector<rpc>& rpcs) {
  actors::install_defaults(self, &node->context);
  auto* state = &self->state;
  state->start(node, rpcs);
  return {[state](const admin_request& x) { return state->on(x); }};
}

} // namespace troupe::parts
