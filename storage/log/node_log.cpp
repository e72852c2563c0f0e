#include "storage/log/node_log.hpp"

#include "actors/base/assert.hpp"
#include "storage/log/stretch_read.hpp"
#include "storage/model/record_bytes.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Some of the next records, for one frame.
struct record_run {
  std::size_t count = 0;
  std::size_t bytes = 0;
};

/// Returns the longest run of one epoch that has at most `bytes_max` bytes, or one record.
record_run next_run(std::span<const record_ptr> records, std::size_t bytes_max) {
  auto result = record_run{};
  for (const auto& x : records) {
    const auto bytes = bytes_of(*x);
    if (
      result.count > 0
      && (result.bytes + bytes > bytes_max || x->at.at != records.front()->at.at))
      break;
    ++result.count;
    result.bytes += bytes;
  }
  return result;
}

} // namespace

expected<const replica_log*> node_log::find(const log_key& of) const {
  if (const auto found = logs_.find(of); found != logs_.end())
    return &found->second;
  const auto* why = !damaged_.contains(of) ? "the log has nothing of it"
                    : lost_end_
                      ? "the log is shorter than it was; records or votes are missing"
                      : "records or votes that were on disk are missing or damaged";
  return fail(ec::corrupt, directory_ + ": " + to_string(of) + ": " + why);
}

std::vector<log_key> node_log::replicas() const {
  auto result = std::vector<log_key>{};
  for (const auto& [key, log] : logs_)
    result.push_back(key);
  return result;
}

// -- changes

void node_log::create(const log_key& of, const hard_state& hard) {
  damaged_.erase(of);
  auto& log = logs_[of];
  log.records = log_index{};
  log.durable = log.released = log.stored = {};
  log.store = {};
  save(of, hard);
}

void node_log::save(const log_key& of, const hard_state& hard) {
  auto& log = logs_.at(of);
  log.hard = hard;
  put_state(of, log);
}

void node_log::append(const log_key& of, std::span<const record_ptr> records) {
  auto& log = logs_.at(of);
  while (!records.empty()) {
    const auto run = next_run(records, config_.frame_bytes);
    const auto some = records.first(run.count);
    TROUPE_ASSERT(some.front()->at.seq == log.records.end().seq.next());
    TROUPE_ASSERT(some.back()->at.seq == log.records.end().seq + some.size());
    begin_segment_if_full(run.bytes);
    // Otherwise the padding behind a large record would copy it once more.
    if (auto& buffer = open_.back().buffer(); run.bytes > buffer.capacity())
      buffer.reserve(buffer.size() + run.bytes + run.bytes / 8 + disk_block_bytes);
    const auto where = put_records(of, log, frame_kind::records, some);
    log.records.append(some.front()->at, some.back()->at.seq, where);
    records = records.subspan(run.count);
  }
}

void node_log::truncate_after(const log_key& of, lsn last) {
  const auto& records = logs_.at(of).records;
  limit(of, records.base(), records.position_of(last));
}

void node_log::release(const log_key& of, lsn last) {
  auto& released = logs_.at(of).released;
  if (last <= released)
    return;
  released = last;
  needs_changed_ = true;
}

void node_log::release_if_full(const log_key& of, lsn last) {
  logs_.at(of).stored = last;
  release(of, std::min(last, logs_.at(of).records.last_beyond(config_.keep_bytes)));
}

void node_log::reset(const log_key& of, position base, store_number store) {
  logs_.at(of).store = store;
  limit(of, base, base);
}

void node_log::limit(const log_key& of, position base, position end) {
  auto& log = logs_.at(of);
  log.records.limit_to(base, end);
  // Removed records may be gone at any moment from now on.
  log.durable = std::min(log.durable, end.seq);
  needs_changed_ = true;
  put_state(of, log);
}

void node_log::remove(const log_key& of) {
  auto x = frame_header{};
  x.kind = frame_kind::removed;
  put(of, logs_.at(of), x, [](byte_buffer&) {});
  logs_.erase(of);
  needs_changed_ = true;
}

void node_log::state_all() {
  if (!all_stated())
    put_states();
}

// -- frames

void node_log::begin_segment_if_full(std::size_t bytes) {
  if (!spare_ || open_.back().end() + bytes <= config_.segment_bytes)
    return;
  old_.push_back({open_.back().number(), open_.back().end()});
  open_.push_back(std::move(*spare_));
  spare_.reset();
  needs_changed_ = files_changed_ = true;
  put_states();
}

void node_log::put_states() {
  const auto last_change = last_change_;
  for (auto& [key, log] : logs_)
    put_state(key, log);
  stated_ = next_number_;
  last_change_ = last_change;
}

void node_log::put_state(const log_key& of, replica_log& log) {
  const auto state
    = log_state{log.hard, log.records.base(), log.records.end(), log.store};
  put(of, log, {}, [&state](byte_buffer& out) { append_state(out, state); });
}

