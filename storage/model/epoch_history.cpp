#include "storage/model/epoch_history.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

void epoch_history::append(position last) {
  TROUPE_ASSERT(last.seq > end_.seq && last.at >= end_.at);
  if (starts_.empty() || starts_.back().at < last.at)
    starts_.push_back({last.at, end_.seq.next()});
  end_ = last;
}

void epoch_history::truncate_after(lsn last) {
  TROUPE_ASSERT(base_.seq <= last && last <= end_.seq);
  end_ = {*epoch_at(last), last};
  while (!starts_.empty() && starts_.back().first > last)
    starts_.pop_back();
}

void epoch_history::release_to(lsn new_base) {
  TROUPE_ASSERT(base_.seq <= new_base && new_base <= end_.seq);
  base_ = {*epoch_at(new_base), new_base};
}

void epoch_history::add_earlier(std::span<const epoch_start> earlier) {
  auto all = std::vector<epoch_start>{};
  for (const auto& x : earlier)
    if (x.first <= base_.seq && x.at <= base_.at)
      all.push_back(x);
  for (const auto& x : starts_)
    if (all.empty() || x.at > all.back().at)
      all.push_back(x);
  starts_ = std::move(all);
}

std::optional<epoch> epoch_history::epoch_at(lsn seq) const {
  if (seq == base_.seq)
    return base_.at;
  if (seq < base_.seq || seq > end_.seq)
    return std::nullopt;
  auto behind = std::ranges::upper_bound(starts_, seq, {}, &epoch_start::first);
  return std::prev(behind)->at;
}

std::vector<epoch_start> epoch_history::tail_from(lsn seq) const {
  auto begin = std::ranges::upper_bound(starts_, seq, {}, &epoch_start::first);
  if (begin != starts_.begin())
    return {std::prev(begin), starts_.end()};
  auto result = std::vector<epoch_start>{};
  if (base_.seq > lsn{0} && !knows_base())
    result.push_back({base_.at, base_.seq});
  result.insert(result.end(), starts_.begin(), starts_.end());
  return result;
}

namespace {

/// Returns the last record of an epoch in the master's log; none if it has no such epoch.
std::optional<lsn> end_of(const epoch_history& master, epoch e) {
  auto starts = master.tail_from(lsn{0});
  for (std::size_t i = 0; i < starts.size(); ++i) {
    if (starts[i].at == e)
      return i + 1 < starts.size() ? before(starts[i + 1].first) : master.end().seq;
  }
  return std::nullopt;
}

} // namespace

position common(
  std::span<const epoch_start> slave, position slave_end, const epoch_history& master) {
  auto end = slave_end.seq;
  for (auto i = slave.size(); i > 0; --i) {
    const auto& start = slave[i - 1];
    if (auto theirs = end_of(master, start.at))
      return {start.at, std::min(end, *theirs)};
    end = before(start.first);
  }
  return {};
}

} // namespace troupe::storage
