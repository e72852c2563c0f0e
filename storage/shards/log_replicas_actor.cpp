// What the log writer is asked to do outside of rounds: for replicas, the scrubber and segments.

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "storage/shards/log_rounds_actor.hpp"

#include <utility>

namespace troupe::storage {

std::shared_ptr<served_log> log_rounds::find(shard_id shard) const {
  return find_or(logs_, shard);
}

void log_rounds::on(serve_log& x) {
  auto log
    = std::make_shared<served_log>(served_log{std::move(x.files), std::move(x.owner)});
  const auto added = logs_.try_emplace(x.shard, std::move(log)).second;
  TROUPE_ASSERT(added);
}

// Its records stay in the log. If it failed by a bug, the next start of the node needs them.
void log_rounds::on(const forget_replica& x) {
  if (const auto log = find(x.shard))
    log->is_forgotten = true;
  logs_.erase(x.shard);
  std::erase_if(waiting_, [](const log_task& each) { return each.log->is_forgotten; });
}

void log_rounds::on(const create_here& x) {
  when_free([this, x] {
    const auto made = std::make_shared<opened_replica>();
    lend(
      [files = in_.files, log = in_.log, directory = in_.shards_directory, x, made] {
        auto result = create_without_rows(*files, log, directory, x.node, x.who, x.with);
        if (!result)
          return std::move(result.error());
        *made = std::move(*result);
        return error{};
      },
      [this, x, made](const error& why) {
        self_->send(x.to, replica_created{x.who, std::move(*made), why});
      });
  });
}

void log_rounds::on(const remove_here& x) {
  const auto same = find(x.who.shard);
  TROUPE_ASSERT(!same || same->files->key().replica != x.who.replica);
  when_free([this, x] {
    lend(
      [files = in_.files, log = in_.log, directory = in_.shards_directory, who = x.who] {
        return remove_replica(*files, log, directory, who);
      },
      [this, x](const error& why) {
        self_->send(x.to, replica_removed{x.who, why});
      });
  });
}

void log_rounds::on(const list_records& x) {
  when_free([this, x] {
    const auto log = find(x.shard);
    if (!log)
      return;
    const auto& files = *log->files;
    auto all = files.records().stretches();
    std::erase_if(
      all, [&files](const stretch& each) { return each.last > files.durable(); });
    self_->send(x.to, records_listed{files.key(), std::move(all)});
  });
}

void log_rounds::on(const check_record& x) {
  when_free([this, x] {
    const auto log = find(x.shard);
    if (!log || log->files->records().find(x.seq) == nullptr)
      return;
    lend(
      [files = log->files, seq = x.seq] {
        const auto records = files->read(seq, 1);
        return records ? error{} : records.error();
      },
      [this, log, shard = x.shard](const error& why) {
        if (why == ec::not_found) {
          wants_round_ = true; // The log begins behind the damage now.
        } else if (why) {
          auto damage = fail(ec::corrupt, sentence_of(why));
          in_.context->log.error(
            "damage was found in the log", "shard", shard, "why", render(damage));
          self_->send_exit(log->owner, std::move(damage));
        }
      });
  });
}

void log_rounds::on(const segments_done& x) {
  when_free([this, x] {
    lend(
      [log = in_.log, job = x.what] { return log->finish(job); },
      [this](const error& why) { settle(why); });
  });
}

} // namespace troupe::storage
