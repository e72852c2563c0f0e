/// The steps by which a *mover* (the coordinating task) migrates a SQL schema from a source group
/// (master and slaves) to a target group. `transfers` implements them in SQL; tests have a fake.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/sql/keeper/channel.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/map/map.hpp"
#include "router/sql/moves/move.hpp"

#include <functional>
#include <memory>

namespace troupe::sql {

/// Keeps its connections. So after `take_source` or `take_target`, every call for that group
/// fails once the group has another master, or another mover has taken it. Calls throw
/// `known_failure`, and the object is useless then.
class move_servers : public noncopyable {
public:
  virtual ~move_servers() = default;

  /// Throws ec::invalid_argument if the schema cannot move. Changes nothing.
  virtual void check(const sharding_map& map) = 0;

  /// These lock out other movers: they end those connections, and wait for their statements to end.
  virtual void take_source() = 0;
  virtual void take_target() = 0;

  // -- the steps of an attempt, in their order

  /// Makes the schema at the target empty, and gives it the accounts and rights.
  virtual void prepare(const sharding_map& map) = 0;

  /// Whether `take_snapshot` locks the tables.
  [[nodiscard]] virtual bool snapshot_stops_writes() const = 0;

  /// Opens a consistent snapshot of the source, before `copy` and again before `compare`. Returns
  /// false if it has not got the locks within `timeout`.
  [[nodiscard]] virtual bool take_snapshot(duration timeout) = 0;

  /// Copies the snapshot, and ends it. Events are disabled at the target.
  virtual void copy() = 0;

  /// Gives the target's master, and then its slaves, what the source has now.
  virtual void catch_up() = 0;

  /// Brings the target to the second snapshot, compares them, and ends it.
  virtual void compare() = 0;

  /// Does beforehand what would prolong the clients' pause during the cutover.
  virtual void get_ready(const sharding_map& map) = 0;

  /// Makes all tables of the source unusable, for good. Returns false, and has changed
  /// nothing, if somebody uses them for longer than `timeout`.
  [[nodiscard]] virtual bool fence(duration timeout) = 0;

  /// Gives the target all that the fenced source has.
  virtual void drain() = 0;

  // -- the end. These can be repeated.

  /// Undoes `fence`. Afterwards no later master of the source has a fence either.
  virtual void unfence() = 0;

  /// Removes the copy from the target.
  virtual void discard(const sharding_map& map) = 0;

  /// Removes the events from the source, and then enables them at the target.
  virtual void pass_events() = 0;

  /// Moves the source's tables into the *archive*, a backup database, and drops the schema's rest.
  virtual void retire(const sharding_map& map) = 0;

  virtual void drop_archive() = 0;
};

/// Creates the steps for `move`, which outlives them and receives their progress and the names of
/// SQL events. The steps call `check_in` often while they wait; `check_in` may throw.
using move_servers_maker = std::function<std::unique_ptr<move_servers>(
  schema_move& move, std::function<void()> check_in)>;

/// The steps of a move in SQL, for MariaDB and MySQL.
///
/// The rows of a snapshot pass through the mover as INSERT statements. Then it reads the
/// source's binlog from the snapshot's position on (`binlog.hpp`). So the target's master
/// gets ordinary transactions with GTIDs of its own, which its slaves confirm.
/// @pre `world` outlives the result, and the objects that the result creates.
[[nodiscard]] move_servers_maker
transfers(sql::world& world, const move_config& config, channel_opener open);

} // namespace troupe::sql
