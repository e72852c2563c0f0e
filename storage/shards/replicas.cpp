// The replicas of the node, from their creation to their end. Part of `shards_state`.
#include "actors/engine/supervisor.hpp"
#include "cluster/founding/identity_store.hpp"
#include "storage/catalog/evaluator.hpp"
#include "storage/catalog/genesis.hpp"
#include "storage/shards/row_loader_actor.hpp"
#include "storage/shards/shards_actor.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <variant>

namespace troupe::storage {

namespace {

using namespace std::chrono_literals;

// For the answer of a replica on this node.
constexpr auto status_deadline = 1s;

// Between two attempts to delete the files of a replica that somebody still reads.
constexpr auto sweep_interval = 200ms;

// One replica that ends by a bug must not end the others, but several in a row must. The
// limits are the defaults of a supervisor.
const auto replica_ends_max = actors::supervisor_config{}.restart_count_max;
const auto replica_ends_window = actors::supervisor_config{}.restart_window;

const catalog_evaluator catalog_commands;

constexpr auto way_on
  = "none is needed if a majority of the replicas is whole. On a single node, acknowledged "
    "writes may be lost: restore a backup to a new cluster, or stop the node, create the file "
    "ACCEPT_LOSS in its data directory, and start it to go on with what is left "
    "(docs/operate/damage.md)";

constexpr auto way_on_without_shard
  = "none is needed if the shard has a master on another node. Otherwise save the other shards "
    "with 'troupe backup --data-dir DIR --partial', and restore them to a new cluster";

/// Returns whether the data directory has a file.
expected<bool> has_file(disk& files, const std::string& name) {
  const auto file = files.open(name);
  if (!file && file.error() != ec::not_found)
    return file.error();
  return static_cast<bool>(file);
}

error remove_durably(disk& files, const std::string& name) {
  if (auto why = files.remove(name))
    return why;
  return files.sync_directory({});
}

} // namespace

// -- at the start of the node

error shards_state::open_existing(const node_log_ptr& log, opened_replicas& result) {
  const auto known = list_replicas(*in_.files, shards_directory);
  if (!known)
    return known.error();
  reconciler_.emplace(in_.self, *known);
  for (const auto& x : *known) {
    const auto who = identity_of({x.shard, x.replica});
    if (x.stage == replica_stage::removed) { // A crash may have interrupted that.
      if (auto why = remove_replica(*in_.files, log, shards_directory, who))
        return why;
      if (
        auto why = remove_directory(*in_.files, replica_directory(shards_directory, who)))
        return why;
    } else if (x.stage == replica_stage::created) {
      if (auto why = mend(log, who))
        return why;
      auto opened = open_replica(*in_.files, log, shards_directory, who, in_.open_store);
      if (!opened)
        return std::move(opened.error());
      result.emplace(x.shard, std::pair{who, std::move(*opened)});
    }
  }
  return {};
}

error shards_state::found_catalog(const node_log_ptr& log, opened_replicas& result) {
  const auto replica = founding_replica(in_.charter, in_.self);
  if (!replica || result.contains(catalog_shard))
    return {};
  auto with = founding_of(in_.charter);
  if (!with)
    return std::move(with.error());
  const auto who = identity_of({catalog_shard, *replica});
  auto created
    = create_without_rows(*in_.files, log, shards_directory, in_.self, who, *with);
  if (!created && created.error() == ec::wrong_state)
    return {}; // The catalog is on other nodes now.
  if (!created)
    return std::move(created.error());
  auto opened = add_rows(
    std::move(*created), replica_directory(shards_directory, who), in_.open_store);
  if (!opened)
    return std::move(opened.error());
  if (!opened->found.damage)
    in_.context->log.info("replica made", "shard", who.shard, "replica", who.replica);
  result.emplace(catalog_shard, std::pair{who, std::move(*opened)});
  return {};
}

// -- starting

replica_config shards_state::config_of(const identity& who) {
  auto result = replica_config{};
  result.who = who;
  result.incarnation = in_.incarnation;
  result.seed = (*random_)();
  result.long_ratio = in_.long_ratio;
  // Everything else waits for the catalog, so its elections never wait.
  result.turns = who.shard == catalog_shard ? nullptr : turns_;
  result.disk_stall = config_.disk_stall;
  result.batch_bytes = config_.batch_bytes;
  result.group_delay_max = config_.group_commit_delay;
  result.spare_delay_max = who.shard == catalog_shard ? 0ms : config_.spare_delay;
  result.credit_bytes = config_.credit_bytes;
  result.uncommitted_bytes_max = config_.uncommitted_bytes_max;
  // Shards may have been added since the founding.
  const auto share_count = std::max<std::size_t>(
    genesis_.shard_count, replicas_.size() - replicas_.count(catalog_shard));
  result.unapplied_bytes_max = config_.unapplied_share(share_count);
  result.apply_bytes_max
    = std::min(result.apply_bytes_max, result.unapplied_bytes_max / 2);
  // Nodes hear of the catalog's changes when they are applied.
  result.apply_after = who.shard == catalog_shard ? 0ms : config_.apply_interval;
  result.apply_intervals_max = config_.apply_intervals_max;
  result.format_after = config_.format_after;
  result.format_at_founding = config_.format_at_founding;
  result.move_tail_bytes = config_.move_tail_bytes;
  result.row_bytes_max = config_.row_table_bytes / share_count;
  result.dedup.replies = {config_.client_reply_bytes_max, config_.reply_bytes_max};
  return result;
}

void shards_state::start_replica(const identity& who, opened_replica opened) {
  const auto shard = who.shard;
  const auto is_catalog = shard == catalog_shard;
  auto& here = replicas_[shard];
  auto environment = replica_environment{};
  environment.context = in_.context;
  environment.commands = is_catalog ? &catalog_commands : in_.commands;
  environment.links = in_.links;
  environment.beats = beats_;
  environment.log_writer = log_writer_;
  environment.applier = applier_;
  environment.loader = loaders_[shard.value() % loaders_.size()];
  environment.scrubber = scrubber_;
  environment.copies = copies_;
  environment.fetcher = fetcher_;
  environment.directory = replica_directory(shards_directory, who);
  environment.listener = caf::actor_cast<replica_listener>(self_);
  environment.observer = in_.observer;
  environment.reluctant = in_.reluctant;
  environment.note_master = in_.note_master;
  // The cluster needs its own records to recover, and they are few.
  environment.room = is_catalog ? nullptr : in_.room;
  if (!is_catalog)
    environment.outbox = outbox_;
  if (opened.files) {
    environment.stores = std::make_shared<used_stores>();
    here.stores = environment.stores;
  }
  if (is_catalog && opened.files) {
    const auto feed
      = watched(spawn_waiting(make_catalog_feed, in_.context, in_.registry));
    environment.feed = caf::actor_cast<apply_listener>(feed);
    feed_ = caf::actor_cast<caf::strong_actor_ptr>(feed);
  }
  auto* home = actors::home_for_data(in_.loops, shard.value());
  auto& bundler = load_bundlers_[home];
  if (!bundler)
    bundler = watched(
      actors::spawn_at(home, self_->system(), make_load_bundler, in_.context, loaders_));
  environment.loads = bundler;
  const auto reader = std::make_shared<replica_reader>(home);
  environment.reader = reader;
  reconciler_->opened({shard, who.replica}, opened.found.damage.has_value());
  auto limits = replica_limits{};
  limits.rejoin_by_hand = config_.rejoin == rejoin_mode::manual;
  const auto actor = watched(actors::spawn_at(
    home, self_->system(), make_replica, std::move(environment), limits, config_of(who),
    std::move(opened)));
  in_.directory->put(shard_name(shard), caf::actor_cast<caf::strong_actor_ptr>(actor));
  here.replica = who.replica;
  here.actor = actor;
  here.reader = reader;
  here.news.reset();
  self_->send(beats_, replica_opened{shard, actor});
  for (const auto& [address, listener] : listeners_)
    self_->send(listener, replica_opened{shard, actor, reader});
  pass_members(shard);
}

void shards_state::pass_members(shard_id shard) {
  const auto found = replicas_.find(shard);
  const auto* wanted = reconciler_->wanted(shard);
  if (found != replicas_.end() && wanted != nullptr)
    self_->send(found->second.actor, wanted_members{*wanted});
}

// -- creating and removing

// One step at a time, because each can take seconds on a busy disk. Between two of them, this
// actor tells who has become the master of a shard.
void shards_state::take_next_step() {
  if (stepping_)
    return;
  const auto next = reconciler_->next();
  if (!next)
    return;
  stepping_ = true;
  std::visit([this](const auto& x) { begin(x); }, *next);
}

void shards_state::step_is_done() {
  stepping_ = false;
  self_->send(self_, caf::tick_atom_v);
}

void shards_state::begin(const replica_reconciler::creation& x) {
  self_->send(
    log_writer_,
    create_here{
      in_.self, identity_of(x.which), x.with,
      caf::actor_cast<caf::typed_actor<caf::reacts_to<replica_created>>>(self_)});
}

void shards_state::on(replica_created& x) {
  const auto shard = shard_name(x.who.shard);
  if (x.why)
    return give_up(shard, std::move(x.why));
  auto opened = add_rows(
    std::move(x.opened), replica_directory(shards_directory, x.who), in_.open_store);
  if (!opened)
    return give_up(shard, std::move(opened.error()));
  if (!opened->found.damage)
    in_.context->log.info("replica made", "shard", x.who.shard, "replica", x.who.replica);
  start_replica(x.who, std::move(*opened));
  step_is_done();
}

void shards_state::give_up(const std::string& what, error why) {
  in_.context->log.error(
    "a replica cannot be created or removed", "of", what, "why", render(why));
  self_->quit(std::move(why));
}

// The replica's log may have grown since its last news, so it is asked first.
void shards_state::begin(const replica_reconciler::removal& x) {
  const auto found = replicas_.find(x.which.shard);
  if (found == replicas_.end() || found->second.replica != x.which.replica)
    return remove_files(x.which);
  self_->request(found->second.actor, status_deadline, atom::status_v)
    .then(
      [this, x](const replica_status& status) {
        reconciler_->reached(x.which, {status.end_epoch, status.end});
        const auto next = reconciler_->next();
        if (next == replica_reconciler::step{x})
          end_replica(x.which.shard);
        else
          step_is_done();
      },
      [this](const error&) { // Its actor has ended, or is busy.
        stepping_ = false;
        in_.context->clock->after(self_, duration{status_deadline}, caf::tick_atom_v);
      });
}

void shards_state::end_replica(shard_id shard) {
  const auto& x = replicas_.at(shard);
  in_.context->log.info("replica leaves", "shard", shard, "replica", x.replica);
  leaving_ = shard;
  in_.directory->erase(shard_name(shard));
  self_->send_exit(x.actor, caf::exit_reason::user_shutdown);
}

void shards_state::remove_files(const log_key& which) {
  self_->send(
    log_writer_,
    remove_here{
      identity_of(which),
      caf::actor_cast<caf::typed_actor<caf::reacts_to<replica_removed>>>(self_)});
}

void shards_state::on(replica_removed& x) {
  const auto shard = x.who.shard;
  if (x.why)
    return give_up(shard_name(shard), std::move(x.why));
  in_.context->log.info("replica removed", "shard", shard, "replica", x.who.replica);
  reconciler_->removed({shard, x.who.replica});
  const auto found = replicas_.find(shard);
  auto stores = std::shared_ptr<const used_stores>{};
  if (found != replicas_.end() && found->second.replica == x.who.replica) {
    stores = found->second.stores;
    replicas_.erase(found);
  }
  leftovers_.push_back({replica_directory(shards_directory, x.who), std::move(stores)});
  sweep();
  announce(shard);
  step_is_done();
}

// What is left when the node ends is deleted at its next start.
void shards_state::sweep() {
  std::erase_if(leftovers_, [this](const leftover& x) {
    const auto is_unused = [](const auto& store) { return store.expired(); };
    return (!x.stores || std::ranges::all_of(*x.stores, is_unused))
           && !remove_directory(*in_.files, x.directory);
  });
  if (!leftovers_.empty())
    in_.context->clock->after(self_, duration{sweep_interval}, atom::sweep_v);
}

// -- the end of an actor

/// Tells everybody on this node that works for the replica.
void shards_state::forget(shard_id shard) {
  self_->send(log_writer_, forget_replica{shard});
  self_->send(applier_, forget_replica{shard});
  self_->send(scrubber_, forget_replica{shard});
  self_->send(copies_, forget_replica{shard});
  self_->send(fetcher_, forget_replica{shard});
  self_->send(outbox_, outbox_closed{shard});
  if (shard == catalog_shard && feed_)
    end_child(std::exchange(feed_, nullptr));
}

void shards_state::replica_ended(shard_id shard, const error& why) {
  const auto which = log_key{shard, replicas_.at(shard).replica};
  forget(shard);
  if (leaving_ == shard) {
    leaving_.reset();
    self_->send(beats_, forget_replica{shard});
    auto last = replica_status{}; // A slave that follows nobody.
    last.shard = shard;
    last.replica = which.replica;
    for (const auto& [address, listener] : listeners_)
      self_->send(listener, replica_news{last});
    return remove_files(which);
  }
  const auto is_damaged = why == ec::corrupt;
  if (!is_damaged && ends_too_often(why))
    return;
  in_.context->log.error(
    "a replica has ended; the node's other replicas continue", "shard", shard, "why",
    render(why));
  const auto who = identity_of(which);
  if (
    is_damaged) // If this fails, the next start trusts the files until it finds the damage.
    static_cast<void>(mark_damaged(
      *in_.files, replica_directory(shards_directory, who), sentence_of(why)));
  start_replica(
    who, damaged_replica(
           is_damaged ? why : fail(ec::internal, "its actor has ended: " + render(why))));
}

/// Notes the end of a replica by a bug, and ends this actor if there were too many.
bool shards_state::ends_too_often(const error& why) {
  const auto now = in_.context->clock->now();
  while (!ends_.empty() && now - ends_.front() > replica_ends_window)
    ends_.pop_front();
  ends_.push_back(now);
  if (ends_.size() <= replica_ends_max)
    return false;
  in_.context->log.error(
    "replicas end too often", "why", render(why), "ends", ends_.size());
  self_->quit(why ? why : fail(ec::internal, "replicas end too often"));
  return true;
}

// -- what the node does about damage that concerns all its replicas

error shards_state::look_at_damage(const node_log_ptr& log) {
  if (log->lost_its_end())
    in_.context->log.error(
      "the log is shorter than it was: the disk has lost data", "directory",
      log->directory(), "remedy", way_on);
  if (auto why = distrust_old_copy())
    return why;
  const auto is_accepted = has_file(*in_.files, accept_loss_name);
  if (!is_accepted || !*is_accepted)
    return is_accepted ? error{} : is_accepted.error();
  const auto node = node_files{in_.files, log, shards_directory, in_.open_store};
  const auto left = find_remnants(node, in_.charter.cluster);
  if (!left)
    return left.error();
  if (!left->empty.empty() && left->empty.size() == left->replica_count) {
    in_.context->log.error(
      "ACCEPT_LOSS is refused, because no replica has a record", "remedy",
      "nothing is left; start with an empty directory, and restore a backup");
    return remove_durably(
      *in_.files, accept_loss_name); // It must not accept a later loss.
  }
  const auto done
    = accept_loss(node, in_.charter.cluster, in_.context->clock->wall_time());
  if (!done)
    return done.error();
  for (const auto& x : *done)
    in_.context->log.warn("a loss of data was accepted", "what", x);
  for (const auto shard : left->empty)
    in_.context->log.error(
      "nothing is left of a replica", "shard", shard.value(), "remedy",
      way_on_without_shard);
  return remove_durably(*in_.files, accept_loss_name);
}

// Another process has voted and acknowledged under this identity since the copy was made.
error shards_state::distrust_old_copy() {
  const auto is_old = has_file(*in_.files, cluster::old_copy_name);
  if (!is_old || !*is_old)
    return is_old ? error{} : is_old.error();
  const auto all = list_replica_directories(*in_.files, shards_directory);
  if (!all)
    return all.error();
  for (const auto& x : *all)
    if (auto why = mark_damaged(
          *in_.files, replica_directory(shards_directory, identity_of(x)),
          "the data directory is an old copy");
        why && why != ec::corrupt) // A damaged mark is a mark.
      return why;
  return remove_durably(*in_.files, cluster::old_copy_name);
}

error shards_state::mend(const node_log_ptr& log, const identity& who) const {
  const auto done = mend_replica({in_.files, log, shards_directory, in_.open_store}, who);
  if (!done)
    return done.error();
  for (const auto& x : *done)
    in_.context->log.warn("damage was repaired without a loss", "what", x);
  return {};
}

// The replicas share the disk, and the others may have no master that could tell them. The exit
// marks them as damaged, so that they do not vote after a restart either.
void shards_state::distrust_disk(const replica_status& witness) {
  const auto why = fail(
    ec::corrupt, "replica " + to_string(witness.replica) + " of shard "
                   + to_string(witness.shard) + ": " + witness.damage);
  for (auto& [shard, x] : replicas_)
    if (std::exchange(x.from_earlier_start, false) || shard == witness.shard)
      self_->send_exit(x.actor, why);
}

} // namespace troupe::storage
