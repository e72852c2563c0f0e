#include "storage/shards/applier_actor.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/marks.hpp"
#include "storage/model/record_view.hpp"
#include "storage/shards/apply_pace.hpp"
#include "storage/shards/background_actor.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto pause_max_ms = std::uint64_t{60'000};

/// Returns how long to wait for the next search if the first row expires at `expiry_ms`. Not
/// shorter than necessary, so that rows that live for a day wake nobody; and not longer than
/// a minute, because the clock on the wall may jump.
duration pause_before(std::uint64_t expiry_ms, std::uint64_t wall_ms, duration shortest) {
  const auto left_ms = expiry_ms - std::min(wall_ms, expiry_ms);
  return std::max<duration>(
    shortest, std::chrono::milliseconds{std::min(left_ms, pause_max_ms)});
}

constexpr auto tight_flush_after = duration{std::chrono::seconds{1}};

// The debt of a busy store ends with each merge, and soon begins again. The log shows one overload.
constexpr auto overload_ends_after = duration{std::chrono::seconds{30}};

bool deletes_rows(const apply_batch& batch) {
  return std::ranges::any_of(batch.records, [](const record_ptr& x) {
    if (!x->is_write())
      return x->get_if<slot_move_record>() != nullptr;
    auto result = false;
    for_each_change(
      *x, [&](slot, const effect_view& y) { result = result || !y.has_value; });
    return result;
  });
}

// A search grows with the writes up to this multiple of `expiry_rows_max`.
constexpr auto search_growth_max = std::size_t{32};

std::size_t expiring_rows_in(const apply_batch& batch) {
  auto result = std::size_t{0};
  for (const auto& x : batch.records)
    for_each_change(
      *x, [&](slot, const effect_view& y) { result += y.expire_at_ms != 0 ? 1 : 0; });
  return result;
}

} // namespace

flusher_actor::behavior_type
make_flusher(flusher_actor::pointer self, const actors::actor_context* context) {
  actors::install_defaults(self, context);
  run_in_background(*self);
  return {[self, context](const flush_store& x) {
    auto flushed = x.what->flush();
    if (flushed) {
      self->send(x.to, flush_done{x.shard, x.what, flushed->seq, {}});
      return;
    }
    context->log.error(
      "a store cannot be flushed", "shard", x.shard, "why", flushed.error());
    self->send(x.to, flush_done{x.shard, x.what, {}, std::move(flushed.error())});
  }};
}

void applier_state::start(
  const actors::actor_context* context, flusher_actor flusher,
  const applier_config& config) {
  context_ = context;
  flusher_ = std::move(flusher);
  config_ = config;
  pauses_ = &context->metrics->make_counter(
    "troupe_storage_apply_pauses_total",
    "Pauses of stores between two batches of writes, because their merges are behind.");
}

void applier_state::on(serve_store& x) {
  on(forget_replica{x.shard});
  auto made = entry{};
  made.what = std::move(x.what);
  made.owner = std::move(x.owner);
  made.feed = std::move(x.feed);
  // Here and now, because this actor alone changes the store.
  if (made.feed)
    self_->send(made.feed, apply_start{x.shard, x.at, made.what, made.what->snapshot()});
  const auto place = stores_.emplace(x.shard, std::move(made)).first;
  if (config_.room != nullptr)
    config_.room->store_changed(x.shard, place->second.what, false);
  search_if_due(x.shard, place->second);
}

void applier_state::on(const forget_replica& x) {
  if (const auto gone = stores_.extract(x.shard))
    dirty_bytes_ -= gone.mapped().dirty_bytes;
}

void applier_state::give_up(const entry& x, error why) {
  if (why == ec::corrupt)
    self_->send_exit(x.owner, std::move(why));
  else
    self_->quit(std::move(why));
}

void applier_state::on(apply_job& x) {
  const auto found = stores_.find(x.shard);
  if (found == stores_.end())
    return;
  found->second.waiting.push_back(std::move(x));
  apply_if_due(found->second);
}

