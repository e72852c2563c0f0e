#include "router/sql/keeper/grants.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/text.hpp"
#include "router/sql/protocol/lexer.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using level = grant_target::kind;

constexpr auto grant_option = "GRANT OPTION";

/// It allows nothing in a schema without views.
privilege_set harmless_right() { return {{"SHOW VIEW", ""}}; }

// -- reading

bool is_system_account(
  const std::string& user, const std::string& host, const std::string& method,
  const std::string& own) {
  const auto is_own
    = user == own
      || (user.starts_with(own + "_") && user.find_first_not_of("0123456789", own.size() + 1) == std::string::npos);
  return is_own || user.empty() || user.starts_with("mysql.") || user == "mariadb.sys"
         || user == "debian-sys-maint" || method == "unix_socket"
         || method == "auth_socket" || (user == "mysql" && host == "localhost")
         || (user == "root" && host.find('%') == std::string::npos);
}

class grants_reader {
public:
  explicit grants_reader(server_link& link) : link_{link} {}

  grants read() && {
    read_holders();
    read_roles();
    read_level(level::global, "'', '', ''", "USER");
    read_level(level::schema, "TABLE_SCHEMA, '', ''", "SCHEMA");
    read_level(level::table, "TABLE_SCHEMA, TABLE_NAME, ''", "TABLE");
    read_level(level::table, "TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME", "COLUMN");
    read_routines();
    if (link_.server().is_mysql)
      result_.has_patterns = link_.value("SELECT @@global.partial_revokes") == "0";
    else
      read_global_rights_of_roles();
    return std::move(result_);
  }

private:
  /// As information_schema has it.
  static std::string listed(const std::string& user, const std::string& host) {
    return fmt::format("'{}'@'{}'", user, host);
  }

  principal* find(const std::string& text) {
    const auto* name = find_or_null(names_, text);
    return name == nullptr ? nullptr : &result_.holders.at(*name);
  }

  void read_holders() {
    const auto is_mysql = link_.server().is_mysql;
    const auto rows = link_.run(fmt::format(
      "SELECT User, Host, plugin, HEX(authentication_string), {} FROM mysql.user",
      is_mysql ? "0, '', User_attributes->'$.Restrictions' IS NOT NULL"
               : "BINARY is_role = 'Y', default_role, 0"));
    for (const auto& x : rows) {
      if (is_system_account(x.at(0), x.at(1), x.at(2), link_.server().own_user))
        continue;
      const auto is_role = x.at(4) == "1";
      auto name = is_role && x[0] == "PUBLIC" ? x[0] : quoted_text(x[0]);
      if (!is_role)
        name.append("@").append(quoted_text(x[1]));
      result_.holders[name] = {x[2], x[3], is_role, x.at(6) == "1", x[5]};
      names_[listed(x[0], x[1])] = std::move(name);
    }
  }

  void read_roles() {
    const auto rows = link_.run(
      link_.server().is_mysql
        ? "SELECT TO_USER, TO_HOST, FROM_USER, FROM_HOST, WITH_ADMIN_OPTION FROM "
          "mysql.role_edges"
        : "SELECT User, Host, Role, '', Admin_option FROM mysql.roles_mapping");
    for (const auto& x : rows) {
      auto* holder = find(listed(x.at(0), x.at(1)));
      const auto role = names_.find(listed(x.at(2), x.at(3)));
      if (holder == nullptr || role == names_.end())
        continue;
      auto& privileges = holder->rights[{level::role, {}, role->second}];
      privileges.emplace("USE", "");
      if (x.at(4) == "Y")
        privileges.emplace("ADMIN", "");
    }
  }

  void read_level(level what, std::string_view columns, std::string_view table) {
    const auto rows = link_.run(fmt::format(
      "SELECT GRANTEE, {}, PRIVILEGE_TYPE, IS_GRANTABLE FROM "
      "information_schema.{}_PRIVILEGES",
      columns, table));
    for (const auto& x : rows) {
      auto* holder = find(x.at(0));
      if (holder == nullptr)
        continue;
      const auto on = grant_target{what, x.at(1), x.at(2)};
      if (x.at(4) != "USAGE")
        holder->rights[on].emplace(x[4], x[3]);
      // Each dynamic privilege of MySQL has an option of its own.
      if (x.at(5) == "YES" && x[4].find('_') == std::string::npos)
        holder->rights[on].emplace(grant_option, "");
    }
  }

