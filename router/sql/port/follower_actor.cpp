#include "router/sql/port/follower_actor.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/protocol/roles_wire.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::router {

using namespace std::chrono_literals;

namespace {

constexpr auto subscription_deadline = 10s;

} // namespace

sql_follower_actor::behavior_type make_sql_follower(
  sql_follower_actor::stateful_pointer<sql_follower_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const std::string& group, std::function<void(sql_published_roles)> decided) {
  actors::install_defaults(self, context);
  auto wanted = registry::subscribe_entries{
    {registry::entry_kind::config, sql_roles_key(group)},
    caf::actor_cast<registry::registry_listener>(self)};
  self->request(registry, subscription_deadline, std::move(wanted))
    .then([](caf::ok_atom) {}, [self](error& why) { self->quit(std::move(why)); });
  return {[context, decided = std::move(decided)](const registry::push& x) {
    for (const auto& change : *x.changes) {
      if (!change.entry.owner.is_catalog() || change.removed)
        continue;
      if (auto roles = read_sql_roles(as_text(change.entry.value)))
        decided(std::move(*roles));
      else
        context->log.error(
          "the roles of a group of databases cannot be read; the former ones stay", "why",
          roles.error());
    }
    return x.number;
  }};
}

} // namespace troupe::router
