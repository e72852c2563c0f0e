#include "router/data/lost_replay.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/marks.hpp"
#include "storage/catalog/placement.hpp"
#include "storage/model/record_view.hpp"
#include "storage/replica/lost_writes.hpp"

#include <array>
#include <utility>

namespace troupe::router {

using namespace storage;

namespace {

constexpr auto verdict_texts
  = std::array<std::pair<std::string_view, std::string_view>, 10>{{
    {"replayable", "can be replayed"},
    {"no_data", "not needed: it changes no data"},
    {"has_run", "not needed: its request has run since"},
    {"unacknowledged", "not needed: it was never acknowledged"},
    {"not_redis", "kept back: it is not a plain write of Redis keys"},
    {"changed", "kept back: its slot has been written since"},
    {"no_history", "kept back: this node lacks the log since then"},
    {"superseded", "kept back: a node has lost later records, or does not answer"},
    {"entangled", "kept back: it depends on a record that is not replayed"},
    {"too_large", "kept back: the lost writes of its slot are too large"},
  }};

void add_slots(std::bitset<slot_count>& to, const std::optional<slot_range>& slots) {
  if (slots)
    for (std::size_t i = slots->first.value(); i <= slots->last.value(); ++i)
      to.set(i);
}

void mark_verdict(lost_verdict x) {
  if (x == lost_verdict::not_redis)
    mark<"replay: a record that is no plain write is kept back">();
  else if (x == lost_verdict::changed)
    mark<"replay: a record of a changed slot is kept back">();
  else if (x == lost_verdict::no_history)
    mark<"replay: a record without history is kept back">();
  else if (x == lost_verdict::superseded)
    mark<"replay: a record that may not be the latest loss is kept back">();
  else if (x == lost_verdict::entangled)
    mark<"replay: a record that depends on another is kept back">();
}

} // namespace

std::string_view to_string(lost_verdict x) {
  return verdict_texts.at(static_cast<std::size_t>(x)).first;
}

std::string_view explanation_of(lost_verdict x) {
  return verdict_texts.at(static_cast<std::size_t>(x)).second;
}

lost_replay::lost_replay(const lost_range& range)
    : first_{range.first},
      is_catalog_{range.of.shard == catalog_shard}, has_gap_{range.is_partial} {}

void lost_replay::add(const record& lost) {
  if (entries_.empty())
    begins_epoch_ = lost.get_if<epoch_start_record>() != nullptr;
  has_config_ = has_config_ || lost.get_if<shard_config>() != nullptr;
  auto& added = entries_.emplace_back(entry{lost.at});
  const auto write = write_in(lost);
  if (!write || write->reply == flush_mark)
    add_slots(entangled_, slots_disturbed_by(lost));
  if (!changes_data(lost))
    return keep_back(added, lost_verdict::no_data);
  if (!write)
    return keep_back(added, lost_verdict::not_redis);
  requests_.emplace(write->request, lost.at.seq);
  // The writes of a restore have no reply. They make sense only with the rest of that restore.
  auto is_plain = !write->reply.empty() || is_masters_own(write->request);
  for (const auto& x : write->effects)
    if (!is_catalog_ && (x.space == space::keys || x.space == space::fields))
      added.redis_slot = write->in;
    else
      is_plain = false;
  if (!is_plain)
    keep_back(added, lost_verdict::not_redis);
  else if (has_config_) // Its rows may need a format that the shard does not have.
    keep_back(added, lost_verdict::entangled);
  else
    bytes_[write->in] += bytes_of(lost);
}

void lost_replay::keep_back(entry& x, lost_verdict why) {
  x.alone = why;
  if (x.redis_slot)
    entangled_.set(x.redis_slot->value());
}

void lost_replay::settle(lsn seq, lost_fate fate) {
  keep_back(
    entries_.at(seq.value() - first_.seq.value()),
    fate == lost_fate::has_run ? lost_verdict::has_run : lost_verdict::unacknowledged);
}

void lost_replay::refuse(slot in) { bytes_[in] = replay_bytes_max + 1; }

lsn lost_replay::next_to_see() const {
  return seen_ == position{} ? before(first_.seq) : seen_.seq.next();
}

void lost_replay::see(const record& x) {
  has_gap_ = has_gap_ || x.at.seq != next_to_see();
  seen_ = x.at;
  if (x.at.seq < first_.seq) {
    // Otherwise the logs have parted earlier, and the range is only the rest of a loss.
    const auto is_common = begins_epoch_ ? x.at.at < first_.at : x.at.at == first_.at;
    has_gap_ = has_gap_ || !is_common;
    return;
  }
  if (const auto index = x.at.seq.value() - first_.seq.value();
      index < entries_.size() && entries_[index].at == x.at) {
    has_gap_
      = true; // The replica has not given the record up, so its log proves nothing.
    return;
  }
  add_slots(changed_, slots_disturbed_by(x));
  if (const auto write = write_in(x))
    if (const auto* lost = find_or_null(requests_, write->request)) {
      mark<"replay: the request of a lost record has run since">();
      settle(*lost, lost_fate::has_run);
    }
}

lost_verdict lost_replay::verdict_of(const entry& x) const {
  if (x.alone != lost_verdict::replayable)
    return x.alone;
  const auto in = x.redis_slot.value();
  if (changed_.test(in.value()))
    return lost_verdict::changed;
  if (has_gap_ || awaits_history())
    return lost_verdict::no_history;
  if (!is_latest_)
    return lost_verdict::superseded;
  if (entangled_.test(in.value()))
    return lost_verdict::entangled;
  return bytes_.at(in) > replay_bytes_max ? lost_verdict::too_large : x.alone;
}

std::map<slot, std::vector<lsn>> lost_replay::replayable() const {
  auto result = std::map<slot, std::vector<lsn>>{};
  for (const auto& x : entries_)
    if (const auto verdict = verdict_of(x); verdict == lost_verdict::replayable)
      result[*x.redis_slot].push_back(x.at.seq);
    else
      mark_verdict(verdict);
  return result;
}

} // namespace troupe::router
