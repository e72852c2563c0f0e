/// Looks after the database servers on the machine of this node: `sql_job`.
///
/// Work can take hours, so nobody waits for an answer. Who wants something done sends the
/// same message again and again until it is done. Each server has a worker with a thread
/// of its own, which does one thing at a time.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "router/sql/supervisor/orders.hpp"
#include "router/sql/supervisor/posix_server.hpp"
#include "router/sql/supervisor/posix_server_work.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::router {

struct sql_work {
  std::string ticket;     ///< The same in each repetition.
  std::uint64_t term = 0; ///< Of the supervisor. Work of former ones is refused.
  sql_job_kind what = sql_job_kind::start;
  sql_member on{};
  sql_member from{};        ///< For `copy`.
  std::uint32_t domain = 0; ///< Of the group.
};

struct sql_work_state {
  bool is_done = false;
};

/// Asks for the next part of a server's data.
struct sql_copy_read {
  std::string ticket;
  std::uint64_t number = 0; ///< Counts from 0, which begins a new copy.
  sql_process from{};
};

struct sql_copy_part {
  std::string bytes; ///< Empty: the copy is complete.
};

struct sql_inspect {
  std::uint16_t port = 0;
};

struct sql_measure {
  sql_process of{};
};

struct sql_disk {
  std::uint64_t free_bytes = 0; ///< For data and binlogs.
};

/// Tells the program `sql.script` of a new role.
struct sql_run_script {
  std::vector<std::string> command;
};

/// The worker has the result of what it has been told.
struct sql_work_ended {
  std::string ticket;
  std::uint16_t port = 0;
  error trouble{};
};

using sql_worker_actor = caf::typed_actor<
  caf::reacts_to<sql_work>, caf::replies_to<sql_copy_read>::with<sql_copy_part>,
  caf::replies_to<sql_inspect>::with<sql_instance>,
  caf::replies_to<sql_measure>::with<sql_disk>, caf::reacts_to<sql_run_script>>;

using sql_agent_actor = caf::typed_actor<
  // Begins the work, or says whether it is done. Fails if it has failed.
  caf::replies_to<sql_work>::with<sql_work_state>,
  caf::replies_to<sql_copy_read>::with<sql_copy_part>,
  caf::replies_to<sql_inspect>::with<sql_instance>,
  caf::replies_to<sql_measure>::with<sql_disk>,
  // Runs one after the other.
  caf::reacts_to<sql_run_script>,
  // From its workers.
  caf::reacts_to<sql_work_ended>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class sql_worker_state;
using sql_worker_pointer = sql_worker_actor::stateful_pointer<sql_worker_state>;

struct sql_work_progress {
  std::string ticket;
  std::uint64_t term = 0;
  bool has_ended = true;
  error trouble;
  caf::actor_addr
    worker; ///< If its agent ends, it still finishes the step that it is in.
};

/// The last work for each server, by port. It outlives a restart of the agent.
using sql_works = std::map<std::uint16_t, sql_work_progress>;

struct sql_agent_environment {
  const actors::actor_context* context = nullptr;
  sql_owner owner;

  /// Asks the node of a server for a part of its data. `done` runs in `self`.
  std::function<void(
    sql_worker_pointer self, const std::string& node, const sql_copy_read& x,
    std::function<void(expected<sql_copy_part>)> done)>
    read_part;

  bool has_threads = true; ///< For its workers. Tests in virtual time have none.
  std::shared_ptr<sql_works> works = std::make_shared<sql_works>();
};

class sql_worker_state {
public:
  static inline constexpr const char* name = "sql-worker";

  explicit sql_worker_state(sql_worker_pointer self) : self_{self} {}
  void start(const sql_agent_environment* environment, sql_agent_actor agent) {
    environment_ = environment;
    agent_ = std::move(agent);
  }

  void on(const sql_work& x);
  caf::result<sql_copy_part> on(const sql_copy_read& x);
  void on(const sql_run_script& x);

private:
  void clone(const sql_work& x);
  void copy(const sql_work& x, std::uint64_t number);
  void end(const sql_work& x, error why);

  sql_worker_pointer self_;
  const sql_agent_environment* environment_ = nullptr;
  sql_agent_actor agent_;
  std::unique_ptr<sql_copy_target> target_;
  std::unique_ptr<sql_copy_source> source_;
  std::uint64_t next_part_ = 0;
};

class sql_agent_state {
public:
  static inline constexpr const char* name = "sql-agent";
  using pointer = sql_agent_actor::stateful_pointer<sql_agent_state>;

  explicit sql_agent_state(pointer self) : self_{self} {}
  void start(const sql_agent_environment* environment) { environment_ = environment; }

  caf::result<sql_work_state> on(const sql_work& x);
  void on(const sql_work_ended& x);

  /// Ends the workers of copies that nobody reads any more.
  void tick(std::uint64_t number);

  /// The worker that reads the copy with this ticket.
  [[nodiscard]] sql_worker_actor reader_of(const std::string& ticket);

  /// @param key the port of a server, the ticket of a copy that is read, or a task.
  [[nodiscard]] sql_worker_actor worker_of(const std::string& key);

private:
  pointer self_;
  const sql_agent_environment* environment_ = nullptr;
  std::map<std::string, sql_worker_actor> workers_;
  std::map<std::string, time_point> readers_; // By ticket: when the worker ends.
  actors::wake_timer alarm_;
};

/// Spawn functions.
/// @pre `environment` outlives the actor.
sql_agent_actor::behavior_type make_sql_agent(
  sql_agent_actor::stateful_pointer<sql_agent_state> self,
  const sql_agent_environment* environment);
sql_worker_actor::behavior_type make_sql_worker(
  sql_worker_pointer self, const sql_agent_environment* environment,
  sql_agent_actor agent);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_work)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_work_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_copy_read)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_copy_part)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_inspect)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_instance)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_measure)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_disk)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_run_script)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_work_ended)
