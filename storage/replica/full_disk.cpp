#include "storage/replica/full_disk.hpp"

#include "storage/model/patch.hpp"
#include "storage/replica/following.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

// Such as the head of a hash whose fields are deleted.
constexpr auto counting_bytes_max = std::size_t{256};
constexpr auto grace_bytes_max = std::size_t{1} << 20U;

bool deletes_a_row(const std::vector<effect>& changes) {
  return std::ranges::any_of(changes, [](const effect& x) { return !x.value; });
}

// An evaluator has read the rows that it shortens, so one that is not at hand is written
// blindly. Loading it only to refuse the write would cost more than it is worth.
std::optional<row> row_at_hand(const effect& x, slot in, const row_view& rows) {
  return rows.try_get({in, x.space}, x.key).value;
}

/// Whether the rows are smaller together afterwards, as when two pages of a list become one.
bool shrinks_in_sum(const std::vector<effect>& changes, slot in, const row_view& rows) {
  auto before = std::size_t{0};
  auto after = std::size_t{0};
  for (const auto& x : changes) {
    if (const auto old = row_at_hand(x, in, rows))
      before += x.key.size() + old->bytes.size();
    if (x.value)
      after += x.key.size() + x.value->bytes.size();
  }
  return after < before;
}

bool is_empty_patch(const std::vector<effect>& changes) {
  return changes.size() == 1 && changes[0].patch && changes[0].value->bytes.empty();
}

/// Whether the record will only say that a part of a row is gone, such as a field of a small
/// hash. That is a delete, too.
bool only_cuts(const turn& t, const evaluation& done, slot in, const row_view& rows) {
  if (t.s.config().format < patches_format || done.effects.size() != 1)
    return false;
  auto logged = done;
  make_patches(logged, in, rows);
  return is_empty_patch(logged.effects)
         && new_size_of(logged.effects[0])
              < rows.get({in, done.effects[0].space}, done.effects[0].key)->bytes.size();
}

bool is_silent_for(const turn& t, const peer& slave, int election_timeouts) {
  return t.now >= std::max(slave.acked_sent_at, t.s.master->since)
                    + election_timeouts * t.s.timing().election_timeout;
}

} // namespace

bool only_deletes(const std::vector<effect>& changes) {
  auto bytes = std::size_t{0};
  for (const auto& x : changes)
    if (x.value)
      bytes += 1 + x.key.size() + x.value->bytes.size();
  return bytes == 0 || (bytes <= counting_bytes_max && deletes_a_row(changes));
}

bool adds_data(const std::vector<effect>& changes, slot in, const row_view& rows) {
  const auto in_family = [](const effect& x) { return x.space == space::fields; };
  if (
    only_deletes(changes)
    || (std::ranges::any_of(changes, in_family) && shrinks_in_sum(changes, in, rows)))
    return false;
  const auto deletes = deletes_a_row(changes);
  return std::ranges::any_of(changes, [&](const effect& x) {
    if (!x.value)
      return false;
    const auto before = row_at_hand(x, in, rows);
    if (!before || x.value->bytes.size() > before->bytes.size())
      return true;
    return x.value->bytes.size() == before->bytes.size() && !deletes
           && x.value->bytes != before->bytes;
  });
}

disk_level level_of_majority(const turn& t) {
  const auto& peers = t.s.master->peers;
  auto fullest = t.s.disk;
  for (const auto& [id, p] : peers)
    fullest = std::max(fullest, p.disk);
  if (fullest == disk_level::ample)
    return fullest;
  auto levels = std::vector<disk_level>{};
  if (t.s.config().is_voter(t.s.id()))
    levels.push_back(t.s.disk);
  for (const auto& [id, p] : peers)
    if (t.s.config().is_voter(id) && !is_silent_for(t, p, 1))
      levels.push_back(p.disk);
  if (levels.empty())
    return t.s.disk;
  std::ranges::sort(levels);
  return levels[std::min<std::size_t>(t.s.config().majority(), levels.size()) - 1];
}

answer_status
room_for(const turn& t, const evaluation& done, slot in, const row_view& rows) {
  const auto level = level_of_majority(t);
  if (
    (level == disk_level::ample && t.s.disk != disk_level::exhausted)
    || only_cuts(t, done, in, rows))
    return answer_status::ok;
  return room_for(
    t, done.effects, level == disk_level::low && adds_data(done.effects, in, rows));
}

answer_status room_for(const turn& t, const std::vector<effect>& changes, bool adds) {
  if (only_deletes(changes))
    return answer_status::ok;
  const auto level = level_of_majority(t);
  if (level == disk_level::exhausted || (level == disk_level::low && adds))
    return answer_status::disk_full;
  if (t.s.disk != disk_level::exhausted)
    return answer_status::ok;
  // With room on a majority, another replica is about to take over.
  return level == disk_level::ample ? answer_status::busy : answer_status::disk_full;
}

bool has_room_for(const replica_state& s, const record& x) {
  if (s.disk != disk_level::exhausted)
    return true;
  if (const auto* write = x.get_if<write_record>())
    return only_deletes(write->effects) || is_empty_patch(write->effects);
  const auto* move = x.get_if<slot_move_record>();
  return move == nullptr || move->step != move_step::receive;
}

bool makes_room_for(replica_state& s, const record& x, lsn masters_commit) {
  if (has_room_for(s, x))
    return true;
  if (x.at.seq <= masters_commit || s.grace_bytes == 0)
    return false;
  s.grace_bytes -= std::min(s.grace_bytes, bytes_of(x));
  return true;
}

bool gives_up_records_for(const turn& t, const peer& slave) {
  constexpr auto timeouts_for_restart = 10;
  const auto is_stuck = slave.disk == disk_level::exhausted && slave.stream
                        && slave.stream->credit_bytes == 0;
  return (is_stuck || is_silent_for(t, slave, timeouts_for_restart))
         && std::max(t.s.disk, level_of_majority(t)) != disk_level::ample;
}

void on_disk_level(turn& t, disk_level level) {
  if (level == disk_level::exhausted && t.s.disk != level)
    t.s.grace_bytes = grace_bytes_max;
  t.s.disk = level;
  if (level != disk_level::exhausted && std::exchange(t.s.stream.lacks_room, false))
    reopen_stream(t);
}

} // namespace troupe::storage
