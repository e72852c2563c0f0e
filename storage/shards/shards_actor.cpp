#include "storage/shards/shards_actor.hpp"

#include "actors/parts/rpc.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/catalog/placement_wire.hpp"

#include <algorithm>

#include <caf/send.hpp>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// For answers of actors on this node.
constexpr auto local_deadline = 10s;

// Clients cannot find a master that the registry does not know.
constexpr auto tell_again_after = 1s;

// For answers of actors on this node. One that is stuck must not delay the list.
constexpr auto listing_deadline = 1s;

} // namespace

shards_state::~shards_state() {
  std::for_each(children_.rbegin(), children_.rend(), [](const caf::strong_actor_ptr& x) {
    caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
  });
}

error shards_state::start(
  shards_environment environment, const storage_config& config, random_source random) {
  in_ = std::move(environment);
  config_ = config;
  random_.emplace(random);
  self_->set_down_handler([this](const caf::down_msg& x) { on(x); });
  if (auto why = in_.files->make_directory(shards_directory))
    return why;
  if (auto why = in_.files->sync_directory({}))
    return why;
  auto log = node_log::open(
    *in_.files, log_directory,
    node_log_config{
      .segment_bytes = segment_bytes_of(config_), .keep_bytes = config_.log_keep_bytes});
  if (!log)
    return std::move(log.error());
  auto genesis = genesis_of(in_.charter);
  if (!genesis)
    return genesis.error();
  genesis_ = *genesis;
  warn_of_differences();
  if (auto why = look_at_damage(*log))
    return why;
  auto opened = opened_replicas{};
  if (auto why = open_existing(*log, opened))
    return why;
  if (auto why = found_catalog(*log, opened))
    return why;
  start_helpers(std::move(*log));
  // All are entered first, because each one's share of the memory follows from their number.
  for (const auto& [shard, replica] : opened)
    replicas_[shard].from_earlier_start = !replica.second.found.damage;
  for (auto& [shard, replica] : opened)
    start_replica(replica.first, std::move(replica.second));
  self_->send(
    in_.links, cluster::subscribe_links{caf::actor_cast<cluster::link_listener>(self_)});
  self_->send(
    in_.membership,
    cluster::subscribe_members{caf::actor_cast<cluster::member_listener>(self_)});
  for (const auto kind : {registry::entry_kind::config, registry::entry_kind::shard_role})
    registry::subscribe_or_quit(self_, in_.registry, local_deadline, {kind, {}});
  return {};
}

// -- what is started

void shards_state::watch(const caf::strong_actor_ptr& x) {
  self_->monitor(x);
  children_.push_back(x);
}

void shards_state::end_child(const caf::strong_actor_ptr& x) {
  self_->demonitor(caf::actor_cast<caf::actor_addr>(x));
  std::erase(children_, x);
  caf::anon_send_exit(x, caf::exit_reason::user_shutdown);
}

void shards_state::start_helpers(node_log_ptr log) {
  const auto maker = watched(spawn_waiting(make_segment_maker, in_.context));
  log_writer_ = watched(self_->spawn(
    make_log_writer,
    log_writer_environment{
      in_.context, in_.files, shards_directory, std::move(log), maker, in_.alarm,
      in_.room, in_.threads},
    log_writer_config{
      .state_after = duration{config_.beat},
      .round_wait_max = std::min(
        log_writer_config{}.round_wait_max, duration{config_.group_commit_delay}),
      .uses_ring = config_.log_io == log_io_mode::io_uring}));
  flusher_ = watched(spawn_waiting(make_flusher, in_.context));
  auto applying = applier_config{};
  // The log must keep what is not flushed.
  applying.flush_bytes = std::min(applying.flush_bytes, config_.log_keep_bytes / 4);
  applying.unflushed_bytes_max = config_.unflushed_bytes_max;
  applying.room = in_.room;
  applying.flush_after = config_.flush_after;
  applying.expiry_interval = config_.expiry_interval;
  applying.expiry_rows_max = config_.expiry_rows_max;
  applier_ = watched(spawn_waiting(make_applier, in_.context, flusher_, applying));
  for (auto i = 0U; i < config_.loader_count; ++i)
    loaders_.push_back(watched(spawn_waiting(make_row_loader, in_.context, in_.room)));
  outbox_ = watched(spawn_waiting(make_outbox, in_.context));
  scrubber_ = watched(spawn_waiting(
    make_scrubber,
    scrubber_environment{in_.context, in_.files, log_directory, log_writer_},
    scrubber_config{duration{config_.scrub_interval}, config_.scrub_rate}));
  in_.directory->put(
    log_writer_name, caf::actor_cast<caf::strong_actor_ptr>(log_writer_));
  in_.directory->put(scrubber_name, caf::actor_cast<caf::strong_actor_ptr>(scrubber_));
  start_copying();
  beats_ = watched(self_->spawn(
    make_beat_bundler, in_.context, caf::actor_cast<note_sender>(in_.links)));
  in_.directory->put(beat_bundler_name, caf::actor_cast<caf::strong_actor_ptr>(beats_));
  self_->send(
    in_.links, cluster::subscribe_links{caf::actor_cast<cluster::link_listener>(beats_)});
}

