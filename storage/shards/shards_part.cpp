#include "actors/base/text.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/link_config.hpp"
#include "cluster/membership/ask_peer_actor.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"
#include "storage/shards/codecs_wire.hpp"
#include "storage/shards/messages.hpp"
#include "storage/shards/parts.hpp"
#include "storage/shards/shard_rows_wire.hpp"
#include "storage/shards/shards_actor.hpp"
#include "storage/shards/storage_config.hpp"
#include "storage/store/store_config.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;
using parts::tone;

std::vector<actors::child_spec> children(parts::environment& in) {
  auto result = in.child("shards", [&in] {
    const auto self = in.get<cluster::stored_identity>();
    const auto tools = in.get<shards_tools>();
    auto environment = shards_environment{};
    environment.context = &in.context;
    environment.directory = in.names;
    environment.links = in.get<cluster::links_actor>();
    environment.membership = in.get<cluster::membership_actor>();
    environment.registry = in.get<registry::registry_actor>();
    environment.files = in.get<disk*>();
    environment.room = in.get<disk_room*>();
    environment.open_store = tools.open_store;
    environment.check_copy = tools.check_copy;
    environment.bulk_window_bytes
      = in.config_of<cluster::link_config>().window_bulk_bytes;
    environment.commands = in.get<const evaluator*>();
    environment.self = self.id;
    environment.incarnation = self.incarnation;
    environment.charter = in.get<cluster::charter>();
    environment.loops = in.loops;
    environment.threads = in.loops != nullptr;
    environment.observer = tools.observer;
    environment.long_ratio = tools.long_ratio;
    environment.alarm = std::make_shared<damage_alarm>(
      parts::alerts_of(*in.locator), self.name.value(), *environment.files,
      shards_directory);
    in.locator->put(environment.alarm);
    environment.reluctant = reluctance_of(*in.locator);
    environment.note_master = [locator = in.locator, node = self.name.value()](
                                shard_id shard, epoch at, const std::string& why) {
      const auto name = "shard " + to_string(shard);
      // The kind `master` has one event for each change, which scripts may count.
      parts::note(
        *locator, {.kind = "placement",
                   .text = node + " took over " + name + " in epoch " + to_string(at)
                           + ", because " + why,
                   .node = node,
                   .subject = name});
    };
    auto memory = tools.memory;
    memory.write_buffer_bytes
      = in.config_of<store_config>().following(memory).write_buffer_bytes;
    auto config = in.config_of<storage_config>().following(memory);
    // The sizes of segments and flushes follow from it.
    if (environment.room != nullptr)
      if (const auto most = environment.room->plan().work_bytes())
        config.log_keep_bytes = std::min<std::size_t>(config.log_keep_bytes, *most);
    return in.spawn_blocking(
      make_shards, std::move(environment), config, in.random.fork());
  });
  // The actor waits for its own children, which wait for the disk.
  result.shutdown_deadline = actors::no_deadline;
  return {std::move(result)};
}

// -- rpcs

// A node that takes longer is omitted. The other nodes know enough about its replicas.
constexpr auto peer_deadline = duration{1s};

void own_shards(
  const parts::rpc_context& in, const v1::OwnShardsQuery&,
  const parts::answer<v1::OwnShardsQuery>& to) {
  in.request<shards_actor>(
    to, atom::list_shards_v,
    [to, sizes = in.get<shard_sizes>().bytes](const node_replicas& x) {
      auto reply = v1::OwnShardsQuery::Reply{};
      for (const auto& each : x.replicas) {
        auto& row = *reply.add_replicas();
        to_wire(each, row);
        if (const auto found = sizes.find(each.shard); found != sizes.end())
          row.set_bytes(found->second);
      }
      to(std::move(reply));
    });
}

/// The collected replies of actors and other nodes.
struct answers {
  shards_info info;
  v1::PlanQuery::Reply plan;
  std::map<std::pair<std::uint32_t, std::uint64_t>, std::uint64_t>
    bytes; // By shard and replica.

