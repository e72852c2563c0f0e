#include "actors/base/iso_time.hpp"
#include "actors/parts/readable.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/room/admin.pb.h"
#include "router/front/room/manager_actor.hpp"
#include "router/front/room/parts.hpp"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include <caf/send.hpp>

namespace troupe::router::front {

namespace {

using room::v1::RoomsQuery;

void prepare_rooms(parts::environment& in) {
  // Simulated nodes have no ports.
  if (in.loops == nullptr || !in.config_of<config>().is_on())
    return;
  auto* desks = in.make<room_gate>(
    *in.context.clock, *in.context.metrics, in.random.fork(), [locator = in.locator] {
      if (const auto keeper = locator->get<room_manager>())
        caf::anon_send(keeper, caf::flush_atom_v);
    });
  in.locator->put(desks);
  in.get<gates*>()->room = desks;
}

std::vector<actors::child_spec> room_children(parts::environment& in) {
  auto* desks = in.get<room_gate*>();
  if (desks == nullptr)
    return {};
  return {in.child("front-rooms", [&in, desks] {
    auto actor = in.engine->spawn(
      make_room_manager,
      room_manager_environment{
        &in.context, desks, in.get<cluster::tls_keys*>(), in.get<data_client_actor>()});
    in.locator->put(actor); // Before the first flush, so that no wake-up is lost.
    caf::anon_send(actor, caf::flush_atom_v);
    return actor;
  })};
}

void describe_room(const room_status& x, wall_point wall, room::v1::Room& to) {
  to.set_state("unknown");
  to.set_admit(print_value(x.rule.admit));
  to.set_active_max(x.rule.active_max);
  if (x.rule.opens)
    to.set_opens(iso_time(*x.rule.opens));
  if (!x.line)
    return;
  const auto& line = *x.line;
  to.set_state(line.is_closed ? "early" : "open");
  to.set_issued(line.issued);
  to.set_serving(line.serving);
  to.set_waiting(line.waiting());
  to.set_active(line.active());
  const auto wait = line.is_closed ? to_seconds(x.rule.opens.value_or(wall) - wall)
                                   : line.seconds_until(line.issued + 1);
  to.set_wait_seconds(std::max(0.0, std::round(wait)));
  to.set_age_seconds(to_seconds(x.age.value_or(duration{0})));
}

void list_rooms(
  const parts::rpc_context& in, const RoomsQuery&, const parts::answer<RoomsQuery>& to) {
  auto reply = RoomsQuery::Reply{};
  if (const auto* desks = in.get<room_gate*>())
    for (const auto& each : desks->all()) {
      auto& row = *reply.add_rooms();
      row.set_room(each->name());
      describe_room(each->status(), in.node->context.clock->wall_time(), row);
    }
  to(std::move(reply));
}

parts::shown view_rooms(const RoomsQuery::Reply& all, const parts::invocation&) {
  auto table = parts::empty_table(
    "this node has no load balancer, or its rules have no waiting room");
  const auto number
    = [](std::uint64_t x) { return parts::readable_number(static_cast<double>(x)); };
  for (const auto& x : all.rooms()) {
    const auto is_old = x.age_seconds() > 2;
    const auto age = " (read " + parts::readable_seconds(x.age_seconds()) + " ago)";
    const auto limit = x.active_max() > 0 ? " of " + number(x.active_max()) : "";
    table.add(
      {{"ROOM", x.room()},
       {"STATE", x.state() + (is_old ? age : ""),
        is_old || x.state() == "unknown" ? parts::tone::warning : parts::tone::good},
       {">ADMIT", x.admit()},
       {">SERVING", number(x.serving())},
       {">WAITING", number(x.waiting())},
       {">ACTIVE", number(x.active()) + limit},
       {">WAIT",
        x.wait_seconds() > 0 ? parts::readable_seconds(x.wait_seconds()) : "none"},
       {"OPENS", x.opens()}});
  }
  return {parts::to_json_array(all.rooms()), std::move(table)};
}

expected<RoomsQuery> ask_rooms(const parts::invocation& x) {
  if (x.arguments.size() > 1)
    return fail(ec::invalid_argument, "'front rooms' takes no further argument");
  return RoomsQuery{};
}

} // namespace

parts::part front_room_part() {
  return {
    .name = "front-room",
    .stage = parts::part_stage::member,
    .needs = {"front", "data"},
    .prepare = prepare_rooms,
    .children = room_children,
    .rpcs = {parts::for_viewers(parts::answering(list_rooms))}};
}

std::vector<action> room_actions() {
  return {
    {.name = "rooms",
     .arguments = "",
     .about = "lists the waiting rooms",
     .run = parts::showing(ask_rooms, view_rooms)}};
}

} // namespace troupe::router::front
