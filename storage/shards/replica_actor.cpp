#include "storage/shards/replica_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/slave_reads.hpp"
#include "storage/shards/outbox_pages.hpp"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

/// Replicas that CONFIG does not list and whose nodes are remembered. They are the master of
/// a shard that this replica joins, and members that were added while it was away.
constexpr auto strangers_max = std::size_t{32};

constexpr auto load_delay_max = duration{std::chrono::milliseconds{500}};

/// Returns the last common record if the master says that this replica must give up all
/// records behind it.
std::optional<lsn> common_in(const replica_state& s, const message& x) {
  if (!s.stream.open || x.from != s.known_master || x.at != s.at)
    return std::nullopt;
  if (const auto* m = std::get_if<diverged>(&x.body); m && m->stream == s.stream.id)
    // If committed records differ, the core quarantines the replica.
    return m->common.seq < s.commit ? std::nullopt : std::optional{m->common.seq};
  // A master may not know the common record any more. It has all that are committed.
  if (const auto* m = std::get_if<needs_checkpoint>(&x.body);
      m && m->stream == s.stream.id)
    return std::max({m->common.seq, s.commit, s.verified});
  return std::nullopt;
}

/// A reason may come from another node, cut anywhere. The journal needs valid UTF-8.
std::string as_plain_reason(std::string text) {
  std::ranges::replace_if(
    text, [](char x) { return x < ' ' || x > '~'; }, '?');
  return text;
}

} // namespace

void replica_shell::start(
  replica_environment environment, const replica_limits& limits, replica_config config,
  opened_replica opened) {
  TROUPE_ASSERT(environment.commands != nullptr && opened.rows != nullptr);
  environment_ = std::move(environment);
  limits_ = limits;
  who_ = config.who;
  log_ = environment_.context->log;
  metrics_.emplace(make_replica_metrics(*environment_.context->metrics, who_.shard));
  askers_.emplace(
    self_, environment_.context->clock, limits.answers, &metrics_->unsent_answers);
  rows_ = std::move(opened.rows);
  rows_in_memory_.emplace(*rows_);
  core_.emplace(std::move(config), *rows_in_memory_, environment_.commands);
  core_->watch_time([clock = environment_.context->clock](time_point since) {
    return clock->now() - since;
  });
  if (environment_.observer != nullptr)
    environment_.observer->started(*core_, opened);
  auto self = caf::actor_cast<replica_actor>(self_);
  if (opened.files) {
    self_->send(environment_.log_writer, serve_log{who_.shard, opened.files, self});
    use_store(opened.found.applied.at);
  }
  start_gate(opened.found.applied, opened.found.tail);
  enqueue(core_->start(std::move(opened.found), now()));
  follow_config();
  finish();
  if (environment_.reader)
    environment_.reader->open(
      [this](slot in, const read_terms& terms, const row_query& query) {
        return read_directly(in, terms, query);
      });
}

replica_shell::~replica_shell() {
  if (
    cut_ && cut_->promise.pending()) // Otherwise the backup would wait for its deadline.
    cut_->promise.deliver(fail(
      ec::unreachable, "the master of shard " + to_string(who_.shard) + " has ended"));
  if (environment_.reader)
    environment_.reader->close();
  if (core_ && environment_.observer != nullptr)
    environment_.observer->ended(*core_);
}

/// From now on the applier changes `rows_`, which has applied everything up to `at`.
void replica_shell::use_store(const position& at) {
  const auto self = caf::actor_cast<replica_actor>(self_);
  if (environment_.stores)
    environment_.stores->push_back(rows_);
  self_->send(
    environment_.applier, serve_store{who_.shard, rows_, self, environment_.feed, at});
  if (environment_.scrubber)
    self_->send(
      environment_.scrubber, scrub_replica{who_, environment_.directory, rows_, self});
  if (environment_.copies)
    self_->send(
      environment_.copies, serve_copies{who_.shard, environment_.directory, rows_, self});
}

// -- hints

void replica_shell::on(const node_suspected& x) {
  if (node_of(core_->state().known_master) != x.node)
    return;
  handle(&replica::master_suspected);
}

void replica_shell::follow_disk() {
  const auto* room = environment_.room;
  if (room != nullptr && room->level() != core_->state().disk)
    enqueue(core_->disk_is(room->level(), now()));
}

