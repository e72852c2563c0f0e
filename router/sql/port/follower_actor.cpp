#include "router/sql/port/follower_actor.hpp"

#include "actors/base/bytes.hpp"
#include "router/sql/map/map_wire.hpp"
#include "router/sql/protocol/config.hpp"
#include "router/sql/protocol/roles_wire.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::sql {

using namespace std::chrono_literals;

namespace {

constexpr auto subscription_deadline = 10s;

/// The group whose roles have this key. Empty: the key is that of something else.
std::string group_of_key(const std::string& key) {
  const auto first = key.find('/') + 1;
  auto result = key.substr(first, key.rfind('/') - first);
  return key == roles_key(result) ? result : std::string{};
}

void tell_map(
  const registry::push& x, const actors::actor_context& context,
  const follower_callbacks& to) {
  for (const auto& change : *x.changes) {
    const auto& entry = change.entry;
    if (!entry.owner.is_catalog() || change.removed || entry.key.name != map_key)
      continue;
    if (auto map = read_sql_map(as_text(entry.value)))
      to.mapped(std::make_shared<const sharding_map>(std::move(*map)));
    else
      context.log.error(
        "the map of databases cannot be read; the former one stays", "why", map.error());
  }
}

} // namespace

follower_actor::behavior_type make_sql_follower(
  follower_actor::stateful_pointer<follower_state> self,
  const actors::actor_context* context, const registry::registry_actor& registry,
  const std::string& group, follower_callbacks to) {
  actors::install_defaults(self, context);
  auto wanted = registry::subscribe_entries{
    {registry::entry_kind::config, {}},
    caf::actor_cast<registry::registry_listener>(self)};
  self->request(registry, subscription_deadline, std::move(wanted))
    .then([](caf::ok_atom) {}, [self](error& why) { self->quit(std::move(why)); });
  return {[context, group, to = std::move(to)](const registry::push& x) {
    tell_map(x, *context, to);
    for (const auto& change : *x.changes) {
      auto name = group_of_key(change.entry.key.name);
      if (
        !change.entry.owner.is_catalog() || change.removed || name.empty()
        || (name != group && group != all_groups))
        continue;
      if (auto roles = read_sql_roles(as_text(change.entry.value)))
        to.decided(std::move(name), std::move(*roles));
      else
        context->log.error(
          "the roles of a group of databases cannot be read; the former ones stay", "why",
          roles.error());
    }
    return x.number;
  }};
}

} // namespace troupe::sql
