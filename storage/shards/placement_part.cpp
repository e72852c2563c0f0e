#include "actors/base/text.hpp"
#include "actors/parts/ask_admin_actor.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "cluster/membership/member_choice.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/catalog/placer_actor.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/known_damage.hpp"
#include "storage/shards/parts.hpp"
#include "storage/shards/shards_actor.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <string>
#include <utility>

#include <caf/send.hpp>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// Long enough for a slave that has to catch up first.
constexpr auto handover_deadline = duration{5s};

// The placer answers in time, unless the node is stuck.
constexpr auto answer_margin = duration{1s};

// -- the placer

/// Lets the node ask the master of the shard, wherever that is: see `transfer`.
void order_handover(
  placer_environment::pointer self, const actors::directory& names,
  const mastership_move& what, const std::function<void(const error&)>& done) {
  auto query = v1::TransferMastership{};
  query.set_shard(what.shard.value());
  query.set_node(to_string(what.to.node));
  query.set_why(what.why);
  parts::ask_admin(
    self, names, query, handover_deadline,
    [done](const expected<v1::TransferMastership::Reply>& x) {
      done(x ? error{} : x.error());
    });
}

expected<actors::child_handle> start_placer(parts::environment& in) {
  const auto charter = in.get<cluster::charter>();
  const auto genesis = genesis_of(charter);
  auto catalog = founding_of(charter);
  if (!genesis || !catalog)
    return genesis ? catalog.error() : genesis.error();
  const auto self = in.get<cluster::stored_identity>();
  const auto actor = in.engine->spawn(
    make_placer,
    placer_environment{
      .context = &in.context,
      .self = self.id,
      .incarnation = self.incarnation,
      .membership = in.get<cluster::membership_actor>(),
      .registry = in.get<registry::registry_actor>(),
      .hand_over =
        [names = in.names](auto* of, const auto& what, const auto& done) {
          order_handover(of, *names, what, done);
        },
      .note =
        [locator = in.locator](const auto& text) {
          parts::note(*locator, {.kind = "placement", .text = text, .author = {}});
        }},
    placer{*genesis, std::move(*catalog), in.config_of<placer_config>()});
  caf::anon_send(
    in.get<shards_actor>(), subscribe_shards{caf::actor_cast<shard_listener>(actor)});
  in.locator->put(actor);
  return actors::child_handle{actor};
}

std::vector<actors::child_spec> placer_children(parts::environment& in) {
  return {{"placer", [&in](auto&) { return start_placer(in); }}};
}

// -- rpcs about moves

std::string name_in(const placing_report& x, const node_id& id) {
  const auto found = x.names.find(id);
  return found == x.names.end() ? to_string(id) : found->second.value();
}

void add_moves(
  const placing_report& all, const std::vector<replica_move>& moves,
  google::protobuf::RepeatedPtrField<v1::MoveRow>& out) {
  for (const auto& x : moves) {
    auto& row = *out.Add();
    row.set_shard(x.shard.value());
    row.set_what("replica");
    if (x.leaving)
      row.set_from(name_in(all, x.leaving->node));
    row.set_to(name_in(all, x.joining.node));
    row.set_why(x.why);
  }
}

v1::PlanQuery::Reply reply_of(const placing_report& x) {
  auto result = v1::PlanQuery::Reply{};
  result.set_waiting(x.waiting);
  add_moves(x, x.under_way, *result.mutable_moving());
  add_moves(x, x.next.replicas, *result.mutable_next());
  for (const auto& move : x.next.masterships) {
    auto& row = *result.add_next();
    row.set_shard(move.shard.value());
    row.set_what("master");
    row.set_from(name_in(x, move.from));
    row.set_to(name_in(x, move.to.node));
    row.set_why(move.why);
  }
  for (const auto& each : x.next.obstacles)
    result.add_obstacles(to_string(each));
  for (const auto& node : x.retired)
    result.add_retired(to_string(node));
  return result;
}

void plan(
  const parts::rpc_context& in, const v1::PlanQuery& x,
  const parts::answer<v1::PlanQuery>& to) {
  const auto placer = in.need<placer_actor>(to);
  if (!placer)
    return;
  auto query = placing_query{};
  if (x.has_orders()) {
    auto orders = decode_node_orders(as_bytes(x.orders()));
    if (!orders)
      return to.fail(orders.error());
    query.orders = std::move(*orders);
  }
  in.self->request(placer, in.deadline, std::move(query))
    .then([to](const placing_report& all) { to(reply_of(all)); }, to.failed());
}

