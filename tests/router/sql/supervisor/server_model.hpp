/// A database server as far as its supervisor can tell: binlog, relay log, semi-synchronous
/// replication, and what a crash leaves of them. The rules are those that MariaDB 10.11 and
/// MySQL 8.4 were seen to follow.
#pragma once

#include "actors/base/random.hpp"
#include "router/sql/supervisor/server_command.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace troupe::router {

using namespace troupe::sql;

/// A transaction. In MariaDB, its number is its place among those of its domain.
struct modelled_write {
  member_id server = 0; ///< Where it was made.
  std::uint64_t id = 0; ///< Its own in the whole simulation.
  std::uint32_t domain = 0;
  std::uint32_t uuid = 0;   ///< Of MySQL.
  std::uint64_t number = 0; ///< The same.
  bool operator==(const modelled_write&) const = default;
};

class modelled_server {
public:
  using writes = std::vector<modelled_write>;

  modelled_server(member_id id, sql_dialect dialect)
      : id_{id}, is_mysql_{dialect == sql_dialect::mysql}, uuid_{id} {}

  // -- its process
  void crash(random_source& random);
  void start();
  /// It crashes, and its disk is replaced by a snapshot from the time of `earlier`.
  void set_back(const modelled_server& earlier);
  bool is_up = true;
  bool is_paused = false;
  bool is_isolated = false;
  bool cuts_log
    = false; ///< In its settings: MariaDB drops at a restart what is unconfirmed.
  std::uint64_t disk_free_bytes = 1'000;
  bool is_deaf = false;   ///< It stays connected to its master, but receives nothing.
  bool is_locked = false; ///< Somebody holds a lock that all commits need.
  /// Until a restart, a commit of MariaDB has a GTID, but no room in the binlog.
  bool awaits_disk = false;

  /// The connection to its master breaks, with the confirmations on their way.
  void disconnect() { is_connected_ = false; }

  [[nodiscard]] bool answers() const { return is_up && !is_paused; }
  [[nodiscard]] static bool reach(const modelled_server& a, const modelled_server& b) {
    return a.answers() && b.answers() && !a.is_isolated && !b.is_isolated;
  }

  // -- commands. False: it refuses.
  [[nodiscard]] bool execute(const server_command& x, const sql::record& group);
  [[nodiscard]] member_info info(time_point now);
  std::uint64_t controller = 0; ///< The connection that may send commands.

  // -- jobs
  std::uint64_t newest_term = 0; ///< That its node has worked for.
  void replay();
  void erase(); ///< The first step of a copy in MySQL.
  void copy(const modelled_server& from);

  // -- clients
  /// Returns false if it refuses writes.
  bool write(std::uint64_t id);

  /// The commit of an administrator who connected while it accepted writes. `read_only`
  /// does not stop it. Returns false if no such connection is left.
  bool write_as_administrator(std::uint64_t id);

  /// An administrator writes at a MySQL slave, without `super_read_only`.
  void write_at_slave(std::uint64_t id);

  /// A dump of all databases, and FLUSH PRIVILEGES. Connections stay.
  void lose_accounts() { has_account = has_slave_accounts = false; }
  bool has_account = true;
  bool has_slave_accounts = true;
  bool admits_node = true; ///< Through its socket.
  sql::position purged{};  ///< From a dump that was loaded past the binlog.

  std::uint64_t transactions = 0; ///< Of clients, in progress.
  bool runs_events = false;
  global_values globals{};
  std::uint32_t domain = 0;
  std::uint32_t domain_in_options = 0;
  bool conforms = true;
  sql_wrong_settings wrong_settings{};
  std::uint64_t confirming_slaves = 0;
  std::uint64_t strangers = 0; ///< Semi-synchronous slaves that are no members.

  /// Commits stop waiting for slaves, until waiting is switched off and on.
  void time_out();
  [[nodiscard]] bool is_connected() const { return is_up && is_connected_; }
  [[nodiscard]] bool is_confirming() const { return is_up && is_connected_ && confirms_; }

  /// Writes that have been acknowledged since the last call.
  [[nodiscard]] writes take_acknowledged();

  // -- replication
  void receive(modelled_server& master, random_source& random);
  void apply(random_source& random);

  [[nodiscard]] member_id id() const { return id_; }
  [[nodiscard]] const writes& log() const { return log_; }
  [[nodiscard]] bool has_waiting_commits() const { return committed_ < log_.size(); }
  [[nodiscard]] std::size_t committed() const { return committed_; }
  [[nodiscard]] bool is_read_only() const { return is_read_only_; }
  [[nodiscard]] bool admits(member_id id) const { return slaves_.contains(id); }
  [[nodiscard]] member_id master() const { return master_; }

private:
  void commit(std::size_t count);
  bool append(std::uint64_t id);
  void prepare_for(const server_command& x, const sql::record& group);
  void become_master(const server_command& x);
  void end_clients();
  void stop_threads();
  [[nodiscard]] bool connect_to(const modelled_server& master);

  member_id id_;
  bool is_mysql_;
  std::uint32_t uuid_;
  std::uint64_t last_number_ = 0; // Of its UUID.
  std::size_t read_ = 0;          // Of the master's log.
  writes log_;
  writes relay_;              // Received, and not applied.
  std::size_t committed_ = 0; // Of the log. The rest waits for a slave.
  std::size_t flushed_ = 0;   // Survives a restart that drops the rest.
  std::size_t told_ = 0;      // Of the committed writes, to `take_acknowledged`.
  bool is_read_only_ = true;
  bool waits_ = false;
  bool has_given_up_ = false;
  std::uint64_t unconfirmed_ = 0;
  std::uint32_t server_id_ = 0;
  bool confirms_ = true;
  member_id master_ = 0;
  bool receives_ = false;
  bool is_connected_ = false;
  bool applies_ = false;
  bool is_denied_ = false;
  bool has_diverged_ = false;
  bool has_administrators_ = false;
  std::size_t to_confirm_ = 0; // What has arrived on the present connection ends here.
  std::uint64_t counted_transactions_ = 0;
  time_point counted_at_{};
  server_ids slaves_; // That may connect.
};

/// Where the others reach a modelled server.
[[nodiscard]] actors::address address_of(member_id id);

} // namespace troupe::router
