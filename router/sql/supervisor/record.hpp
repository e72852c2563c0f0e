/// The *record* of a SQL replication group: its members and roles, as stored in the catalog (the
/// cluster's metadata store). The group's supervisor (failover manager) updates the record by
/// compare-and-swap before each decision takes effect.
#pragma once

#include "actors/base/address.hpp"
#include "actors/base/error.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/gtid.hpp"
#include "router/sql/protocol/roles.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

namespace v1 {
class GroupMember;
class ServerProcess;
} // namespace v1

/// The number of a server in its group. 0: no server.
using member_id = std::uint32_t;
using server_ids = std::set<member_id>;

/// What has to be done before a server can be used. The numbers are stored.
enum class member_task : std::uint8_t {
  none = 0,
  install = 1,     ///< It has never been in the group.
  restart = 2,     ///< It was the master, and may have writes that nobody else has.
  copy = 3,        ///< It needs the data of another server.
  ask_copy = 4,    ///< As `copy`, and an operator has to agree.
  ask_restart = 5, ///< As `restart`, and an operator has to agree.
  leave = 6,       ///< It leaves the group.
};

[[nodiscard]] std::string_view to_string(member_task x);

/// Returns `why` a server waits, followed by advice on the command `sql rejoin` and its risk.
[[nodiscard]] std::string with_rejoin_advice(std::string_view why);

/// How a server was started, so that it can be started again.
struct process {
  std::vector<std::string> command{};
  std::string folder{};    ///< Its working directory.
  std::uint32_t user = 0;  ///< Unix uid.
  std::uint32_t group = 0; ///< Unix gid.
  std::string unit{};      ///< Its systemd unit. Empty: none.
  std::string socket{};    ///< The path of its Unix socket.
  std::string data{};      ///< Its data directory.
  std::string pid_file{};
  std::string binlog{}; ///< The option log-bin.
  sql_dialect dialect = sql_dialect::mariadb;
  /// What MySQL reads without `--defaults-file`: a file, or a folder with a slash at its end.
  std::string options{};
  bool operator==(const process&) const = default;
};

/// One database server of the group.
struct member {
  member_id id = 0;
  actors::address address{};  ///< Where others reach it.
  std::string node{};         ///< The node on the same machine, which looks after it.
  std::uint16_t own_port = 0; ///< Where it listens on that machine.
  member_task task = member_task::none;
  std::string why{}; ///< The reason for the task, for operators.
  sql::process process{};
  /// MySQL only: writes that only this former master has were never acknowledged, so a copy may
  /// replace them without an operator. Cleared when the server is known to have none.
  bool was_master = false;
  /// A session that may have written past the binlog. Then only an operator orders a copy.
  std::string unlogged{};
  bool operator==(const member&) const = default;
};

struct record {
  using state = published_roles::state;

  std::uint64_t epoch = 0;     ///< Increases with each switch of the master.
  state what = state::serving; ///< Serving, switching masters, or lost (no master).
  member_id master = 0;        ///< 0: none has been chosen yet.
  std::vector<member> members{};
  std::string failure{}; ///< For people, if `lost`.

  /// Together, these servers have all acknowledged writes. So a new master is chosen only
  /// when each of them has told what it has.
  server_ids holders{};

  std::string supervisor{};  ///< The name of the supervisor in charge.
  std::uint64_t term = 0;    ///< Increases with each new supervisor, or refused job.
  member_id wanted = 0;      ///< The next master, if an operator has chosen it.
  member_id former = 0;      ///< The old master during a switch, else 0.
  bool is_alone = false;     ///< The master does not wait for slaves.
  position newest{};         ///< The acknowledged transactions that were seen.
  bool checks_hosts = false; ///< The default of `sql.check_hosts`.
  bool runs_events = false;  ///< The master has `event_scheduler=ON`.
  std::uint32_t domain = 0;  ///< The group's GTID domain. 0: none of its own.
  sql_dialect dialect = sql_dialect::mariadb; ///< All members have it.
  std::string cluster{};                      ///< The supervisor's cluster, if known.
  bool is_outdated = false; ///< May be older than the servers, as after a restore.

  /// The last position that each holder is known to have committed. A holder that later reports
  /// an earlier position has lost data, so a failover or switchover waits for an operator.
  std::map<member_id, position> committed{};

  bool operator==(const record&) const = default;

  [[nodiscard]] const member* find(member_id id) const;
  [[nodiscard]] member* find(member_id id);

  /// Whether the server is a holder, and is not about to be overwritten with a copy of another.
  [[nodiscard]] bool keeps_data(member_id id) const;

  /// Returns the address of a server, or its number if it is no member.
  [[nodiscard]] std::string name_of(member_id id) const;
};

// -- conversions to the entry in the catalog, and to rpcs

[[nodiscard]] std::string encode(const record& x);

/// Parses the result of `encode`. Fails with ec::malformed.
[[nodiscard]] expected<record> decode_record(std::string_view bytes);

void to_wire(const member& x, v1::GroupMember& out);
[[nodiscard]] member from_wire(const v1::GroupMember& x);

void to_wire(const process& x, v1::ServerProcess& out);
[[nodiscard]] process from_wire(const v1::ServerProcess& x);

/// Added on the wire to the kind of a job for a MySQL server. Nodes of older releases then refuse
/// the job as unknown, instead of giving the server MariaDB's options.
inline constexpr auto mysql_jobs = std::uint32_t{100};

} // namespace troupe::sql
