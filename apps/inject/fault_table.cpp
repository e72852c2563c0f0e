#include "apps/inject/fault_table.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <utility>

namespace troupe::apps {

expected<injection_id> fault_table::add(injected_fault x, time_point now) {
  if (auto failure = check(x, longest_))
    return failure;
  const auto id = injection_id{++last_id_};
  const auto end = now + (x.length == duration::zero() ? longest_ : x.length);
  if (x.kind != fault_kind::pause)
    faults_.push_back({id, std::move(x), end});
  return id;
}

std::vector<standing_fault> fault_table::heal(time_point now) {
  auto result = standing(now);
  faults_.clear();
  return result;
}

std::vector<standing_fault> fault_table::tick(time_point now) {
  auto result = standing(now);
  std::erase_if(
    result, [](const standing_fault& x) { return x.remaining > duration::zero(); });
  std::erase_if(faults_, [now](const entry& x) { return x.end <= now; });
  return result;
}

std::optional<time_point> fault_table::next_end() const {
  if (faults_.empty())
    return std::nullopt;
  return std::ranges::min_element(faults_, {}, &entry::end)->end;
}

link_conditions fault_table::over(const node_name& peer) const {
  auto result = link_conditions{};
  for (const auto& x : faults_) {
    const auto& peers = x.what.peers;
    if (!peers.empty() && !has_element(peers, peer))
      continue;
    const auto kind = x.what.kind;
    const auto parts = kind == fault_kind::partition;
    result.cut_out = result.cut_out || parts || kind == fault_kind::one_way;
    result.cut_in = result.cut_in || parts;
    result.narrow = result.narrow || kind == fault_kind::wrong_mtu;
    auto& ratio = kind == fault_kind::loss ? result.loss_ratio : result.reset_ratio;
    ratio = std::max(ratio, x.what.ratio);
    result.delay = std::max(result.delay, x.what.delay);
    result.jitter = std::max(result.jitter, x.what.jitter);
  }
  return result;
}

disk_conditions fault_table::disk() const {
  auto result = disk_conditions{};
  for (const auto& x : faults_) {
    result.stalled = result.stalled || x.what.kind == fault_kind::stall_disk;
    result.full = result.full || x.what.kind == fault_kind::full_disk;
    result.filled = result.filled || x.what.kind == fault_kind::disk_fills;
    if (x.what.kind == fault_kind::slow_disk)
      result.each_sync = std::max(result.each_sync, x.what.stall);
  }
  return result;
}

duration fault_table::starved_for() const {
  auto result = duration{};
  for (const auto& x : faults_)
    if (x.what.kind == fault_kind::starve)
      result = std::max(result, x.what.stall);
  return result;
}

duration fault_table::wall_error() const {
  auto result = duration{};
  for (const auto& x : faults_)
    if (x.what.kind == fault_kind::wall_jump)
      result = std::clamp<duration>(
        result + x.what.jump, -injected_jump_max, injected_jump_max);
  return result;
}

std::vector<standing_fault> fault_table::standing(time_point now) const {
  auto result = std::vector<standing_fault>{};
  for (const auto& x : faults_)
    result.push_back({x.id, x.what, std::max(x.end - now, duration::zero())});
  return result;
}

} // namespace troupe::apps