void await(
  const parts::rpc_context& in, const v1::AwaitEmptied& x,
  const parts::answer<v1::AwaitEmptied>& to) {
  const auto placer = in.need<placer_actor>(to);
  auto query = await_emptied{};
  if (!placer)
    return;
  if (!cluster::uuid_from_wire(x.node(), query.node))
    return to.fail(fail(ec::malformed, "a node's id has 16 bytes"));
  query.within
    = std::min<duration>(std::chrono::milliseconds{x.within_ms()}, in.deadline);
  in.self->request(placer, in.deadline + answer_margin, query)
    .then(
      [to](std::size_t count) {
        auto reply = v1::AwaitEmptied::Reply{};
        reply.set_replicas(static_cast<std::uint32_t>(count));
        to(std::move(reply));
      },
      to.failed());
}

// -- handing over a mastership

std::string name_among(const std::vector<cluster::member>& all, const node_id& id) {
  const auto found
    = std::ranges::find(all, id, [](const cluster::member& x) { return x.node.id; });
  return found == all.end() ? to_string(id) : found->node.name.value();
}

/// The replica on the node that is meant by `text`; 0 if it is empty.
expected<replica_id> successor_of(
  const shard_role_entry& master, const std::vector<cluster::member>& all,
  const std::string& text) {
  if (text.empty())
    return replica_id{0};
  const auto found = cluster::members_called(text, all);
  if (!found)
    return found.error();
  for (const auto& x : master.members)
    if (x.node == found->front().node.id)
      return x.replica;
  const auto names = join(
    master.members, ", ", [&](const member& x) { return name_among(all, x.node); });
  return fail(
    ec::invalid_argument, "shard " + to_string(master.shard) + " has no replica on "
                            + text + "; its replicas are on " + names);
}

/// Calls `done` with the master of a later epoch than `after`, as soon as there is one.
void with_master(
  const parts::rpc_context& in, shard_id shard, epoch after,
  const parts::answer<v1::TransferMastership>& to,
  std::function<void(const shard_role_entry&)> done) {
  const auto placer = in.need<placer_actor>(to);
  if (!placer)
    return;
  const auto timeout = std::min(in.deadline, handover_deadline);
  in.self->request(placer, timeout + answer_margin, await_master{shard, after, timeout})
    .then(std::move(done), to.failed());
}

/// Asks the node of the master, and waits for its successor.
void transfer_from(
  const parts::rpc_context& in, const shard_role_entry& master,
  const std::vector<cluster::member>& all, replica_id successor, const std::string& why,
  const parts::answer<v1::TransferMastership>& to) {
  auto result = v1::TransferMastership::Reply{};
  result.set_shard(master.shard.value());
  result.set_from(name_among(all, master.node));
  result.set_to(result.from());
  if (successor == master.replica)
    return to(std::move(result));
  auto query = v1::TransferOwnMastership{};
  query.set_shard(master.shard.value());
  query.set_replica(successor.value());
  query.set_why(why.empty() ? "an operator has asked for it" : why);
  cluster::ask_peer<v1::TransferOwnMastership>(
    in, master.node, query, in.deadline,
    [=](const expected<v1::TransferOwnMastership::Reply>& x) {
      if (!x)
        return to.fail(x.error());
      with_master(
        in, master.shard, master.at, to, [=](const shard_role_entry& now) mutable {
          if (now.node == master.node)
            return to.fail(fail(
              ec::unreachable, result.from()
                                 + " is the master again, because its successor was not "
                                 + "elected; 'shards' shows the replicas"));
          result.set_to(name_among(all, now.node));
          to(std::move(result));
        });
    });
}

void transfer(
  const parts::rpc_context& in, const v1::TransferMastership& x,
  const parts::answer<v1::TransferMastership>& to) {
  with_master(in, shard_id{x.shard()}, {}, to, [=](const shard_role_entry& master) {
    in.request<cluster::membership_actor>(
      to, cluster::atom::members_v, [=](const std::vector<cluster::member>& all) {
        const auto successor = successor_of(master, all, x.node());
        if (successor)
          transfer_from(in, master, all, *successor, x.why(), to);
        else
          to.fail(successor.error());
      });
  });
}

void transfer_own(
  const parts::rpc_context& in, const v1::TransferOwnMastership& x,
  const parts::answer<v1::TransferOwnMastership>& to) {
  const auto replica = caf::actor_cast<replica_actor>(
    in.node->names->find(shard_name(shard_id{x.shard()})));
  if (!replica)
    return to.fail(fail(ec::not_found, "this node has no replica of the shard"));
  auto order = transfer_mastership{{}, x.why()};
  if (x.replica() != 0)
    order.to = replica_id{x.replica()};
  in.self->request(replica, in.deadline, order)
    .then([to](caf::ok_atom) { to({}); }, to.failed());
}

