#include "router/backups/coordinator_actor.hpp"

#include "actors/base/bytes.hpp"
#include "actors/parts/journal_note.hpp"
#include "cluster/founding/identity_store.hpp"
#include "cluster/link/handshake.hpp"
#include "cluster/link/messages.hpp"
#include "router/backups/backups_actor.hpp"
#include "router/backups/entries.hpp"
#include "router/backups/reasons.hpp"
#include "router/backups/rpcs.hpp"
#include "router/backups/run_wire.hpp"
#include "router/data/catalog_access.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

namespace troupe::router {

namespace {

using namespace std::chrono_literals;

constexpr auto entry_deadline = duration{10s};
constexpr auto check_deadline = duration{40s};
constexpr auto cut_deadline = duration{45s}; // A master has 30 s for its copy.
constexpr auto order_deadline = duration{5s};

/// The wall clock may jump, so it is read at least so often.
constexpr auto look_interval = duration{1min};

/// A master that is newer may be about to begin the run that is due.
constexpr auto master_timeout = duration{1min};

constexpr auto starters_max = std::size_t{100};

class master_watcher final : public data_watcher {
public:
  explicit master_watcher(backup_coordinator_actor to) : to_{std::move(to)} {}

  void changed(const data_snapshot_ptr& /*now*/) override {
    caf::anon_send(to_, caf::update_atom_v);
  }

private:
  backup_coordinator_actor to_;
};

} // namespace

void backup_coordinator_state::start(
  const parts::environment* node, random_source random) {
  node_ = node;
  random_ = random;
  const auto& locator = *node->locator;
  const auto identity = locator.get<cluster::stored_identity>();
  own_id_ = identity.id;
  plan_ = locator.get<backup_plan>();
  for (const auto& x :
       parts::alerts_of(*node->locator)->list()) // Of an earlier coordinator.
    if (x.condition.starts_with("backup_"))
      raised_.push_back(x);
  core_.emplace(plan_, identity.name.value(), random_.fork());
  // Until there is an entry, which a master without the settings never writes.
  shown_.since_ms = shown_.served_ms = storage::to_wall_ms(at().wall);
  watcher_
    = std::make_shared<master_watcher>(caf::actor_cast<backup_coordinator_actor>(self_));
  locator.get<snapshot_cell*>()->watch(watcher_);
  registry::subscribe_or_quit(
    self_, locator.get<registry::registry_actor>(), entry_deadline,
    {registry::entry_kind::config, schedule_entry_key});
  follow_master();
}

// -- events

caf::result<caf::ok_atom> backup_coordinator_state::on(const backup_request& x) {
  follow_master();
  if (auto why = core_->obstacle())
    return why;
  if (starters_.size() >= starters_max)
    return fail(ec::busy, "many wait for a backup to begin; try again");
  auto result = self_->make_response_promise<caf::ok_atom>();
  starters_.push_back(result);
  perform(core_->wanted(x, at()));
  return result;
}

std::uint64_t backup_coordinator_state::on(const registry::push& x) {
  for (const auto& change : *x.changes) {
    if (!change.entry.owner.is_catalog() || change.removed)
      continue;
    if (auto found = schedule_of_entry(as_text(change.entry.value)))
      shown_ = std::move(*found);
    changed_at_ = at().now;
    perform(core_->entry_changed(change.entry.written.number, at()));
  }
  return x.number;
}

void backup_coordinator_state::follow_master() {
  const auto master = snapshot()->map->master_of(storage::catalog_shard);
  if (std::exchange(master_, master) != master)
    changed_at_ = at().now;
  auto& clock = *node_->context.clock;
  const auto doubts_clock = clock.trust() == actors::wall_trust::comparing;
  if (doubts_clock && master == own_id_)
    alarm_.plan(self_, clock, at().now + 200ms);
  perform(core_->lead(master == own_id_ && !doubts_clock, at()));
}

void backup_coordinator_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  perform(core_->tick(at()));
  follow_master();
}

// -- output

