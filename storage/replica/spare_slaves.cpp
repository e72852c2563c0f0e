#include "storage/replica/spare_slaves.hpp"

#include <algorithm>
#include <chrono>

namespace troupe::storage {

namespace {

constexpr auto awaited_for = std::chrono::seconds{1};

bool has_spare(const mastership& m) {
  return std::ranges::any_of(m.peers, [](const auto& x) { return x.second.is_spare; });
}

void choose_spares(turn& t) {
  auto& m = *t.s.master;
  const auto& config = t.s.config();
  auto holder_count = std::size_t{1};
  for (const auto& [id, p] : m.peers)
    holder_count += p.match >= m.sparing.shared && config.is_voter(id) ? 1U : 0U;
  if (holder_count < config.majority())
    return;
  for (auto& [id, p] : m.peers)
    p.is_spare = p.match < m.sparing.shared && config.is_voter(id);
}

void share(turn& t) {
  auto& m = *t.s.master;
  for (auto& [id, p] : m.peers)
    p.is_spare = false;
  m.sparing.shared = m.group.released;
  m.sparing.shared_at = t.now;
  m.sparing.stalled_at = m.sparing.share_at = time_point::max();
}

/// @pre records are kept from a spare slave.
void plan_sharing(turn& t) {
  const auto& m = *t.s.master;
  auto& x = t.s.master->sparing;
  if (t.s.commit >= m.group.released)
    x.stalled_at = time_point::max();
  else if (x.stalled_at == time_point::max() || t.s.commit > x.commit)
    x.stalled_at = t.now + t.s.self.group_delay_max;
  x.commit = t.s.commit;
  x.share_at = std::min(x.stalled_at, x.shared_at + t.s.self.spare_delay_max);
}

/// A slave can take over the mastership only if it has nearly all records. And a slave with a full
/// disk may refuse records that reach it after their commit (`full_disk.hpp`).
bool needs_all_slaves(const turn& t) {
  const auto& m = *t.s.master;
  return t.now < m.sparing.awaited_until || m.is_handing_over() || t.s.reluctant
         || std::ranges::any_of(
           m.peers, [](const auto& x) { return x.second.disk != disk_level::ample; });
}

bool must_share(const turn& t) {
  const auto& x = t.s.master->sparing;
  return t.now >= x.share_at || needs_all_slaves(t)
         || t.s.log.find(x.shared.next()) == nullptr
         || t.s.log.bytes_after(x.shared) >= t.s.self.batch_bytes;
}

} // namespace

void spare_slaves(turn& t) {
  auto& m = *t.s.master;
  if (!has_spare(m))
    choose_spares(t);
  if (m.sparing.shared == m.group.released)
    return;
  plan_sharing(t);
  if (!has_spare(m) || must_share(t))
    share(t);
}

void await_all_slaves(turn& t) {
  t.s.master->sparing.awaited_until = t.now + awaited_for;
  share(t);
}

} // namespace troupe::storage