  void read_routines() {
    const auto rows = link_.run("SELECT User, Host, Db, Routine_name, Routine_type, "
                                "Proc_priv FROM mysql.procs_priv");
    for (const auto& x : rows) {
      auto* holder = find(listed(x.at(0), x.at(1)));
      if (holder == nullptr || x.at(4).starts_with("PACKAGE"))
        continue;
      const auto on = grant_target{
        x[4] == "FUNCTION" ? level::function : level::procedure, x[2], x[3]};
      for (const auto& [word, privilege] :
           {std::pair{"Execute", "EXECUTE"}, std::pair{"Alter Routine", "ALTER ROUTINE"},
            std::pair{"Grant", grant_option}})
        if (has_substring(x.at(5), word))
          holder->rights[on].emplace(privilege, "");
    }
  }

  /// MariaDB's information_schema lacks them.
  void read_global_rights_of_roles() {
    for (auto& [name, holder] : result_.holders) {
      if (!holder.is_role)
        continue;
      // The lines of the roles that it has follow its own.
      for (const auto& row : link_.run("SHOW GRANTS FOR " + name)) {
        const auto& line = row.at(0);
        const auto end = line.find(" ON *.* TO ");
        if (end == std::string::npos || line.find('`') < end)
          continue;
        for (auto at = line.find(' ') + 1; at < end;) {
          const auto next = std::min(line.find(", ", at), end);
          if (const auto x = line.substr(at, next - at); x != "USAGE")
            holder.rights[{}].emplace(x, "");
          at = next + 2;
        }
        if (line.ends_with(" WITH GRANT OPTION"))
          holder.rights[{}].emplace(grant_option, "");
        break;
      }
    }
  }

  server_link& link_;
  grants result_;
  std::map<std::string, grantee> names_;
};

// -- deciding

/// A server uses only the most specific pattern that matches.
std::pair<std::size_t, std::size_t> rank_of_pattern(std::string_view pattern) {
  auto literals = std::size_t{0};
  auto first_wildcard = std::string_view::npos;
  for (auto i = std::size_t{0}; i < pattern.size(); ++i) {
    if (pattern[i] == '%' || pattern[i] == '_') {
      first_wildcard = std::min(first_wildcard, literals);
      continue;
    }
    if (pattern[i] == '\\')
      ++i;
    ++literals;
  }
  return {literals, first_wildcard};
}

privilege_set
rights_on_schema(const principal& x, bool has_patterns, const std::string& schema) {
  const grant_target* best = nullptr;
  for (const auto& [on, privileges] : x.rights)
    if (
      on.what == level::schema
      && (has_patterns ? pattern_matches(on.schema, schema) : on.schema == schema)
      && (best == nullptr || rank_of_pattern(on.schema) > rank_of_pattern(best->schema)))
      best = &on;
  return best == nullptr ? privilege_set{} : x.rights.at(*best);
}

bool has_rights_within(const principal& x, const std::string& schema) {
  return std::ranges::any_of(x.rights, [&schema](const auto& each) {
    return each.first.what >= level::table && each.first.schema == schema;
  });
}

privilege_set without(privilege_set x, const privilege_set& y) {
  std::erase_if(x, [&y](const auto& each) { return y.contains(each); });
  return x;
}

bool is_wider_pattern(const grant_target& on, const std::string& schema) {
  return on.what == level::schema && on.schema != schema
         && pattern_matches(on.schema, schema) && on.schema != exact_pattern(schema);
}

bool has_wider_pattern(const principal& x, const std::string& schema) {
  return std::ranges::any_of(x.rights, [&schema](const auto& each) {
    return is_wider_pattern(each.first, schema);
  });
}

std::set<grantee> granted_roles(const grants& all) {
  auto result = std::set<grantee>{};
  for (const auto& holder : all.holders)
    for (const auto& x : holder.second.rights)
      if (x.first.what == level::role)
        result.insert(x.first.name);
  return result;
}

/// Whether a right is about `database` or one of its slots. Both may have escapes.
bool is_about_database(const grant_target& on, std::string database) {
  auto schema = on.schema;
  std::erase(schema, '\\');
  std::erase(database, '\\');
  return on.what >= level::schema
         && (schema == database || (schema.starts_with(database + "__") && !schema.ends_with('%')));
}

