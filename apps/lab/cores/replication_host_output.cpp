// Performs a replica's output on the simulated disk, store and network.

#include "actors/base/assert.hpp"
#include "apps/lab/cores/replication_host.hpp"
#include "apps/lab/cores/wall_time.hpp"
#include "storage/replica/slave_reads.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace troupe::lab {

using namespace storage;
using namespace std::chrono_literals;

duration replication_host::sync_latency() {
  if (in_.events->now() < slow_until_)
    return slow_sync_;
  if (hiccups_ && in_.random->chance(0.05))
    return in_.random->between(duration{2ms}, duration{500ms});
  return in_.random->between(duration{100us}, duration{2ms});
}

duration replication_host::apply_latency() {
  const auto slow = in_.events->now() < slow_apply_until_;
  return in_.random->between(duration{50us}, slow ? slow_apply_ : duration{3ms});
}

bool replication_host::survives(const error& failure) {
  if (!failure)
    return true;
  note("disk_failed");
  crash(when_disk_fails_);
  in_.died(*this, when_disk_fails_);
  return false;
}

void replication_host::pump() {
  while (!held_.empty() && !saving_) {
    if (held_.front().hard && !front_saved_) {
      saving_ = true;
      later(sync_latency(), [this] {
        saving_ = false;
        front_saved_ = true;
        files_->save(*held_.front().hard);
        if (sync_log())
          pump();
      });
      return;
    }
    auto out = std::move(held_.front());
    held_.pop_front();
    front_saved_ = false;
    perform(std::move(out));
  }
}

void replication_host::begin_removal() {
  if (const auto changes = std::exchange(fail_after_removal_, std::nullopt))
    disk_.fail_after(*changes);
}

bool replication_host::release_log(lsn last) {
  begin_removal();
  files_->release(last);
  return sync_log();
}

// A real node creates and removes segments on another thread, so these jobs are sometimes late.
bool replication_host::sync_log() {
  if (!survives(log_->clean()) || !survives(log_->sync()))
    return false;
  if (!log_->take_shortened().empty())
    later({}, [this] {
      handle({"released"}, [this](replica& core, time_point now) {
        return core.released_to(files_->records().base().seq, now);
      });
    });
  return in_.random->chance(0.5) || survives(log_->finish_jobs());
}

bool replication_host::cut_log(lsn last) {
  begin_removal();
  const auto cut = records_after(last);
  if (!survives(files_->truncate_after(last)))
    return false;
  const auto lost = files_->lost();
  if (!lost)
    throw property_violated{"lost+found cannot be read: " + render(lost.error())};
  replication_checker::cut_off(cut, *lost);
  return true;
}

bool replication_host::change_log(const replica_output& out) {
  cut_ = out.cut;
  if (out.truncate_after && !cut_log(*out.truncate_after))
    return false;
  if (!out.append.empty()) {
    files_->append(out.append);
    // Sometimes writes without a sync, so that a crash can leave unsynced changes.
    if (in_.random->chance(0.5) && !survives(log_->write()))
      return false;
  }
  if (out.install && !install_copy(*out.install))
    return false;
  owes_sync_ = owes_sync_ || out.truncate_after || !out.append.empty();
  if (out.append_may_wait) {
    in_.count("writes gathered");
    return true;
  }
  return !std::exchange(owes_sync_, false) || begin_sync();
}

void replication_host::perform(replica_output out) {
  if (!change_log(out))
    return;
  for (auto& m : out.messages) {
    TROUPE_ASSERT(files_);
    in_.checker->sent(
      m, files_->durable_hard(), files_->durable(), core_->state().quarantined);
    in_.send(std::move(m));
  }
  for (auto& asked : out.reads) {
    later(sync_latency(), [this, asked] {
      auto records = files_->read(asked.first, asked.bytes_max);
      handle(
        {"log_read"}, [asked, records = records ? *records : std::vector<record_ptr>{}](
                        replica& core, time_point now) {
          return core.log_was_read(asked, records, now);
        });
    });
  }
  if (out.fetch)
    fetch_copy(out.fetch->from);
  if (!out.loads.empty())
    perform_loads(std::move(out.loads));
  for (auto& asked : out.cold_reads)
    perform_read(std::move(asked));
  for (const auto& job : out.jobs)
    perform_job(job);
  if (out.apply)
    perform_apply(std::move(*out.apply));
  if (out.reads_taken) // A pause may lie between the read and its confirmation.
    later(in_.random->between(duration{0}, duration{1ms}), [this] {
      handle({"reads_taken"}, [](replica& core, time_point now) {
        return core.confirm_reads(now);
      });
    });
  for (const auto& x : out.answers)
    in_.answer(x);
  for (const auto& x : out.told) {
    if (std::holds_alternative<was_quarantined>(x) && !damaged_)
      throw property_violated{
        "quarantined for no reason: " + std::get<was_quarantined>(x).why};
  }
  // A node deletes records that slaves still need when the log is too large.
  auto release = out.release;
  if (shortens_log_ && in_.random->chance(0.5))
    release = std::max(release, out.release_if_full);
  if (release)
    static_cast<void>(release_log(*release));
}

// The data may be durable long before the core knows, or the core is told late. In
// between, the log may be cut, or the power fail.
bool replication_host::begin_sync() {
  if (syncing_) {
    sync_again_ = true;
    return true;
  }
  syncing_ = true;
  auto done = in_.random->chance(0.5);
  if (done && !sync_log())
    return false;
  later(sync_latency(), [this, done, cut = cut_, end = files_->records().end().seq] {
    if (done || sync_log())
      finish_sync(cut, end);
  });
  return true;
}