void replica_shell::follow_reluctance() {
  const auto& s = core_->state();
  if (environment_.reluctant && environment_.reluctant->any() != s.reluctant)
    enqueue(core_->set_reluctant(!s.reluctant, now(), environment_.reluctant->causes()));
  if (std::exchange(shown_fitness_, s.fitness_changes) != s.fitness_changes)
    tell_listener();
}

// A master with slaves has reached other nodes, so its node can compare clocks with them.
// Nothing expires in the catalog.
actors::wall_trust replica_shell::trust_needed() const {
  if (who_.shard == catalog_shard)
    return actors::wall_trust::comparing;
  return core_->state().config().majority() > 1 ? actors::wall_trust::trusted
                                                : actors::wall_trust::alone;
}

bool replica_shell::doubts_clock() const {
  const auto trust = environment_.context->clock->trust();
  return trust != actors::wall_trust::trusted && trust < trust_needed();
}

// The applier finds the rows again if they have really expired.
void replica_shell::on(const expired_rows& x) {
  if (is_restoring())
    return; // The rest of an expired hash may not be there yet.
  if (
    !doubts_clock() && x.wall_ms <= to_wall_ms(environment_.context->clock->wall_time()))
    handle(&replica::rows_expired, x);
}

caf::result<caf::ok_atom> replica_shell::on(const transfer_mastership& x) {
  transfers_.push_back(self_->make_response_promise<caf::ok_atom>());
  auto result = transfers_.back();
  enqueue(core_->transfer_to(x.to, now(), x.why));
  finish();
  return result;
}

// -- disk

void replica_shell::on(log_saved) {
  TROUPE_ASSERT(saving_);
  auto out = std::exchange(saving_, std::nullopt);
  perform(*out);
  pump();
  finish();
}

void replica_shell::on(const log_released& x) { handle(&replica::released_to, x.base); }

// -- output

bool replica_shell::overloaded() const {
  return saving_ && held_.size() >= limits_.held_max;
}

void replica_shell::enqueue(replica_output out) {
  if (environment_.observer != nullptr)
    environment_.observer->handled(*core_, out);
  tell_gate(out);
  tell_reader();
  core_wake_ = out.wake_at;
  if (pumping_ || saving_ || out.hard || !held_.empty()) {
    held_.push_back(std::move(out));
  } else { // The usual case needs no queue.
    pumping_ = true;
    change_log(out);
    perform(out);
    pumping_ = false;
  }
  pump();
}

/// Performs outputs in their order, up to one whose hard state is not durable yet.
void replica_shell::pump() {
  if (std::exchange(pumping_, true))
    return; // Performing an output has produced another one.
  while (!held_.empty() && !saving_) {
    auto out = std::move(held_.front());
    held_.pop_front();
    change_log(out);
    if (out.hard)
      saving_ = std::move(out);
    else
      perform(out);
  }
  pumping_ = false;
}

void replica_shell::change_log(replica_output& out) {
  auto bytes = std::size_t{0};
  for (const auto& x : out.append)
    bytes += bytes_of(*x);
  if (bytes > 0)
    metrics_->log_bytes.add(bytes);
  const auto only_appends = !out.hard && !out.truncate_after && !out.install
                            && out.reads.empty() && !out.release && !out.release_if_full;
  if (only_appends && !out.append.empty()) {
    gathered_.cut = out.cut;
    if (gathered_.append.empty())
      gathered_.append = std::move(out.append);
    else
      std::ranges::move(out.append, std::back_inserter(gathered_.append));
  }
  if (!gathered_.append.empty() && (!only_appends || !out.append_may_wait)) {
    gathered_.shard = who_.shard;
    self_->send(environment_.log_writer, std::exchange(gathered_, {}));
  }
  if (only_appends)
    return;
  auto job = log_job{};
  job.shard = who_.shard;
  job.save = out.hard;
  job.cut = out.cut;
  job.truncate_after = out.truncate_after;
  job.append = std::move(out.append);
  if (out.install)
    job.install = log_install{*out.install, arrived_.value().store};
  job.reads = std::move(out.reads);
  job.release = out.release;
  job.release_if_full = out.release_if_full;
  self_->send(environment_.log_writer, std::move(job));
}