void backup_coordinator_state::perform(const core::output& out) {
  if (out.cancels)
    work_.cancel();
  for (const auto& x : out.orders)
    order(out.ticket, x);
  if (out.next)
    std::visit([&](const auto& x) { take(out.ticket, x); }, *out.next);
  if (out.started)
    for (auto& promise : std::exchange(starters_, {})) {
      if (*out.started)
        promise.deliver(*out.started);
      else
        promise.deliver(caf::ok_atom_v);
    }
  for (const auto& x : out.told) {
    if (x.is_failure)
      node_->context.log.warn("a backup has failed", "what", x.text);
    else
      node_->context.log.info("backups have changed", "what", x.text);
    parts::note(*node_->locator, {"backup", x.text, x.author});
  }
  show_alerts();
  const auto present = at();
  auto wake_at = std::min(core_->wake_at(present), present.now + look_interval);
  if (const auto old = plan_.old_from(shown_); old && *old > present.wall)
    wake_at = std::min(wake_at, present.now + (*old - present.wall));
  alarm_.plan(self_, *node_->context.clock, wake_at);
}

void backup_coordinator_state::show_alerts() {
  const auto is_idle = master_ && at().now >= changed_at_ + master_timeout;
  auto found = plan_.alerts(
    shown_, is_idle && master_ != own_id_ ? name_of(*master_) : std::string{}, at().wall);
  backup_failures_gauge(*node_->context.metrics)
    .set(shown_.failure ? shown_.failure->count : 0);
  const auto alerts = parts::alerts_of(*node_->locator);
  for (const auto& x : found)
    alerts->raise(x);
  for (const auto& x : raised_)
    if (std::ranges::none_of(found, [&](const parts::alert& y) {
          return y.condition == x.condition && y.subject == x.subject;
        }))
      alerts->end(x.condition, x.subject);
  raised_ = std::move(found);
}

// -- steps that use the catalog

void backup_coordinator_state::read(const parts::receiver<versioned_schedule>& done) {
  catalog_access{self_, node_->get<restore_client>().actor, entry_deadline}.get(
    schedule_entry_key, [done](const expected<storage::catalog_entry>& entry) {
      auto state = entry ? schedule_of_entry(entry->value) : entry.error();
      if (!state)
        return done(state.error());
      done(versioned_schedule{std::move(*state), entry->version});
    });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::read_entry&) {
  read([this, ticket](expected<versioned_schedule> x) {
    perform(core_->was_read(ticket, std::move(x), at()));
  });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::write_entry& x) {
  const auto put = put_at_version(schedule_entry_key, entry_of(x.state), x.version);
  const auto done = [this, ticket](expected<std::uint64_t> version) {
    perform(core_->was_written(ticket, std::move(version), at()));
  };
  const auto compare = [done, written = x.state](const expected<versioned_schedule>& y) {
    if (y && y->state == written)
      done(y->version);
    else
      done(y ? fail(ec::wrong_state, "another node coordinates backups") : y.error());
  };
  catalog_access{self_, node_->get<restore_client>().actor, entry_deadline}
    .with_quorum() // A successor must see it, whatever `storage.ack` is.
    .write(schedule_entry_key, put, [this, done, compare](const catalog_written& y) {
      if (y.why)
        done(y.why);
      else if (y.version != 0)
        done(y.version);
      else // The reply to a repeated write has no position.
        read(compare);
    });
}

// -- steps that use other nodes

void backup_coordinator_state::later(std::function<void()> what) {
  caf::anon_send(
    caf::actor_cast<backup_coordinator_actor>(self_), backup_work_ended{std::move(what)});
}

void backup_coordinator_state::ask(
  const node_id& peer, const parts::admin_request& x,
  const parts::receiver<std::string>& done) {
  const auto failed = [done](const error& why) { done(actors::ours(why)); };
  const auto send = [this, x, done, failed](const caf::strong_actor_ptr& admin) {
    self_->request(caf::actor_cast<parts::admin_actor>(admin), x.deadline, x)
      .then([done](const parts::admin_reply& y) { done(y.body); }, failed);
  };
  if (peer != own_id_)
    self_
      ->request(
        node_->get<cluster::links_actor>(), x.deadline,
        cluster::refer{peer, parts::admin_name})
      .then(send, failed);
  else if (const auto admin = node_->names->find(parts::admin_name))
    send(admin);
  else
    later([failed] { failed(parts::not_joined()); });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::check_cluster& x) {
  ask(
    own_id_, check_request(x.run, check_deadline),
    [this, ticket](const expected<std::string>& y) {
      perform(core_->was_checked(ticket, y ? error{} : y.error(), at()));
    });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::cut_shards&) {
  const auto done = [this, ticket](expected<made_cut> x) {
    perform(core_->was_cut(ticket, std::move(x), at()));
  };
  const auto map = snapshot()->map;
  auto shards = std::vector<shard_id>{};
  for (const auto& x : map->shards())
    shards.push_back(x.first);
  if (map->ranges().empty())
    return later([done] {
      done(fail(ec::wrong_state, "the shards of the cluster are not placed yet"));
    });
  const auto cut = random_() | 1U;
  const auto pause_max = node_->config_of<backup_config>().pause_max;
  ask(
    own_id_, cut_request_for(cut, shards, pause_max, cut_deadline),
    [done, cut](const expected<std::string>& x) {
      done(x ? cut_of_reply(cut, *x) : x.error());
    });
}

