#include "actors/base/text.hpp"
#include "actors/engine/engine_config.hpp"
#include "actors/parts/alerts.hpp"
#include "actors/parts/command.hpp"
#include "actors/parts/journal_note.hpp"
#include "actors/parts/part.hpp"
#include "apps/node/admin.pb.h"
#include "apps/node/leave_event.hpp"
#include "apps/node/messages.hpp"
#include "apps/node/node_config.hpp"
#include "apps/node/parts.hpp"
#include "apps/node/supervision.hpp"
#include "apps/node/tree_view.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/keys/tls_channel.hpp"
#include "cluster/link/messages.hpp"
#include "cluster/link/parts.hpp"
#include "cluster/membership/admin.pb.h"
#include "cluster/membership/ask_peer_actor.hpp"
#include "cluster/model/uuid_wire.hpp"
#include "monitor/alerts/alerts.pb.h"
#include "monitor/alerts/alerts_wire.hpp"
#include "monitor/journal/journal_actor.hpp"
#include "router/data/order_nodes.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/shards/admin.pb.h"
#include "storage/shards/messages.hpp"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>

namespace troupe::apps {

namespace {

using alerts::v1::AlertsQuery;
using parts::tone;

// For reading the alerts in the catalog.
constexpr auto alerts_timeout_ms = 2'000U;

constexpr auto start_the_others = ". Otherwise, start them, or repair the network";

std::string keys_problem(const std::vector<std::string>& shards) {
  return (shards.size() == 1 ? "shard " + shards.front() + " has no master: its"
                             : "shards " + join(shards, ", ") + " have no master: their")
         + " keys cannot be read or written";
}

/// Names the addresses that this node dials, if it reaches no other node; else empty. Once a node
/// answers, gossip supplies the current addresses, and outdated seeds do no harm.
std::string dials_in_vain(
  const parts::rpc_context& in, const std::vector<cluster::link_summary>& links) {
  const auto seeds = in.get<cluster::seed_list>().addresses;
  auto all = std::set<std::string>{seeds.begin(), seeds.end()};
  for (const auto& x : links) {
    if (x.peer.role != cluster::link_role::node)
      continue;
    if (x.up)
      return {};
    if (!x.address.empty())
      all.insert(x.address);
  }
  all.erase(in.get<cluster::member>().endpoints.link);
  if (all.empty())
    return {};
  return "this node reaches no other node, and dials "
         + monitor::short_list({all.begin(), all.end()})
         + " in vain. If the others have new addresses, stop it, and name one of them with "
           "'troupe join HOST:PORT' or in cluster.join";
}

/// Says what does not work because shards have no master, what to do about it, and which
/// replicas the other shards miss. `in_vain` is the result of `dials_in_vain`.
std::vector<std::string>
problems_of(const storage::v1::ShardsQuery::Reply& x, const std::string& in_vain) {
  auto result = std::vector<std::string>{};
  auto shards = std::vector<std::string>{};
  auto info = std::vector<monitor::shard_info>{};
  for (const auto& shard : x.shards()) {
    info.push_back(monitor::info_of(shard));
    if (shard.has_master())
      continue;
    if (shard_id{shard.shard()} == storage::catalog_shard)
      result.emplace_back(
        "the catalog has no master: settings and rules cannot be changed, and dead nodes "
        "are not replaced");
    else
      shards.push_back(std::to_string(shard.shard()));
  }
  if (!shards.empty())
    result.push_back(keys_problem(shards));
  if (!result.empty())
    result.push_back(
      (in_vain.empty() ? "" : in_vain + ". Otherwise, ") + monitor::remedy_for(info));
  for (auto& text : monitor::missing_replicas(info))
    result.push_back(std::move(text));
  return result;
}

/// Adds the alerts of this node, which the cluster may not know yet, and the other alerts.
void add_alerts(
  const std::vector<parts::alert>& own_alerts, const AlertsQuery::Reply& x,
  bool lacks_master, std::vector<std::string>& out) {
  for (const auto& each : own_alerts)
    out.push_back(each.text);
  for (const auto& row : x.alerts()) {
    const auto is_told
      = (lacks_master && row.condition() == "shard_without_master")
        || std::ranges::any_of(own_alerts, [&](const parts::alert& each) {
             return each.condition == row.condition() && each.subject == row.subject();
           });
    if (!is_told)
      out.push_back("alert " + row.id() + ": " + row.text());
  }
}

void add_notes(const storage::v1::ShardsQuery::Reply& x, parts::text_table& out) {
  for (const auto& move : x.moving())
    out.rows.push_back(
      {{"moving"},
       {"shard " + std::to_string(move.shard()) + " to " + move.to() + ", because "
        + move.why()}});
  if (!x.waiting().empty())
    out.rows.push_back({{"waiting"}, {x.waiting(), tone::warning}});
  for (const auto& obstacle : x.obstacles())
    out.rows.push_back({{"waiting"}, {obstacle, tone::warning}});
}

void add_notes(const storage::v1::SlotMoves& x, parts::text_table& out) {
  if (x.moves().empty())
    return;
  // A rebalance can have hundreds of moves, so only the first one is shown.
  const auto& next = x.moves(0);
  const auto more = x.moves_size() - 1;
  out.rows.push_back(
    {{"moving"},
     {"slots " + std::to_string(next.first()) + "-" + std::to_string(next.last())
      + " from shard " + std::to_string(next.from()) + " to shard "
      + std::to_string(next.to())
      + (more == 0 ? "" : ", and " + std::to_string(more) + " more; see 'slots moves'")}});
  if (!x.trouble().empty())
    out.rows.push_back(
      {{"waiting"},
       {"the last attempt to move slots has failed: " + x.trouble(), tone::warning}});
}

/// Adds rows, and the field `problems` to a JSON object that has other fields.
void add_problems(const std::vector<std::string>& problems, parts::shown& out) {
  for (const auto& x : problems)
    out.text.rows.push_back({{"problem"}, {x, tone::bad}});
  out.json.insert(out.json.rfind('}'), R"(,"problems":)" + parts::json_array(problems));
}

bool catalog_has_master(const storage::v1::ShardsQuery::Reply& x) {
  return std::ranges::any_of(x.shards(), [](const auto& shard) {
    return shard_id{shard.shard()} == storage::catalog_shard && shard.has_master();
  });
}

void show_with_slot_moves(
  const parts::rpc_context& in, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::SlotMovesQuery;
  in.ask(SlotMovesQuery{}, [=](const expected<SlotMovesQuery::Reply>& x) mutable {
    if (x)
      add_notes(x->left(), result.text);
    done(std::move(result));
  });
}

void show_with_alerts(
  const parts::rpc_context& in, const storage::v1::ShardsQuery::Reply& shards,
  const std::string& in_vain, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  // Without a master, reading the catalog would only delay the answer.
  const auto can_read = catalog_has_master(shards);
  auto query = AlertsQuery{};
  query.set_patience_ms(can_read ? alerts_timeout_ms : 0);
  in.ask(query, [=](const expected<AlertsQuery::Reply>& x) mutable {
    auto problems = problems_of(shards, in_vain);
    // A node without replicas may know no shard.
    if (shards.shards().empty() && !in_vain.empty())
      problems.push_back(in_vain + start_the_others);
    add_alerts(
      parts::alerts_of(*in.node->locator)->list(), x ? *x : AlertsQuery::Reply{},
      !std::ranges::all_of(shards.shards(), &storage::v1::ShardRow::has_master),
      problems);
    add_problems(problems, result);
    add_notes(shards, result.text);
    if (can_read)
      show_with_slot_moves(in, std::move(result), done);
    else
      done(std::move(result));
  });
}

/// Adds to `result` what does not work, moves or waits in the cluster, and passes it to
/// `done`. Waits for other nodes as the command `shards` does.
void show_with_cluster(
  const parts::rpc_context& in, const std::string& in_vain, parts::shown result,
  const parts::receiver<parts::shown>& done) {
  using storage::v1::ShardsQuery;
  in.ask(ShardsQuery{}, [=](const expected<ShardsQuery::Reply>& x) mutable {
    if (x)
      return show_with_alerts(in, *x, in_vain, std::move(result), done);
    // This node has not joined yet, or else the asker is an app and may not see the cluster.
    auto problems = std::vector<std::string>{};
    if (x.error() == ec::wrong_state) {
      add_alerts(parts::alerts_of(*in.node->locator)->list(), {}, false, problems);
      if (!in_vain.empty())
        problems.push_back(in_vain + start_the_others);
    }
    if (!problems.empty())
      add_problems(problems, result);
    done(std::move(result));
  });
}

void show_with_links(
  const parts::rpc_context& in, const parts::shown& result,
  const parts::receiver<parts::shown>& done) {
  in.self
    ->request(
      in.get<cluster::links_actor>(), in.deadline / 4, cluster::atom::list_links_v)
    .then(
      [=](const std::vector<cluster::link_summary>& links) {
        show_with_cluster(in, dials_in_vain(in, links), result, done);
      },
      [=](const error&) { show_with_cluster(in, {}, result, done); });
}

using namespace std::chrono_literals;

// -- settings of the log

config_schema log_schema() {
  using c = log_config;
  constexpr auto key = config_section<c>{"log"};
  return {
    {key
       .choice(
         "level", &c::level,
         {log_level::trace, log_level::debug, log_level::info, log_level::warn,
          log_level::error, log_level::off},
         "Least severe level that is logged. trace logs every message.")
       .with_flag("--log-level"),
     key
       .choice(
         "format", &c::format, {log_format::text, log_format::json},
         "text writes key=value lines for people, json one object per line for machines.")
       .with_flag("--log-format"),
     key(
       "file", &c::file, "File that the log is appended to. Empty means standard error.")
       .with_flag("--log-file"),
     key(
       "queue_lines_max", &c::queue_lines_max, {16, 1'000'000},
       "Log lines that wait to be written. When a slow disk or terminal makes more of them "
       "wait, lines below warn are dropped, 256 lines later all, and a warning says how "
       "many. Each takes some 500 bytes of memory.")},
    {}};
}

// -- rpcs

void status(
  const parts::rpc_context& in, const v1::StatusQuery&,
  const parts::answer<v1::StatusQuery>& to) {
  const auto self = in.get<cluster::stored_identity>();
  const auto cluster = in.get<cluster::charter>().cluster;
  auto reply = v1::StatusQuery::Reply{};
  reply.set_name(self.name.value());
  reply.set_id(to_string(self.id));
  reply.set_incarnation(self.incarnation.value());
  reply.set_cluster_name(in.node->config_of<node_config>().cluster_name);
  if (!cluster.value().nil())
    reply.set_cluster_id(to_string(cluster));
  reply.set_phase(in.get<parts::health>().phase);
  reply.set_pid(in.get<parts::program>().pid);
  to(std::move(reply));
}

void to_wire(const actors::tree_node& x, v1::TreeNode& out) {
  out.set_name(x.name);
  out.set_state(x.state);
  out.set_restarts(x.restarts);
  for (const auto& child : x.children)
    to_wire(child, *out.add_children());
}

struct tree_info {
  actors::tree_node root;
  std::vector<storage::replica_status> replicas;
  std::vector<cluster::link_summary> links;
};

void tree(
  const parts::rpc_context& in, const v1::TreeQuery& query,
  const parts::answer<v1::TreeQuery>& to) {
  if (!query.node().empty()) {
    cluster::ask_member(in, query.node(), v1::TreeQuery{}, to);
    return;
  }
  const auto& locator = *in.node->locator;
  const auto shards = locator.get<storage::shards_actor>();
  auto all = parts::gathering<tree_info>::make(shards ? 3 : 2, [to](tree_info& x) {
    auto reply = v1::TreeQuery::Reply{};
    to_wire(
      grow_tree(std::move(x.root), std::move(x.replicas), x.links),
      *reply.mutable_root());
    to(std::move(reply));
  });
  // If links or shards do not answer, the tree is shown without them.
  const auto omitted = [all](const error&) { all->one_less(); };
  // A supervisor that takes longer is shown as not answering.
  const auto each = in.deadline / 2;
  in.self
    ->request(
      locator.get<actors::supervisor_actor>(), in.deadline, actors::atom::tree_v, each)
    .then(into(all, &tree_info::root), to.failed());
  in.self->request(locator.get<cluster::links_actor>(), each, cluster::atom::list_links_v)
    .then(into(all, &tree_info::links), omitted);
  if (shards)
    in.self->request(shards, each, storage::atom::list_shards_v)
      .then(
        [all](const storage::node_replicas& x) {
          all->state.replicas = x.replicas;
          all->one_less();
        },
        omitted);
}

/// The shards that accept writes now, but not without `leaving`. None if no replica of them
/// would remain, because then nobody misses them.
std::string
shards_that_need(const std::string& leaving, const storage::v1::ShardsQuery::Reply& all) {
  auto result = std::vector<std::string>{};
  for (const auto& shard : all.shards()) {
    auto voters = 0;
    auto remaining = 0;
    for (const auto& x : shard.replicas()) {
      voters += x.voter() ? 1 : 0;
      remaining += x.voter() && x.state() == "alive" && x.node() != leaving ? 1 : 0;
    }
    if (shard.has_master() && remaining > 0 && remaining <= voters / 2)
      result.push_back(std::to_string(shard.shard()));
  }
  return join(result, ", ");
}

void leave_now(
  const parts::rpc_context& in, const std::string& name, const std::string& author,
  const parts::answer<v1::LeaveCommand>& to) {
  monitor::record(
    *in.node->locator, leave_event(in.get<cluster::stored_identity>(), author));
  const auto limit = in.node->config_of<node_config>().leave_max;
  in.self->request(in.get<lifecycle_actor>(), limit, atom::leave_v)
    .then(
      [to, name](caf::ok_atom) {
        auto reply = v1::LeaveCommand::Reply{};
        reply.set_node(name);
        to(std::move(reply));
      },
      to.failed());
}

/// Lets the replicas of this node move to others, if they have room, and then leaves. It
/// stays if that takes longer than the caller waits.
void leave_for_good(
  const parts::rpc_context& in, const std::string& name, const std::string& author,
  const parts::answer<v1::LeaveCommand>& to) {
  const auto id = in.get<cluster::stored_identity>().id;
  const auto timeout
    = in.deadline - duration{in.node->config_of<node_config>().leave_max} - 1s;
  auto change = router::order_change{};
  change.nodes = to_string(id);
  change.of_node = [](storage::node_order& x, const cluster::member& node) {
    x.leaving = node.node.incarnation;
  };
  router::order_nodes(in, change, [=](const expected<router::order_result>& x) {
    // Without the catalog nobody can take the replicas over, and nobody misses this node.
    if (!x || !x->hindrances.empty() || timeout <= duration{0})
      return leave_now(in, name, author, to);
    auto query = storage::v1::AwaitEmptied{};
    query.set_node(cluster::uuid_to_wire(id.value()));
    query.set_within_ms(static_cast<std::uint64_t>(to_milliseconds(timeout)));
    in.ask(to, query, [=](const storage::v1::AwaitEmptied::Reply& left) {
      if (left.replicas() == 0)
        return leave_now(in, name, author, to);
      to.fail(fail(
        ec::deadline_exceeded,
        name + " still has " + std::to_string(left.replicas())
          + " replicas, which are moving to other nodes, and keeps running; repeat 'leave "
          + name + "' to go on, add --force to end it now, or use 'drain " + name
          + " --undo' to keep it"));
    });
  });
}

error dead_node_cannot_leave(const std::string& name) {
  return fail(
    ec::unreachable,
    name + " is dead; 'drain " + name + "' moves its replicas to other nodes");
}

/// Asks another node to leave. Its answer is usually lost, because links to nodes that have
/// left are closed. Then the members say whether it has left.
void let_leave(
  const parts::rpc_context& in, const std::string& name, v1::LeaveCommand command,
  const parts::answer<v1::LeaveCommand>& to) {
  command.clear_node();
  const auto look = [=](const expected<v1::LeaveCommand::Reply>& reply) {
    if (reply)
      return to(*reply);
    in.ask(
      cluster::v1::MembersQuery{},
      [=, why = reply.error()](const expected<cluster::v1::MembersQuery::Reply>& all) {
        const auto is_in = [&](std::string_view state) {
          return all && std::ranges::any_of(all->members(), [&](const auto& x) {
                   return x.name() == name && x.state() == state;
                 });
        };
        if (!is_in("left"))
          return to.fail(
            why == ec::unreachable && is_in("dead") ? dead_node_cannot_leave(name) : why);
        auto result = v1::LeaveCommand::Reply{};
        result.set_node(name);
        to(std::move(result));
      });
  };
  cluster::ask_member(in, name, command, parts::answer<v1::LeaveCommand>{look});
}

/// A node that has not joined yet does not know the shards, and no shard needs it.
void leave(
  const parts::rpc_context& in, const v1::LeaveCommand& x,
  const parts::answer<v1::LeaveCommand>& to) {
  const auto name = in.get<cluster::stored_identity>().name.value();
  const auto author = parts::author_of(in, x.author());
  if (!x.node().empty() && x.node() != name) {
    auto command = x;
    command.set_author(author);
    let_leave(in, x.node(), std::move(command), to);
    return;
  }
  if (x.force()) {
    leave_now(in, name, author, to);
    return;
  }
  in.ask(
    storage::v1::ShardsQuery{},
    [=, for_good = x.for_good()](const expected<storage::v1::ShardsQuery::Reply>& all) {
      const auto shards = all ? shards_that_need(name, *all) : std::string{};
      if (shards.empty() && for_good)
        leave_for_good(in, name, author, to);
      else if (shards.empty())
        leave_now(in, name, author, to);
      else
        to.fail(fail(
          ec::wrong_state, "without " + name
                             + ", no majority of replicas is left to write to these "
                               "shards: "
                             + shards
                             + "; start another of their nodes first, or use --force"));
    });
}

// -- output for people

parts::shown view_status(const v1::StatusQuery::Reply& x, const parts::invocation&) {
  auto text = parts::text_table{
    {{}, {}},
    {{{"name"}, {x.name()}},
     {{"id"}, {x.id()}},
     {{"incarnation"}, {std::to_string(x.incarnation())}},
     {{"cluster"}, {x.cluster_name()}},
     {{"cluster id"},
      x.has_cluster_id() ? parts::table_cell{x.cluster_id()}
                         : parts::table_cell{"none yet", tone::warning}},
     {{"phase"}, {x.phase(), x.phase() == "ready" ? tone::good : tone::warning}},
     {{"pid"}, {std::to_string(x.pid())}}},
    {}};
  return {parts::to_json(x), std::move(text)};
}

/// Runs `status` on the node that the shell is connected to.
error run_status(
  const parts::rpc_context& in, const parts::invocation& typed,
  const parts::receiver<parts::shown>& done) {
  const auto* keys = in.get<cluster::tls_keys*>();
  const auto accepts_two_keys
    = keys != nullptr && keys->keys()->cluster_keys().size() > 1;
  in.ask(v1::StatusQuery{}, [=](const expected<v1::StatusQuery::Reply>& x) {
    if (!x)
      return done(x.error());
    auto result = view_status(*x, typed);
    if (accepts_two_keys)
      result.text.rows.push_back(
        {{"cluster key"},
         {"half replaced; run 'troupe key rotate' again to finish, or with --undo to go "
          "back",
          tone::warning}});
    show_with_links(in, result, done);
  });
  return {};
}

expected<v1::TreeQuery> ask_tree(const parts::invocation& call) {
  auto result = v1::TreeQuery{};
  result.set_node(call.first_argument());
  return result;
}

tone tone_of(std::string_view state) {
  if (state == "running" || state == "up" || state == "master" || state == "slave")
    return tone::good;
  if (state == "ended")
    return tone::faint;
  return state == "stuck" ? tone::bad : tone::warning;
}

/// `branch` is printed before the name of `x`, `indent` before the names of its children.
void add_rows(
  const v1::TreeNode& x, const std::string& branch, const std::string& indent,
  parts::text_table& result) {
  result.add(
    {{"ACTOR", branch + x.name()},
     {"STATE", x.state(), tone_of(x.state())},
     {"RESTARTS", x.restarts(), x.restarts() > 0 ? tone::warning : tone::plain}});
  for (int i = 0; i < x.children_size(); ++i) {
    const auto last = i + 1 == x.children_size();
    add_rows(
      x.children(i), indent + (last ? "└─ " : "├─ "), indent + (last ? "   " : "│  "),
      result);
  }
}

/// Scripts look for the actors of parts among the children of the root, where 0.3 has them.
v1::TreeNode without_part_supervisors(const v1::TreeNode& root) {
  auto result = root;
  result.clear_children();
  for (const auto& x : root.children()) {
    if (x.children().empty() || is_of_core(x.name()) || x.name() == "admins") {
      *result.add_children() = x;
      continue;
    }
    for (const auto& actor : x.children()) {
      auto& added = *result.add_children() = actor;
      added.set_part(x.name());
      if (x.state() == "off")
        added.set_state(x.state());
    }
  }
  return result;
}

parts::shown view_tree(const v1::TreeQuery::Reply& x, const parts::invocation&) {
  auto text = parts::empty_table();
  add_rows(x.root(), "", "", text);
  return {parts::to_json(without_part_supervisors(x.root())), std::move(text)};
}

parts::shown view_leave(const v1::LeaveCommand::Reply& x, const parts::invocation&) {
  auto named = x;
  named.set_left(x.node());
  return {parts::to_json(named), parts::one_line(x.node() + " has left the cluster")};
}

expected<v1::LeaveCommand> ask_leave(const parts::invocation& call) {
  auto result = v1::LeaveCommand{};
  result.set_node(call.first_argument());
  result.set_force(call.has_flag("--force"));
  result.set_for_good(!call.has_flag("--returns"));
  result.set_author(call.user);
  return result;
}

std::vector<parts::command> commands() {
  return {
    {.name = "status",
     .about = "show the node that the shell is connected to",
     .details
     = "PHASE is founding, joining, ready or leaving.\n"
       "Further lines say what does not work in the cluster, which alerts stand, what moves, and what waits.",
     .run = run_status},
    {.name = "tree",
     .parameters = {{"NODE", "member"}},
     .about = "show the supervisors, actors, replicas and links of a node",
     .details = "Without NODE, it is the connected one.",
     .run = parts::showing(ask_tree, view_tree)},
    {.name = "leave",
     .parameters = {{"NODE", "member"}},
     .flags = {{"--yes"}, {"--returns"}, {"--force"}},
     .about = "make a node leave the cluster and end",
     .details
     = "Without NODE, it is the connected one.\n"
       "Its clients move to other nodes, calls in progress end, and its masterships are "
       "handed over first.\n"
       "If other nodes have room, its replicas move there before. With --returns they stay "
       "where they are, because the node is started again soon.\n"
       "On a terminal the shell asks for confirmation, unless --yes is given.\n"
       "A node without which shards would lose their majority stays, unless --force is "
       "given.",
     .effect = parts::command_effect::node,
     .confirmation = "will leave the cluster and end. Continue?",
     .ends_node = true,
     .run = parts::showing(ask_leave, view_leave)},
  };
}

std::vector<parts::rpc> node_rpcs() {
  return {
    parts::for_viewers(parts::using_services(parts::answering(status))),
    parts::read_only(tree), parts::answering(leave)};
}

} // namespace

parts::part node_part() {
  return {
    .name = "node",
    .config
    = {schema_of<node_config>(), schema_of<actors::engine_config>(), log_schema()},
    .rpcs = node_rpcs(),
    .commands = commands(),
  };
}

} // namespace troupe::apps