/// Whether `copy` has a right that cannot stem from `original`.
bool has_own_rights(const principal& copy, const principal& original) {
  return std::ranges::any_of(copy.rights, [&original](const auto& x) {
    if (x.first.what < level::schema)
      return !without(x.second, find_or(original.rights, x.first)).empty();
    return std::ranges::none_of(original.rights, [&x](const auto& y) {
      return y.first.what >= level::schema && is_about_database(x.first, y.first.schema);
    });
  });
}

/// Whether `role` has a member in `x` that it has neither in `y` nor in `z`.
bool has_other_member(
  const grantee& role, const grants& x, const grants& y, const grants& z) {
  const auto on = grant_target{level::role, {}, role};
  return std::ranges::any_of(x.holders, [&](const auto& member) {
    const auto is_in = [&](const grants& all) {
      const auto* found = find_or_null(all.holders, member.first);
      return found != nullptr && found->rights.contains(on)
             && !passwords_differ(*found, member.second);
    };
    return member.second.rights.contains(on) && !is_in(y) && !is_in(z);
  });
}

std::string text_of_target(const grant_target& x) {
  if (x.what == level::global)
    return "*.*";
  if (x.what == level::schema)
    return quoted_name(x.schema) + ".*";
  return fmt::format(
    "{} {}.{}",
    x.what == level::table      ? "TABLE"
    : x.what == level::function ? "FUNCTION"
                                : "PROCEDURE",
    quoted_name(x.schema), quoted_name(x.name));
}

std::string text_of_privileges(const privilege_set& all) {
  return join(all, ", ", [](const auto& x) {
    const auto& [name, column] = x;
    return column.empty() ? name : fmt::format("{} ({})", name, quoted_name(column));
  });
}

/// Rights on tables, columns and routines. Returns whether the holder has any afterwards.
bool add_inner_grants(
  const grantee& who, const principal& model, const std::string& database,
  const principal& holder, const std::string& schema, const object_set& objects,
  std::vector<std::string>& statements) {
  auto wanted = std::map<grant_target, privilege_set>{};
  for (const auto& x : holder.rights)
    if (x.first.what >= level::table && x.first.schema == schema)
      wanted[x.first];
  auto has_any = false;
  for (const auto& [of_model, privileges] : model.rights) {
    if (of_model.what < level::table || of_model.schema != database)
      continue;
    const auto on = grant_target{of_model.what, schema, of_model.name};
    const auto has = find_or(holder.rights, on);
    // A server accepts a right on a missing table only together with CREATE.
    const auto may_be_missing
      = privileges.contains({"CREATE", ""}) && !has.contains({"CREATE", ""});
    for (const auto& x : privileges)
      if (
        has.contains(x) || objects.contains({on, x.second})
        || (may_be_missing && x.second.empty())) {
        wanted[on].insert(x);
        has_any = true;
      }
  }
  for (const auto& [on, privileges] : wanted)
    add_grants(who, on, find_or(holder.rights, on), privileges, statements);
  return has_any;
}

} // namespace

grants read_grants(server_link& link) { return grants_reader{link}.read(); }

std::string exact_pattern(std::string_view name) {
  auto result = std::string{};
  for (const auto x : name) {
    if (x == '_' || x == '%' || x == '\\')
      result += '\\';
    result += x;
  }
  return result;
}

std::set<grantee>
holders_for(const grants& home, const std::string& database, bool with_global) {
  auto result = std::set<grantee>{};
  for (const auto& [name, x] : home.holders)
    if (
      database.empty() || (with_global && x.rights.contains({}))
      || has_rights_within(x, database)
      || !rights_on_schema(x, home.has_patterns, database).empty())
      result.insert(name);
  for (const auto towards_roles : {false, true})
    for (auto count = std::size_t{0}; count != result.size();) {
      count = result.size();
      for (const auto& [name, x] : home.holders)
        for (const auto& each : x.rights)
          if (const auto& role = each.first.name;
              each.first.what == level::role
              && result.contains(towards_roles ? name : role))
            result.insert(towards_roles ? role : name);
    }
  return result;
}

void mark_namesakes(
  const grants& home, const grants& former, const std::string& database, grants& target) {
  auto roles = granted_roles(home);
  roles.merge(granted_roles(target));
  for (const auto& who : holders_for(home, database, true)) {
    if (!roles.contains(who) || !target.holders.contains(who))
      continue;
    auto& copy = target.holders.at(who);
    const auto is_accepted = std::ranges::any_of(copy.rights, [&database](const auto& x) {
      return is_about_database(x.first, database) && x.second != harmless_right();
    });
    copy.is_namesake
      = !is_accepted
        && (has_other_member(who, target, home, former) || (has_own_rights(copy, home.holders.at(who)) && has_other_member(who, home, target, target)));
  }
}

