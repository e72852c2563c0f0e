#include "router/sql/moves/requests.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/keeper/requests.hpp"
#include "router/sql/moves/move.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Ended moves count too, until their old tables are dropped.
constexpr auto stored_moves_max = std::size_t{1024};

std::string
present_group(sql::world& world, const sharding_map& map, const std::string& schema) {
  if (const auto group = map.group_of(schema); !group.empty())
    return std::string{group};
  auto found = owning_group(world, schema);
  if (found.empty())
    fail_task(ec::not_found, "no database '{}'; 'sql databases' lists them", schema);
  return found;
}

/// A node that is cut off may still believe that the schema is at the target, and would write
/// into the unfinished copy.
void check_former_moves(
  const schema_move& x, const std::vector<schema_move>& former,
  const std::vector<std::string>& dead_nodes) {
  for (const auto& other : former) {
    if (other.schema != x.schema)
      continue;
    if (!other.has_ended())
      fail_task(
        ec::busy, "{0} is moving to {1}; wait for that, or use 'sql cancel {0}'",
        x.schema, other.to);
    if (
      other.now_in == schema_move::phase::done && other.from == x.to
      && !dead_nodes.empty())
      fail_task(
        ec::wrong_state,

        "the dead node {} may not know that {} has left {}; start the node, or remove it "
        "from the cluster",
        dead_nodes.front(), x.schema, x.to);
  }
}

/// The slots of a database are alike, so one of them is checked for each pair of groups.
void enqueue_moves(
  const move_requests& in, const sharding_map& map, std::vector<schema_move> moves) {
  auto& world = in.world;
  require_new_nodes(world);
  auto checked = std::set<std::pair<std::string, std::string>>{};
  const auto former = all_moves(world);
  if (former.size() + moves.size() > stored_moves_max)
    fail_task(ec::busy, "there are too many moves; wait, or shorten sql.keep_moved");
  for (const auto& x : moves)
    check_former_moves(x, former, in.dead_nodes);
  for (auto& x : moves)
    if (checked.emplace(x.from, x.to).second)
      in.make(x, [] {})->check(map);
  // The time keeps the name of an archive from being used again.
  auto id
    = static_cast<std::uint64_t>(to_milliseconds(world.wall_time().time_since_epoch()));
  const auto present = all_moves(world);
  if (!present.empty())
    id = std::max(id, present.back().id + 1);
  for (auto& x : moves) {
    check_former_moves(x, present, in.dead_nodes);
    x.id = id++;
    if (!world.write(move_key(x.id), print_move(x), 0))
      fail_task(ec::busy, "somebody else has asked for a move just now; try again");
    for (const auto& other : present)
      if (other.schema == x.schema && other.now_in > schema_move::phase::done)
        forget_move(world, other.id);
    world.tell(x.schema, fmt::format("it is to move from {} to {}", x.from, x.to));
  }
}

bool belongs_to(const sharding_map& map, const schema_move& x, const std::string& name) {
  return x.schema == name || map.database_of(x.schema) == name;
}

/// Names the schemas other than slots that keep a group from being empty.
std::string schemas_outside(
  const sharding_map& map, const std::string& database,
  const std::vector<std::string>& groups) {
  auto schemas = map.schemas_of(database);
  schemas.erase(schemas.begin(), schemas.begin() + map.find(database)->slots);
  schemas.insert(schemas.begin(), database);
  auto result = std::string{};
  for (const auto& x : schemas)
    if (!has_element(groups, map.group_of(x)))
      result += fmt::format(
        ". {0} is no slot and stays in {1}, unless you use 'sql move {0} GROUP'", x,
        map.group_of(x));
  return result;
}

} // namespace

