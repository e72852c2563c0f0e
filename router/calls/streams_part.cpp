#include "actors/parts/on_demand.hpp"
#include "actors/parts/rights_of.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "router/calls/outside_attachments.hpp"
#include "router/calls/parts.hpp"
#include "router/calls/stream_admin.pb.h"
#include "router/calls/stream_relay_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace troupe::router {

namespace {

// So that it can be added to a time point.
constexpr auto stream_deadline_max = duration{std::chrono::years{10}};

/// Returns why no stream can be used with this ticket.
error read_stream_ticket(
  const parts::rpc_context& in, const std::string& bytes, uuid& result) {
  if (!cluster::uuid_from_wire(bytes, result) || result.nil())
    return fail(ec::malformed, "the ticket of a stream has 16 random bytes");
  parts::demand(*in.node->locator, "streams");
  if (!in.get<stream_relay_actor>() || !in.get<external_calls_actor>())
    return parts::not_joined();
  return {};
}

void open_stream_for(
  const parts::rpc_context& in, const v1::OpenStreamCommand& x,
  const parts::answer<v1::OpenStreamCommand>& to) {
  auto what = protobuf_call_of(x);
  what.who = {{}, in.who, parts::rights_of(in.who, in.node->locator)};
  if (what.deadline)
    what.deadline = std::min(*what.deadline, stream_deadline_max);
  auto wrong = read_stream_ticket(in, x.ticket(), what.ticket);
  if (!wrong)
    wrong = check_outside_attachments(what.attachments);
  if (!wrong && what.deadline)
    wrong = check_outside_deadline(*what.deadline);
  if (wrong)
    return to.fail(wrong);
  in.request<stream_relay_actor>(
    to, open_relayed{in.get<external_calls_actor>(), std::move(what)},
    [to](caf::ok_atom) { to({}); });
}

void read_stream_for(
  const parts::rpc_context& in, const v1::ReadStreamCommand& x,
  const parts::answer<v1::ReadStreamCommand>& to) {
  auto wanted = read_relayed{{}, x.consumed(), x.only_credit()};
  if (const auto wrong = read_stream_ticket(in, x.ticket(), wanted.ticket))
    return to.fail(wrong);
  in.request<stream_relay_actor>(to, wanted, [to](relayed_messages& got) {
    auto reply = v1::ReadStreamCommand::Reply{};
    for (auto& message : got.messages)
      reply.add_messages(std::move(message));
    reply.set_ended(got.ended);
    to(std::move(reply));
  });
}

std::vector<actors::child_spec> stream_children(parts::environment& in) {
  parts::start_on_demand(*in.locator, "streams");
  return {in.child(
    "stream-relay", [&in] { return spawn_stream_relay(*in.engine, &in.context); })};
}

} // namespace

parts::part streams_part() {
  return {
    .name = "streams",
    .stage = parts::part_stage::member,
    .needs = {"router"},
    .restarts_with = {"router"},
    .children = stream_children,
    .rpcs
    = {parts::using_services(parts::answering(open_stream_for)), parts::using_services(parts::answering(read_stream_for))},
  };
}

} // namespace troupe::router
