/// Provisions a group (a SQL master with its slaves) for the schemas of a database: creates them,
/// and copies accounts and grants from the database's *home*, the group with its original schema.
#pragma once

#include "router/sql/keeper/grants.hpp"
#include "router/sql/keeper/world.hpp"

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// Copies schemas (without tables), accounts and grants. Afterwards, in the group of `target`:
///
/// - `schemas` and `database` exist. New ones have the character set of `database` at `home`.
/// - The accounts and roles exist that have rights on `database` at `home`, or global rights.
///   They have the same password hashes, global rights and roles. Those of troupe and of the
///   system are left out.
/// - `schemas` and `database` have the rights that accounts have on `database` at `home`, and
///   no others. A right on a table, column or routine can only be given if that exists. So
///   call this again after they are created.
///
/// `database` is a sharded database, or an ordinary one; then `schemas` may be empty. Both links
/// may lead to the same group. It can be repeated. Throws ec::already_exists, before any change, if
/// an account exists at `target` with another password, or a role of one name is another one there.
void provision(
  server_link& home, server_link& target, const std::string& database,
  const std::vector<std::string>& schemas);

/// Creates those of `schemas` that are missing, and gives all the character set of `database`.
void make_schemas(
  server_link& home, server_link& target, const std::string& database,
  const std::vector<std::string>& schemas);

/// Begins the error message for a statement about rights that a server refuses.
inline constexpr auto rights_refused = std::string_view{"rights cannot be copied: "};

/// Copies rights to a group that was provisioned before.
struct rights_copy {
  server_link& home;
  server_link& target;
  /// The database whose grants `schemas` get. Empty: copy all accounts, with their database rights.
  std::string database;
  std::vector<std::string> schemas;
  const grants& present; ///< The current grants at `home`.

  /// What was at home when it was copied last. Passwords, global rights and roles follow only
  /// the changes since then, because other databases of `target` may need its own. With
  /// nothing in it, all are added.
  const grants& former;

  /// Output: a message for each account that gets no rights.
  std::vector<std::string> conflicts{};

  /// Output: the accounts that the copy creates. They get all global rights and roles.
  std::set<grantee> created{};

  /// Returns the next statements for `target`. Empty: its rights are up to date.
  [[nodiscard]] std::vector<std::string> plan();

  /// Executes the statements of `plan`, until there are none.
  void apply();

  /// Throws the first conflict as ec::already_exists, and changes nothing.
  void check();
};

/// Copies the other groups' accounts to each group without databases, if a SQL proxy serves all
/// groups and so may create a database there. It only adds, so another node may repeat the work.
class account_seeder {
public:
  /// Seeds the groups that need it. Call it often; it sends nothing once all groups are done.
  void tick(sql::world& world);

private:
  std::set<std::string> done_;
  std::size_t groups_count_ = 0;
  time_point due_{};
};

} // namespace troupe::sql
