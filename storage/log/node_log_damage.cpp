// What the log does with replicas whose frames are missing or damaged.

#include "actors/base/containers.hpp"
#include "storage/log/node_log.hpp"

#include <algorithm>
#include <utility>

namespace troupe::storage {

namespace {

/// Returns the last of the records that follow `from` without a gap.
position end_without_gap(const log_index& records, position from) {
  while (const auto* next = records.find(from.seq.next())) {
    if (next->at < from.at) // It was cut off by a state that is missing.
      break;
    from = {next->at, next->last};
  }
  return from;
}

} // namespace

const found_log* node_log::remains(const log_key& of) const {
  return find_or_null(damaged_, of);
}

bool node_log::shorten_to(const log_key& of, const position& stored) {
  const auto* x = remains(of);
  // Otherwise a vote or the end of the log may be missing.
  if (x == nullptr || x->frames != found_log::condition::whole)
    return false;
  const auto end = x->records.end();
  if (stored.seq < x->records.base().seq || end_without_gap(x->records, stored) != end)
    return false;
  adopt_remains(of, *x);
  forget_damaged(of);
  limit(of, stored, end);
  return true;
}

expected<position> node_log::salvage(
  const log_key& of, const position& stored, store_number store,
  const record_sink& behind_gap) {
  if (const auto* x = remains(of))
    adopt_remains(of, *x);
  forget_damaged(of);
  auto& log = logs_[of];
  const auto end = end_without_gap(log.records, stored);
  auto latest = std::max(log.hard.at, end.at);
  for (const auto& x : log.records.stretches()) {
    if (x.last <= end.seq)
      continue;
    const auto records = read_stretch(of, x, std::max(x.first, end.seq.next()));
    if (auto failure = records ? behind_gap(*records) : records.error())
      return failure;
    latest = std::max(latest, x.at);
  }
  // The numbers of lost records are given to others, which must have another epoch.
  log.hard = {latest.next(), std::nullopt};
  log.store = store;
  limit(of, stored, end);
  return end;
}

void node_log::forget_damaged(const log_key& of) {
  if (damaged_.erase(of) > 0)
    files_changed_ = true;
}

/// Lets the log begin behind the damage in a stretch, if the store has those records.
bool node_log::drop_unreadable(const log_key& of, const stretch& from, const error& why) {
  auto& log = logs_.at(of);
  const auto last = std::min(log.stored, from.last);
  if (
    why != ec::corrupt || last < from.first
    || (last < from.last && !read_stretch(of, from, last.next())))
    return false;
  limit(of, log.records.position_of(last), log.records.end());
  shortened_.push_back(of);
  harmless_.emplace(of, why);
  return true;
}

std::set<segment_number> node_log::segments_of_damaged() const {
  auto result = std::set<segment_number>{};
  for (const auto& [key, log] : damaged_)
    for (const auto& x : log.records.stretches())
      result.insert(x.where.in);
  return result;
}

} // namespace troupe::storage
