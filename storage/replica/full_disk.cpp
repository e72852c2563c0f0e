#include "storage/replica/full_disk.hpp"

#include "storage/model/evaluator.hpp"
#include "storage/replica/following.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

// Such as the head of a hash whose fields are deleted.
constexpr auto counting_bytes_max = std::size_t{256};
// A removal may shorten a row of this size, such as a small hash, by writing it again.
constexpr auto rewritten_bytes_max = std::size_t{8} << 10U;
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

// Masters of release 0.3 take such a write for a delete, and do not mark it.
bool is_empty_patch(const std::vector<effect>& changes) {
  return changes.size() == 1 && changes[0].patch && changes[0].value->bytes.empty();
}

bool rewrites_large_value(const std::vector<effect>& changes) {
  return std::ranges::any_of(changes, [](const effect& x) {
    return x.space != space::fields && x.value
           && x.value->bytes.size() > rewritten_bytes_max;
  });
}

bool is_silent_for(const turn& t, const peer& slave, int election_timeouts) {
  return t.now >= std::max(slave.acked_sent_at, t.s.master->since)
                    + election_timeouts * t.s.timing().election_timeout;
}

} // namespace

bool only_deletes(const std::vector<effect>& changes) {
  if (!changes.empty() && changes.back() == removal_mark())
    return true;
  auto bytes = std::size_t{0};
  for (const auto& x : changes)
    if (x.value)
      bytes += 1 + x.key.size() + x.value->bytes.size();
  return bytes == 0 || (bytes <= counting_bytes_max && deletes_a_row(changes));
}

void mark_if_removal(
  std::vector<effect>& changes, const evaluator* commands, const command* what, slot in,
  const row_view& rows) {
  if (only_deletes(changes))
    return;
  const auto* judge = dynamic_cast<const removal_judge*>(commands);
  if (
    (judge != nullptr && what != nullptr && judge->is_removal(*what))
    || (!rewrites_large_value(changes) && shrinks_in_sum(changes, in, rows)))
    changes.push_back(removal_mark());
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

bool is_any_disk_short(const turn& t) {
  return t.s.disk != disk_level::ample
         || std::ranges::any_of(t.s.master->peers, [](const auto& x) {
              return x.second.disk != disk_level::ample;
            });
}

disk_level level_of_majority(const turn& t) {
  if (!is_any_disk_short(t))
    return disk_level::ample;
  const auto& peers = t.s.master->peers;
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
