#include "storage/log/node_log.hpp"

#include "actors/base/assert.hpp"
#include "actors/base/containers.hpp"
#include "storage/log/stretch_read.hpp"
#include "storage/model/record_bytes.hpp"

#include <algorithm>
#include <limits>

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

/// Returns the last of the records that follow `from` without a gap.
position end_without_gap(const log_index& records, position from) {
  while (const auto* next = records.find(from.seq.next())) {
    if (next->at < from.at) // It was cut off by a state that is missing.
      break;
    from = {next->at, next->last};
  }
  return from;
}

/// The records of a segment that are needed.
struct segment_needs {
  std::uint64_t bytes = 0;
  std::uint64_t read_bytes = 0; ///< To copy them.
};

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

// -- opens a log: finds its end, and makes everything before it durable

expected<node_log_ptr>
node_log::open(disk& files, std::string directory, const node_log_config& config) {
  auto result = node_log_ptr{new node_log{files, std::move(directory), config}};
  if (auto failure = result->recover())
    return failure;
  return result;
}

error node_log::recover() {
  const auto numbers = segments_on_disk();
  if (!numbers)
    return numbers.error();
  auto found = log_recovery{};
  auto cut = short_segments{};
  for (auto number : *numbers) {
    const auto end = recover_segment(number, found, cut);
    if (!end)
      return end.error();
    old_.push_back({number, *end});
  }
  if (auto failure = find_lost_end(found, std::move(cut)))
    return failure;
  const auto first = log_place{old_.front().number, 0, segment_header_bytes};
  if (auto failure = open_end(found.last_place().value_or(first)))
    return failure;
  adopt(found);
  put_states();
  return sync();
}

expected<std::vector<segment_number>> node_log::segments_on_disk() {
  if (auto failure = files_->make_directory(directory_))
    return failure;
  if (auto failure = files_->sync_directory(parent_of(directory_)))
    return failure;
  auto result = list_segments(*files_, directory_);
  if (!result || !result->empty())
    return result;
  const auto first = segment_number{1};
  if (auto failure = perform(*files_, directory_, {first, {}}, config_.segment_bytes))
    return failure;
  result->push_back(first);
  return result;
}

expected<std::uint64_t> node_log::recover_segment(
  segment_number number, log_recovery& found, short_segments& cut) const {
  const auto path = path_of(number);
  const auto bytes = read_file(*files_, path, std::numeric_limits<std::size_t>::max());
  if (!bytes)
    return bytes.error();
  if (auto failure = check_segment_header(*bytes, path))
    return failure;
  auto result = std::uint64_t{segment_header_bytes};
  auto last = std::uint64_t{0};
  found.begin(number);
  const auto frames
    = byte_view{*bytes}.subspan(std::min(segment_header_bytes, bytes->size()));
  scan_frames(frames, segment_header_bytes, number, [&](const found_frame& x) {
    found.take(x);
    result = x.end();
    last = x.header.number;
  });
  if (const auto length = stated_length(*bytes); bytes->size() < length) {
    // Also without a frame: the next start would take the frames to come for a shortened log.
    cut.lengths.emplace(number, length);
    // Without a frame, a crash may have interrupted the making of the file. If the next header
    // would still be in the file, only unused space is missing.
    if (last > 0 && result + frame_header_bytes > bytes->size())
      cut.synced = std::max(cut.synced, last + 1);
  }
  return result;
}

// A crash and a disk that loses the end of the log leave the same frames. The mark, the lengths
// of the segments and their number tell the two apart.
error node_log::find_lost_end(log_recovery& found, short_segments cut) {
  // A segment is made only after the one before it has frames on disk.
  if (const auto& last = found.last_place(); last && old_.back().number > last->in.next())
    cut.synced = std::max(cut.synced, found.next_number());
  if (auto failure = mark_.load())
    return failure;
  lost_end_ = found.finish(std::max(cut.synced, mark_.number()));
  // First the mark, because the start repairs the other evidence.
  if (lost_end_)
    if (auto failure = mark_.raise_durably(cut.synced))
      return failure;
  for (const auto& [number, length] : cut.lengths) {
    auto file = files_->open(path_of(number));
    if (!file)
      return std::move(file.error());
    if (auto failure = (*file)->truncate(length))
      return failure;
  }
  return {};
}

