/// Tracks the health of a *group* (a master and its slaves) for the SQL proxy, and chooses slaves
/// for reads. If the group has a *supervisor* (troupe's failover manager), that names the master.
/// Otherwise the roles follow from the health checks. Most callers need only `roles`.
#pragma once

#include "actors/base/time.hpp"
#include "router/sql/protocol/dialect.hpp"
#include "router/sql/protocol/gtid.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::sql {

/// The current master and readers. Servers are numbered from 0 in the order of the settings.
struct roles {
  std::uint64_t epoch = 0; ///< Increases with each new master.
  std::optional<std::size_t> master;
  std::vector<std::size_t> readers; ///< Slaves that answer reads.
  /// Returns the master, or else a slave.
  [[nodiscard]] std::optional<std::size_t> any_server() const {
    return master || readers.empty() ? master : readers.front();
  }
  bool operator==(const roles&) const = default;
};

/// What the supervisor of a group has decided.
struct decision {
  std::uint64_t epoch = 0;
  std::optional<std::size_t> master{}; ///< None while it changes, or if it is lost.
  std::vector<std::size_t> readers{};  ///< These may answer reads, unless they lag.
  std::vector<std::size_t> members{};  ///< Others have left the group.
  std::string failure{};               ///< Why there is no master, and what to do.
};

/// What a server says about itself.
struct server_info {
  std::string version{};
  std::uint32_t id = 0; ///< server_id
  bool is_read_only = false;
  bool is_slave = false;
  std::optional<duration> lag{};        ///< None: it does not replicate now.
  std::string failure{};                ///< Why it does not replicate.
  sql::position position{};             ///< The transactions that it has, as GTIDs.
  std::vector<std::uint32_t> sources{}; ///< The server_id of its masters, if known.

  /// The global settings that change results, and that no session can set.
  std::string fixed_settings{};

  sql_dialect dialect = sql_dialect::mariadb;
  bool stops_administrators = false; ///< MySQL's `super_read_only`.
  std::string unsupported{};         ///< Why troupe cannot use it, and the remedy.
};

/// A server's state, from best to worst. Only `master` and `slave` serve clients.
enum class server_health : std::uint8_t {
  master,
  slave,
  late,          ///< A slave that is too far behind.
  alone,         ///< Read-only, but not a slave.
  foreign,       ///< A slave of a server that is not in the group.
  writable,      ///< A slave that would accept writes.
  second_master, ///< It accepts writes, and so does another one.
  duplicate,     ///< It has the server_id of another one.
  different,     ///< A slave whose results would differ from the master's.
  excluded,      ///< The supervisor does not want it to be used.
  unsupported,   ///< Too old, or without GTIDs.
  down,
  unknown, ///< Not checked yet.
};

[[nodiscard]] std::string_view to_string(server_health x);

/// The verdict on one server, as operators see it.
struct server_row {
  server_health state = server_health::unknown;
  std::string remedy; ///< Why it is not used, and what to do. Empty for a healthy server.
  std::optional<duration> lag;
  sql::position position;
};

class replica_group {
public:
  /// @param lag_max slaves that are further behind do not answer reads.
  replica_group(std::size_t server_count, duration lag_max)
      : lag_max_{lag_max}, servers_(server_count) {}

  /// Adds a server. It has the next number.
  void add() { servers_.emplace_back(); }

  /// From now on, the supervisor alone decides who is the master.
  void follow(decision x, time_point now);

  /// Records a successful health check, and updates the roles.
  void checked(std::size_t server, server_info info, time_point now);

  /// Records that a server is unreachable or refuses the check, and updates the roles.
  void failed(std::size_t server, std::string why, time_point now);

  /// Records that the server has applied the transactions of `x`.
  void learned(std::size_t server, const sql::position& x) {
    servers_[server].info.position.add(x);
  }

  /// Marks a slave that did not catch up in time. No read waits for it until the next check.
  void is_slow(std::size_t server) { servers_[server].is_slow = true; }

  /// Returns the slave for a read that must see the transactions of `own`. None: use the master.
  /// @param used the number of clients of each server.
  /// @param present the slave that the client uses now. It changes only if another one
  ///   has less than half of the clients, for example because it was down.
  [[nodiscard]] std::optional<std::size_t> reader_for(
    const sql::position& own, std::span<const std::size_t> used,
    std::optional<std::size_t> present = std::nullopt) const;

  /// Whether this slave may answer such a read.
  [[nodiscard]] bool may_read(std::size_t server, const sql::position& own) const;

  [[nodiscard]] const sql::roles& roles() const { return roles_; }
  [[nodiscard]] const server_row& row(std::size_t server) const {
    return servers_[server].row;
  }
  [[nodiscard]] const sql::position& position(std::size_t server) const {
    return servers_[server].info.position;
  }

  /// Whether it belongs to the group. Only a supervisor removes servers.
  [[nodiscard]] bool is_member(std::size_t server) const;

  /// Whether the supervisor keeps the server out of use, for example while it is being cloned.
  [[nodiscard]] bool is_set_aside(std::size_t server) const;

  /// Whether the supervisor is making another server the master, and nothing hinders it.
  [[nodiscard]] bool is_switching() const;

  /// Returns the supervisor's reason why there is no master. Empty if one is expected soon.
  [[nodiscard]] std::string_view failure() const {
    return decision_ ? std::string_view{decision_->failure} : std::string_view{};
  }

  /// Returns the dialect of the master, or of the last one. Servers with the other one are not used.
  [[nodiscard]] sql_dialect dialect() const { return dialect_; }

  /// Whether slaves answer reads, and all of them refuse the writes of administrators, too.
  [[nodiscard]] bool stops_administrators() const;

  /// The version that clients see. Empty until a server has answered.
  [[nodiscard]] const std::string& version() const { return version_; }

private:
  struct entry {
    bool is_up = false;
    bool is_slow = false;
    server_info info;
    time_point last_fresh; ///< When it replicated last.
    server_row row;
  };

  void decide(time_point now);
  void choose_master();
  void judge(std::size_t server, time_point now);
  void judge_slave(entry& x, time_point now) const;
  [[nodiscard]] bool is_duplicate(std::size_t server) const;
  [[nodiscard]] bool is_foreign(const entry& x) const;
  [[nodiscard]] bool accepts_writes(std::size_t server) const;

  duration lag_max_;
  std::vector<entry> servers_;
  std::optional<decision> decision_; // None in a group without a supervisor.
  sql::roles roles_;
  std::string version_;
  sql_dialect dialect_ = sql_dialect::mariadb;
};

} // namespace troupe::sql
