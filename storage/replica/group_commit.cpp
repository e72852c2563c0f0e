#include "storage/replica/group_commit.hpp"

#include <algorithm>

namespace troupe::storage {

namespace {

// Without slaves, the log writer alone groups writes: they collect during its sync.
bool may_gather(const turn& t) {
  const auto& m = *t.s.master;
  return !m.peers.empty() && !m.group.is_urgent && !m.handover
         && t.s.commit < m.group.released && t.now < m.group.release_at
         && t.s.log.bytes_after(m.group.released) < t.s.self.batch_bytes;
}

} // namespace

void release_soon(turn& t) { t.s.master->group.is_urgent = true; }

void release_group(turn& t) {
  auto& group = t.s.master->group;
  if (group.released == t.s.log.end().seq)
    return;
  group.release_at = std::min(group.release_at, t.now + t.s.self.group_delay_max);
  if (may_gather(t))
    t.out.append_may_wait = true;
  else
    group = {t.s.log.end().seq};
}

} // namespace troupe::storage