std::string
move_requests::move(const std::string& schema, const std::string& group) const {
  require_group(world.groups(), group);
  const auto map = current_map(world);
  const auto database = map.database_of(schema);
  if (
    schema.starts_with(archive_prefix)
    || (!database.empty() && !has_element(map.schemas_of(database), schema)))
    fail_task(
      ec::invalid_argument, "'{}' is neither a database nor a slot that can move",
      schema);
  const auto x = schema_move{
    .schema = schema, .from = present_group(world, map, schema), .to = group};
  if (x.from == group) {
    check_former_moves(x, all_moves(world), {});
    return fmt::format("{} is in {} already", schema, group);
  }
  enqueue_moves(*this, map, {x});
  return fmt::format(
    "{} moves from {} to {}{}; 'sql moves' shows the progress", schema, x.from, group,
    map.find(schema) != nullptr ? ", without its slots" : "");
}

std::string move_requests::rebalance(
  const std::string& database, std::vector<std::string> groups) const {
  if (groups.empty())
    for (const auto& x : world.groups())
      groups.push_back(x.first);
  for (const auto& x : groups) {
    require_group(world.groups(), x);
    if (std::ranges::count(groups, x) > 1)
      fail_task(ec::invalid_argument, "the group {} is named twice", x);
  }
  const auto former = all_moves(world);
  const auto map = current_map(world);
  const auto* sharded = map.find(database);
  if (sharded == nullptr || groups.empty())
    fail_task(
      ec::not_found, "'{}' is no sharded database; 'sql move' moves other ones",
      database);
  for (const auto& x : former)
    if (!x.has_ended() && map.database_of(x.schema) == database)
      fail_task(
        ec::busy,

        "{} is moving; wait for that, or use 'sql cancel {}'", x.schema, database);
  auto slots = std::vector<std::string>{};
  for (auto i = std::uint32_t{0}; i < sharded->slots; ++i)
    slots.emplace_back(map.group_of(slot_schema(database, i, sharded->slots)));
  auto moves = std::vector<schema_move>{};
  for (const auto& [slot, group] : even_out(slots, groups))
    moves.push_back(
      {.schema = slot_schema(database, slot, sharded->slots),
       .from = slots[slot],
       .to = group});
  const auto rest = schemas_outside(map, database, groups);
  if (moves.empty())
    return fmt::format("the slots of {} are even already{}", database, rest);
  enqueue_moves(*this, map, moves);
  return fmt::format(
    "{} of the {} slots of {} will move; 'sql moves' shows the progress{}", moves.size(),
    sharded->slots, database, rest);
}

std::string move_requests::cancel(const std::string& name) const {
  const auto map = current_map(world);
  auto moves = all_moves(world);
  auto count = 0;
  std::ranges::reverse(moves); // Otherwise the mover would begin the next one.
  for (const auto& each : moves) {
    if (each.now_in >= schema_move::phase::cleaning || !belongs_to(map, each, name))
      continue;
    change_move(world, each.id, [](schema_move& x) { x.is_cancelled = true; });
    ++count;
  }
  if (count == 0)
    fail_task(ec::not_found, "'{}' has no move that can still be cancelled", name);
  return fmt::format(
    "{} cancelled, unless the map changes just now; 'sql moves' shows the outcome",
    count == 1 ? "the move is" : fmt::format("{} moves are", count));
}

std::map<std::uint32_t, std::string>
even_out(const std::vector<std::string>& slots, std::vector<std::string> groups) {
  auto counts = std::map<std::string, std::size_t>{};
  for (const auto& x : slots)
    ++counts[x];
  // The groups that have most get the larger shares.
  std::ranges::stable_sort(
    groups, std::greater{}, [&counts](const std::string& x) { return counts[x]; });
  auto room = std::map<std::string, std::size_t>{};
  for (auto i = std::size_t{0}; i < groups.size(); ++i)
    room[groups[i]]
      = slots.size() / groups.size() + (i < slots.size() % groups.size() ? 1 : 0);
  auto result = std::map<std::uint32_t, std::string>{};
  for (auto i = std::uint32_t{0}; i < slots.size(); ++i) {
    if (room[slots[i]] > 0)
      --room[slots[i]];
    else
      result[i] = {};
  }
  for (auto& x : result) {
    x.second
      = *std::ranges::max_element(groups, {}, [&room](const auto& y) { return room[y]; });
    --room[x.second];
  }
  return result;
}

} // namespace troupe::sql
