/// The accounts of a server and their rights, and the statements that copy them to another.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router {

/// An account or a role, as a statement names it: `'app'@'%'`.
using sql_grantee = std::string;

/// What a right is about.
struct sql_grant_target {
  enum class kind : std::uint8_t { global, role, schema, table, procedure, function };

  kind what = kind::global;
  std::string schema{}; ///< For `kind::schema`, a pattern.
  std::string name{};   ///< Of a table or routine, or the grantee of a role.
  auto operator<=>(const sql_grant_target&) const = default;
};

/// "SELECT" or "GRANT OPTION", and its column if it has one. A role has "USE", and perhaps
/// "ADMIN".
using sql_privileges = std::set<std::pair<std::string, std::string>>;

struct sql_holder {
  std::string method{}; ///< Of the login.
  std::string hash{};
  bool is_role = false;
  bool is_restricted = false; ///< It has a partial revoke of MySQL.
  std::string default_role{}; ///< Of MariaDB.
  std::map<sql_grant_target, sql_privileges> rights{};
  bool operator==(const sql_holder&) const = default;
};

struct sql_grants {
  bool has_patterns = true;                    ///< Not with `partial_revokes`.
  std::map<sql_grantee, sql_holder> holders{}; ///< Without troupe's and the system's.
  bool operator==(const sql_grants&) const = default;
};

[[nodiscard]] sql_grants read_sql_grants(sql_link& link);

/// Schema, kind, name and column of all that exists. The column is empty for the thing itself.
using sql_objects = std::set<std::pair<sql_grant_target, std::string>>;

/// The pattern that matches only this name.
[[nodiscard]] std::string sql_exact_pattern(std::string_view name);

[[nodiscard]] bool sql_pattern_matches(std::string_view pattern, std::string_view name);

/// Those with rights on `database` or, with `with_global`, global rights; those who have such
/// a role; and the roles of them all.
[[nodiscard]] std::set<sql_grantee>
sql_holders_for(const sql_grants& home, const std::string& database, bool with_global);

/// Whether two accounts surely have different passwords. Salted hashes do not tell.
[[nodiscard]] bool sql_passwords_differ(const sql_holder& x, const sql_holder& y);

/// Adds the statements that turn `has` into `wanted`.
void add_sql_grants(
  const sql_grantee& who, const sql_grant_target& on, const sql_privileges& has,
  const sql_privileges& wanted, std::vector<std::string>& statements);

/// The statements that give `schema` at `target` the rights of `database` at `home`. Holders
/// that `target` lacks get none.
/// @param is_entrance it is the empty database that clients have as their current one.
[[nodiscard]] std::vector<std::string> sql_schema_grants(
  const sql_grants& home, const std::string& database, const sql_grants& target,
  const std::string& schema, const sql_objects& objects, bool is_entrance);

} // namespace troupe::router
