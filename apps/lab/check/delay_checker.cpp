#include "apps/lab/check/delay_checker.hpp"

#include "apps/lab/check/replication_checker.hpp"
#include "storage/replica/spare_slaves.hpp"

#include <algorithm>

namespace troupe::lab {

duration delay_checker::held_records::wait(
  lsn passed, lsn end, time_point now, time_point wake_at) {
  if (passed >= last)
    *this = {end, now};
  return passed < end ? std::max(now, wake_at) - since : duration{0};
}

void delay_checker::handled(
  const storage::replica_state& s, time_point now, time_point wake_at) {
  if (!s.master) {
    *this = {};
    return;
  }
  const auto released = s.master->group.released;
  if (in_group_.wait(released, s.log.end().seq, now, wake_at) > s.self.group_delay_max)
    throw property_violated{"delays: a write waits too long for its group"};
  auto for_all = released;
  for (const auto& [id, slave] : s.master->peers)
    for_all = std::min(for_all, storage::last_for(*s.master, slave));
  if (from_slaves_.wait(for_all, released, now, wake_at) > s.self.spare_delay_max)
    throw property_violated{"delays: a spare slave gets a record too late"};
}

} // namespace troupe::lab