void backup_coordinator_state::order(std::uint64_t ticket, const core::node_order& x) {
  const auto done = [this, ticket, node = x.node](const expected<std::string>& y) {
    auto report = y ? report_of_reply(*y) : expected<upload_report>{y.error()};
    if (!report)
      report = fail(
        code_of(report.error()),
        fmt::format("{} does not upload: {}", name_of(node), reason_of(report.error())));
    perform(core_->reported(ticket, node, std::move(report), at()));
  };
  if (x.what.is_withdrawn)
    ask(x.node, upload_request(x.what, order_deadline), [](const expected<std::string>&) {
    });
  else
    ask(x.node, upload_request(x.what, order_deadline), done);
}

// -- steps that use the store

void backup_coordinator_state::take(std::uint64_t ticket, const core::begin_run& x) {
  const auto id = to_string(node_->get<cluster::charter>().cluster);
  const auto unique = static_cast<std::uint32_t>(random_());
  node_->get<backup_worker>().run<storage::backup_run>(
    self_,
    [store = work(), id, x, wall = at().wall, unique] {
      return store.begin(id, x, wall, unique);
    },
    [this, ticket](expected<storage::backup_run> y) {
      perform(core_->was_begun(ticket, std::move(y), at()));
    });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::verify_run& x) {
  node_->get<backup_worker>().run<storage::series_damage>(
    self_, [store = work(), x] { return store.verify(x); },
    [this, ticket](expected<storage::series_damage> y) {
      perform(core_->was_verified(ticket, std::move(y), at()));
    });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::commit_run& x) {
  const auto list = storage::backup_list{
    .cluster_name = node_->get<cluster::local_identity>().cluster_name,
    .version = node_->get<parts::program>().version,
    .cluster_key = cluster_key_id(*node_)};
  node_->get<backup_worker>().run<kept_backup>(
    self_, [store = work(), x, list] { return store.commit(x, list); },
    [this, ticket](expected<kept_backup> y) {
      perform(core_->was_committed(ticket, std::move(y), at()));
    });
}

void backup_coordinator_state::take(std::uint64_t ticket, const core::prune_store& x) {
  node_->get<backup_worker>().run<pruned_store>(
    self_, [store = work(), x] { return store.prune(x); },
    [this, ticket](expected<pruned_store> y) {
      perform(core_->was_pruned(ticket, std::move(y), at()));
    });
}

// -- the node

store_work backup_coordinator_state::work() const {
  return {node_->config_of<backup_config>(), work_.token()};
}

data_snapshot_ptr backup_coordinator_state::snapshot() const {
  return node_->get<const snapshot_cell*>()->read();
}

std::string backup_coordinator_state::name_of(const node_id& node) const {
  const auto map = snapshot()->map;
  const auto found = map->nodes().find(node);
  return found != map->nodes().end() ? found->second.name.value() : to_string(node);
}

backup_moment backup_coordinator_state::at() const {
  return {node_->context.clock->now(), node_->context.clock->wall_time()};
}

backup_coordinator_actor::behavior_type make_backup_coordinator(
  backup_coordinator_actor::stateful_pointer<backup_coordinator_state> self,
  const parts::environment* node, random_source random) {
  actors::install_defaults(self, &node->context);
  auto* state = &self->state;
  state->start(node, random);
  return {
    [state](const backup_request& x) { return state->on(x); },
    [state](const registry::push& x) { return state->on(x); },
    [state](caf::update_atom) { state->follow_master(); },
    [](const backup_work_ended& x) { x.resume(); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); }};
}

} // namespace troupe::router
