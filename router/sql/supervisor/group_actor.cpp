#include "router/sql/supervisor/group_actor.hpp"

#include "actors/base/containers.hpp"
#include "router/data/catalog_access.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/protocol/roles.hpp"
#include "router/sql/supervisor/record.hpp"

#include <algorithm>
#include <chrono>
#include <string_view>

#include <caf/actor_cast.hpp>
#include <caf/send.hpp>
#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// Longer than an election of the catalog's master.
constexpr auto catalog_deadline = duration{5s};

constexpr auto work_interval = duration{200ms};

constexpr auto commit_waits = "sql_commit_waits";

template <class... Handlers>
struct handlers : Handlers... {
  using Handlers::operator()...;
};

template <class... Handlers>
handlers(Handlers...) -> handlers<Handlers...>;

// -- all groups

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

group_state::~group_state() {
  for (const auto& x : raised_)
    alert_sink_->end(x.condition, x.subject);
}

void group_state::start(std::string group, const group_environment* environment) {
  environment_ = environment;
  group_ = std::move(group);
  alert_sink_ = environment->alerts;
  core_.emplace(group_, environment_->process + "/" + group_, environment_->rules);
  control_ = std::make_unique<control>(control_environment{
    environment_->sockets, environment_->context->clock, environment_->owner.user,
    environment_->owner.password, environment_->rules.silent_max,
    environment_->rules.drain_max,
    [this](server_event x) {
      caf::anon_send(caf::actor_cast<group_actor>(self_), server_event{std::move(x)});
    },
    environment_->tls});
  self_->send(
    environment_->router,
    router::subscribe_data{caf::actor_cast<router::data_listener>(self_)});
}

void group_state::on(const router::data_changed& x) {
  if (x.now && x.now->map)
    perform(core_->leads(
      x.now->map->master_of(storage::catalog_shard) == std::optional{environment_->node},
      now()));
}

void group_state::tick(std::uint64_t number) {
  if (alarm_.rings(number))
    perform(core_->tick(now()));
}

void group_state::on(const server_event& x) {
  const auto id = x.server;
  const auto at = now();
  const auto take = handlers{
    [&](const controlled&) { return core_->connected(id, at); },
    [&](const uncontrolled& y) { return core_->lost(id, y.is_refused, y.why, at); },
    [&](const command_done& y) { return core_->command_ended(id, y.failure, at); },
    [&](const beat_done& y) { return core_->heartbeat_ended(id, y.failure, at); },
    [&](const server_audit& y) { return core_->audited(id, y, at); },
    [&](const member_info& y) { return core_->checked(id, y, at); }};
  perform(std::visit(take, x.what));
}

// -- the core's output

void group_state::perform(output out) {
  control_servers();
  if (out.put)
    write(*out.put);
  if (out.read)
    read();
  for (const auto& x : out.commands)
    control_->send(x, *core_->record());
  if (out.heartbeat != 0)
    control_->beat(out.heartbeat);
  for (const auto& x : out.jobs)
    begin(x);
  for (const auto x : out.disks)
    measure(x);
  for (auto& x : out.answers)
    if (auto found = asked_.extract(x.ticket)) {
      if (x.failure)
        found.mapped().deliver(std::move(x.failure));
      else
        found.mapped().deliver(std::move(x.text));
    }
  tell_news();
  report_alerts();
  alarm_.plan(self_, *environment_->context->clock, core_->wakes_at());
}

/// Has connections to all servers while this actor is in charge, and else to none.
void group_state::control_servers() {
  if (core_->is_in_charge()) {
    control_->attach(*core_->record());
    controlled_.clear();
    for (const auto& x : core_->record()->members)
      controlled_.push_back(x.id);
  } else if (core_->is_leading() && !core_->record()) {
    return; // It is being read again.
  } else if (!controlled_.empty()) {
    control_->release();
    for (const auto id : std::exchange(controlled_, {}))
      perform(core_->lost(id, false, "another node supervises the server", now()));
  }
}

void group_state::write(const supervisor::write& x) {
  const auto put = storage::catalog_put{
    roles_key(group_), encode(x.next), storage::has_version{x.expected}};
  const auto catalog
    = router::catalog_access{self_, environment_->data, catalog_deadline};
  catalog.write("sql/", put, [this](const router::catalog_written& y) {
    // The answer to a repeated write has no version.
    perform(
      !y.why && y.version != 0 ? core_->written(y.version, now())
                               : core_->not_written(now()));
  });
}

void group_state::read() {
  const auto catalog
    = router::catalog_access{self_, environment_->data, catalog_deadline};
  catalog.get(roles_key(group_), [this](const expected<storage::catalog_entry>& entry) {
    if (!entry)
      return perform(core_->not_written(now()));
    if (entry->version == 0)
      return perform(core_->seen(std::nullopt, now()));
    if (auto record = decode_record(entry->value))
      return perform(
        core_->seen(stored_record{std::move(*record), entry->version}, now()));
    environment_->context->log.error(
      "the record of a group of database servers is damaged", "group", group_);
    perform(core_->seen(std::nullopt, now()));
  });
}