void applier_state::apply_if_due(entry& x) {
  for (; !x.waiting.empty() && x.paused_until <= now(); x.waiting.pop_front())
    apply(x, std::move(x.waiting.front()));
  if (!x.waiting.empty())
    alarm_.plan(self_, *context_->clock, x.paused_until);
}

void applier_state::apply(entry& to, apply_job x) {
  const auto timed = timed_work{config_.room, *context_->clock, disk_work::apply};
  if (auto why = to.what->apply(x.batch)) {
    context_->log.error("records cannot be applied", "shard", x.shard, "why", why);
    give_up(to, std::move(why));
    return;
  }
  self_->send(to.owner, batch_applied{x.batch.last().seq});
  const auto bytes = bytes_of(x.batch);
  to.applied_bytes += bytes;
  pace(x.shard, to, bytes);
  if ((!to.has_deleted || to.has_more_expired) && deletes_rows(x.batch)) {
    to.has_deleted = true;
    if (to.has_more_expired)
      to.search_at = now();
  }
  if (to.has_more_expired)
    to.new_expiring_rows += expiring_rows_in(x.batch);
  count_dirty(to);
  flush_if_due(x.shard, to);
  flush_largest_if_due();
  search_if_due(x.shard, to);
  if (to.feed)
    self_->send(to.feed, std::move(x));
}

void applier_state::pace(shard_id shard, entry& x, std::size_t bytes) {
  const auto pause = pause_after_batch(bytes, x.what->merge_debt());
  if (pause == duration::zero())
    return;
  x.paused_until = now() + pause;
  pauses_->add();
  if (!std::exchange(last_pause_, now()))
    context_->log.warn(
      "writes are slowed down, because merges of files are behind", "shard", shard,
      "remedy", "write less, or give the node more processor time or a faster disk");
  alarm_.plan(self_, *context_->clock, now() + overload_ends_after);
}

// Slower writes keep a flush from waiting for merges. The node's verdict must still see them.
void applier_state::end_timed_flush(entry& x) {
  if (x.flushing || !x.timed_flush)
    return;
  if (x.what->merge_debt() < debt_of_lowest_rate)
    x.timed_flush.reset();
  else
    alarm_.plan(self_, *context_->clock, now() + std::chrono::seconds{1});
}

void applier_state::report_full_speed() {
  if (!last_pause_)
    return;
  if (const auto due = *last_pause_ + overload_ends_after; now() < due) {
    alarm_.plan(self_, *context_->clock, due);
    return;
  }
  last_pause_.reset();
  context_->log.info("writes are no longer slowed down");
}

void applier_state::count_dirty(entry& x) {
  // Until its flush has begun, a store still has the old changes.
  const auto bytes = std::max(x.applied_bytes, x.flushing ? 0 : x.what->buffered_bytes());
  dirty_bytes_ += bytes - std::exchange(x.dirty_bytes, bytes);
  if (bytes > 0)
    x.dirty_since = std::min(x.dirty_since, now());
}

void applier_state::flush_if_due(shard_id shard, entry& x) {
  if (x.flushing || x.dirty_since == time_point::max())
    return;
  if (buggify<"storage: slaves depend on unreliable copies">())
    return flush(shard, x);
  auto due = x.dirty_since + config_.flush_after;
  if (config_.room != nullptr && config_.room->is_tight())
    due = std::min(due, x.dirty_since + tight_flush_after);
  if (x.dirty_bytes < config_.flush_bytes && now() < due) {
    if (config_.room != nullptr) // Space may become tight meanwhile.
      due = std::min(due, now() + tight_flush_after);
    alarm_.plan(self_, *context_->clock, due);
    return;
  }
  flush(shard, x);
}

// If the largest is being flushed, it waits for that: flushing small ones would free little.
void applier_state::flush_largest_if_due() {
  if (dirty_bytes_ < config_.unflushed_bytes_max || stores_.empty())
    return;
  auto& [shard, x] = *std::ranges::max_element(
    stores_, {}, [](const auto& each) { return each.second.dirty_bytes; });
  if (!x.flushing)
    flush(shard, x);
}