void replication_host::finish_sync(std::uint64_t cut, lsn end) {
  syncing_ = false;
  if (std::exchange(sync_again_, false)) {
    if (!begin_sync())
      return;
  } else { // An idle log states what it contains.
    later(options_.timing.beat, [this] {
      if (syncing_ || !files_)
        return;
      log_->state_all();
      static_cast<void>(sync_log());
    });
  }
  handle({"synced", {}, end.value()}, [=](replica& core, time_point now) {
    return core.synced_to(cut, end, now);
  });
}

std::optional<row>
replication_host::partly_cold_rows::get(slot_space in, std::string_view key) const {
  return host_->stores_.at(host_->store_number_)->get(in, key);
}

memory_read
replication_host::partly_cold_rows::try_get(slot_space in, std::string_view key) const {
  if (host_->in_.random->chance(0.2))
    return {.is_cold = true};
  return {false, get(in, key)};
}

void replication_host::partly_cold_rows::scan(
  slot_space in, std::string_view from, const row_visitor& visit) const {
  host_->stores_.at(host_->store_number_)->scan(in, from, visit);
}

// The rows may be read long before the core gets them.
void replication_host::perform_loads(std::vector<row_load> asked) {
  later(sync_latency(), [this, asked = std::move(asked)] {
    auto found = std::vector<finished_load>{};
    for (const auto& x : asked)
      found.push_back({x, store().get_many(x.rows, in_.random->chance(0.2) ? 1 : 1'000)});
    later(sync_latency(), [this, found = std::move(found)] {
      handle(
        {"loaded", {}, found.front().asked.number},
        [found](replica& core, time_point now) { return core.rows_loaded(found, now); });
    });
  });
}

void replication_host::perform_read(cold_read asked) {
  const auto rows = std::shared_ptr<const row_view>{store().snapshot()};
  later(sync_latency(), [this, rows, asked = std::move(asked)] {
    in_.answer(read_as_of(asked, core_->state().commands, *rows));
  });
}

// Some jobs outlast their mastership, or a move of their slot.
void replication_host::perform_job(const std::shared_ptr<const long_job>& job) {
  auto result = run_long_job(*job, *core_->state().commands, *store().snapshot(), {});
  const auto longest = duration{in_.random->chance(0.05) ? 1'500ms : 30ms};
  later(in_.random->between(duration{0}, longest), [this, job, result] {
    handle({"job_ended"}, [job, result](replica& core, time_point now) {
      return core.job_ended(*job, result, now);
    });
  });
}

void replication_host::perform_apply(apply_batch batch) {
  later(apply_latency(), [this, batch = std::move(batch)] {
    TROUPE_ASSERT(!store().apply(batch));
    in_.checker->applied(id(), batch.last(), store().digest());
    auto flush = in_.random->chance(0.1);
    if (flush)
      static_cast<void>(*store().flush());
    const auto seq = batch.last().seq;
    handle({"applied", {}, seq.value()}, [seq](replica& core, time_point now) {
      return core.applied_to(seq, now);
    });
    if (flush && core_)
      handle({"flushed", {}, seq.value()}, [seq](replica& core, time_point now) {
        return core.flushed_to(seq, now);
      });
  });
}

// The source may fail, or be a master that was deposed long ago.
void replication_host::fetch_copy(replica_id from) {
  later(in_.random->between(duration{1ms}, duration{200ms}), [this, from] {
    const auto& source = in_.host_of(from);
    const auto next = store_number_.next();
    if (!source.healthy() || in_.random->chance(0.1)) {
      handle({"no_copy", from}, [](replica& core, time_point now) {
        return core.checkpoint_failed(now);
      });
      return;
    }
    stores_[next] = source.stores_.at(source.store_number_)->clone();
    const auto offer = checkpoint_offer{stores_[next]->load()->at, source.state().at};
    later(in_.random->between(duration{1ms}, duration{500ms}), [this, from, offer] {
      handle(
        {"copied", from, offer.at.seq.value()}, [offer](replica& core, time_point now) {
          return core.checkpoint_arrived(offer, now);
        });
    });
  });
}

bool replication_host::install_copy(const checkpoint_install& what) {
  in_.checker->installing(id(), what.at);
  begin_removal();
  const auto cut = records_after(what.common);
  const auto next = store_number_.next();
  if (!survives(files_->install(next, what.at, what.common)))
    return false;
  const auto lost = files_->lost();
  if (!lost)
    throw property_violated{"lost+found cannot be read: " + render(lost.error())};
  replication_checker::cut_off(cut, *lost);
  if (!sync_log())
    return false;
  later(sync_latency(), [this, next] {
    store_number_ = next;
    handle({"installed"}, [this](replica& core, time_point now) {
      in_.checker->installed(id());
      return core.checkpoint_installed(*store().load(), now);
    });
  });
  return true;
}

// As in a node, every replica looks for them, and only the master deletes them. Writes
// may come in between.
void replication_host::expire_rows() {
  later(in_.random->between(duration{50ms}, duration{150ms}), [this] {
    const auto wall_ms = draw_wall_ms(in_.events->now(), *in_.random);
    if (store().next_expiry_ms() <= wall_ms)
      later(
        apply_latency(),
        [this, wall_ms, found = *store().find_expired(wall_ms, 3)]() mutable {
          found.wall_ms = wall_ms;
          handle({"rows_expired"}, [found](replica& core, time_point now) {
            return core.rows_expired(found, now);
          });
        });
    expire_rows();
  });
}

} // namespace troupe::lab
