#include "actors/base/config.hpp"
#include "actors/base/text.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/view.hpp"
#include "router/data/operations.pb.h"
#include "router/data/order_nodes.hpp"
#include "router/data/parts.hpp"
#include "storage/model/record.hpp"

#include <chrono>
#include <string>
#include <utility>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;
using parts::tone;
using receiver = parts::receiver<parts::shown>;
using storage::v1::MoveRow;
using storage::v1::PlanQuery;

constexpr auto undo_flag = std::string_view{"--undo"};
constexpr auto for_flag = std::string_view{"--for"};
constexpr auto end_flag = std::string_view{"--end"};
constexpr auto dry_run_flag = std::string_view{"--dry-run"};

constexpr auto maintenance_default = duration{1h};
constexpr auto maintenance_max = duration{24h * 30};

error misused(std::string what) { return fail(ec::invalid_argument, std::move(what)); }

// -- output

std::string line_of(const MoveRow& x, bool has_begun) {
  const auto what = x.what() == "master" ? "the mastership " : "a replica ";
  const auto moves = x.has_from() && x.from() != x.to();
  return "shard " + std::to_string(x.shard()) + ": " + what + (has_begun ? "is " : "")
         + (moves ? (has_begun ? "moving" : "moves") + (" from " + x.from()) + " to " : (has_begun ? "being made on " : "is made on "))
         + x.to() + ", because " + x.why();
}

/// Shows `text`, then what moves and what is in the way.
parts::shown view_plan(const std::string& text, const PlanQuery::Reply& x) {
  auto table = parts::one_line(text);
  for (const auto& move : x.moving())
    table.rows.push_back({{line_of(move, true)}});
  for (const auto& move : x.next())
    table.rows.push_back({{line_of(move, false)}});
  for (const auto& obstacle : x.obstacles())
    table.rows.push_back({{obstacle, tone::warning}});
  auto json = parts::json_object(
    {{"moving", parts::raw_json{parts::to_json_array(x.moving())}},
     {"next", parts::raw_json{parts::to_json_array(x.next())}},
     {"obstacles", parts::raw_json{parts::json_array(x.obstacles())}}});
  return {std::move(json), std::move(table)};
}

/// The admin actor has checked the rights, and logged who asks.
void permit_order(
  const parts::rpc_context&, const apps::v1::PermitOrder&,
  const parts::answer<apps::v1::PermitOrder>& to) {
  to({});
}

/// Carries out the change, unless it comes from a viewer, an app or an HTTP GET.
void order_if_permitted(
  const parts::rpc_context& in, const order_change& change, const std::string& what,
  const parts::receiver<order_result>& done) {
  auto query = apps::v1::PermitOrder{};
  query.set_nodes(change.nodes);
  query.set_what(what);
  in.ask(query, [=](const expected<apps::v1::PermitOrder::Reply>& x) {
    if (x)
      order_nodes(in, change, done);
    else
      done(x.error());
  });
}

/// Carries out the change, notes it in the journal, and shows `state` of the nodes.
void order(
  const parts::rpc_context& in, const parts::invocation& call, const order_change& change,
  const std::string& state, const receiver& to) {
  order_if_permitted(in, change, state, [=](const expected<order_result>& x) {
    if (!x)
      return to(x.error());
    const auto text
      = join(x->nodes, ", ") + (x->nodes.size() == 1 ? " is " : " are ") + state;
    parts::note(in, {"placement", text, parts::author_of(in, call.user)});
    to(view_plan(text, x->plan));
  });
}

// -- commands

error run_drain(
  const parts::rpc_context& in, const parts::invocation& call, const receiver& to) {
  const auto drains = !call.has_flag(undo_flag);
  auto change = order_change{};
  change.nodes = call.first_argument();
  change.of_node = [drains](storage::node_order& x, const cluster::member&) {
    x.drained = drains;
    x.leaving = {};
  };
  change.needs_room = drains;
  order(in, call, change, drains ? "drained" : "used again", to);
  return {};
}

error run_maint(
  const parts::rpc_context& in, const parts::invocation& call, const receiver& to) {
  const auto ends = call.has_flag(end_flag);
  auto length = duration{ends ? 0h : maintenance_default};
  if (call.has_flag(for_flag)) {
    const auto given = parse_duration(call.value_of(for_flag));
    if (!given)
      return given.error();
    if (ends || *given <= 0ns || *given > maintenance_max)
      return misused(
        ends ? "use either --for or --end"
             : "--for is " + call.value_of(for_flag) + "; allowed is up to 30 days");
    length = *given;
  }
  const auto until
    = ends ? std::uint64_t{0}
           : storage::to_wall_ms(in.node->context.clock->wall_time() + length);
  auto change = order_change{};
  change.nodes = call.first_argument();
  change.of_node = [until](storage::node_order& x, const cluster::member&) {
    x.maintained_until_ms = until;
  };
  order(
    in, call, change,
    ends ? "not in maintenance any more" : "in maintenance for " + to_text(length), to);
  return {};
}

error run_rebalance(
  const parts::rpc_context& in, const parts::invocation& call, const receiver& to) {
  const auto text_of = [](const PlanQuery::Reply& x) {
    return x.moving().empty() && x.next().empty() ? "the cluster is balanced"
                                                  : "to balance the cluster:";
  };
  if (call.has_flag(dry_run_flag)) {
    in.ask(PlanQuery{}, [to, text_of](const expected<PlanQuery::Reply>& x) {
      if (x)
        to(view_plan(text_of(*x), *x));
      else
        to(x.error());
    });
    return {};
  }
  auto change = order_change{};
  const auto now = storage::to_wall_ms(in.node->context.clock->wall_time());
  change.of_all = [now](storage::node_orders& x) { x.balance_asked_ms = now; };
  order_if_permitted(
    in, change, "balanced", [to, text_of](const expected<order_result>& x) {
      if (x)
        to(view_plan(text_of(x->plan), x->plan));
      else
        to(x.error());
    });
  return {};
}

} // namespace

parts::part operations_part() {
  using enum parts::command_effect;
  return {
    .name = "operations",
    .stage = parts::part_stage::member,
    .needs = {"placement", "data"},
    .rpcs = {parts::answering(permit_order)},
    .commands
    = {{.name = "drain",
        .parameters = {{"NODE", "member", true}},
        .flags = {{undo_flag}},
        .about = "move all replicas of a node to other nodes",
        .details
        = "The node keeps running, and gets no replicas until 'drain NODE --undo', also "
          "after a restart.\n"
          "NODE is a name, the beginning of an id, or zone=ZONE for all nodes of a zone.\n"
          "'shards' shows the progress. A node without replicas can be ended safely.",
        .effect = cluster,
        .run = run_drain},
       {.name = "maint",
        .parameters = {{"NODE", "member", true}},
        .flags = {{for_flag, "TIME"}, {end_flag}},
        .about = "keep the replicas of a node where they are while it is repaired",
        .details
        = "The node is not replaced (storage.replace_after) for this time; default: 1h. It "
          "hands its masterships over, and gets no new replicas. --end ends it earlier.\n"
          "NODE is a name, the beginning of an id, or zone=ZONE for all nodes of a zone.",
        .effect = cluster,
        .run = run_maint},
       {.name = "rebalance",
        .flags = {{dry_run_flag}},
        .about = "spread replicas and masterships evenly over the nodes",
        .details
        = "This happens by itself when nodes come and go. The command does not wait until "
          "the cluster is at rest (storage.balance_after).\n"
          "--dry-run only shows what would move.",
        .effect = cluster,
        .run = run_rebalance}},
  };
}

} // namespace troupe::router
