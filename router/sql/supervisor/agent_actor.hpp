/// The *agent* installs, restarts and copies the database servers on this machine for the
/// *supervisor*, which manages their replication group. Work can take hours, so the supervisor
/// polls by repeating its request. Each server has a worker with its own thread, for one task at a
/// time.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "router/sql/supervisor/posix_server.hpp"
#include "router/sql/supervisor/posix_server_work.hpp"
#include "router/sql/supervisor/server_command.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::sql {

/// Asks the agent to start a task on a server, or whether that task is done.
struct work_request {
  std::string ticket;     ///< Identifies the work across repeated requests.
  std::uint64_t term = 0; ///< The supervisor's term. Older terms are refused.
  server_job_kind what = server_job_kind::start;
  member on{};              ///< The server to work on.
  member from{};            ///< The source server, for `copy`.
  std::uint32_t domain = 0; ///< The GTID domain of the group.
};

struct work_state {
  bool is_done = false;
};

/// Asks for the next part of a server's data.
struct copy_read {
  std::string ticket;
  std::uint64_t number = 0; ///< Counts from 0, which begins a new copy.
  process from{};           ///< The source server.
};

struct copy_part {
  std::string bytes; ///< Empty: the copy is complete.
};

struct inspect_port {
  std::uint16_t port = 0; ///< Asks for a description of the local server at this port.
};

struct disk_query {
  process of{}; ///< Asks for the free disk space of this server.
};

struct free_disk {
  std::uint64_t free_bytes = 0; ///< For data and binlogs.
};

/// Runs the operator's hook `sql.script`, to announce a server's new role.
struct run_script {
  std::vector<std::string> command;
};

/// A worker reports the result of a `work_request` to its agent.
struct work_ended {
  std::string ticket;
  std::uint16_t port = 0;
  error failure{};
};

using worker_actor = caf::typed_actor<
  caf::reacts_to<work_request>, caf::replies_to<copy_read>::with<copy_part>,
  caf::replies_to<inspect_port>::with<instance>,
  caf::replies_to<disk_query>::with<free_disk>, caf::reacts_to<run_script>>;

using agent_actor = caf::typed_actor<
  // Begins the work, or says whether it is done. Fails if it has failed, and with
  // ec::stale_incarnation if a supervisor of a later term has given work for the server.
  caf::replies_to<work_request>::with<work_state>,
  caf::replies_to<copy_read>::with<copy_part>,
  caf::replies_to<inspect_port>::with<instance>,
  caf::replies_to<disk_query>::with<free_disk>,
  // Runs one after the other.
  caf::reacts_to<run_script>,
  // From its workers.
  caf::reacts_to<work_ended>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class worker_state;
using worker_pointer = worker_actor::stateful_pointer<worker_state>;

struct work_progress {
  std::string ticket;
  std::uint64_t term = 0;
  bool has_ended = true;
  error failure;
  caf::actor_addr worker; ///< Finishes its current step even if the agent ends.
};

/// The last work for each server, by port. It outlives a restart of the agent.
using work_by_port = std::map<std::uint16_t, work_progress>;

struct agent_environment {
  const actors::actor_context* context = nullptr;
  sql::owner owner; ///< The supervisor's database account.

  /// Asks the node of a server for a part of its data. `done` runs in `self`.
  std::function<void(
    worker_pointer self, const std::string& node, const copy_read& x,
    std::function<void(expected<copy_part>)> done)>
    read_part;

  bool has_threads = true; ///< For its workers. Tests in virtual time have none.
  std::shared_ptr<work_by_port> works = std::make_shared<work_by_port>();
};

/// The state of a worker actor, which does the blocking work.
class worker_state {
public:
  static inline constexpr const char* name = "sql-worker";

  explicit worker_state(worker_pointer self) : self_{self} {}
  void start(const agent_environment* environment, agent_actor agent) {
    environment_ = environment;
    agent_ = std::move(agent);
  }

  void on(const work_request& x);
  caf::result<copy_part> on(const copy_read& x);
  void on(const run_script& x);

private:
  void clone(const work_request& x);
  void copy(const work_request& x, std::uint64_t number);
  void end(const work_request& x, error why);

  worker_pointer self_;
  const agent_environment* environment_ = nullptr;
  agent_actor agent_;
  server_history history_;
  std::unique_ptr<copy_target> target_;
  std::unique_ptr<copy_source> source_;
  std::uint64_t next_part_ = 0;
};

/// The state of the agent actor, which passes requests to workers and tracks their progress.
class agent_state {
public:
  static inline constexpr const char* name = "sql-agent";
  using pointer = agent_actor::stateful_pointer<agent_state>;

  explicit agent_state(pointer self) : self_{self} {}
  void start(const agent_environment* environment) { environment_ = environment; }

  caf::result<work_state> on(const work_request& x);
  void on(const work_ended& x);

  /// Ends the workers of copies that nobody reads any more.
  void tick(std::uint64_t number);

  /// The worker that reads the copy with this ticket.
  [[nodiscard]] worker_actor reader_of(const std::string& ticket);

  /// Finds or spawns the worker for `key`: a server's port, the ticket of a copy, or a task name.
  [[nodiscard]] worker_actor worker_of(const std::string& key);

private:
  pointer self_;
  const agent_environment* environment_ = nullptr;
  std::map<std::string, worker_actor> workers_;
  std::map<std::string, time_point> readers_; // By ticket: when the worker ends.
  actors::wake_timer alarm_;
};

/// These return the actors' behaviors; pass them to `spawn`. @pre `environment` outlives the actor.
agent_actor::behavior_type make_agent(
  agent_actor::stateful_pointer<agent_state> self, const agent_environment* environment);
worker_actor::behavior_type
make_worker(worker_pointer self, const agent_environment* environment, agent_actor agent);

} // namespace troupe::sql

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::work_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::work_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::copy_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::copy_part)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::inspect_port)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::instance)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::disk_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::free_disk)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::run_script)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::work_ended)
