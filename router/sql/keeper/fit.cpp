#include "router/sql/keeper/fit.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/keeper/definitions.hpp"
#include "router/sql/keeper/marks.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

// Accounts, then rights, and then the rights on columns that a REVOKE has taken along.
constexpr auto rights_rounds = 4;

/// What exists in these schemas, as far as anybody has a right on its like in `database`.
object_set objects_in(
  server_link& link, const std::vector<std::string>& schemas, const grants& home,
  const std::string& database) {
  using enum grant_target::kind;
  auto names = std::set<std::string>{};
  for (const auto& holder : home.holders)
    for (const auto& x : holder.second.rights)
      if (x.first.what >= table && x.first.schema == database)
        names.insert(x.first.name);
  auto result = object_set{};
  if (names.empty() || schemas.empty())
    return result;
  for (const auto& x : link.run(fmt::format(
         "SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME FROM information_schema.COLUMNS "
         "WHERE TABLE_SCHEMA IN ({}) AND TABLE_NAME IN ({})",
         quoted_texts(schemas), quoted_texts({names.begin(), names.end()})))) {
    result.insert({{table, x.at(0), x.at(1)}, {}});
    result.insert({{table, x[0], x[1]}, x.at(2)});
  }
  for (const auto& x : link.run(fmt::format(
         "SELECT ROUTINE_SCHEMA, ROUTINE_NAME, ROUTINE_TYPE FROM "
         "information_schema.ROUTINES WHERE ROUTINE_SCHEMA IN ({})",
         quoted_texts(schemas))))
    result.insert({{x.at(2) == "FUNCTION" ? function : procedure, x[0], x[1]}, {}});
  return result;
}

bool is_namesake_in(const grants& target, const grantee& role) {
  return target.holders.contains(role) && target.holders.at(role).is_namesake;
}

/// MySQL names the default roles, which ALTER USER does not accept beside a password.
std::string alteration_like(std::string creation) {
  if (const auto at = creation.rfind(" DEFAULT ROLE `"); at != std::string::npos)
    if (const auto end = creation.find("` REQUIRE ", at); end != std::string::npos)
      creation.erase(at, end + 1 - at);
  return "ALTER" + creation.substr(std::string_view{"CREATE"}.size());
}

/// Global rights and roles and, `with_schemas`, the rights on databases.
void add_changes_of_holder(
  const grantee& who, const principal& former, const principal& present,
  const principal& copy, const grants& target, bool with_schemas,
  std::vector<std::string>& out) {
  auto wanted = copy.rights;
  for (const auto& [on, privileges] : former.rights)
    for (const auto& x : privileges)
      if (!present.rights.contains(on) || !present.rights.at(on).contains(x))
        wanted[on].erase(x);
  for (const auto& [on, privileges] : present.rights)
    for (const auto& x : privileges)
      if (!former.rights.contains(on) || !former.rights.at(on).contains(x))
        wanted[on].insert(x);
  for (const auto& [on, privileges] : wanted)
    if (
      on.what == grant_target::kind::global
      || (with_schemas && on.what == grant_target::kind::schema)
      || (on.what == grant_target::kind::role && target.holders.contains(on.name) && !is_namesake_in(target, on.name)))
      add_grants(who, on, find_or(copy.rights, on), privileges, out);
  if (
    !present.default_role.empty() && copy.default_role == former.default_role
    && copy.default_role != present.default_role
    && !is_namesake_in(target, quoted_text(present.default_role)))
    out.push_back(
      fmt::format("SET DEFAULT ROLE {} FOR {}", quoted_name(present.default_role), who));
}

bool is_granted_as_role(const grants& all, const grantee& who) {
  return std::ranges::any_of(all.holders, [&who](const auto& x) {
    return x.second.rights.contains({grant_target::kind::role, {}, who});
  });
}

