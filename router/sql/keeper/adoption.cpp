#include "router/sql/keeper/adoption.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/data/entry_kinds.hpp"
#include "router/sql/keeper/check.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/map/map_wire.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

bool looks_sharded(const group_survey& all, const std::string& name) {
  const auto is_slot = [&name](const auto& x) { return is_named_as_sql_slot(x, name); };
  return !groups_with(all, trial_schema(name)).empty()
         && std::ranges::any_of(all, [&](const auto& x) {
              return std::ranges::any_of(x.second.databases, is_slot);
            });
}

/// The databases that the map lacks or has in an older form, each with its newest mark. Servers
/// that only release 0.3 has used have no marks; then the map of a backup stands in.
std::map<std::string, sql::mark>
find_unadopted(sql::world& world, const group_survey& all) {
  auto result = std::map<std::string, sql::mark>{};
  const auto backup
    = or_throw(read_sql_map(world.read(router::sql_restored_entry_key).value));
  const auto map = current_map(world);
  for (const auto& name : backup.databases())
    if (!map.groups.contains(name))
      result[name].part = backup.part_of(name);
  for (const auto& [group, info] : all) {
    for (const auto& name : info.databases)
      if (looks_sharded(all, name) && !map.groups.contains(name))
        result[name];
    for (const auto& [name, mark] : info.marks)
      if (map.lags(name, mark.version, group) && mark.version > result[name].version)
        result[name] = mark;
  }
  return result;
}

/// Removes them from the map, before its version can pass that of their marks.
void forget_outdated(sql::world& world, const std::map<std::string, sql::mark>& all) {
  update_map(world, [&all](sharding_map& map) {
    for (const auto& [name, mark] : all) {
      if (!map.lags(name, mark.version))
        continue;
      for (const auto& x : map.part_of(name).groups) {
        map.groups.erase(x.first);
        map.held.erase(x.first);
      }
      map.sharded.erase(name);
    }
  });
}

/// A server's own counter also covers deleted rows. Returns the slots with other definitions.
std::vector<check_finding> raise_counters_to_slots(sql::world& world, const spread& x) {
  auto result = std::vector<check_finding>{};
  auto links = sql::links{world};
  for (const auto& [table, layout] : x.sharded().tables) {
    const auto model = show_create(links.to(x.home), x.name, table);
    auto next_id = model.next_id;
    for (const auto& schema : x.schemas_of(layout)) {
      const auto each = show_create(links.to(x.group_of(schema)), schema, table);
      next_id = std::max(next_id, each.next_id);
      if (each.form() != model.form())
        result.push_back(
          {"definition", schema, table, "a change of the table has not ended"});
    }
    if (next_id > 1)
      reserve_ids(world, x.name, table, 0, next_id - 1);
  }
  return result;
}

/// A mark can lag behind the last change, so it is compared with the schemas.
class adoption {
public:
  adoption(
    sql::world& world, const group_survey& all, std::string name, const sql::mark& newest,
    adoption_hints hints)
      : world_{world}, all_{all}, name_{std::move(name)}, part_{newest.part},
        hints_{std::move(hints)}, links_{world} {}

  void run() {
    if (part_.sharded.empty() && looks_sharded(all_, name_))
      begin_without_marks();
    rename_groups();
    add_schemas_apart();
    for (auto& [schema, group] : part_.groups)
      group = locate(schema, group);
    if (part_.find(name_) != nullptr) {
      read_tables(part_.sharded[name_]);
      note_findings(world_, name_, raise_counters_to_slots(world_, {part_, name_}));
    }
    store();
  }

private:
  [[noreturn]] void refuse(const std::string& why) const {
    fail_task(ec::wrong_state, "'{}' cannot be adopted: {}", name_, why);
  }

  void begin_without_marks() {
    if (hints_.slots == 0 || !hints_.values.contains(name_))
      refuse(fmt::format(
        "its servers have no marks; restore a backup of troupe, or name its home and slots with 'sql adopt {}=GROUP --slots N'",
        name_));
    part_.sharded[name_].slots = hints_.slots;
    part_.groups[name_];
    for (const auto& x : part_.schemas_of(name_))
      part_.groups[x];
  }

