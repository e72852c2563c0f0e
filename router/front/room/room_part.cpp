#include "actors/base/iso_time.hpp"
#include "actors/parts/readable.hpp"
#include "router/front/proxy/front_config.hpp"
#include "router/front/room/admin.pb.h"
#include "router/front/room/manager_actor.hpp"
#include "router/front/room/parts.hpp"

#include <algorithm>
#include <chrono>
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
  in.locator->get<gates*>()->room = desks;
}

std::vector<actors::child_spec> room_children(parts::environment& in) {
  auto* desks = in.locator->get<room_gate*>();
  if (desks == nullptr)
    return {};
  const auto start
    = [&in, desks](caf::actor_system& engine) -> expected<actors::child_handle> {
    const auto actor = engine.spawn(
      make_room_manager, room_manager_environment{
                           &in.context, desks, in.locator->get<cluster::tls_keys*>(),
                           in.locator->get<data_client_actor>()});
    in.locator->put(actor);
    caf::anon_send(actor, caf::flush_atom_v);
    return actors::child_handle{actor};
  };
  return {{"front-rooms", start}};
}

void describe_room(const room_status& x, wall_point wall, room::v1::Room& to) {
  using seconds = std::chrono::duration<double>;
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
  const auto wait = line.is_closed ? seconds{x.rule.opens.value_or(wall) - wall}.count()
                                   : line.seconds_until(line.issued + 1);
  to.set_wait_seconds(std::max(0.0, std::round(wait)));
  to.set_age_seconds(seconds{x.age.value_or(duration{0})}.count());
}

void list_rooms(
  const parts::rpc_context& in, const RoomsQuery&, const parts::answer<RoomsQuery>& to) {
  auto reply = RoomsQuery::Reply{};
  if (const auto* desks = in.node->locator->get<room_gate*>())
    for (const auto& each : desks->all()) {
      auto& row = *reply.add_rooms();
      row.set_room(each->name());
      describe_room(each->status(), in.node->context.clock->wall_time(), row);
    }
  to(std::move(reply));
}

parts::text_table table_of_rooms(const RoomsQuery::Reply& all) {
  auto result = parts::text_table{
    {{"ROOM"},
     {"STATE"},
     {"ADMIT", true},
     {"SERVING", true},
     {"WAITING", true},
     {"ACTIVE", true},
     {"WAIT", true},
     {"OPENS"}},
    {},
    "this node has no load balancer, or its rules have no waiting room"};
  const auto number
    = [](std::uint64_t x) { return parts::readable_number(static_cast<double>(x)); };
  for (const auto& x : all.rooms()) {
    const auto is_old = x.age_seconds() > 2;
    const auto age = " (read " + parts::readable_seconds(x.age_seconds()) + " ago)";
    result.rows.push_back(
      {{x.room()},
       {x.state() + (is_old ? age : ""),
        is_old || x.state() == "unknown" ? parts::tone::warning : parts::tone::good},
       {x.admit()},
       {number(x.serving())},
       {number(x.waiting())},
       {number(x.active()) + (x.active_max() > 0 ? " of " + number(x.active_max()) : "")},
       {x.wait_seconds() > 0 ? parts::readable_seconds(x.wait_seconds()) : "none"},
       {x.opens()}});
  }
  return result;
}

error run_rooms(
  const parts::rpc_context& in, const parts::invocation& x,
  const parts::receiver<parts::shown>& to) {
  if (x.arguments.size() > 1)
    return fail(ec::invalid_argument, "'front rooms' takes no further argument");
  in.ask(RoomsQuery{}, [to](const expected<RoomsQuery::Reply>& all) {
    if (all)
      to(parts::shown{parts::to_json_array(all->rooms()), table_of_rooms(*all)});
    else
      to(all.error());
  });
  return {};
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
     .run = run_rooms}};
}

} // namespace troupe::router::front
