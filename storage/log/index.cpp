#include "storage/log/index.hpp"

#include "actors/base/assert.hpp"

#include <algorithm>
#include <limits>

namespace troupe::storage {

bool log_index::complete() const {
  auto last = base_.seq;
  for (const auto& x : stretches_) {
    if (x.first != last.next())
      return false;
    last = x.last;
  }
  return last == end_.seq;
}

const stretch* log_index::find(lsn seq) const {
  const auto found = std::ranges::lower_bound(stretches_, seq, {}, &stretch::last);
  return found != stretches_.end() && found->first <= seq ? &*found : nullptr;
}

position log_index::position_of(lsn seq) const {
  if (seq == base_.seq)
    return base_;
  const auto* found = find(seq);
  TROUPE_ASSERT(found != nullptr);
  return {found->at, seq};
}

epoch_history log_index::history() const {
  auto result = epoch_history{base_};
  for (const auto& x : stretches_)
    result.append({x.at, x.last});
  return result;
}

lsn log_index::last_beyond(std::uint64_t bytes_max) const {
  auto bytes = std::uint64_t{0};
  for (auto i = stretches_.size(); i > 0; --i) {
    const auto& x = stretches_[i - 1];
    bytes += x.live_bytes;
    if (bytes > bytes_max)
      return x.last;
  }
  return base_.seq;
}

void log_index::append(position first, lsn last, const log_place& where) {
  end_ = {first.at, last};
  move(first, last, where);
}

void log_index::move(position first, lsn last, const log_place& where) {
  auto behind = stretches_.end();
  if (
    !stretches_.empty()
    && stretches_.back().last >= first.seq) { // Appends need no search.
    forget(first.seq, last);
    behind = std::ranges::upper_bound(stretches_, last, {}, &stretch::first);
  }
  if (behind != stretches_.begin()) {
    auto& x = *std::prev(behind);
    if (
      x.last.next() == first.seq && x.at == first.at && x.where.in == where.in
      && where.end - x.where.begin <= stretch_bytes_max) {
      x.last = last;
      x.where.end = where.end;
      x.live_bytes += where.bytes();
      return;
    }
  }
  stretches_.insert(behind, {first.seq, last, first.at, where, where.bytes()});
}

void log_index::limit_to(position base, position end) {
  base_ = base;
  end_ = end;
  forget(lsn{0}, base.seq);
  forget(end.seq.next(), lsn{std::numeric_limits<std::uint64_t>::max()});
}

void log_index::forget(lsn first, lsn last) {
  const auto begin = std::ranges::lower_bound(stretches_, first, {}, &stretch::last);
  const auto end
    = std::ranges::upper_bound(begin, stretches_.end(), last, {}, &stretch::first);
  if (begin == end)
    return;
  auto before_first = *begin;
  auto behind_last = *std::prev(end);
  auto next = stretches_.erase(begin, end);
  if (behind_last.last > last) {
    behind_last.first = last.next();
    next = stretches_.insert(next, behind_last);
  }
  if (before_first.first < first) {
    before_first.last = before(first);
    stretches_.insert(next, before_first);
  }
}

} // namespace troupe::storage