/// Creates accounts, and changes passwords. Notes the conflicts.
std::vector<std::string> plan_holders(rights_copy& x, const grants& copies) {
  auto result = std::vector<std::string>{};
  const auto needed = holders_for(x.present, x.database, false);
  for (const auto& who : holders_for(x.present, x.database, true)) {
    const auto& holder = x.present.holders.at(who);
    const auto* copy = find_or_null(copies.holders, who);
    const auto* former = find_or_null(x.former.holders, who);
    const auto is_known = former != nullptr;
    if (copy == nullptr) {
      if (is_known && *former == holder && !needed.contains(who))
        continue; // Somebody has dropped it there.
      // MySQL grants the default roles when it creates an account.
      if (
        x.target.server().is_mysql
        && std::ranges::any_of(holder.rights, [&copies](const auto& each) {
             return each.first.what == grant_target::kind::role
                    && is_namesake_in(copies, each.first.name);
           }))
        continue;
      x.created.insert(who);
      if (holder.is_restricted)
        x.conflicts.push_back(fmt::format(
          "the account {} has partial revokes, which troupe does not copy; create it in "
          "the group {} yourself",
          who, x.target.server().group));
      else if (who == "PUBLIC")
        result.emplace_back("GRANT USAGE ON *.* TO PUBLIC");
      else // MySQL names the default roles when it creates an account.
        result.insert(
          is_granted_as_role(x.present, who) ? result.begin() : result.end(),
          holder.is_role ? "CREATE ROLE " + who
                         : x.home.value("SHOW CREATE USER " + who));
    } else if (copy->is_namesake) {
      x.conflicts.push_back(fmt::format(
        "the role {} has other members or rights in the group {} than in {}; give it the "
        "same members, or drop it there",
        who, x.target.server().group, x.home.server().group));
    } else if (is_known && copy->hash == former->hash && copy->hash != holder.hash) {
      result.push_back(alteration_like(x.home.value("SHOW CREATE USER " + who)));
    } else if (passwords_differ(holder, *copy)) {
      x.conflicts.push_back(fmt::format(
        "the account {} has another password in the group {} than in {}; give it the "
        "same one, or drop it there",
        who, x.target.server().group, x.home.server().group));
    }
  }
  return result;
}

void seed_accounts(
  sql::world& world, const std::string& group, const std::set<std::string>& sources) {
  auto links = sql::links{world};
  // While this waits for the new master, ports create further accounts there themselves.
  auto earlier = std::map<std::string, grants>{};
  for (const auto& x : sources)
    earlier[x] = read_grants(links.to(x));
  auto& target = links.to(group);
  if (!databases_at(target).empty())
    return;
  const auto map = current_map(world);
  for (const auto& source : earlier) {
    auto& from = links.to(source.first);
    if (from.server().is_mysql != target.server().is_mysql)
      continue;
    auto present = read_grants(from);
    const auto is_later
      = [&source](const grantee& x) { return !source.second.holders.contains(x); };
    std::erase_if(present.holders, [&](const auto& x) { return is_later(x.first); });
    for (auto& holder : present.holders)
      std::erase_if(holder.second.rights, [&](const auto& x) {
        auto schema = x.first.schema;
        std::erase(schema, '\\');
        return x.first.what == grant_target::kind::role
                 ? is_later(x.first.name)
                 : !map.database_of(schema).empty();
      });
    const auto none = grants{};
    auto copy = rights_copy{from, target, {}, {}, present, none};
    copy.apply();
    for (const auto& x : copy.conflicts)
      world.tell("mysql", x);
  }
}

} // namespace

std::vector<std::string> rights_copy::plan() {
  conflicts.clear();
  const auto is_at_home = home.server().group == target.server().group;
  auto copies = read_grants(target);
  auto result = std::vector<std::string>{};
  auto all = schemas;
  std::erase(all, database);
  if (!is_at_home) {
    if (!database.empty())
      all.push_back(database);
    mark_namesakes(present, former, database, copies);
    result = plan_holders(*this, copies);
    if (!result.empty())
      return result;
    const auto nobody = principal{};
    const auto holders = holders_for(present, database, true);
    const auto former_holders = holders_for(former, database, true);
    for (const auto& [who, copy] : copies.holders) {
      const auto& now = present.holders.contains(who) ? present.holders.at(who) : nobody;
      const auto& before = former_holders.contains(who) && !created.contains(who)
                             ? former.holders.at(who)
                             : nobody;
      if (
        (holders.contains(who) || former_holders.contains(who)) && !now.is_restricted
        && !passwords_differ(&now == &nobody ? before : now, copy))
        add_changes_of_holder(
          who, before, now, copy, copies,
          database.empty() && present.has_patterns == copies.has_patterns, result);
    }
  }
  const auto objects = objects_in(target, all, present, database);
  for (const auto& x : all)
    std::ranges::move(
      schema_grants(present, database, copies, x, objects, x == database),
      std::back_inserter(result));
  return result;
}

