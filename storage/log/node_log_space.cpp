// Frees old segments, and prepares new ones.

#include "actors/base/assert.hpp"
#include "storage/log/node_log.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace troupe::storage {

namespace {

/// The records of a segment that are needed.
struct segment_needs {
  std::uint64_t bytes = 0;
  std::uint64_t read_bytes = 0; ///< To copy them.
};

} // namespace

error node_log::clean() {
  if (cleaning_) {
    for (auto& [key, log] : logs_)
      for (const auto& x : log.records.stretches())
        if (x.where.in == old_.front().number && x.last > log.released) {
          auto why = move_records(key, log, stretch{x});
          if (why == ec::not_found) // They were damaged, and are dropped.
            return {};
          if (why != ec::corrupt)
            return why;
          // Nobody needs what is left of them. The other replicas continue.
          release(key, log.records.end().seq);
          unreadable_.emplace(key, std::move(why));
          return {};
        }
    cleaning_ = false;
    needs_changed_ = true;
  }
  if (std::exchange(needs_changed_, false))
    survey();
  return {};
}

/// Finds out which old segments contain records that are needed.
void node_log::survey() {
  if (old_.empty())
    return;
  auto needed = std::map<segment_number, segment_needs>{};
  for (const auto& [key, log] : logs_) {
    auto in = needed.end(); // Most stretches are in the same segment as the one before.
    for (const auto& x : log.records.stretches()) {
      if (x.last <= log.released)
        continue;
      if (in == needed.end() || in->first != x.where.in)
        in = needed.try_emplace(x.where.in).first;
      in->second.bytes += x.live_bytes;
      in->second.read_bytes += x.where.bytes();
    }
  }
  auto first = old_.begin();
  for (; first != old_.end() && !needed.contains(first->number); ++first) {
    drop_records_in(first->number);
    files_changed_ = true;
  }
  auto old_bytes = std::uint64_t{0};
  auto needed_bytes = std::uint64_t{0};
  for (auto x = first; x != old_.end(); ++x) {
    old_bytes += x->bytes;
    needed_bytes += needed[x->number].bytes;
  }
  // A replica with many records is busy, and will release them without any copy.
  const auto is_cheap = needed[old_.front().number].read_bytes <= std::max<std::uint64_t>(
                          config_.frame_bytes, config_.segment_bytes / 32);
  cleaning_ = first == old_.begin() && old_.size() > 1 && 2 * needed_bytes < old_bytes
              && (is_cheap || old_bytes >= config_.keep_bytes / 2);
}

/// Moves the beginning of each log behind its records in a segment. They were released.
void node_log::drop_records_in(segment_number number) {
  for (auto& [key, log] : logs_) {
    auto last = log.records.base().seq;
    for (const auto& x : log.records.stretches())
      if (x.where.in == number)
        last = std::max(last, x.last);
    if (last == log.records.base().seq)
      continue;
    limit(key, log.records.position_of(last), log.records.end());
    shortened_.push_back(key);
  }
}

error node_log::move_records(const log_key& of, replica_log& log, const stretch& from) {
  if (auto failure = from.where.in < open_.front().number() ? error{} : write())
    return failure;
  const auto found = read_stretch(of, from, from.first);
  if (!found && drop_unreadable(of, from, found.error()))
    return fail(ec::not_found, sentence_of(found.error()));
  if (!found)
    return found.error();
  const auto records = std::span{*found};
  begin_segment_if_full(config_.frame_bytes);
  const auto where = put_records(of, log, frame_kind::moved, records);
  log.records.move(records.front()->at, records.back()->at.seq, where);
  return {};
}

std::optional<segment_job> node_log::next_job() {
  if (working_ || !std::exchange(files_changed_, false))
    return std::nullopt;
  TROUPE_ASSERT(synced());
  auto used = std::set<segment_number>{};
  for (const auto& [key, log] : logs_)
    for (const auto& x : log.records.stretches())
      used.insert(used.end(), x.where.in);
  // What is left of a damaged replica may be the only copy. Its segments stay in the log for
  // `salvage` until the log is too long. Then they get another name.
  auto job = segment_job{};
  job.bypasses_cache = bypasses_cache_;
  const auto damaged = segments_of_damaged();
  // Without a whole replica, the log does not grow.
  const auto is_too_long = [this] {
    return !logs_.empty() && old_.size() * config_.segment_bytes > config_.keep_bytes;
  };
  while (!old_.empty() && !used.contains(old_.front().number)) {
    const auto is_kept = damaged.contains(old_.front().number);
    if (is_kept && !is_too_long())
      break;
    (is_kept ? job.keep : unused_).push_back(old_.front().number);
    old_.pop_front();
    cleaning_ = false;
    needs_changed_ = true;
  }

  if (!spare_)
    job.make = open_.back().number().next();
  // One is kept for the next segment. The oldest ones must go first, because the log has
  // no gaps.
  const auto surplus = unused_.empty() ? 0 : unused_.size() - 1;
  const auto count
    = std::min(unused_.size(), std::max<std::size_t>(surplus, job.make ? 1 : 0));
  const auto end = unused_.begin() + static_cast<std::ptrdiff_t>(count);
  job.remove.assign(unused_.begin(), end);
  unused_.erase(unused_.begin(), end);
  working_ = job.make || !job.remove.empty() || !job.keep.empty();
  return working_ ? std::optional{std::move(job)} : std::nullopt;
}

error node_log::finish(const segment_job& job) {
  working_ = false;
  files_changed_ = true;
  if (!job.make)
    return {};
  auto file = files_->open(path_of(*job.make));
  if (!file)
    return std::move(file.error());
  auto made = open_segment::at(*job.make, std::move(*file), segment_header_bytes);
  if (!made)
    return std::move(made.error());
  if (bypasses_cache_)
    made->file().bypass_cache();
  spare_ = std::move(*made);
  return {};
}

error node_log::finish_jobs() {
  while (auto job = next_job()) {
    if (auto failure = perform(*files_, directory_, *job, config_.segment_bytes))
      return failure;
    if (auto failure = finish(*job))
      return failure;
  }
  return {};
}

} // namespace troupe::storage
