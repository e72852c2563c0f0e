// Snapshots of a replica's store: for other replicas, for digests and for backups.
#include "storage/replica/commit.hpp"
#include "storage/shards/replica_actor.hpp"
#include "storage/store/directory.hpp"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include <caf/actor_cast.hpp>
#include <fmt/format.h>

namespace troupe::storage {

namespace {

/// Before the core is told that there is no copy. It asks again at once.
constexpr auto no_copy_pause = duration{std::chrono::seconds{1}};

/// How long a replica waits for the others before it applies again. Meanwhile, new writes stay
/// in memory.
constexpr auto hold_max = duration{std::chrono::seconds{2}};

/// Larger shards cannot be compared.
constexpr auto digest_deadline = duration{std::chrono::minutes{10}};

/// How long the store may stay at the record of a cut. Meanwhile, new writes stay in memory.
constexpr auto cut_copy_max = duration{std::chrono::seconds{30}};

/// How long writes may wait for it when they have filled that memory: half of a call's default
/// deadline. Without any wait, no backup would succeed during a bulk load.
constexpr auto cut_refusal_max = duration{std::chrono::milliseconds{500}};

} // namespace

void replica_shell::retire(std::shared_ptr<const store> rows, store_number number) {
  self_->send(
    environment_.fetcher,
    retire_store{std::move(rows), store_path(environment_.directory, number)});
}

void replica_shell::fetch(const checkpoint_fetch& x) {
  resync_ = copy_progress{};
  copy_source_ = x.from;
  const auto source = node_of(x.from);
  if (source && environment_.fetcher)
    self_->send(
      environment_.fetcher, fetch_copy{
                              who_.shard, *source, environment_.directory,
                              caf::actor_cast<replica_actor>(self_)});
  else
    environment_.context->clock->after(self_, no_copy_pause, copy_failed{});
}

void replica_shell::follow_copy_source() {
  const auto& master = core_->state().known_master;
  if (!resync_ || !copy_source_ || !master || master == copy_source_)
    return;
  copy_source_.reset();
  if (environment_.fetcher)
    self_->send(environment_.fetcher, source_deposed{who_.shard});
}

void replica_shell::on(copy_failed) {
  resync_.reset();
  handle(&replica::checkpoint_failed);
}

void replica_shell::on(copy_arrived& x) {
  resync_.reset();
  auto out = core_->checkpoint_arrived({x.applied.at, x.of_source}, now());
  if (core_->state().copying)
    arrived_ = std::move(x);
  else
    retire(std::move(x.rows), x.store);
  enqueue(std::move(out));
  finish();
}

// The core has waited until the applier had nothing to do, and it gives the applier nothing
// before this.
void replica_shell::on(log_installed) {
  if (const auto& s = core_->state(); s.log.end().seq > s.copying.value().common)
    tell(lost_records{s.copying->common});
  auto copy = std::move(arrived_).value();
  arrived_.reset();
  retire(std::exchange(rows_, std::move(copy.rows)), std::exchange(store_, copy.store));
  rows_in_memory_->show(*rows_);
  use_store(copy.applied.at);
  start_gate(copy.applied, {});
  log_.info(
    "the store was replaced by a copy of another replica", "shard", who_.shard, "at",
    copy.applied.at);
  if (environment_.observer != nullptr)
    environment_.observer->store_replaced(*core_, *rows_);
  enqueue(core_->checkpoint_installed(std::move(copy.applied), now()));
  finish();
}

// -- digests

void replica_shell::hold_at(lsn last) {
  environment_.context->clock->after(self_, hold_max, atom::go_on_v, ++hold_count_);
  digest_hold_ = last;
  hold_applying();
}

held_rows replica_shell::hold() {
  const auto last = core_->state().applying;
  hold_at(last);
  finish();
  return {last};
}

caf::result<rows_digest> replica_shell::on(const digest_rows& x) {
  const auto applying = core_->state().applying;
  if (applying > x.at || digest_ || !environment_.copies)
    return fail(
      ec::wrong_state,
      "the replica has already applied record " + to_string(applying) + "; try again");
  auto result = self_->make_response_promise<rows_digest>();
  digest_.emplace(awaited_digest{x.at, result});
  hold_at(x.at);
  finish();
  return result;
}

/// Takes a snapshot as soon as the store is where the other replicas are, too.
void replica_shell::begin_digest() {
  const auto& s = core_->state();
  if (!digest_ || s.applied != digest_->at || s.applying != s.applied)
    return;
  auto promise = std::exchange(digest_, std::nullopt)->promise;
  self_
    ->request(
      environment_.copies, digest_deadline, digest_job{rows_, rows_->digest_of_now()})
    .then(
      [promise](const rows_digest& x) mutable { promise.deliver(x); },
      [promise](const error& why) mutable { promise.deliver(why); });
  go_on(hold_count_);
}

void replica_shell::go_on(std::uint64_t hold) {
  if (hold != hold_count_)
    return; // There is a later one.
  ++hold_count_;
  if (digest_)
    std::exchange(digest_, std::nullopt)
      ->promise.deliver(fail(
        ec::deadline_exceeded,
        "the replica has applied only record " + to_string(core_->state().applied)));
  digest_hold_.reset();
  hold_applying();
  finish();
}

// The master's part in the cut of a backup, and the gate of a restore. Part of `replica_shell`.
// docs/internals/decisions/0019-backups.md explains why the cut is consistent.

// -- cuts

caf::result<cut_reply> replica_shell::on(const cut_request& x) {
  if (x.step == cut_step::pause) {
    if (auto why = obstacle_to_cut())
      return why;
    cut_.emplace(cut_under_way{x.cut, core_->state().at, now() + x.pause_max});
    finish();
    return cut_reply{};
  }
  const auto is_paused = cut_ && cut_->number == x.cut && !cut_->at;
  if (x.step == cut_step::cancel) {
    if (is_paused)
      end_cut({});
    finish();
    return cut_reply{};
  }
  if (!is_paused)
    return fail(
      ec::deadline_exceeded,
      fmt::format("the pause of shard {} has ended too early", who_.shard.value()));
  auto result = self_->make_response_promise<cut_reply>();
  cut_->promise = result;
  mark_cut();
  finish();
  return result;
}

error replica_shell::obstacle_to_cut() const {
  const auto& s = core_->state();
  const auto shard = who_.shard.value();
  if (!s.master || s.applied < s.master->start || !environment_.copies)
    return fail(ec::unreachable, fmt::format("shard {} changes its master", shard));
  if (cut_)
    return fail(ec::busy, fmt::format("another backup copies shard {}", shard));
  // A restore relies on the copy: nothing that came before its mark may be executed later.
  const auto& m = *s.master;
  if (
    gate_.is_closed(s.applied)
    && !(m.loads.empty() && m.locks.empty() && m.early.empty() && m.deferred.empty()))
    return fail(ec::busy, fmt::format("shard {} finishes earlier requests", shard));
  return {};
}

// The cut is a record that changes nothing. When it is committed, it proves without a clock that
// the shard had no newer master during the pause.
void replica_shell::mark_cut() {
  auto out = core_->mark_cut(now());
  const auto at
    = out.append.empty() ? std::nullopt : std::optional{out.append.back()->at};
  enqueue(std::move(out));
  if (!at)
    return end_cut(
      fail(ec::busy, fmt::format("shard {} takes no writes now", who_.shard.value())));
  cut_->at = at;
  cut_->until = now() + cut_copy_max;
  hold_applying();
  resume(std::exchange(cut_->paused, {}));
}

bool replica_shell::pauses(
  std::vector<data_request>& requests, const std::shared_ptr<answer_sink>& to) {
  if (!cut_ || cut_->at)
    return false;
  cut_->paused_count += requests.size();
  cut_->paused.push_back({std::move(requests), to});
  if (cut_->paused_count >= limits_.clients_max)
    end_cut({});
  finish();
  return true;
}

void replica_shell::resume(std::vector<local_requests> paused) {
  for (auto& x : paused)
    take(x.requests, x.to);
}

void replica_shell::follow_cut() {
  if (!cut_)
    return;
  const auto& s = core_->state();
  const auto shard = who_.shard.value();
  if (!s.master || s.at != cut_->of_master)
    return end_cut(
      fail(ec::unreachable, fmt::format("shard {} has changed its master", shard)));
  if (cut_->is_copying) {
    if (unapplied_bytes(s) > s.self.unapplied_bytes_max)
      cut_->until = std::min(cut_->until, now() + cut_refusal_max);
    // A long command begins only after the copy, and keeps half of its time.
    for (const auto& [in, x] : s.master->locks)
      if (!x.has_begun)
        cut_->until = std::min(cut_->until, x.since + (x.due - x.since) / 2);
  }
  if (now() >= cut_->until)
    return end_cut(fail(
      ec::busy, fmt::format("the disk of shard {} has not made a copy in time", shard)));
  if (cut_->at && s.applied == cut_->at->seq && !std::exchange(cut_->is_copying, true))
    copy_cut();
}

void replica_shell::copy_cut() {
  const auto number = cut_->number;
  const auto at = *cut_->at;
  const auto done = [this, number](expected<copy_list> x) {
    if (!cut_ || cut_->number != number)
      return;
    if (x)
      cut_->promise.deliver(cut_reply{std::move(*x)});
    end_cut(x ? error{} : x.error());
    finish();
  };
  self_
    ->request(
      environment_.copies, cut_copy_max, copy_query{who_.shard, number, copy_wanted{}})
    .then(
      [done, at, shard = who_.shard.value()](copy_answer& x) {
        auto* list = std::get_if<copy_list>(&x.what);
        if (list != nullptr && list->at == at)
          return done(std::move(*list));
        const auto* refused = std::get_if<copy_refused>(&x.what);
        done(fail(
          ec::wrong_state,
          fmt::format(
            "shard {} cannot be copied: {}", shard,
            refused != nullptr ? refused->why : "its store has changed")));
      },
      [done](const error& why) { done(actors::ours(why)); });
}

void replica_shell::end_cut(const error& why) {
  auto ended = std::move(cut_).value();
  cut_.reset();
  if (why && ended.promise.pending())
    ended.promise.deliver(why);
  if (ended.at)
    hold_applying();
  resume(std::move(ended.paused));
}

/// A digest, a cut and the end of a restore each want the store to get to a record at once.
void replica_shell::hold_applying() {
  const auto of_cut = cut_ && cut_->at ? std::optional{cut_->at->seq} : std::nullopt;
  auto last = std::optional<lsn>{};
  for (const auto& x : {digest_hold_, of_cut, gate_opens_at_})
    if (x)
      last = std::min(last.value_or(*x), *x);
  enqueue(core_->hold_applying(last, now()));
}

// -- restores

void replica_shell::start_gate(
  const applied_state& applied, const std::vector<record_ptr>& tail) {
  gate_.reset(restore_in(*rows_, applied.slots), applied.at.seq);
  for (const auto& x : tail)
    gate_.appended(*x, applied.at.seq);
}

void replica_shell::tell_gate(const replica_output& out) {
  if (out.truncate_after)
    gate_.truncated(*out.truncate_after);
  for (const auto& x : out.append)
    gate_.appended(*x, core_->state().applied);
}

void replica_shell::follow_gate() {
  const auto at = gate_.opens_at(core_->state().applied);
  if (std::exchange(gate_opens_at_, at) != at)
    hold_applying();
}

answer_status replica_shell::ask_gate(const data_request& x) const {
  const auto& s = core_->state();
  const auto* read = std::get_if<data_read>(&x.what);
  if (!s.master && (read == nullptr || !is_for_slaves(read->level)))
    return answer_status::ok; // The core names the master.
  const auto is_current = s.master && s.applied >= s.master->start && !s.master->moving;
  return gate_.admit(x, {s.applied, &s.slots, is_current});
}

} // namespace troupe::storage
