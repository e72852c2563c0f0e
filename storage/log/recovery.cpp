#include "storage/log/recovery.hpp"

#include "actors/base/marks.hpp"

#include <algorithm>

namespace troupe::storage {

void log_recovery::begin(segment_number number) {
  // A log has no gaps between its files, not even behind its last frame.
  if (segment_.value() > 0 && number != segment_.next())
    note_missing_frames();
  segment_ = number;
}

void log_recovery::take(const found_frame& x) {
  auto next = candidate{
    x.header, {segment_, x.offset, x.end()}, x.payload.has_value(), std::nullopt};
  if (x.payload && x.header.kind == frame_kind::state) {
    next.state = read_log_state(*x.payload);
    next.whole = next.state.has_value();
  }
  if (next_number_ == 0) // The first frame of the log, unless one before it is missing.
    next_number_ = x.header.number - (x.offset > segment_header_bytes ? 1 : 0);
  if (x.header.number < next_number_)
    return;
  synced_ = std::max(synced_, x.header.synced);
  waiting_.push_back(next);
  settle();
}

bool log_recovery::finish(std::uint64_t synced) {
  const auto is_short = synced > 0 && next_number_ <= synced;
  synced_ = std::max(synced_, synced);
  settle();
  if (!waiting_.empty())
    mark<"storage: a log ends with an incomplete write">();
  if (is_short && next_number_ <= synced_) {
    note_missing_frames();
    next_number_ = synced_ + 1; // The gap stays, so that later starts find it, too.
  }
  return is_short;
}

/// Applies the frames that certainly belong to the log.
void log_recovery::settle() {
  while (!waiting_.empty()) {
    const auto& x = waiting_.front();
    const auto is_next = x.header.number == next_number_;
    if (is_next && x.whole) {
      apply(x);
    } else if (next_number_ > synced_) {
      return; // Until a later frame says otherwise, this is the incomplete end.
    } else if (is_next) {
      note_damage(x);
    } else {
      note_missing_frames();
      next_number_ = std::min(x.header.number, synced_ + 1);
      continue;
    }
    last_place_ = x.where;
    next_number_ = x.header.number + 1;
    waiting_.pop_front();
  }
}

void log_recovery::apply(const candidate& x) {
  using condition = found_log::condition;
  const auto& header = x.header;
  if (header.kind == frame_kind::removed) {
    logs_.erase(header.of);
    return;
  }
  auto& log = logs_[header.of];
  if (x.state) {
    log.hard = x.state->hard;
    log.records.limit_to(x.state->base, x.state->end);
    log.store = x.state->store;
    log.frames = condition::whole;
  } else {
    const auto continues = header.prev_crc == log.crc && log.frames != condition::broken;
    log.frames = continues ? condition::whole : condition::broken;
    if (header.kind == frame_kind::records)
      log.records.append(header.first, header.last(), x.where);
    else
      log.records.move(header.first, header.last(), x.where);
  }
  log.crc = header.crc;
}

/// The header is valid, so it is certain which replica the frame belongs to.
void log_recovery::note_damage(const candidate& x) {
  auto& log = logs_[x.header.of];
  log.frames = found_log::condition::broken;
  log.crc = x.header.crc;
}

void log_recovery::note_missing_frames() {
  using condition = found_log::condition;
  mark<"storage: synced frames of a log are missing">();
  for (auto& [key, log] : logs_)
    if (log.frames == condition::whole)
      log.frames = condition::uncertain;
}

} // namespace troupe::storage
