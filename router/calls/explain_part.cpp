#include "actors/parts/view.hpp"
#include "cluster/membership/ask_member_actor.hpp"
#include "router/calls/admin.pb.h"
#include "router/calls/command_views.hpp"
#include "router/calls/external_calls_actor.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/parts.hpp"

#include <utility>

namespace troupe::router {

namespace {

using explained = parts::answer<v1::ExplainQuery>;

void explain_here(
  const parts::rpc_context& in, const v1::ExplainQuery& x, const explained& to) {
  in.request<external_calls_actor>(
    to,
    explain_call{
      x.service(),
      x.method(),
      x.caller(),
      x.json(),
      {x.attachments().begin(), x.attachments().end()}},
    [to](std::string& text) {
      auto reply = v1::ExplainQuery::Reply{};
      reply.set_text(std::move(text));
      to(std::move(reply));
    });
}

void explain(
  const parts::rpc_context& in, const v1::ExplainQuery& x, const explained& to) {
  if (x.from().empty())
    return explain_here(in, x, to);
  auto question = x;
  question.clear_from();
  cluster::ask_member(in, x.from(), question, to);
}

constexpr auto caller_flag = std::string_view{"--caller"};
constexpr auto from_flag = std::string_view{"--from"};
constexpr auto explain_attach_flag = std::string_view{"--attach"};

expected<v1::ExplainQuery> ask_explain(const parts::invocation& typed) {
  auto result = v1::ExplainQuery{};
  result.set_service(typed.arguments[0]);
  result.set_method(typed.arguments[1]);
  if (typed.arguments.size() > 2)
    result.set_json(typed.arguments[2]);
  result.set_caller(typed.value_of(caller_flag));
  result.set_from(typed.value_of(from_flag));
  if (typed.has_flag(explain_attach_flag)) {
    // Nothing is called, so the reserved names are allowed: rules can read them.
    const auto attached = parse_attachments(typed.value_of(explain_attach_flag));
    if (!attached)
      return attached.error();
    result.mutable_attachments()->insert(attached->begin(), attached->end());
  }
  return result;
}

parts::shown view_explain(const v1::ExplainQuery::Reply& x, const parts::invocation&) {
  return {parts::to_json(x), table_of_lines(x.text())};
}

} // namespace

parts::part explain_part() {
  return {
    .name = "explain",
    .stage = parts::part_stage::member,
    .needs = {"router"},
    .rpcs = {parts::for_viewers(parts::answering(explain))},
    .commands
    = {{.name = "explain",
        .parameters
        = {{"SERVICE", "service", true}, {"METHOD", "", true}, {"JSON"}},
        .flags = {{caller_flag, "SERVICE"}, {from_flag, "NODE"}, {explain_attach_flag, "NAME=VALUE"}},
        .about = "show how a node chooses a provider for a call",
        .details
        = "Lists the providers, what each rule does, who is left out because it fails, the "
          "settings of the method, and the choice.\n"
          "JSON has the request's fields, which rules may use. --caller names the service "
          "that calls; without it, the call comes from outside of the cluster. --from names "
          "the node that calls; without it, this is the connected one. --attach tenant=acme,lane=gray "
          "gives the call attachments.",
        .run = parts::showing(ask_explain, view_explain)}},
  };
}

} // namespace troupe::router