  /// `sql init` may have given the groups other names.
  void rename_groups() {
    auto names = std::map<std::string, std::string>{};
    for (const auto& [group, info] : all_) {
      const auto* found = find_or_null(info.marks, name_);
      if (found == nullptr || !found->part.uses(name_, found->group))
        continue;
      if (!part_.uses(name_, found->group) || !names.emplace(found->group, group).second)
        refuse(fmt::format(
          "the mark in {} contradicts that of another group; delete its row from mysql.troupe_map at the master whose schemas are not the current ones",
          group));
    }
    for (auto& x : part_.groups)
      if (names.contains(x.second))
        x.second = names.at(x.second);
      else if (!all_.contains(x.second) ? !x.second.empty() : had_other_name(x.second))
        if (!hints_.values.contains(x.first))
          refuse(fmt::format(
            "{} was in a group {} whose servers this cluster lacks; use 'sql init' with them, the last master first",
            x.first, x.second));
  }

  [[nodiscard]] bool had_other_name(const std::string& group) const {
    const auto& marks = all_.at(group).marks;
    return marks.contains(name_) && marks.at(name_).group != group;
  }

  void add_schemas_apart() {
    for (const auto& [group, info] : all_)
      for (const auto& x : info.databases) {
        if (
          part_.database_of(x).empty() || part_.groups.contains(x)
          || x == trial_schema(name_))
          continue;
        for (const auto& table : show_tables(links_.to(group), x)) {
          if (!x.starts_with(name_ + "__t"))
            refuse(fmt::format("{} has {}, which is none of its slots", group, x));
          part_.sharded[name_].tables[table] = {table_layout::kind::apart, {}, x};
          part_.groups[x];
        }
      }
  }

  std::string locate(const std::string& schema, std::string group) {
    const auto owners = groups_with(all_, schema);
    const auto is_named = hints_.values.contains(schema);
    if (is_named)
      group = hints_.values.at(schema);
    if (!group.empty())
      require_group(world_.groups(), group);
    if (!has_element(owners, group)) {
      for (const auto& x : all_)
        if (!x.second.failure.empty())
          refuse(x.second.failure);
      // After DROP DATABASE, or an interrupted `sql shard`, nothing is lost with a schema.
      if (owners.empty() && !group.empty() && !has_tables())
        return group;
      if (owners.empty())
        refuse(fmt::format(
          "no group has {}; use 'sql init' with its servers, or load it from their backup",
          schema));
      if (is_named || owners.size() > 1)
        refuse(fmt::format(
          "{0} is in {1}; name the current one with 'sql adopt {0}=GROUP'", schema,
          fmt::join(owners, " and ")));
      group = owners.front();
    }
    for (const auto& table : show_tables(links_.to(group), schema))
      if (table.starts_with(fence_prefix))
        refuse(fmt::format(
          "a move of {0} was interrupted in its pause. If programs have written to its target, use 'sql adopt {0}=GROUP'. Otherwise give the tables in {1} their names from mysql.troupe_fences",
          schema, group));
    return group;
  }

  [[nodiscard]] bool has_tables() const {
    const auto* x = part_.find(name_);
    return x != nullptr && std::ranges::any_of(x->tables, [](const auto& each) {
             return !each.second.columns.empty();
           });
  }

  void read_tables(sharded_database& to) {
    using enum table_layout::kind;
    const auto models = read_definitions(links_.to(part_.group_of(name_)), name_);
    for (const auto& [table, model] : models) {
      const auto& key = hints_.values[name_ + "." + table];
      if (key == "*")
        to.tables.try_emplace(table, table_layout{global});
      else if (model.column(key) != nullptr)
        to.tables.try_emplace(table, table_layout{split, key});
    }
    for (auto& [table, layout] : to.tables)
      layout.columns = models.contains(table) ? models.at(table).routed_columns()
                                              : std::vector<table_column>{};
    for (const auto& schema : part_.schemas_of(name_)) {
      auto& link = links_.to(part_.group_of(schema));
      for (const auto& table : show_tables(link, schema)) {
        if (
          (models.contains(table) && to.tables.contains(table))
          || !has_any_row(link, schema, table))
          continue;
        refuse(fmt::format(
          "{}.{} has rows, but {}", schema, table,
          models.contains(table)
            ? fmt::format(
              "no mark has its key; use 'sql adopt {}.{}=COLUMN', or '=*' for a global table",
              name_, table)
            : fmt::format(
              "the home schema lacks the table; create it there, or name the home with 'sql adopt {}=GROUP'",
              name_)));
      }
    }
    to.jobs_begun = has_tables() ? 1 : 0; // With 0, the keeper creates missing slots.
  }