log_place node_log::put_records(
  const log_key& of, replica_log& log, frame_kind kind,
  std::span<const record_ptr> records) {
  auto x = frame_header{};
  x.kind = kind;
  x.first = records.front()->at;
  x.count = static_cast<std::uint32_t>(records.size());
  return put(of, log, x, [&records](byte_buffer& out) { append_records(out, records); });
}

log_place node_log::put(
  const log_key& of, replica_log& log, frame_header x, const payload_writer& write) {
  auto& segment = open_.back();
  x.of = of;
  x.number = last_change_ = next_number_++;
  x.synced = synced_;
  x.prev_crc = log.crc;
  const auto begin = begin_frame(segment.buffer());
  write(segment.buffer());
  log.crc = finish_frame(segment.buffer(), begin, segment.number(), x).crc;
  if (!std::exchange(log.changed, true))
    changed_.push_back(of);
  return {segment.number(), segment.buffer_begin() + begin, segment.end()};
}

// -- writing

error node_log::write() {
  for (auto& x : open_) {
    has_unsynced_ = has_unsynced_ || x.written() < x.end();
    if (!failure_)
      failure_ = x.write();
  }
  return failure_;
}

error node_log::sync() {
  if (failure_ || synced())
    return failure_;
  if (const auto blocks = begin_sync())
    return end_sync(blocks->perform());
  failure_ = write_and_sync();
  if (!failure_)
    note_synced();
  return failure_;
}

error node_log::write_and_sync() {
  if (auto failure = write())
    return failure;
  for (const auto& x : open_)
    if (auto failure = x.file().sync())
      return failure;
  while (open_.size() > 1)
    open_.pop_front();
  has_unsynced_ = false;
  return {};
}

std::optional<block_write> node_log::begin_sync() {
  if (failure_ || synced() || has_unsynced_ || open_.size() > 1)
    return std::nullopt;
  return open_.back().begin_blocks();
}

error node_log::end_sync(error result) {
  open_.back().end_blocks();
  failure_ = std::move(result);
  if (!failure_)
    note_synced();
  return failure_;
}

void node_log::note_synced() {
  synced_ = next_number_ - 1;
  markable_ = last_change_;
  for (const auto& key : changed_) {
    const auto found = logs_.find(key);
    if (found == logs_.end())
      continue; // It was removed.
    auto& log = found->second;
    log.durable = log.records.end().seq;
    log.durable_hard = log.hard;
    log.changed = false;
  }
  changed_.clear();
}

bool node_log::bypass_cache() {
  auto& file = open_.back().file();
  file.bypass_cache();
  bypasses_cache_ = file.direct_descriptor() >= 0;
  if (spare_ && bypasses_cache_)
    spare_->file().bypass_cache();
  return bypasses_cache_;
}

// -- reading

expected<std::vector<record_ptr>>
node_log::read(const log_key& of, lsn first, std::size_t bytes_max) {
  const auto log = find(of);
  if (!log)
    return log.error();
  const auto& records = (*log)->records;
  if (first <= records.base().seq || first > records.end().seq)
    return fail(
      ec::not_found, directory_ + ": " + to_string(of) + ": the log does not have record "
                       + to_string(first));
  auto result = std::vector<record_ptr>{};
  auto total = std::size_t{0};
  for (auto next = first; next <= records.end().seq && total < bytes_max;) {
    const auto from = *records.find(next);
    const auto is_written
      = from.where.in < open_.front().number()
        || (open_.size() == 1 && from.where.end <= open_.back().written());
    if (auto failure = is_written ? error{} : write())
      return failure;
    const auto some = read_stretch(of, from, next);
    if (!some && drop_unreadable(of, from, some.error()))
      return fail(ec::not_found, sentence_of(some.error()));
    if (!some)
      return some.error();
    for (const auto& x : *some) {
      if (total >= bytes_max)
        break;
      total += bytes_of(*x);
      result.push_back(x);
    }
    next = result.back()->at.seq.next();
  }
  return result;
}

expected<std::vector<record_ptr>>
node_log::read_stretch(const log_key& of, const stretch& from, lsn first) const {
  return storage::read_stretch(*files_, directory_, of, from, first);
}

std::vector<stretch>
node_log::plan_read(const log_key& of, lsn first, std::size_t bytes_max) const {
  auto result = std::vector<stretch>{};
  const auto log = logs_.find(of);
  if (log == logs_.end())
    return result;
  const auto& records = log->second.records;
  auto bytes = std::uint64_t{0};
  for (const auto* x = records.find(first);
       x != nullptr && x->last <= log->second.durable && bytes < bytes_max;
       x = records.find(x->last.next())) {
    // Only a part of the first stretch may be wanted.
    bytes += x->first < first ? 0 : x->live_bytes;
    result.push_back(*x);
  }
  return result;
}

} // namespace troupe::storage
