/// Supervises a group of database servers: the actor around `sql_supervisor`.
///
/// Each node has one for each group. That of the catalog's master does the work, and the
/// others do nothing.
#pragma once

#include "actors/engine/behavior.hpp"
#include "actors/engine/wake_timer.hpp"
#include "actors/parts/troubles.hpp"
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
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <caf/typed_response_promise.hpp>

namespace troupe::router {

struct sql_group_query {
  std::string group;
};

/// A group, as its supervisor sees it.
struct sql_group_view {
  std::string group;
  sql_record record;
  std::map<sql_server_id, sql_supervisor::server_view> servers;
  std::optional<sql_commit_wait> commit_wait{};
};

struct sql_group_request {
  std::string group;
  sql_group_change what;
};

using sql_group_actor = caf::typed_actor<
  // From the data router: who is the master of the catalog.
  caf::reacts_to<data_changed>,
  // Fail with ec::wrong_state on other nodes than that of the catalog's master.
  caf::replies_to<sql_group_query>::with<sql_group_view>,
  caf::replies_to<sql_group_request>::with<std::string>,
  // Private: from the connections to the servers, and about the work of other nodes.
  caf::reacts_to<sql_server_event>, caf::reacts_to<sql_work>,
  // Private: the actor's own timer.
  caf::reacts_to<caf::tick_atom, std::uint64_t>>;

class sql_group_state;
using sql_group_pointer = sql_group_actor::stateful_pointer<sql_group_state>;

struct sql_group_environment {
  const actors::actor_context* context = nullptr;
  node_id node;
  std::string process; ///< Differs for each process.
  data_client_actor data;
  data_router_actor router;
  boost::asio::io_context* sockets = nullptr;
  sql_supervisor_rules rules;
  sql_owner owner;

  /// Passes work to the node of the server. `done` runs in `self`.
  std::function<void(
    sql_group_pointer self, const sql_work& x,
    std::function<void(expected<sql_work_state>)> done)>
    work;

  /// Asks the node of the server for the room on its disk. `done` runs in `self`.
  std::function<void(
    sql_group_pointer self, const sql_member& x,
    std::function<void(std::optional<std::uint64_t> free_bytes)> done)>
    measure;

  /// For the journal.
  std::function<void(const std::string& group, const std::string& text)> tell;

  std::shared_ptr<parts::troubles> troubles;
  std::shared_ptr<const sql_server_tls> tls; ///< To the servers. Null: none.
};

class sql_group_state {
public:
  static inline constexpr const char* name = "sql-group";

  explicit sql_group_state(sql_group_pointer self) : self_{self} {}
  ~sql_group_state();
  sql_group_state(const sql_group_state&) = delete;
  sql_group_state& operator=(const sql_group_state&) = delete;
  void start(std::string group, const sql_group_environment* environment);

  void on(const data_changed& x);
  [[nodiscard]] caf::result<sql_group_view> on(const sql_group_query& x) const;
  caf::result<std::string> on(const sql_group_request& x);
  void on(const sql_server_event& x);
  void on(const sql_work& x);
  void tick(std::uint64_t number);

private:
  using output = sql_supervisor::output;

  void perform(output out);
  void control_servers();
  void write(const sql_supervisor::write& x);
  void read();
  void begin(const sql_job& x);
  void measure(sql_server_id x);
  void tell(const std::string& text) const;
  void tell_news();
  void report_troubles();
  [[nodiscard]] time_point now() const { return environment_->context->clock->now(); }

  sql_group_pointer self_;
  const sql_group_environment* environment_ = nullptr;
  std::string group_;
  std::optional<sql_supervisor> core_;
  std::unique_ptr<sql_control> control_;
  std::vector<sql_server_id> controlled_;
  actors::wake_timer alarm_;
  std::uint64_t last_ticket_ = 0;
  std::map<std::uint64_t, caf::typed_response_promise<std::string>> asked_;
  std::optional<sql_record> told_; // What the log and the journal know.
  sql_server_ids short_of_disk_;   // The same.
  std::shared_ptr<parts::troubles> troubles_;
  std::vector<parts::trouble> raised_;
};

/// Spawn function.
/// @pre `environment` outlives the actor.
sql_group_actor::behavior_type make_sql_group(
  sql_group_pointer self, std::string group, const sql_group_environment* environment);

} // namespace troupe::router

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_group_query)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_group_view)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_group_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::router::sql_server_event)