  void store() {
    auto highest = std::uint64_t{0};
    for (const auto& x : all_)
      for (const auto& mark : x.second.marks)
        highest = std::max(highest, mark.second.version);
    update_map(world_, [&](sharding_map& map) {
      if (map.groups.contains(name_))
        return;
      // That job may have ended long ago, and a TRUNCATE must not run again.
      set_entry(world_, std::string{job_prefix} + name_, std::nullopt);
      map.groups.insert(part_.groups.begin(), part_.groups.end());
      map.sharded.insert(part_.sharded.begin(), part_.sharded.end());
      map.version = std::max(map.version, highest) + version_leap;
    });
    world_.tell(name_, "it is adopted from its servers");
    // From now on, the former cluster of these servers finds its map outdated.
    for (const auto& x : all_)
      if (part_.uses(name_, x.first))
        write_marks(world_, links_.to(x.first), name_);
  }

  sql::world& world_;
  const group_survey& all_;
  std::string name_;
  sharding_map part_;
  adoption_hints hints_;
  links links_;
};

} // namespace

std::string adopt_databases(sql::world& world, const adoption_hints& hints) {
  if (hints.slots > slots_max)
    fail_task(ec::invalid_argument, "a database has 1 to 256 slots");
  require_new_nodes(world);
  const auto all = survey_groups(world);
  forget_outdated(world, find_unadopted(world, all));
  const auto map = current_map(world);
  auto failures = std::vector<std::string>{};
  for (const auto& [group, info] : all) {
    if (info.failure.empty())
      continue;
    failures.push_back(info.failure);
    // The next version of the map would hide newer marks in that group.
    for (const auto& x : map.groups)
      if (x.second == group)
        fail_task(ec::unreachable, info.failure);
  }
  if (all.empty())
    failures.emplace_back("there is no group of database servers; see 'sql init'");
  auto adopted = std::vector<std::string>{};
  for (const auto& x : find_unadopted(world, all))
    if (const auto why = try_call([&] {
          adoption{world, all, x.first, x.second, hints}.run();
        }))
      failures.push_back(sentence_of(why));
    else
      adopted.push_back(x.first);
  if (!failures.empty())
    fail_task(ec::wrong_state, join(failures, "; "));
  await_nodes(world, current_map(world).version, 8s);
  return adopted.empty() ? "the map has all databases of the servers"
                         : fmt::format("adopted: {}", fmt::join(adopted, ", "));
}

void require_adopted(
  sql::world& world, const group_survey& all, const std::string& schema) {
  for (const auto& x : find_unadopted(world, all))
    if (schema == x.first || schema.starts_with(x.first + "__"))
      fail_task(ec::wrong_state, text_for_outdated(x.first));
}

void mark_watch::tick(sql::world& world) {
  constexpr auto alert = alert_kind{.condition = "sql_map_outdated", .is_critical = true};
  const auto restored = world.read(router::sql_restored_entry_key).version;
  auto present = std::vector{restored, world.read(std::string{map_key}).version};
  for (const auto& x : world.groups())
    present.push_back(x.second.master ? x.second.epoch + 1 : 0);
  if (std::exchange(seen_, present) == present && world.now() < due_)
    return;
  due_ = {};
  if (!uncounted_)
    uncounted_ = current_map(world).databases();
  const auto all = survey_groups(world);
  forget_outdated(world, find_unadopted(world, all));
  auto ended = alerted_;
  for (const auto& x : find_unadopted(world, all)) {
    const auto why
      = restored == 0 ? fail(ec::wrong_state, text_for_outdated(x.first)) : try_call([&] {
          adoption{world, all, x.first, x.second, {}}.run();
        });
    if (!why)
      continue;
    world.alert(alert, x.first, sentence_of(why));
    alerted_.insert(x.first);
    ended.erase(x.first);
  }
  for (const auto& x : ended) {
    world.alert(alert, x, {});
    alerted_.erase(x);
  }
  auto is_done = alerted_.empty();
  for (const auto& x : all) {
    auto why = error{};
    if (x.second.failure.empty())
      why = try_call([&] { write_marks(world, *world.connect(x.first)); });
    world.alert(
      {"sql_marks_missing"}, x.first,
      why == ec::wrong_state ? "mysql.troupe_map cannot be written: " + sentence_of(why)
                             : "");
    is_done = is_done && x.second.failure.empty() && !why;
  }
  if (is_done && restored != 0)
    is_done = world.write(router::sql_restored_entry_key, std::nullopt, restored);
  const auto map = current_map(world);
  std::erase_if(*uncounted_, [&](const std::string& x) {
    return map.find(x) == nullptr || !try_call([&] {
             raise_counters_to_slots(world, {map, x});
           });
  });
  due_ = world.now() + (is_done && uncounted_->empty() ? 20s : 1s);
}

} // namespace troupe::sql
