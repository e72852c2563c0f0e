#include "storage/replica/group_commit.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace troupe::storage {

namespace {

constexpr auto pause_max = std::uint32_t{63};

// A timer can ring 1 ms late, and a fast cluster could have made many commits in that time. For
// each commit that was lost so, this many later commits do not wait for clients.
constexpr auto pause_for_lateness = 8;
constexpr auto late_pause_max = duration::rep{1'000};

// -- clients that return

std::uint64_t returned_count(const turn& t) {
  return t.s.log.end().seq.value() - t.s.master->expected.log_end.value();
}

/// @pre clients are expected.
duration commit_time(const mastership& m) {
  return m.expected.since - m.group.released_at;
}

/// @pre the released records have just been committed.
void expect_clients(turn& t) {
  auto& x = t.s.master->expected;
  x.count = std::exchange(t.s.master->group.count, 0);
  x.since = t.now;
  x.log_end = t.s.log.end().seq;
  if (x.pause_left > 0) {
    --x.pause_left;
    x.count = 0;
  }
}

/// Whether writes have come more than twice as often as during the commit. Otherwise their
/// clients do not wait for answers, or take too long.
bool was_worth_waiting(const turn& t) {
  const auto& m = *t.s.master;
  const auto before = m.expected.log_end.value() - m.group.released.value();
  // If nothing was gathered, the first write could have left at once. So it is no gain.
  const auto gained = returned_count(t) - (before == 0 ? 1 : 0);
  return gained * commit_time(m) > 2 * before * (t.now - m.expected.since);
}

/// @pre a record has waited, so the commit has taken some time.
std::uint32_t pause_after_late_wait(const turn& t) {
  const auto& m = *t.s.master;
  const auto lateness = t.now - m.expected.since - 2 * commit_time(m);
  return static_cast<std::uint32_t>(std::clamp(
    pause_for_lateness * lateness / commit_time(m), duration::rep{0}, late_pause_max));
}

void stop_expecting(turn& t) {
  auto& x = t.s.master->expected;
  x.count = 0;
  if (!std::exchange(x.has_waited, false))
    return;
  const auto was_worth = was_worth_waiting(t);
  x.pause = was_worth ? x.pause / 2 : std::min(2 * x.pause + 1, pause_max);
  x.pause_left = std::max(was_worth ? 0 : x.pause / 2, pause_after_late_wait(t));
}

// -- groups

// Without slaves, the log writer alone groups writes: they collect during its sync.
bool may_gather(const turn& t) {
  const auto& m = *t.s.master;
  return !m.peers.empty() && !m.group.is_urgent && !m.handover
         && t.now < m.group.release_at
         && t.s.log.bytes_after(m.group.released) < t.s.self.batch_bytes;
}

} // namespace

void release_soon(turn& t) { t.s.master->group.is_urgent = true; }

void release_group(turn& t) {
  auto& m = *t.s.master;
  auto& group = m.group;
  const auto is_committed = t.s.commit >= group.released;
  if (is_committed && group.count > 0)
    expect_clients(t);
  const auto end = t.s.log.end().seq;
  if (group.released == end)
    return;
  // A slave that catches up can get gathered records from the disk, and so commit them.
  const auto awaits_clients
    = t.s.commit == group.released && returned_count(t) < m.expected.count;
  group.release_at = std::min(group.release_at, t.now + t.s.self.group_delay_max);
  if (awaits_clients)
    group.release_at = std::min(group.release_at, m.expected.since + commit_time(m));
  if ((!is_committed || awaits_clients) && may_gather(t)) {
    m.expected.has_waited = awaits_clients;
    t.out.append_may_wait = true;
    return;
  }
  stop_expecting(t);
  // The first group is the log of earlier masters.
  const auto count = group.released < m.start ? 0 : end.value() - group.released.value();
  group = {.released = end, .released_at = t.now, .count = count};
}

} // namespace troupe::storage