void shards_state::start_copying() {
  const auto links = caf::actor_cast<note_sender>(in_.links);
  copies_ = watched(spawn_waiting(
    make_copy_source, copy_source_environment{in_.context, in_.files, links}));
  in_.directory->put(copy_source_name, caf::actor_cast<caf::strong_actor_ptr>(copies_));
  fetcher_ = watched(spawn_waiting(
    make_copy_fetcher,
    copy_fetcher_environment{
      in_.context, in_.files, links, in_.open_store, in_.check_copy, config_.resync_rate,
      in_.room, in_.bulk_window_bytes},
    random_->fork()));
  in_.directory->put(copy_fetcher_name, caf::actor_cast<caf::strong_actor_ptr>(fetcher_));
}

// A voter must keep the promises that its master relies on. So the founded values apply,
// whatever the file says.
void shards_state::warn_of_differences() const {
  auto here = storage_genesis{
    config_.shard_count,
    config_.replica_count > 0 ? config_.replica_count : genesis_.replica_count,
    timing_of(config_)};
  for (const auto& x : differences(here, genesis_))
    in_.context->log.warn(
      "a setting differs from the cluster's and is ignored", "key", x.key, "here", x.here,
      "agreed", x.agreed);
}

// -- news

void shards_state::on(const cluster::link_news& x) {
  if (!is_up(x.kind))
    suspect(x.peer.id);
}

void shards_state::on(const cluster::member_news& x) {
  if (x.about.state != cluster::member_state::alive)
    suspect(x.about.node.id);
}

void shards_state::suspect(const node_id& node) {
  for (const auto& [shard, replica] : replicas_)
    self_->send(replica.actor, node_suspected{node});
}

void shards_state::on(const replica_news& x) {
  auto found = replicas_.find(x.status.shard);
  if (found == replicas_.end() || found->second.replica != x.status.replica)
    return;
  found->second.news = x;
  if (x.status.rolled_back)
    distrust_disk(x.status);
  if (
    x.status.quarantined && !x.status.outdated) { // It must make room for its successor.
    reconciler_->opened({x.status.shard, x.status.replica}, true);
    self_->send(self_, caf::tick_atom_v);
  }
  announce(x.status.shard);
  for (const auto& [address, listener] : listeners_)
    self_->send(listener, x);
}

void shards_state::on(const subscribe_shards& x) {
  listeners_.emplace(x.listener.address(), x.listener);
  self_->monitor(x.listener);
  for (const auto& [shard, replica] : replicas_) {
    self_->send(x.listener, replica_opened{shard, replica.actor, replica.reader});
    if (replica.news)
      self_->send(x.listener, *replica.news);
  }
}

void shards_state::on(const caf::down_msg& x) {
  if (listeners_.erase(x.source) > 0)
    return;
  std::erase_if(children_, [&](const auto& child) { return child == x.source; });
  for (const auto& [shard, replica] : replicas_)
    if (replica.actor.address() == x.source && x.reason != ec::system) {
      replica_ended(shard, x.reason);
      return;
    }
  in_.context->log.error(
    "an actor that all replicas need has ended", "why", render(x.reason));
  self_->quit(
    x.reason ? x.reason
             : fail(ec::internal, "an actor that all replicas need has ended"));
}

shards_actor::behavior_type make_shards(
  shards_actor::stateful_pointer<shards_state> self, shards_environment environment,
  const storage_config& config, random_source random) {
  actors::install_defaults(self, environment.context);
  auto* state = &self->state;
  if (auto why = state->start(std::move(environment), config, random))
    self->quit(std::move(why));
  return {
    [state](const registry::push& x) { return state->on(x); },
    [state](const cluster::link_news& x) { state->on(x); },
    [state](const cluster::member_news& x) { state->on(x); },
    [state](const replica_news& x) { state->on(x); },
    [state](replica_created& x) { state->on(x); },
    [state](replica_removed& x) { state->on(x); },
    [state](const subscribe_shards& x) { state->on(x); },
    [state](const subscribe_outbox& x) { state->on(x); },
    [state](atom::hand_over, duration deadline) { return state->hand_over(deadline); },
    [state](atom::list_shards) { return state->list(); },
    [state](const tell_again& x) { state->on(x); },
    [state](caf::tick_atom) { state->take_next_step(); },
    [state](atom::sweep) { state->sweep(); },
  };
}

