#include "router/sql/supervisor/groups_actor.hpp"

#include "router/sql/keeper/action.hpp"
#include "router/sql/protocol/roles_wire.hpp"
#include "router/sql/supervisor/record_wire.hpp"

#include <chrono>
#include <string_view>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::sql {

namespace {

constexpr auto subscribe_deadline = std::chrono::seconds{10};

/// The group whose roles have this key. Empty: the key is that of something else.
std::string group_in(const std::string& key) {
  constexpr auto before = std::string_view{"sql/"};
  constexpr auto after = std::string_view{"/roles"};
  if (
    !key.starts_with(before) || !key.ends_with(after)
    || key.size() <= before.size() + after.size())
    return {};
  return key.substr(before.size(), key.size() - before.size() - after.size());
}

} // namespace

void groups_state::start(groups_environment environment) {
  environment_ = std::move(environment);
  self_
    ->request(
      environment_.registry, subscribe_deadline,
      registry::subscribe_entries{
        {registry::entry_kind::config, {}},
        caf::actor_cast<registry::registry_listener>(self_)})
    .then([](caf::ok_atom) {}, [this](error& why) { self_->quit(std::move(why)); });
}

std::uint64_t groups_state::on(const registry::push& x) {
  for (const auto& [entry, removed] : *x.changes) {
    const auto group = group_in(entry.key.name);
    if (group.empty() || !entry.owner.is_catalog())
      continue;
    if (removed) {
      if (const auto found = groups_.extract(group))
        self_->send_exit(found.mapped().actor, caf::exit_reason::user_shutdown);
      continue;
    }
    auto& known = groups_[group];
    if (!known.actor)
      known.actor = self_->spawn<caf::linked>(make_group, group, environment_.group);
    if (auto record = decode_record(as_text(entry.value))) {
      known.record = std::move(*record);
      tell_script(group, known.record);
    }
  }
  return x.number;
}

void groups_state::tell_script(const std::string& group, const sql::record& x) {
  if (environment_.script.empty())
    return;
  for (const auto& member : x.members) {
    const auto is_master = member.id == x.master && x.what == sql::record::state::serving;
    const auto [told, is_new]
      = is_master_.emplace(std::pair{group, member.id}, is_master);
    if (
      member.node != environment_.node
      || (!is_new && std::exchange(told->second, is_master) == is_master))
      continue;
    self_->send(
      environment_.agent, run_script{
                            {environment_.script, group, to_string(member.address),
                             is_master ? "master" : "slave", std::to_string(x.epoch)}});
  }
}

std::vector<group_view> groups_state::list() const {
  auto result = std::vector<group_view>{};
  for (const auto& [group, known] : groups_)
    result.push_back({group, known.record, {}});
  return result;
}

const group_actor* groups_state::find(const std::string& group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second.actor;
}

groups_actor::behavior_type
make_groups(groups_state::pointer self, groups_environment environment) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  state->start(std::move(environment));
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const list_groups&) { return state->list(); },
    [self](const group_query& x) -> caf::result<group_view> {
      if (const auto* group = self->state.find(x.group))
        return self->delegate(*group, x);
      return no_such_group(x.group);
    },
    [self](const group_request& x) -> caf::result<std::string> {
      if (const auto* group = self->state.find(x.group))
        return self->delegate(*group, x);
      return no_such_group(x.group);
    },
  };
}

} // namespace troupe::sql