// Nothing behind the end was ever synced. It is removed, because a later start could take
// it for a part of the log.
error node_log::open_end(const log_place& last) {
  while (old_.back().number > last.in) {
    if (auto failure = files_->remove(path_of(old_.back().number)))
      return failure;
    old_.pop_back();
  }
  if (auto failure = files_->sync_directory(directory_))
    return failure;
  // If only the process had died, the cache of the operating system may have data that is
  // not on disk. So all segments are synced.
  for (const auto& x : old_) {
    auto file = files_->open(path_of(x.number));
    if (!file)
      return std::move(file.error());
    if (x.number == last.in && x.bytes > last.end) {
      const auto zeros = byte_buffer(static_cast<std::size_t>(x.bytes - last.end));
      if (auto failure = (*file)->write(last.end, zeros))
        return failure;
    }
    if (auto failure = (*file)->sync())
      return failure;
    if (x.number != last.in)
      continue;
    auto newest = open_segment::at(x.number, std::move(*file), last.end);
    if (!newest)
      return std::move(newest.error());
    open_.push_back(std::move(*newest));
  }
  old_.pop_back();
  return {};
}

void node_log::adopt(const log_recovery& found) {
  for (const auto& [key, x] : found.logs()) {
    if (x.damaged())
      damaged_.emplace(key, x);
    else
      adopt_remains(key, x);
  }
  next_number_ = std::max<std::uint64_t>(found.next_number(), 1);
  synced_ = next_number_ - 1;
}

void node_log::adopt_remains(const log_key& of, const found_log& x) {
  auto& log = logs_[of];
  log.records = x.records;
  log.hard = log.durable_hard = x.hard;
  log.durable = x.records.end().seq;
  log.store = x.store;
  log.crc = x.crc;
}

// -- what the log does with replicas whose frames are missing or damaged

const found_log* node_log::remains(const log_key& of) const {
  return find_or_null(damaged_, of);
}

bool node_log::shorten_to(const log_key& of, const position& stored) {
  const auto* x = remains(of);
  // Otherwise a vote or the end of the log may be missing.
  if (x == nullptr || x->frames != found_log::condition::whole)
    return false;
  const auto end = x->records.end();
  if (stored.seq < x->records.base().seq || end_without_gap(x->records, stored) != end)
    return false;
  adopt_remains(of, *x);
  forget_damaged(of);
  limit(of, stored, end);
  return true;
}

expected<position> node_log::salvage(
  const log_key& of, const position& stored, store_number store,
  const record_sink& behind_gap) {
  if (const auto* x = remains(of))
    adopt_remains(of, *x);
  forget_damaged(of);
  auto& log = logs_[of];
  const auto end = end_without_gap(log.records, stored);
  auto latest = std::max(log.hard.at, end.at);
  for (const auto& x : log.records.stretches()) {
    if (x.last <= end.seq)
      continue;
    const auto records = read_stretch(of, x, std::max(x.first, end.seq.next()));
    if (auto failure = records ? behind_gap(*records) : records.error())
      return failure;
    latest = std::max(latest, x.at);
  }
  // The numbers of lost records are given to others, which must have another epoch.
  log.hard = {latest.next(), std::nullopt};
  log.store = store;
  limit(of, stored, end);
  return end;
}

void node_log::forget_damaged(const log_key& of) {
  if (damaged_.erase(of) > 0)
    files_changed_ = true;
}

/// Lets the log begin behind the damage in a stretch, if the store has those records.
bool node_log::drop_unreadable(const log_key& of, const stretch& from, const error& why) {
  auto& log = logs_.at(of);
  const auto last = std::min(log.stored, from.last);
  if (
    why != ec::corrupt || last < from.first
    || (last < from.last && !read_stretch(of, from, last.next())))
    return false;
  limit(of, log.records.position_of(last), log.records.end());
  shortened_.push_back(of);
  harmless_.emplace(of, why);
  return true;
}

std::set<segment_number> node_log::segments_of_damaged() const {
  auto result = std::set<segment_number>{};
  for (const auto& [key, log] : damaged_)
    for (const auto& x : log.records.stretches())
      result.insert(x.where.in);
  return result;
}

// -- frees old segments, and prepares new ones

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