bool passwords_differ(const principal& x, const principal& y) {
  if (y.is_namesake)
    return true;
  if (x.hash == y.hash)
    return !x.hash.empty() && x.method != y.method;
  const auto is_salted = x.method == "caching_sha2_password"
                         || x.method == "sha256_password" || x.method == "parsec";
  return !is_salted || x.method != y.method || x.hash.empty() || y.hash.empty();
}

grantee role_with_wider_pattern(
  const grants& all, const std::string& database, const std::string& schema) {
  if (!all.has_patterns)
    return {};
  for (const auto& who : granted_roles(all)) {
    const auto& role = all.holders.at(who);
    auto allowed = rights_on_schema(role, true, database);
    allowed.merge(harmless_right());
    allowed.merge(find_or(role.rights, {}));
    for (const auto& [on, privileges] : role.rights)
      if (is_wider_pattern(on, schema) && !without(privileges, allowed).empty())
        return who;
  }
  return {};
}

void add_grants(
  const grantee& who, const grant_target& on, const privilege_set& has,
  const privilege_set& wanted, std::vector<std::string>& statements) {
  const auto surplus = without(has, wanted);
  const auto missing = without(wanted, has);
  if (on.what == level::role) {
    if (!surplus.empty())
      statements.push_back(fmt::format("REVOKE {} FROM {}", on.name, who));
    if (has != wanted && !wanted.empty())
      statements.push_back(fmt::format(
        "GRANT {} TO {}{}", on.name, who, wanted.size() > 1 ? " WITH ADMIN OPTION" : ""));
    return;
  }
  // ALL PRIVILEGES cannot be in a list.
  const auto option = privilege_set{{grant_option, ""}};
  if (const auto x = without(surplus, option); !x.empty())
    statements.push_back(fmt::format(
      "REVOKE {} ON {} FROM {}", text_of_privileges(x), text_of_target(on), who));
  if (surplus.contains(*option.begin()))
    statements.push_back(
      fmt::format("REVOKE GRANT OPTION ON {} FROM {}", text_of_target(on), who));
  if (const auto x = without(missing, option); !missing.empty())
    statements.push_back(fmt::format(
      "GRANT {} ON {} TO {}{}", x.empty() ? "USAGE" : text_of_privileges(x),
      text_of_target(on), who, x == missing ? "" : " WITH GRANT OPTION"));
}

std::vector<std::string> schema_grants(
  const grants& home, const std::string& database, const grants& target,
  const std::string& schema, const object_set& objects, bool is_entrance) {
  auto result = std::vector<std::string>{};
  const auto exact = target.has_patterns ? exact_pattern(schema) : schema;
  const auto nobody = principal{};
  for (const auto& [who, holder] : target.holders) {
    const auto* found = find_or_null(home.holders, who);
    const auto& model
      = found == nullptr || passwords_differ(*found, holder) ? nobody : *found;
    auto wanted = rights_on_schema(model, home.has_patterns, database);
    const auto has_inner
      = add_inner_grants(who, model, database, holder, schema, objects, result);
    // `USE` needs some right.
    if (is_entrance && wanted.empty() && !has_inner && has_rights_within(model, database))
      wanted = harmless_right();
    // Only a right on the exact name keeps a pattern from applying.
    const auto masks = wanted.empty() && !database.empty() && target.has_patterns
                       && has_wider_pattern(holder, schema);
    if (masks)
      wanted = harmless_right();
    if (rights_on_schema(holder, target.has_patterns, schema) == wanted)
      continue;
    const auto on = grant_target{level::schema, exact, {}};
    auto has = find_or(holder.rights, on);
    if (masks) { // Before the last other right goes.
      add_grants(who, on, {}, without(wanted, has), result);
      has.insert(wanted.begin(), wanted.end());
    }
    add_grants(who, on, has, wanted, result);
    // People write the name without escapes.
    if (const auto plain = grant_target{level::schema, schema, {}}; plain != on)
      add_grants(who, plain, find_or(holder.rights, plain), {}, result);
  }
  return result;
}

} // namespace troupe::sql
