#include "storage/shards/restore_gate.hpp"

#include "actors/base/marks.hpp"
#include "actors/base/text.hpp"
#include "storage/model/record_view.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

namespace troupe::storage {

namespace {

/// A write of a restore has no preconditions. So its refusal is free to name the restore.
constexpr auto restore_prefix = std::string_view{"restore "};

std::uint64_t restore_number(std::string_view text) {
  return take_number<std::uint64_t>(text).value_or(0);
}

/// Returns the number that follows the one of the restore.
std::optional<lsn> fence_of(const conditional_write& x) {
  const auto gap = x.refusal.find(' ', restore_prefix.size());
  if (gap == std::string::npos)
    return std::nullopt;
  return lsn{restore_number(std::string_view{x.refusal}.substr(gap + 1))};
}

bool is_mark(const effect_view& x) {
  return x.space == space::app && x.key == restore_mark_key;
}

bool changes_mark(const std::vector<effect>& x) { return x.size() == 1 && is_mark(x[0]); }

conditional_write mark_write(std::uint64_t number, std::optional<row> mark) {
  auto result = restoring_write(
    number, {{std::string{restore_mark_key}, std::move(mark), space::app}});
  result.reply = std::to_string(number); // The log has the reply, but not the refusal.
  return result;
}

const conditional_write* conditional_write_in(const data_request& x) {
  const auto* write = std::get_if<data_write>(&x.what);
  return write == nullptr ? nullptr : std::get_if<conditional_write>(&write->what);
}

bool is_of_metrics(space in, std::string_view key) {
  return in == space::app && key.starts_with('m');
}

/// Nodes keep storing their metrics, and a move that was aborted must be able to end.
bool passes_closed_gate(const data_request& x) {
  if (const auto* write = conditional_write_in(x))
    return !write->effects.empty()
           && std::ranges::all_of(write->effects, [](const effect& each) {
                return is_of_metrics(each.space, each.key);
              });
  if (const auto* read = std::get_if<data_read>(&x.what)) {
    const auto* fetch = std::get_if<row_fetch>(&read->what);
    return fetch != nullptr && std::ranges::all_of(read->keys, [&](const auto& key) {
             return is_of_metrics(fetch->space, key);
           });
  }
  if (const auto* move = std::get_if<slot_request>(&x.what)) {
    const auto* step = std::get_if<slot_move_record>(move);
    return step != nullptr && step->step != move_step::receive
           && step->step != move_step::freeze;
  }
  return !std::holds_alternative<data_write>(x.what);
}

} // namespace

conditional_write closing_write(std::uint64_t number, std::optional<lsn> fence) {
  auto result = mark_write(number, row{0, 0, 0, std::to_string(number)});
  if (fence)
    result.refusal += ' ' + std::to_string(fence->value());
  return result;
}

conditional_write opening_write(std::uint64_t number) {
  return mark_write(number, std::nullopt);
}

conditional_write restoring_write(std::uint64_t number, std::vector<effect> effects) {
  return {
    {}, std::move(effects), {}, std::string{restore_prefix} + std::to_string(number)};
}

std::optional<std::uint64_t>
restore_in(const row_view& rows, const slot_ownership& slots) {
  if (slots.owned.empty())
    return std::nullopt;
  const auto mark = rows.get({slots.owned.front().first, space::app}, restore_mark_key);
  return mark ? std::optional{restore_number(mark->bytes)} : std::nullopt;
}

void restore_gate::reset(std::optional<std::uint64_t> closed_by, lsn applied) {
  changes_.clear();
  seen_after_ = applied;
  if (!closed_by)
    return;
  mark<"backups: a replica starts with a closed store">();
  changes_.push_back({lsn{0}, *closed_by, true});
}

void restore_gate::appended(const record& x, lsn applied) {
  const auto write = write_in(x);
  if (!write || write->effects.size() != 1)
    return;
  const auto mark = *write->effects.begin();
  if (!is_mark(mark))
    return;
  while (changes_.size() > 1 && changes_[1].at <= applied)
    changes_.erase(changes_.begin());
  changes_.push_back({x.at.seq, restore_number(write->reply), mark.has_value});
}

void restore_gate::truncated(lsn last) {
  if (std::erase_if(changes_, [&](const change& x) { return x.at > last; }) > 0)
    mark<"backups: a failover cuts off a mark of a restore">();
}

bool restore_gate::is_closed(lsn applied) const {
  return !changes_.empty() && (changes_.back().closes || changes_.back().at > applied);
}

std::optional<lsn> restore_gate::opens_at(lsn applied) const {
  if (!is_closed(applied) || changes_.back().closes)
    return std::nullopt;
  return changes_.back().at;
}

answer_status
restore_gate::admit(const data_request& x, const replica_info& replica) const {
  const auto* write = conditional_write_in(x);
  if (write != nullptr && write->refusal.starts_with(restore_prefix))
    return admit_restore(
      restore_number(std::string_view{write->refusal}.substr(restore_prefix.size())),
      *write, x.in, replica);
  if (!is_closed(replica.applied) || passes_closed_gate(x))
    return answer_status::ok;
  if (changes_.back().closes)
    mark<"backups: a closed shard refuses a request">();
  else
    mark<"backups: a shard stays closed until its store has the restore">();
  return answer_status::restoring;
}

answer_status restore_gate::admit_restore(
  std::uint64_t number, const conditional_write& x, slot in,
  const replica_info& replica) const {
  const auto last = changes_.empty() ? change{} : changes_.back();
  const auto is_under_way = last.closes && last.restore == number;
  if (!changes_mark(x.effects)) {
    if (is_under_way)
      return answer_status::ok;
    mark<"backups: late rows of a restore are refused">();
    return answer_status::session_expired;
  }
  const auto closes = x.effects.front().value.has_value();
  if (number < last.restore || (closes && number == last.restore && !is_under_way)) {
    mark<"backups: a late mark of a restore is refused">();
    return answer_status::session_expired;
  }
  if (const auto fence = fence_of(x); fence && *fence < seen_after_ && !last.closes) {
    mark<"backups: a closing mark is older than the start of its replica">();
    return answer_status::session_expired;
  }
  const auto& slots = *replica.slots;
  if (!replica.slots_are_current || (closes && slots.last.is_open())) {
    mark<"backups: a mark of a restore waits for a move or a new master">();
    return answer_status::busy;
  }
  return !slots.owned.empty() && slots.owned.front().first == in ? answer_status::ok
                                                                 : answer_status::moved;
}

} // namespace troupe::storage