void replica_shell::perform(replica_output& out) {
  for (auto& x : out.messages)
    send(x);
  announce_commits();
  if (out.fetch)
    fetch(*out.fetch);
  if (!out.loads.empty())
    self_->send(
      environment_.loads ? environment_.loads : load_taker{environment_.loader},
      load_job{rows_, std::move(out.loads), caf::actor_cast<replica_actor>(self_)});
  for (auto& x : out.cold_reads)
    read_from_disk(std::move(x));
  for (const auto& x : out.jobs)
    run_job(x);
  if (out.apply)
    self_->send(environment_.applier, apply_job{who_.shard, std::move(*out.apply)});
  if (out.reads_taken)
    enqueue(core_->confirm_reads(now()));
  for (const auto& x : out.notes)
    environment_.commands->committed(x);
  if (!out.answers.empty())
    settle(out.answers);
  for (const auto& x : out.told)
    tell(x);
}

void replica_shell::tell(const news& x) {
  for (const auto& notes : core_->take_dropped_notes())
    environment_.commands->dropped(notes);
  if (const auto* won = std::get_if<became_master>(&x)) {
    const auto why = won->why.empty() ? "the shard is new" : as_plain_reason(won->why);
    log_.info("master", "shard", who_.shard, "epoch", won->at, "why", why);
    if (environment_.note_master && !won->why.empty())
      environment_.note_master(who_.shard, won->at, why);
  } else if (const auto* lost = std::get_if<became_slave>(&x)) {
    log_.info("master no more", "shard", who_.shard, "why", as_plain_reason(lost->why));
  } else if (const auto* damage = std::get_if<was_quarantined>(&x)) {
    damage_ = damage->why;
    rolled_back_ = damage->rolled_back;
    if (damage->diverged_behind)
      save_records_behind(*damage->diverged_behind);
    log_.error(
      "replica is quarantined", "shard", who_.shard, "why", damage->why, "remedy",
      "none is needed while the shard has a master: the cluster replaces this replica");
  }
  if (const auto* cut = std::get_if<lost_records>(&x)) {
    metrics_->lost.add();
    log_.warn(
      "uncommitted records were cut off and saved in lost+found", "shard", who_.shard,
      "behind", cut->last);
  }
  if (const auto* slow = std::get_if<fell_behind>(&x)) {
    if (fell_behind_.insert(slow->who).second)
      log_.info(
        "a slave needs records that the log no longer has", "shard", who_.shard,
        "replica", slow->who);
    return; // The slave repeats its request, so report this only once.
  }
  if (std::holds_alternative<became_slave>(x))
    fell_behind_.clear();
  tell_listener();
}

replica_status replica_shell::status() const {
  auto result = status_of(*core_);
  result.damage = damage_;
  result.outdated = needs_later_version(damage_);
  result.rolled_back = rolled_back_;
  result.waits = waits();
  result.resync = resync_;
  result.age = age_of_rows(core_->state(), now());
  return result;
}

void replica_shell::tell_listener() {
  auto now = status();
  shown_master_ = now.follows;
  if (environment_.listener)
    self_->send(environment_.listener, replica_news{std::move(now)});
}

// Announces a new master early. The master announces itself only after its first commit,
// and that message takes longer to arrive.
void replica_shell::tell_whom_it_follows() {
  if (master_known_to(*core_) != shown_master_)
    tell_listener();
}

// Only now the store has all messages of earlier masters.
void replica_shell::tell_outbox() {
  const auto& s = core_->state();
  const auto open
    = s.master && s.applied >= s.master->start && !is_restoring() && !doubts_clock();
  const auto has_stepped = std::exchange(outbox_move_, s.slots.last) != s.slots.last;
  const auto has_moved = open && has_stepped && s.slots.ranges() != outbox_slots_;
  if (!environment_.outbox || (open == outbox_open_ && !has_moved))
    return;
  if (!std::exchange(outbox_open_, open))
    outbox_told_ = s.applied;
  outbox_slots_ = s.slots.ranges();
  if (open)
    self_->send(
      environment_.outbox, outbox_opened{who_.shard, rows_, outbox_slots_, s.applied});
  else
    self_->send(environment_.outbox, outbox_closed{who_.shard});
  announce_commits();
}

void replica_shell::announce_commits() {
  const auto& s = core_->state();
  if (!outbox_open_ || !s.master || s.commit <= outbox_told_ || is_restoring())
    return;
  const auto told = std::exchange(outbox_told_, s.commit);
  if (s.master->last_urgent <= told && !s.master->moving)
    return; // Spares other writes the search.
  auto records = std::vector<record_ptr>{};
  for (auto seq = told.next(); seq <= s.commit; seq = seq.next()) {
    const auto* found = s.log.find(seq);
    TROUPE_ASSERT(found != nullptr); // The store has not got it yet.
    if (concerns_outbox(**found))
      records.push_back(*found);
  }
  if (!records.empty())
    self_->send(
      environment_.outbox, outbox_committed{who_.shard, std::move(records), s.applied});
}

