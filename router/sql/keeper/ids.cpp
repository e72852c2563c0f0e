#include "router/sql/port/ids.hpp"

#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/work.hpp"

#include <algorithm>
#include <limits>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// Shorter than the deadline of a port's rpc, which the port repeats.
constexpr auto admission_deadline = duration{4s};

} // namespace

std::uint64_t reserve_ids(
  sql::world& world, const std::string& database, const std::string& table,
  std::uint64_t count, std::uint64_t above, std::uint64_t* former) {
  constexpr auto attempts = 200;
  const auto key = fmt::format("sql-id/{}/{}", database, table);
  for (auto i = 0; i < attempts; ++i) {
    const auto stored = world.read_row(key);
    const auto given = count_in(stored.value);
    const auto highest = std::max(given, above);
    if (
      std::max(count, std::uint64_t{1})
      > std::numeric_limits<std::uint64_t>::max() - highest)
      fail_task(ec::too_large, "the ids of {}.{} are used up", database, table);
    if (former != nullptr)
      *former = given;
    if (
      highest + count == given
      || world.write_row(key, std::to_string(highest + count), stored.version))
      return highest + 1;
  }
  fail_task(ec::busy, "too many nodes take ids at the same time; try again");
}

/// The connections for look-ups, which use them one at a time. A sleeping task keeps them open for
/// some seconds, and closes them if this node ceases to be the keeper.
struct id_allocator::finder {
  std::optional<sql::links> links{};
  bool is_busy = false;
};

keeper_reply id_allocator::take(sql::world& world, const id_request& x) {
  auto counter = std::uint64_t{0};
  auto result = keeper_reply{
    .number = reserve_ids(world, x.database, x.table, x.count, x.above, &counter)};
  if (
    x.given.empty()
    || (x.given.begin()->first > counter && x.given.rbegin()->first <= x.above))
    return result;
  const auto database = spread{current_map(world), x.database};
  if (map_version_ != database.map.version) {
    auto links = sql::links{world};
    index_ = index_across_slots(links, database, x.table);
    map_version_ = database.map.version;
  }
  if (index_
        .empty()) { // The servers see each duplicate. The ports only have to avoid them.
    result.map_version = map_version_;
    result.settled = result.number - 1;
    static_cast<void>(
      world.ask_nodes(id_block::life, {x.database, x.table, 0, result.settled}));
    return result;
  }
  for (const auto& node : world.ask_nodes(admission_deadline, x)) {
    if (!node.failure.empty())
      fail_task(ec::unreachable, "the node {} is silent: {}", node.name, node.failure);
    result.is_contested = result.is_contested || node.contests_ids;
  }
  if (x.has_table_locks)
    result.locked_index = index_;
  else if (!result.is_contested)
    find_rows(world, database.map, x, result);
  return result;
}

/// Never waits for a locked row, because the lock may be that of the asking client.
void id_allocator::find_rows(
  sql::world& world, const sharding_map& map, const id_request& x, keeper_reply& reply) {
  auto own = finder_.lock();
  if (!own) {
    finder_ = own = std::make_shared<finder>();
    world.start([&world, own] { world.sleep(10s); });
  }
  for (const auto end = world.now() + admission_deadline; own->is_busy; world.sleep(2ms))
    if (world.now() >= end)
      fail_task(ec::busy, "the slots are slow to tell whether they have the ids");
  own->is_busy = true;
  const auto why = try_call([&] {
    auto& links = own->links ? *own->links : own->links.emplace(world);
    for (const auto& [group, query] :
         id_look_ups(map, x.database, x.table, x.given, index_, "FOR UPDATE NOWAIT")) {
      auto& link = links.to(group);
      link.run(
        "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"); // It locks no gaps.
      const auto found = link.execute(query, admission_deadline);
      if (found.failure)
        reply.locked_index = index_;
      else if (!found.rows.empty())
        reply.failure = duplicate_id(found.rows[0].at(0).value_or(""), index_);
    }
  });
  own->is_busy = false;
  if (why) {
    own->links.reset();
    throw known_failure{why};
  }
}

std::string
index_across_slots(sql::links& links, const spread& x, const std::string& table) {
  const auto& layout = x.sharded().tables.at(table);
  const auto* id = layout.id_column();
  if (
    layout.what != table_layout::kind::split || id == nullptr
    || id == layout.column(layout.key))
    return {};
  auto models = read_definitions(links.to(x.home), x.name, {table});
  for (const auto& [name, columns] : models[table].unique_indexes)
    if (columns.size() == 1 && layout.column(columns.front()) == id)
      return name;
  return {};
}

} // namespace troupe::sql
