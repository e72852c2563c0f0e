/// Follows the groups of database servers in the catalog: starts a `group_actor` for
/// each, and tells the operator's script about new roles of servers on this machine.
#pragma once

#include "actors/engine/behavior.hpp"
#include "registry/messages.hpp"
#include "registry/registry_actor.hpp"
#include "router/sql/supervisor/agent_actor.hpp"
#include "router/sql/supervisor/group_actor.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

namespace troupe::sql {

/// All groups, as the catalog has them. Nothing is known about their servers.
struct list_groups {};

using groups_actor = caf::typed_actor<
  // From the registry.
  caf::replies_to<registry::push>::with<std::uint64_t>,
  caf::replies_to<list_groups>::with<std::vector<group_view>>,
  // For the group that it names. Fails with ec::not_found if there is none.
  caf::replies_to<group_query>::with<group_view>,
  caf::replies_to<group_request>::with<std::string>>;

struct groups_environment {
  const actors::actor_context* context = nullptr;
  const group_environment* group = nullptr;
  registry::registry_actor registry;
  agent_actor agent;
  std::string node;   ///< The name of this node.
  std::string script; ///< Empty: none.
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

/// Spawn function.
/// @pre what `environment` points to outlives the actor.
groups_actor::behavior_type
make_groups(groups_state::pointer self, groups_environment environment);

} // namespace troupe::sql

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(troupe::sql::list_groups)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(std::vector<troupe::sql::group_view>)