void replica_shell::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  askers_->tick();
  enqueue(core_->tick(now()));
  finish();
}

void replica_shell::on(actors::room_came) {
  askers_->room_came();
  finish();
}

void replica_shell::finish() {
  follow_disk();
  follow_reluctance();
  follow_copy_source();
  follow_cut();
  follow_gate();
  answer_waits();
  answer_transfers();
  begin_digest();
  follow_config();
  tell_whom_it_follows();
  tell_outbox();
  answers_.deliver(who_.shard);
  auto role = core_->state().role();
  if (role == replica_role::candidate && shown_role_ != role)
    metrics_->elections.add();
  shown_role_ = role;
  show(*metrics_, core_->state());
  metrics_->clients.set(static_cast<double>(clients_.size()));
  alarm_.plan(
    self_, *environment_.context->clock,
    std::min(
      {core_wake_, waits_.next_deadline(), askers_->wake_at(),
       cut_ ? cut_->until : time_point::max()}));
}

void replica_shell::answer_waits() {
  for (const auto& x : waits_.take_ended(core_->state(), now())) {
    if (auto from = clients_.take(x.who))
      answer_now(
        *from, {.id = from->id,
                .status = x.at_master ? answer_status::ok : answer_status::not_master,
                .reply = x.at_master ? std::to_string(x.replica_count) : std::string{},
                .at = {},
                .master = node_of(core_->state().known_master)});
  }
}

// Answers when the whole output was performed, because the node may end after the answer.
void replica_shell::answer_transfers() {
  const auto& master = core_->state().master;
  if (
    transfers_.empty() || saving_ || !held_.empty()
    || (master && master->is_handing_over()))
    return;
  for (auto& promise : std::exchange(transfers_, {})) {
    if (master)
      promise.deliver(fail(
        ec::unreachable,
        "no other replica of shard " + to_string(who_.shard) + " can take over now"));
    else
      promise.deliver(caf::ok_atom_v);
  }
}

replica_actor::behavior_type make_replica(
  replica_actor::stateful_pointer<replica_shell> self, replica_environment environment,
  const replica_limits& limits, replica_config config, opened_replica opened) {
  actors::install_defaults(self, environment.context);
  auto* shell = &self->state;
  auto* clock = environment.context->clock;
  shell->start(std::move(environment), limits, std::move(config), std::move(opened));
  // CAF tries the handlers in this order, so the frequent ones come first.
  return {
    [shell](local_requests& x) { shell->on(x); },
    [shell](const log_synced& x) { shell->handle(&replica::synced_to, x.cut, x.seq); },
    [shell](const cluster::peer_identity& from, const message& x) { shell->on(from, x); },
    [shell](const cluster::peer_identity& from, const shipment& x) {
      shell->on(from, x.what);
    },
    [shell](remote_requests& x) { shell->on(x); },
    [shell](const node_suspected& x) { shell->on(x); },
    [shell](const transfer_mastership& x) { return shell->on(x); },
    [shell](const wanted_members& x) { shell->handle(&replica::members_wanted, x); },
    [shell](atom::rejoin) { return shell->rejoin(); },
    [shell](atom::status) { return shell->status(); },
    [shell](log_saved x) { shell->on(x); },
    [shell](const log_was_read& x) {
      shell->handle(&replica::log_was_read, x.asked, x.records);
    },
    [shell](const log_released& x) { shell->on(x); },
    [shell](log_installed x) { shell->on(x); },
    [shell](copy_arrived& x) { shell->on(x); },
    [shell](copy_failed x) { shell->on(x); },
    [shell](const copy_progress& x) { shell->on(x); },
    [shell](const hold_rows&) { return shell->hold(); },
    [shell](const digest_rows& x) { return shell->on(x); },
    [shell](const cut_request& x) { return shell->on(x); },
    [shell](atom::go_on, std::uint64_t hold) { shell->go_on(hold); },
    [shell](const batch_applied& x) { shell->handle(&replica::applied_to, x.seq); },
    [shell](const store_flushed& x) { shell->handle(&replica::flushed_to, x.seq); },
    [shell](const expired_rows& x) { shell->on(x); },
    [self, clock, shell](rows_found& x) {
      const auto delay
        = buggify_delay<"storage: rows must be loaded from a slow disk">(load_delay_max);
      if (delay > duration{})
        clock->after(self, delay, std::move(x));
      else
        shell->handle(&replica::rows_loaded, x.loads);
    },
    [shell](read_answered& x) { shell->on(x); },
    [shell](actors::room_came x) { shell->on(x); },
    [shell](caf::tick_atom, std::uint64_t number) { shell->tick(number); },
  };
}