  /// Ignores invalid entries. The actors that use the entries log them.
  void take(const std::vector<registry::view_entry>& configs) {
    for (const auto& x : configs) {
      if (!x.owner.is_catalog())
        continue;
      if (x.key.name == slot_map_key) {
        if (auto slots = decode_slot_map(x.value))
          info.slots = std::move(*slots);
      } else if (x.key.name == node_names_key) {
        if (auto names = decode_node_names(x.value))
          info.names = std::move(*names);
      } else if (shard_of_placement_key(x.key.name)) {
        if (auto placed = decode_placement(x.value))
          info.placed.push_back(std::move(*placed));
      }
    }
  }

  void take(const node_id& from, const v1::OwnShardsQuery::Reply& x) {
    auto& reported = info.reported.emplace_back(node_shards{from, {}});
    for (const auto& each : x.replicas()) {
      if (!from_wire(each, reported.replicas.emplace_back()))
        reported.replicas.pop_back();
      if (each.has_bytes())
        bytes[{each.shard(), each.replica()}] = each.bytes();
    }
  }

  void add_sizes(v1::ShardRow& shard) const {
    auto is_of_master = false;
    for (auto& replica : *shard.mutable_replicas()) {
      const auto found = bytes.find({shard.shard(), replica.replica()});
      if (found == bytes.end())
        continue;
      replica.set_bytes(found->second);
      if (is_of_master)
        continue;
      is_of_master = shard.has_master() && replica.node() == shard.master();
      shard.set_bytes(
        is_of_master ? found->second : std::max(shard.bytes(), found->second));
    }
  }
};

void shards(
  const parts::rpc_context& in, const v1::ShardsQuery&,
  const parts::answer<v1::ShardsQuery>& to) {
  const auto& locator = *in.node->locator;
  if (!in.need<shards_actor>(to))
    return;
  auto all = parts::gathering<answers>::make(3, [to](const answers& x) {
    auto reply = v1::ShardsQuery::Reply{};
    for (auto& row : compose_shards(x.info)) {
      x.add_sizes(row);
      *reply.add_shards() = std::move(row);
    }
    reply.set_waiting(x.plan.waiting());
    *reply.mutable_moving() = x.plan.moving();
    *reply.mutable_obstacles() = x.plan.obstacles();
    to(std::move(reply));
  });
  // Until the catalog says where it is itself.
  if (auto founded = founding_of(locator.get<cluster::charter>()))
    all->state.info.placed.push_back(new_placement(catalog_shard, std::move(*founded)));
  in.ask(v1::PlanQuery{}, [all](expected<v1::PlanQuery::Reply> x) {
    if (x)
      all->state.plan = std::move(*x);
    all->one_less();
  });
  const auto omitted = [all](const error&) { all->one_less(); };
  in.self
    ->request(
      locator.get<registry::registry_actor>(), peer_deadline,
      registry::lookup{registry::entry_kind::config, {}})
    .then(
      [all](const std::vector<registry::view_entry>& x) {
        all->state.take(x);
        all->one_less();
      },
      omitted);
  in.self
    ->request(
      locator.get<cluster::membership_actor>(), peer_deadline, cluster::atom::members_v)
    .then(
      [in, all](const std::vector<cluster::member>& members) {
        all->state.info.members = members;
        for (const auto& x : members)
          if (present(x.state)) {
            ++all->missing;
            cluster::ask_peer<v1::OwnShardsQuery>(
              in, x.node.id, {}, peer_deadline,
              [all, node = x.node.id](const expected<v1::OwnShardsQuery::Reply>& y) {
                if (y)
                  all->state.take(node, *y);
                all->one_less();
              });
          }
        all->one_less();
      },
      omitted);
}

// -- output for people

std::string range_text(const v1::SlotRow& x) {
  const auto first = std::to_string(x.first());
  return x.last() == x.first() ? first : first + "-" + std::to_string(x.last());
}

std::string lsn_text(bool known, std::uint64_t x) {
  return known ? std::to_string(x) : "?";
}