// -- the command `shard`

expected<v1::TransferMastership> ask_transfer(const parts::invocation& call) {
  constexpr auto usage = "write 'shard transfer SHARD [NODE]'";
  if (call.arguments.size() < 2 || call.arguments.size() > 3)
    return fail(ec::invalid_argument, usage);
  const auto shard = read_number(call.arguments[1], shard_count_max);
  if (!shard)
    return fail(
      ec::invalid_argument, "'" + call.arguments[1] + "' is not a shard; " + usage);
  auto result = v1::TransferMastership{};
  result.set_shard(static_cast<std::uint32_t>(*shard));
  if (call.arguments.size() > 2)
    result.set_node(call.arguments[2]);
  return result;
}

parts::shown
view_transfer(const v1::TransferMastership::Reply& x, const parts::invocation&) {
  const auto shard = "shard " + std::to_string(x.shard());
  const auto text = x.from() == x.to()
                      ? x.to() + " is already the master of " + shard
                      : x.to() + " is now the master of " + shard + ", after " + x.from();
  return {parts::to_json(x), parts::one_line(text)};
}

expected<v1::AddShard> ask_add(const parts::invocation& call) {
  if (call.arguments.size() > 1)
    return fail(
      ec::invalid_argument, "write 'shard add'; the shard gets the next number");
  auto result = v1::AddShard{};
  result.set_author(call.user);
  return result;
}

parts::shown view_add(const v1::AddShard::Reply& x, const parts::invocation&) {
  const auto text
    = "shard " + std::to_string(x.shard())
      + " is being created. It has no slots; 'slots rebalance' gives it its share";
  return {parts::to_json(x), parts::one_line(text)};
}

std::vector<shard_action> shard_actions() {
  auto result = std::vector<shard_action>{
    {"transfer", "shard transfer SHARD [NODE]",
     parts::showing(ask_transfer, view_transfer)},
    {"add", "shard add", parts::showing(ask_add, view_add)}};
  std::ranges::move(maintenance_actions(), std::back_inserter(result));
  return result;
}

error run_shard_action(
  const parts::rpc_context& in, const parts::invocation& call,
  parts::receiver<parts::shown> done) {
  const auto name = call.first_argument();
  if (name == "compact")
    done = naming_damage(in, std::move(done));
  if (call.has_flag("--wait"))
    return compact_and_wait(in, call, std::move(done));
  static const auto actions = shard_actions();
  for (const auto& x : actions)
    if (x.name == name)
      return x.run(in, call, std::move(done));
  const auto usages = join(actions, ", ", [](const auto& x) { return x.usage; });
  return fail(
    ec::invalid_argument, "unknown action '" + name + "'; there are: " + usages);
}

std::vector<parts::rpc> placement_rpcs() {
  auto result = maintenance_rpcs();
  for (auto& x :
       {parts::read_only(plan), parts::read_only(await), parts::answering(transfer),
        parts::among_nodes(parts::answering(transfer_own)), compaction_wait_rpc()})
    result.push_back(x);
  return result;
}

} // namespace

parts::part placement_part() {
  return {
    .name = "placement",
    .stage = parts::part_stage::member,
    .needs = {"shards"},
    .config = {schema_of<placer_config>()},
    .children = placer_children,
    .rpcs = placement_rpcs(),
    .commands
    = {{.name = "shard",
        .parameters
        = {{"ACTION", "", true}, {"SHARD", "shard"}, {"ARGUMENT", "member", false, true}},
        .flags = {{"--wait"}},
        .about = "do something with a single shard",
        .details
        = "shard transfer SHARD [NODE]   makes the replica on NODE the master, or the best "
          "one. Writes wait for some milliseconds.\n"
          "shard add                     creates one more shard, without slots.\n"
          "shard rejoin SHARD NODE       lets a former master give up the records that only "
          "it has (storage.rejoin).\n"
          "shard digest [SHARD]          compares the rows of all replicas.\n"
          "shard compact [SHARD]         frees the disk space of deleted and overwritten rows "
          "on all nodes, in the background. With --wait, it reports how that has ended.\n"
          "shard lost list [SHARD]       lists records that were removed from the log of a "
          "replica, because its master did not have them.\n"
          "shard lost show SHARD         shows what they contain, and which can be replayed.\n"
          "shard lost export SHARD       writes them to files on their nodes, as JSON.\n"
          "shard lost replay SHARD       writes those again for which that is provably safe.\n"
          "shard lost dismiss [SHARD]    ends the alert about them. They stay on the disk.",
        .effect = parts::command_effect::cluster,
        .run = run_shard_action}},
  };
}

} // namespace troupe::storage