// -- the other replicas of the shard, and the nodes on which they are

std::optional<node_id> replica_shell::node_of(std::optional<replica_id> x) const {
  if (!x)
    return std::nullopt;
  if (const auto* listed = core_->state().config().find(*x))
    return listed->node;
  const auto met = strangers_.find(*x);
  return met == strangers_.end() ? std::nullopt : std::optional{met->second};
}

/// Whether a replica can be on `node`. CONFIG says it of the members. Any other replica stays
/// where it was heard first, because replicas never move.
bool replica_shell::may_be_at(replica_id x, const node_id& node) {
  if (const auto known = node_of(x))
    return *known == node;
  if (strangers_.size() == strangers_max)
    strangers_.erase(strangers_.begin()); // The oldest replica.
  strangers_.emplace(x, node);
  return true;
}

void replica_shell::on(const cluster::peer_identity& from, const message& x) {
  if (
    x.from_incarnation != from.incarnation || overloaded()
    || !may_be_at(x.from, from.id)) {
    metrics_->dropped.add();
    return;
  }
  if (buggify<"storage: an overloaded replica drops a message">())
    return;
  if (!must_wait(x))
    handle(&replica::received, x);
}

void replica_shell::send(message& x) {
  auto node = node_of(x.to);
  if (!node)
    return; // The CONFIG with this replica was cut off.
  if (environment_.observer != nullptr)
    environment_.observer->sending(*core_, x);
  if (environment_.beats && (is_of_stream(x) || may_be_bundled(x)))
    self_->send(environment_.beats, node_beat{*node, std::move(x)});
  else
    self_->send(environment_.links, post_of(*node, std::move(x)));
}

// -- the CONFIG

void replica_shell::follow_config() {
  const auto& s = core_->state();
  const auto at = s.log.config_lsn();
  const auto now = config_mark{at, s.cut, at <= s.commit};
  if (now == config_mark_)
    return;
  config_mark_ = now;
  pin_members();
  tell_listener();
}

void replica_shell::pin_members() {
  auto nodes = std::set<node_id>{};
  for (const auto& x : core_->state().config().members)
    if (x.replica != who_.replica)
      nodes.insert(x.node);
  for (const auto& x : nodes)
    if (!pinned_.contains(x))
      self_->send(environment_.links, cluster::pin_link{x, true});
  for (const auto& x : pinned_)
    if (!nodes.contains(x))
      self_->send(environment_.links, cluster::pin_link{x, false});
  pinned_ = std::move(nodes);
}

// -- rejoining by hand

/// With `rejoin = "manual"`, records that only this replica has stay until an operator
/// agrees. The core repeats its request to the master meanwhile.
bool replica_shell::must_wait(const message& x) {
  if (!limits_.rejoin_by_hand)
    return false;
  const auto end = core_->state().log.end();
  const auto common = common_in(core_->state(), x);
  if (!common || *common >= end.seq || agreed_ == end)
    return false;
  if (std::exchange(waits_at_, end) == end)
    return true;
  save_records_behind(*common);
  log_.warn(
    "records that only this replica has keep it from rejoining", "shard", who_.shard,
    "behind", *common, "last", end.seq, "remedy",
    "see them with 'shard lost list', then let it join with 'shard rejoin'");
  tell_listener();
  return true;
}

void replica_shell::save_records_behind(lsn common) {
  auto copy = log_job{};
  copy.shard = who_.shard;
  copy.cut = core_->state().cut;
  copy.show_behind = common;
  self_->send(environment_.log_writer, std::move(copy));
}

bool replica_shell::waits() const {
  const auto end = core_->state().log.end();
  return waits_at_ == end && agreed_ != end;
}

caf::result<caf::ok_atom> replica_shell::rejoin() {
  if (!waits())
    return fail(
      ec::wrong_state, "the replica of shard " + to_string(who_.shard)
                         + " on that node does not wait for a permission to rejoin");
  agreed_ = core_->state().log.end();
  tell_listener();
  return caf::ok_atom_v;
}

} // namespace troupe::storage