/// Values that concern the whole shard are only in its first row.
void add_rows(const v1::ShardRow& x, parts::text_table& out) {
  auto shard = std::vector<parts::table_cell>{
    {std::to_string(x.shard())},
    {std::to_string(x.epoch())},
    x.has_master() ? parts::table_cell{x.master(), tone::good}
                   : parts::table_cell{"none", tone::bad},
    {x.shard() == 0 ? "catalog" : join(x.slots(), ",", range_text)}};
  for (const auto& replica : x.replicas()) {
    const auto head = std::exchange(shard, std::vector<parts::table_cell>(4));
    const auto& role = replica.role();
    const auto& state = replica.progress().empty() ? replica.state() : replica.progress();
    const auto size = parts::readable_bytes(static_cast<double>(replica.bytes()));
    const auto warn_unless = [](bool ok) { return ok ? tone::plain : tone::warning; };
    out.add(
      {{">SHARD", head[0]},
       {">EPOCH", head[1]},
       {"MASTER", head[2]},
       {"SLOTS", head[3]},
       {"NODE", replica.node()},
       {"STATE", state, warn_unless(state == "alive")},
       {"ROLE", role, role == "master" ? tone::good : warn_unless(role == "slave")},
       {">DURABLE", lsn_text(replica.has_durable(), replica.durable())},
       {">COMMIT", lsn_text(replica.has_commit(), replica.commit())},
       {">APPLIED", lsn_text(replica.has_applied(), replica.applied())},
       {">LAG", lsn_text(replica.has_lag(), replica.lag()),
        warn_unless(replica.has_lag() && replica.lag() == 0)},
       {">SIZE", replica.has_bytes() ? size : "?"}});
  }
}

expected<parts::shown>
view_shards(const v1::ShardsQuery::Reply& x, const parts::invocation& call) {
  const auto number = call.first_argument();
  auto text = parts::empty_table(x.waiting().empty() ? "no shards" : x.waiting());
  auto rows = std::vector<v1::ShardRow>{};
  for (const auto& row : x.shards())
    if (number.empty() || std::to_string(row.shard()) == number) {
      rows.push_back(row);
      add_rows(row, text);
    }
  if (!number.empty() && rows.empty())
    return fail(ec::not_found, "no shard " + number);
  const auto add_note = [&](const std::string& what) {
    text.notes.push_back({what, tone::warning});
  };
  if (!x.waiting().empty() && !text.rows.empty())
    add_note(x.waiting());
  for (const auto& row : rows)
    for (const auto& replica : row.replicas())
      if (!replica.why().empty())
        add_note(
          "shard " + std::to_string(row.shard()) + " on " + replica.node() + ": "
          + replica.why());
  if (number.empty())
    std::ranges::for_each(x.obstacles(), add_note);
  return parts::shown{parts::to_json_array(rows), std::move(text)};
}

std::vector<std::string>
shard_numbers(const v1::ShardsQuery::Reply& x, std::string_view) {
  auto result = std::vector<std::string>{};
  for (const auto& row : x.shards())
    result.push_back(std::to_string(row.shard()));
  return result;
}

std::vector<parts::rpc> shard_rpcs() {
  return {parts::read_only(shards), parts::read_only(own_shards)};
}

} // namespace

parts::part shards_part() {
  return {
    .name = "shards",
    .stage = parts::part_stage::member,
    .needs = {"registry"},
    .config = {schema_of<storage_config>(), schema_of<store_config>()},
    .register_codecs = register_codecs,
    .children = children,
    .rpcs = shard_rpcs(),
    .commands
    = {{.name = "shards",
        .parameters = {{"SHARD", "shard"}},
        .about = "list the shards with their masters, slots and replicas",
        .details
        = "Shard 0 is the catalog. DURABLE, COMMIT and APPLIED are log sequence numbers. "
          "LAG is the number of records in the master's log that are not yet on the "
          "replica's disk. SIZE is that of the replica's database, without the newest writes, "
          "which are only in the log. ? means that its node has not told it.\n"
          "STATE is that of the node, or what happens to the replica: joining, leaving, "
          "resync, damaged, or waits (for 'shard rejoin').",
        .run = parts::showing<v1::ShardsQuery>(view_shards)}},
    .names = {parts::names_from<v1::ShardsQuery>("shard", shard_numbers)},
  };
}

} // namespace troupe::storage