// -- work of other nodes

void group_state::begin(const job& x) {
  const auto& record = *core_->record();
  auto work = work_request{
    environment_->process + "/" + std::to_string(++last_ticket_),
    record.term,
    x.what,
    *record.find(x.to),
    {},
    record.domain};
  if (const auto* from = record.find(x.from))
    work.from = *from;
  on(work);
}

void group_state::on(const work_request& x) {
  environment_->work(self_, x, [this, x](const expected<work_state>& state) {
    if (state && !state->is_done)
      return environment_->context->clock->after(self_, work_interval, x);
    perform(core_->finished(
      {x.on.id, x.what, x.from.id}, state ? error{} : state.error(), now()));
  });
}

void group_state::measure(member_id id) {
  const auto member = *core_->record()->find(id);
  environment_->measure(
    self_, member, [this, member](std::optional<std::uint64_t> free_bytes) {
      perform(core_->measured(member.id, free_bytes, now()));
      if (!core_->view(member.id, now()).is_short_of_disk)
        short_of_disk_.erase(member.id);
      else if (short_of_disk_.insert(member.id).second)
        tell("the disk of " + to_string(member.address) + " is almost full");
    });
}

// -- people

caf::result<group_view> group_state::on(const group_query&) const {
  if (!core_->is_in_charge())
    return fail(ec::wrong_state, "nobody supervises the servers at the moment");
  auto result = group_view{group_, *core_->record(), {}, core_->commit_wait(now())};
  for (const auto& x : result.record.members)
    result.servers.emplace(x.id, core_->view(x.id, now()));
  return result;
}

caf::result<std::string> group_state::on(const group_request& x) {
  auto promise = self_->make_response_promise<std::string>();
  auto request = x.what;
  request.ticket = ++last_ticket_;
  asked_.emplace(request.ticket, promise);
  perform(core_->ask(std::move(request), now()));
  return promise;
}

void group_state::tell(const std::string& text) const {
  environment_->context->log.warn(
    "a group of database servers has changed", "group", group_, "news", text);
  environment_->tell(group_, text);
}

void group_state::report_alerts() {
  auto standing = std::vector<parts::alert>{};
  for (const auto& x : core_->outages(now()))
    standing.push_back({x.condition, x.subject, x.text, x.is_critical});
  if (const auto wait = core_->commit_wait(now())) {
    const auto& record = *core_->record();
    standing.push_back(
      {commit_waits, group_,
       fmt::format(
         "commits wait at {}, the master of the databases {}: {}",
         to_string(record.find(record.master)->address), group_, wait->why),
       true});
  }
  if (standing == raised_)
    return;
  for (const auto& x : raised_)
    if (std::ranges::none_of(standing, [&x](const parts::alert& y) {
          return x.condition == y.condition && x.subject == y.subject;
        }))
      alert_sink_->end(x.condition, x.subject);
  for (const auto& x : standing)
    alert_sink_->raise(x);
  raised_ = std::move(standing);
}

void group_state::tell_news() {
  if (!core_->is_in_charge() || told_ == core_->record())
    return;
  const auto before = std::exchange(told_, core_->record());
  const auto& after = *told_;
  if (!before)
    return;
  if (before->is_outdated && !after.is_outdated)
    tell(
      "the roles have been taken from the servers, because the record may have been older");
  if (after.what == sql::record::state::lost && before->what != after.what)
    tell("no server may become the master: " + after.failure);
  if (after.master != before->master && after.master == 0)
    tell(after.name_of(after.former) + " is not the master any more");
  if (after.what == sql::record::state::serving && before->what != after.what)
    tell(
      after.name_of(after.master) + " is the master, epoch "
      + std::to_string(after.epoch));
  if (after.is_alone && !before->is_alone)
    tell(
      after.name_of(after.master)
      + " goes on without a slave; only it has the newest writes");
  for (const auto& x : after.members)
    if (const auto* old = before->find(x.id); old == nullptr || old->task != x.task)
      if (!x.why.empty())
        tell(to_string(x.address) + ": " + x.why);
}

group_actor::behavior_type
make_group(group_pointer self, std::string group, const group_environment* environment) {
  actors::install_defaults(self, environment->context);
  auto* state = &self->state;
  state->start(std::move(group), environment);
  return {
    [state](const router::data_changed& x) { state->on(x); },
    [state](const group_query& x) { return state->on(x); },
    [state](const group_request& x) { return state->on(x); },
    [state](const server_event& x) { state->on(x); },
    [state](const work_request& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

void groups_state::start(groups_environment environment) {
  environment_ = std::move(environment);
  registry::subscribe_or_quit(
    self_, environment_.registry, subscribe_deadline, {registry::entry_kind::config, {}});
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
  const auto* found = find_or_null(groups_, group);
  return found == nullptr ? nullptr : &found->actor;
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