// What the registry tells of shards, and what it is told of this node's replicas.

// -- what it says

std::uint64_t shards_state::on(const registry::push& x) {
  for (const auto& change : *x.changes) {
    const auto& entry = change.entry;
    if (change.removed)
      continue; // What a master has said stays true.
    if (entry.owner.is_catalog())
      take_placement(entry);
    else if (entry.key.name.starts_with(shard_prefix))
      take_role(entry);
  }
  take_next_step();
  return x.number;
}

void shards_state::take_placement(const registry::view_entry& x) {
  const auto shard = shard_of_placement_key(x.key.name);
  if (!shard)
    return;
  auto found = decode_placement(x.value);
  if (!found) {
    in_.context->log.error(
      "a placement is ignored", "key", x.key.name, "why", render(found.error()));
    return;
  }
  reconciler_->placed(std::move(*found), x.written.number);
  pass_members(*shard);
  announce(*shard);
}

void shards_state::take_role(const registry::view_entry& x) {
  if (const auto found = decode_shard_role(x.value))
    reconciler_->heard(*found);
}

// -- what it is told

void shards_state::announce(shard_id shard) {
  auto role = std::optional<byte_buffer>{};
  auto damage = std::optional<byte_buffer>{};
  auto quarantine = std::optional<std::string>{};
  const auto here = replicas_.find(shard);
  if (here != replicas_.end() && here->second.news) {
    const auto& x = here->second.news->status;
    if (x.announced)
      role = encode(shard_role_entry{
        shard, x.at, x.replica, in_.self, in_.incarnation, x.commit, x.members,
        x.reluctant, x.lagging});
    if (x.quarantined && !x.outdated)
      damage = encode(damage_entry{shard, x.replica, x.damage});
    if (x.quarantined)
      quarantine = x.damage;
  }
  if (in_.alarm)
    in_.alarm->replica_is(shard, quarantine);
  if (const auto missing = reconciler_->missing(shard))
    damage = encode(damage_entry{shard, *missing, "its node has removed it"});
  tell_registry(shard, shard_name(shard), std::move(role));
  tell_registry(shard, damage_name(shard), std::move(damage));
}

/// Puts the entry, or erases it if there is no value.
void shards_state::tell_registry(
  shard_id shard, const std::string& entry, std::optional<byte_buffer> value) {
  const auto done = [](caf::ok_atom) {};
  const auto failed = [this, shard, entry](const error& why) {
    in_.context->log.error(
      "the registry refuses an entry of a shard", "entry", entry, "why", render(why));
    in_.context->clock->after(self_, duration{tell_again_after}, tell_again{shard});
  };
  const auto key = registry::entry_key{registry::entry_kind::shard_role, entry, {}};
  if (value) {
    told_.insert(entry);
    self_
      ->request(in_.registry, local_deadline, registry::put_entry{key, *std::move(value)})
      .then(done, failed);
  } else if (told_.erase(entry) > 0) {
    self_->request(in_.registry, local_deadline, registry::erase_entry{key})
      .then(done, failed);
  }
}

// -- hands the masterships of a node to others before it leaves

caf::result<caf::ok_atom> shards_state::hand_over(duration deadline) {
  auto promise = self_->make_response_promise<caf::ok_atom>();
  // This function counts as one answer.
  const auto all = parts::gathering<error>::make(1, [promise](error& why) mutable {
    if (why)
      promise.deliver(std::move(why));
    else
      promise.deliver(caf::ok_atom_v);
  });
  for (const auto& [shard, replica] : replicas_) {
    if (!replica.news || replica.news->status.role != replica_role::master)
      continue;
    ++all->missing;
    self_
      ->request(
        replica.actor, deadline, transfer_mastership{{}, "the master's node shuts down"})
      .then(
        [all](caf::ok_atom) { all->one_less(); },
        [all](error& why) {
          all->state = std::move(why);
          all->one_less();
        });
  }
  all->one_less();
  return promise;
}

// -- lists the replicas of the node

caf::result<node_replicas> shards_state::list() {
  if (replicas_.empty())
    return node_replicas{};
  auto promise = self_->make_response_promise<node_replicas>();
  const auto all = parts::gathering<node_replicas>::make(
    replicas_.size(),
    [promise](node_replicas& x) mutable { promise.deliver(std::move(x)); });
  for (const auto& [shard, replica] : replicas_)
    self_->request(replica.actor, listing_deadline, atom::status_v)
      .then(
        [all](const replica_status& x) {
          all->state.replicas.push_back(x);
          all->one_less();
        },
        [all](const error&) { all->one_less(); }); // The actor is stuck: list the others.
  return promise;
}

} // namespace troupe::storage