void rights_copy::check() {
  static_cast<void>(plan());
  if (!conflicts.empty())
    fail_task(ec::already_exists, conflicts.front());
}

void rights_copy::apply() {
  auto why = error{};
  for (auto round = 0; round < rights_rounds; ++round) {
    const auto statements = plan();
    if (statements.empty())
      return;
    // One that fails must not keep the others from their rights. It may also have failed
    // because a client has made the same change meanwhile.
    why = {};
    for (const auto& x : statements)
      if (auto failure = try_call([&] { target.run(x); }); failure == ec::wrong_state)
        why = std::move(failure);
      else
        throw_if(failure);
  }
  if (why)
    fail_task(ec::wrong_state, std::string{rights_refused} + sentence_of(why));
}

void make_schemas(
  server_link& home, server_link& target, const std::string& database,
  const std::vector<std::string>& schemas) {
  const auto collations_at = [](server_link& link) {
    auto result = std::map<std::string, std::string>{};
    for (const auto& x : link.run("SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM "
                                  "information_schema.SCHEMATA"))
      result[x.at(0)] = x.at(1);
    return result;
  };
  const auto collation = collations_at(home)[database];
  if (collation.empty())
    fail_task(
      ec::not_found, "the group {} has no database '{}'", home.server().group, database);
  auto present = collations_at(target);
  for (const auto& x : schemas)
    if (auto& has = present[x]; has != collation) {
      target.run(fmt::format(
        "{} {} COLLATE {}",
        has.empty() ? "CREATE DATABASE IF NOT EXISTS" : "ALTER DATABASE", quoted_name(x),
        quoted_name(collation)));
      has = collation;
    }
}

void provision(
  server_link& home, server_link& target, const std::string& database,
  const std::vector<std::string>& schemas) {
  const auto present = read_grants(home);
  const auto none = grants{};
  auto copy = rights_copy{home, target, database, schemas, present, none};
  copy.check();
  auto all = schemas;
  all.push_back(database);
  make_schemas(home, target, database, all);
  copy.apply();
}

void account_seeder::tick(sql::world& world) {
  using namespace std::chrono_literals;
  auto left = world.groups();
  const auto count = left.size();
  std::erase_if(done_, [&left](const auto& x) { return left.erase(x) == 0; });
  if (count == 1)
    done_ = {world.groups().begin()->first};
  if (
    done_.size() == count
    || (std::exchange(groups_count_, count) == count && world.now() < due_))
    return;
  due_ = world.now() + 5s;
  if (std::ranges::none_of(world.ask_nodes(1s, {}), &node_state::serves_all))
    return;
  due_ = {};
  // A new keeper does not know which groups came first.
  auto sources = done_;
  for (const auto& x : done_.empty() ? survey_groups(world) : group_survey{}) {
    if (!x.second.failure.empty())
      return;
    if (!x.second.databases.empty())
      sources.insert(x.first);
  }
  for (const auto& x : left) {
    const auto why = sources.contains(x.first)
                       ? error{}
                       : try_call([&] { seed_accounts(world, x.first, sources); });
    world.alert(
      {"sql_rights_differ"}, x.first, why == ec::wrong_state ? sentence_of(why) : "");
    if (!why)
      done_.insert(x.first);
    else if (why == ec::wrong_state)
      due_ = world.now() + 20s;
  }
}

} // namespace troupe::sql
