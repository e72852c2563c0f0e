/// Reads a SQL server's accounts and rights, and builds the statements that copy them to the
/// servers of other shards. `home` has the source's grants, and `target` the destination's.
#pragma once

#include "router/sql/keeper/world.hpp"

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// An account or a role, as a statement names it: `'app'@'%'`.
using grantee = std::string;

/// What a right is about.
struct grant_target {
  enum class kind : std::uint8_t { global, role, schema, table, procedure, function };

  kind what = kind::global;
  std::string schema{}; ///< For `kind::schema`, a pattern.
  std::string name{};   ///< A table or routine, or the grantee of a role.
  auto operator<=>(const grant_target&) const = default;
};

/// "SELECT" or "GRANT OPTION", and its column if it has one. A role has "USE", and perhaps "ADMIN".
using privilege_set = std::set<std::pair<std::string, std::string>>;

/// An account or a role, with its credentials and rights.
struct principal {
  std::string method{}; ///< The authentication plugin.
  std::string hash{};   ///< The password hash.
  bool is_role = false;
  bool is_restricted = false; ///< It has a partial revoke of MySQL.
  std::string default_role{}; ///< Only MariaDB reports it.
  std::map<grant_target, privilege_set> rights{};
  bool is_namesake = false; ///< An unrelated role at `home` has the same name.
  bool operator==(const principal&) const = default;
};

struct grants {
  /// Whether schema names in grants may have wildcards. False with MySQL's `partial_revokes`.
  bool has_patterns = true;
  std::map<grantee, principal> holders{}; ///< Without troupe's and the system's.
  bool operator==(const grants&) const = default;
};

[[nodiscard]] grants read_grants(server_link& link);

/// The existing objects of grants, each with a column name, or with "" for the whole object.
using object_set = std::set<std::pair<grant_target, std::string>>;

/// Escapes wildcards: returns the GRANT pattern that matches only this name.
[[nodiscard]] std::string exact_pattern(std::string_view name);

/// Returns the grantees with rights on `database` or, with `with_global`, global rights; those who
/// have such a role; and the roles of them all. With an empty `database`: everybody.
[[nodiscard]] std::set<grantee>
holders_for(const grants& home, const std::string& database, bool with_global);

/// Marks the roles of `target` that have only their names in common with those at `home`: they
/// have no rights on `database` yet, and somebody would gain the rights of the other role.
/// @param former what was at `home` before. Its role members are not counted as gaining rights.
void mark_namesakes(
  const grants& home, const grants& former, const std::string& database, grants& target);

/// Whether the passwords surely differ (salted hashes do not tell), or `y.is_namesake`.
[[nodiscard]] bool passwords_differ(const principal& x, const principal& y);

/// Returns a role to which a wildcard grant gives more rights in `schema` than it has in
/// `database`, or "". In MySQL, a right of a role on the exact name does not override that.
[[nodiscard]] grantee role_with_wider_pattern(
  const grants& all, const std::string& database, const std::string& schema);

/// Adds the statements that turn `has` into `wanted`.
void add_grants(
  const grantee& who, const grant_target& on, const privilege_set& has,
  const privilege_set& wanted, std::vector<std::string>& statements);

/// The statements that give `schema` at `target` the rights of `database` at `home`. Holders
/// that `target` lacks get none. With an empty `database`, they only revoke.
/// @param is_entrance `schema` is the empty database that clients have as their current one.
[[nodiscard]] std::vector<std::string> schema_grants(
  const grants& home, const std::string& database, const grants& target,
  const std::string& schema, const object_set& objects, bool is_entrance);

} // namespace troupe::sql