void applier_state::flush(shard_id shard, entry& x) {
  x.flushing = true;
  if (!x.timed_flush)
    x.timed_flush
      = std::make_unique<timed_work>(config_.room, *context_->clock, disk_work::flush);
  x.flushes_deletes = std::exchange(x.has_deleted, false);
  x.applied_bytes = 0;
  dirty_bytes_ -= std::exchange(x.dirty_bytes, 0);
  x.dirty_since = time_point::max();
  self_->send(flusher_, flush_store{shard, x.what, self_});
}

/// Returns false if the store has failed.
bool applier_state::search(shard_id shard, entry& x) {
  x.search_at = time_point::max();
  x.has_more_expired = false;
  // While it is behind, it takes more than was written meanwhile, however fast that is.
  const auto count_max = std::min(
    config_.expiry_rows_max + std::exchange(x.new_expiring_rows, 0),
    search_growth_max * config_.expiry_rows_max);
  const auto wall_ms = to_wall_ms(context_->clock->wall_time());
  if (x.what->next_expiry_ms() > wall_ms)
    return true;
  const auto buffered = x.what->buffered_bytes();
  auto found = x.what->find_expired(wall_ms, count_max);
  if (!found) {
    context_->log.error(
      "a store cannot be searched for expired rows", "shard", shard, "why",
      found.error());
    give_up(x, std::move(found.error()));
    return false;
  }
  found->wall_ms = wall_ms;
  x.has_more_expired = found->has_more;
  if (!found->rows.empty())
    self_->send(x.owner, std::move(*found));
  else if (found->has_more) // It has only removed outdated entries.
    x.search_at = now();
  if (x.what->buffered_bytes() > buffered) {
    x.has_deleted = true;
    count_dirty(x);
    flush_if_due(shard, x);
  }
  return true;
}

void applier_state::search_if_due(shard_id shard, entry& x) {
  if (x.search_at <= now() && !search(shard, x))
    return;
  if (x.what->next_expiry_ms() == no_expiry)
    return;
  const auto pause = pause_before(
    x.what->next_expiry_ms(), to_wall_ms(context_->clock->wall_time()),
    config_.expiry_interval);
  x.search_at = std::min(x.search_at, now() + pause);
  alarm_.plan(self_, *context_->clock, x.search_at);
}

void applier_state::on(const flush_done& x) {
  const auto found = stores_.find(x.shard);
  if (found == stores_.end() || found->second.what != x.what)
    return; // The shard has another store now, or none.
  auto& from = found->second;
  if (x.why) {
    give_up(from, x.why);
    return; // It is not flushed again.
  }
  from.flushing = false;
  end_timed_flush(from);
  if (config_.room != nullptr)
    config_.room->store_changed(x.shard, from.what, from.flushes_deletes);
  self_->send(from.owner, store_flushed{x.seq});
  count_dirty(from);
  flush_if_due(x.shard, from);
  flush_largest_if_due();
}

void applier_state::tick(std::uint64_t number) {
  if (!alarm_.rings(number))
    return;
  for (auto& [shard, x] : stores_) {
    apply_if_due(x);
    end_timed_flush(x);
    flush_if_due(shard, x);
    search_if_due(shard, x);
  }
  report_full_speed();
}

applier_actor::behavior_type make_applier(
  applier_actor::stateful_pointer<applier_state> self,
  const actors::actor_context* context, flusher_actor flusher,
  const applier_config& config) {
  actors::install_defaults(self, context);
  run_in_background(*self);
  auto* state = &self->state;
  state->start(context, std::move(flusher), config);
  return {
    [state](serve_store& x) { state->on(x); },
    [state](const forget_replica& x) { state->on(x); },
    [state](apply_job& x) { state->on(x); },
    [state](const flush_done& x) { state->on(x); },
    [state](caf::tick_atom, std::uint64_t number) { state->tick(number); },
  };
}

} // namespace troupe::storage
