#include "storage/replica/log_tail.hpp"

#include "actors/base/assert.hpp"
#include "storage/model/record_view.hpp"

#include <algorithm>
#include <iterator>

namespace troupe::storage {

log_tail::log_tail(
  epoch_history history, shard_config config, const std::vector<record_ptr>& records)
    : history_{std::move(history)}, configs_{{lsn{0}, std::move(config)}} {
  auto end = history_.end();
  TROUPE_ASSERT(records.empty() || records.back()->at == end);
  for (const auto& x : records)
    keep(x);
}

void log_tail::append(const record_ptr& next) {
  TROUPE_ASSERT(next->at.seq == end().seq.next());
  history_.append(next->at);
  keep(next);
}

void log_tail::keep(const record_ptr& x) {
  records_.push_back({x, bytes_total_, load_total_});
  bytes_total_ += bytes_of(*x);
  load_total_ += bytes_of(*x);
  if (const auto write = write_in(*x)) {
    for (const auto& each : write->effects)
      load_total_ += each.patch ? each.patch->kept() : 0;
  } else if (const auto* changed = x->get_if<shard_config>()) {
    configs_.emplace_back(x->at.seq, *changed);
  }
}

void log_tail::truncate_after(lsn last) {
  history_.truncate_after(last);
  while (!records_.empty() && records_.back().what->at.seq > last) {
    bytes_total_ = records_.back().bytes_before;
    load_total_ = records_.back().load_before;
    records_.pop_back();
  }
  while (configs_.back().first > last)
    configs_.pop_back();
}

const shard_config& log_tail::config_at(lsn last) const {
  const auto behind
    = std::ranges::upper_bound(configs_, last, {}, &std::pair<lsn, shard_config>::first);
  return std::prev(behind)->second;
}

const log_tail::entry* log_tail::entry_of(lsn seq) const {
  if (seq > end().seq || end().seq.value() - seq.value() >= records_.size())
    return nullptr;
  return &records_[records_.size() - 1 - (end().seq.value() - seq.value())];
}

const record_ptr* log_tail::find(lsn seq) const {
  const auto* found = entry_of(seq);
  return found == nullptr ? nullptr : &found->what;
}

void log_tail::evict(lsn applied, std::size_t bytes_max) {
  while (!records_.empty() && records_.front().what->at.seq <= applied
         && bytes_total_ - records_.front().bytes_before > bytes_max)
    records_.pop_front();
  while (configs_.size() > 1 && configs_[1].first <= applied)
    configs_.erase(configs_.begin());
}

std::size_t log_tail::bytes_after(lsn after) const {
  if (after >= end().seq)
    return 0;
  const auto* first = entry_of(after.next());
  TROUPE_ASSERT(first != nullptr);
  return bytes_total_ - first->bytes_before;
}

std::size_t log_tail::load_after(lsn after) const {
  if (after >= end().seq)
    return 0;
  const auto* first = entry_of(after.next());
  TROUPE_ASSERT(first != nullptr);
  return load_total_ - first->load_before;
}

} // namespace troupe::storage
