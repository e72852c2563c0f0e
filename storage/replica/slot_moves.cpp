#include "storage/replica/slot_moves.hpp"

#include "storage/replica/beats.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/slot_exports.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// For how many election timeouts records are kept for a mover that has stopped asking.
constexpr auto export_timeout = 10;

void reply_to(turn& t, ticket to, const slot_reply& x) {
  t.out.answers.push_back(
    {to, answer_status::ok, encode(x), t.s.log.position_of(t.s.applied), {}});
}

void keep_changes(turn& t, lsn after) {
  t.s.master->exporting = {after, t.now + export_timeout * t.s.timing().election_timeout};
}

void take_export(turn& t, move_request&& request) {
  const auto& x = std::get<slot_export>(request.what);
  if (x.from.after > t.s.applied) // Another master has answered before.
    return refuse(t, request.from, answer_status::busy);
  if (t.s.slots.count_of(x.slots) != x.slots.size())
    return reply_to(t, request.from, {.status = slot_status::refused});
  keep_changes(t, x.from.after);
  const auto format = t.s.config().format;
  if (format > std::max(x.target_format, slot_moves_format))
    return reply_to(
      t, request.from, {.status = slot_status::old_format, .version_max = format});
  if (x.what == export_kind::clients)
    return reply_to(t, request.from, export_clients(t.s, x));
  if (x.what == export_kind::changes) {
    request.changes = find_changes(t.s, x);
    if (!request.changes)
      return reply_to(t, request.from, {.status = slot_status::overtaken});
    if (!has_patches(*request.changes))
      return reply_to(t, request.from, export_changes(x, *request.changes, nullptr));
  }
  t.out.cold_reads.push_back(
    {nullptr, t.s.log.position_of(t.s.applied), std::nullopt,
     std::make_shared<const move_request>(std::move(request))});
}

void confirm_step(turn& t, ticket to, const slot_range& slots) {
  reply_to(
    t, to,
    {.next = {.after = t.s.applied},
     .version_max = t.s.slots.version_max(slots, t.s.applied)});
}

void take_step(turn& t, ticket from, slot_move_record&& x) {
  switch (t.s.slots.judge(x)) {
    case slot_ownership::verdict::refused:
      return reply_to(t, from, {.status = slot_status::refused});
    case slot_ownership::verdict::repeated:
      return confirm_step(t, from, x.slots);
    case slot_ownership::verdict::next:
      if (
        x.step == move_step::receive
        && std::max(t.s.disk, level_of_majority(t)) != disk_level::ample)
        return refuse(t, from, answer_status::disk_full);
      if (last_whole_record(t.s) < t.s.log.end().seq)
        return refuse(t, from, answer_status::busy);
      forget_locks(*t.s.master, x.slots);
      forget_loads(*t.s.master, x.slots);
      t.s.master->moving = pending_step{from, append_own(t, std::move(x))};
  }
}

/// Returns why the master cannot handle a request of the mover now; `ok` when it can.
answer_status obstacle_to_move(const turn& t) {
  if (!t.s.master)
    return answer_status::not_master;
  if (!is_fresh(t.s, t.now))
    return answer_status::no_quorum;
  // The book must have all steps of the log.
  const auto& m = *t.s.master;
  return t.s.applied < m.start || m.moving || m.handover ? answer_status::busy
                                                         : answer_status::ok;
}

} // namespace

void on_move_request(turn& t, move_request&& request) {
  if (const auto why = obstacle_to_move(t); why != answer_status::ok)
    return refuse(t, request.from, why);
  const auto* prepare = std::get_if<prepare_move>(&request.what);
  const auto format
    = std::max(slot_moves_format, prepare != nullptr ? prepare->format : 0);
  if (t.s.log.config_at(t.s.commit).format < format) {
    if (demand_format(t, format))
      return refuse(t, request.from, answer_status::busy);
    return reply_to(t, request.from, {.status = slot_status::old_format});
  }
  if (auto* step = std::get_if<slot_move_record>(&request.what))
    return take_step(t, request.from, std::move(*step));
  if (std::holds_alternative<slot_export>(request.what))
    return take_export(t, std::move(request));
  keep_changes(t, t.s.applied);
  reply_to(
    t, request.from,
    {.next = {.after = t.s.applied}, .version_max = t.s.self.format_max});
}

bool is_moving(const replica_state& s, slot x) {
  return s.slots.is_moving(x)
         || (s.master && s.master->moving && s.master->moving->step().slots.contains(x));
}

bool owns(const replica_state& s, slot x) {
  return s.slots.find(x) != nullptr && !is_moving(s, x);
}

void step_may_end(turn& t) {
  auto& m = *t.s.master;
  if (!m.moving || t.s.applied < m.moving->what->at.seq)
    return;
  if (const auto* dropped = dropped_by(*m.moving->what))
    m.rows.forget(*dropped);
  confirm_step(t, m.moving->from, m.moving->step().slots);
  m.moving.reset();
}

void evict_records(turn& t) {
  auto unneeded = t.s.applied;
  if (t.s.master && t.now < t.s.master->exporting.until)
    unneeded = std::min(unneeded, t.s.master->exporting.after);
  t.s.log.evict(unneeded, t.s.self.tail_bytes);
  t.s.log.evict(t.s.applied, std::max(t.s.self.tail_bytes, t.s.self.move_tail_bytes));
  if (t.s.master)
    for (const auto& [id, p] : t.s.master->peers)
      unneeded = std::min(unneeded, p.match);
  t.s.log.evict(unneeded, t.s.self.spare_tail_bytes);
}

answer
export_rows(const move_request& request, const position& at, const row_view& rows) {
  const auto& x = std::get<slot_export>(request.what);
  const auto page = request.changes ? export_changes(x, *request.changes, &rows)
                                    : export_stored_rows(x, rows);
  return {request.from, answer_status::ok, encode(page), at, {}};
}

} // namespace troupe::storage
