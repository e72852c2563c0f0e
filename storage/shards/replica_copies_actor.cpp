// Copies of stores: those of this replica for others, and one that replaces its own. Part of
// `replica_shell`.
#include "storage/shards/replica_actor.hpp"
#include "storage/store/directory.hpp"

#include <chrono>
#include <utility>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

namespace {

/// Before the core is told that there is no copy. It asks again at once.
constexpr auto no_copy_pause = duration{std::chrono::seconds{1}};

/// How long a replica waits for the others before it applies again. Meanwhile, new writes stay
/// in memory.
constexpr auto hold_max = duration{std::chrono::seconds{2}};

/// Larger shards cannot be compared.
constexpr auto digest_deadline = duration{std::chrono::minutes{10}};

} // namespace

void replica_shell::retire(std::shared_ptr<const store> rows, store_number number) {
  self_->send(
    environment_.fetcher,
    retire_store{std::move(rows), store_path(environment_.directory, number)});
}

void replica_shell::fetch(const checkpoint_fetch& x) {
  resync_ = copy_progress{};
  const auto source = node_of(x.from);
  if (source && environment_.fetcher)
    self_->send(
      environment_.fetcher, fetch_copy{
                              who_.shard, *source, environment_.directory,
                              caf::actor_cast<replica_actor>(self_)});
  else
    environment_.context->clock->after(self_, no_copy_pause, copy_failed{});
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

} // namespace troupe::storage
