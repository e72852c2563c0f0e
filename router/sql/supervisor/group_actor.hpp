/// The actors that manage failover for groups of SQL servers (a master and its slaves). Each node
/// has one `group_actor` per group, which does the I/O for the state machine `supervisor`. Only the
/// one on the master node of the catalog (the cluster's replicated metadata store) is active.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/alerts.hpp"
#include "registry/registry_actor.hpp"
#include "router/data/data_client_actor.hpp"
#include "router/sql/supervisor/agent_actor.hpp"
#include "router/sql/supervisor/control_io.hpp"
#include "router/sql/supervisor/supervisor.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::sql {

/// Asks for the status of the named group.
struct group_query {
  std::string group;
};

/// A group, as its supervisor sees it.
struct group_view {
  std::string group;
  sql::record record; ///< Members and roles, as stored in the catalog.
  std::map<member_id, server_view> servers;
  std::optional<sql::commit_wait> commit_wait{}; ///< Set while commits stall.
};

/// An operator's request, such as a switchover. The reply is a text for the operator.
struct group_request {
  std::string group;
  group_change what;
};

using group_actor = caf::typed_actor<
  // From the data router: who is the master of the catalog.
  caf::reacts_to<router::data_changed>,
  // Fail with ec::wrong_state on other nodes than that of the catalog's master.
  caf::replies_to<group_query>::with<group_view>,
  caf::replies_to<group_request>::with<std::string>,
  // Private: from the connections to the servers, and about the work of other nodes.
  caf::reacts_to<server_event>, caf::reacts_to<work_request>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class group_state;
using group_pointer = group_actor::stateful_pointer<group_state>;

/// The dependencies that all `group_actor`s of a node share.
struct group_environment {
  const actors::actor_context* context = nullptr;
  node_id node;
  std::string process;            ///< A unique name of this process.
  router::data_client_actor data; ///< Reads and writes the catalog.
  router::data_router_actor router;
  boost::asio::io_context* sockets = nullptr;
  supervisor_rules rules;
  sql::owner owner; ///< The SQL account of the supervisor.

  /// Starts or polls a job (restart, copy, ...) on the server's node. `done` runs in `self`.
  std::function<void(
    group_pointer self, const work_request& x,
    std::function<void(expected<work_state>)> done)>
    work;

  /// Asks the server's node for the free disk space. `done` runs in `self`.
  std::function<void(
    group_pointer self, const member& x,
    std::function<void(std::optional<std::uint64_t> free_bytes)> done)>
    measure;

  /// Writes an event to the journal, the cluster's event history for operators.
  std::function<void(const std::string& group, const std::string& text)> tell;

  std::shared_ptr<parts::alerts> alerts;
  std::shared_ptr<const server_tls> tls; ///< To the servers. Null: none.

  /// Drops the actor handles, which would block the shutdown of the actor system.
  void release() {
    data = nullptr;
    router = nullptr;
  }
};

class group_state : public noncopyable {
public:
  static inline constexpr const char* name = "sql-group";

  explicit group_state(group_pointer self) : self_{self} {}
  ~group_state();
  void start(std::string group, const group_environment* environment);

  void on(const router::data_changed& x);
  [[nodiscard]] caf::result<group_view> on(const group_query& x) const;
  caf::result<std::string> on(const group_request& x);
  void on(const server_event& x);
  void on(const work_request& x);
  void tick(std::uint64_t number);

private:
  using output = supervisor::output;

  void perform(output out);
  void control_servers();
  void write(const supervisor::write& x);
  void read();
  void begin(const job& x);
  void measure(member_id x);
  void tell(const std::string& text) const;
  void tell_news();
  void report_alerts();
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }

  group_pointer self_;
  const group_environment* environment_ = nullptr;
  std::string group_;
  std::optional<supervisor> core_;
  std::unique_ptr<control> control_;
  std::vector<member_id> controlled_;
  actors::wake_timer alarm_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::uint64_t, caf::typed_response_promise<std::string>> asked_;
  std::optional<record> told_; // What the log and the journal know.
  server_ids short_of_disk_;   // The full disks that they know of.
  std::shared_ptr<parts::alerts> alert_sink_;
  std::vector<parts::alert> raised_;
};

/// Returns the behavior of the actor for `group`; pass it to `spawn`. `environment` outlives it.
group_actor::behavior_type
make_group(group_pointer self, std::string group, const group_environment* environment);

// -- all groups

/// Asks for all groups as the catalog has them. `group_view::servers` stays empty.
struct list_groups {};

/// Follows the groups of database servers in the catalog: starts a `group_actor` for
/// each, and tells the operator's script about new roles of servers on this machine.
using groups_actor = caf::typed_actor<
  // Changes of the catalog, from the registry (the node's gossiped copy of the metadata).
  caf::replies_to<registry::push>::with<std::uint64_t>,
  caf::replies_to<list_groups>::with<std::vector<group_view>>,
  // Forwarded to the named group's actor. Fail with ec::not_found if there is none.
  caf::replies_to<group_query>::with<group_view>,
  caf::replies_to<group_request>::with<std::string>>;

struct groups_environment {
  const actors::actor_context* context = nullptr;
  const group_environment* group = nullptr;
  registry::registry_actor registry;
  agent_actor agent;  ///< Runs `script`.
  std::string node;   ///< The name of this node.
  std::string script; ///< Is run when a local server changes its role. Empty: none.
};

class groups_state {
public:
  static inline constexpr const char* name = "sql-groups";
  using pointer = groups_actor::stateful_pointer<groups_state>;

  explicit groups_state(pointer self) : self_{self} {}
  void start(groups_environment environment);

  std::uint64_t on(const registry::push& x);
  [[nodiscard]] std::vector<group_view> list() const;
  [[nodiscard]] const group_actor* find(const std::string& group) const;

private:
  struct known_group {
    group_actor actor;
    sql::record record;
  };

  void tell_script(const std::string& group, const sql::record& x);

  pointer self_;
  groups_environment environment_;
  std::map<std::string, known_group> groups_;
  std::map<std::pair<std::string, member_id>, bool> is_master_; // As told.
};

/// Returns the actor's behavior, for `spawn`. What `environment` points to outlives the actor.
groups_actor::behavior_type
make_groups(groups_state::pointer self, groups_environment environment);

} // namespace troupe::sql

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::group_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::group_view)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::group_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::server_event)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::list_groups)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<troupe::sql::group_view>)
