#include "storage/replica/slot_moves.hpp"

#include "actors/base/marks.hpp"
#include "storage/model/record_view.hpp"
#include "storage/replica/beats.hpp"
#include "storage/replica/format_level.hpp"
#include "storage/replica/full_disk.hpp"
#include "storage/replica/row_loads.hpp"
#include "storage/replica/slot_locks.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <utility>

namespace troupe::storage {

namespace {

// Fills the pages in which a master exports the data of slots.
//
// Pages have whole rows, never patches: the target may have a newer row than a patch was made
// for, and a mover of an earlier version could not pass one on.

/// Collects one page of an export.
class export_page {
public:
  explicit export_page(const slot_export& of) : bytes_max_{of.bytes_max} {
    reply.next = of.from;
    reply.page.slots = of.slots;
  }

  /// Counts the bytes if they fit. The first item always does.
  [[nodiscard]] bool has_room_for(std::size_t bytes) {
    reply.more = bytes_ > 0 && bytes_ + bytes > bytes_max_;
    if (bytes_ > 0 && buggify<"moves: a page ends early">())
      reply.more = true;
    bytes_ += bytes;
    return !reply.more;
  }

  [[nodiscard]] std::vector<effect>& effects_of(slot in) {
    auto& rows = reply.page.data.rows;
    if (rows.empty() || rows.back().in != in)
      rows.push_back({in, {}});
    return rows.back().effects;
  }

  slot_reply reply;

private:
  std::uint64_t bytes_max_;
  std::uint64_t bytes_ = 0;
};

/// Replaces patches by stored rows.
///
/// A stored row with another version was changed by a later record, and this page or a later
/// one has that change. So the patch is left out.
class patched_rows {
public:
  patched_rows(const exported_changes& of, const row_view* rows) : rows_{rows} {
    if (rows == nullptr)
      return;
    for (const auto& x : of.records)
      for_each_change(*x, [this](slot in, const effect_view& e) {
        if (e.patch)
          last_versions_[{{in, e.space}, e.key}] = e.version;
      });
  }

  [[nodiscard]] std::vector<effect> whole_effects_of(const write_view& x) const {
    auto result = std::vector<effect>{};
    for (const auto& e : x.effects) {
      const auto in = slot_space{x.in, e.space};
      if (!e.patch) {
        result.push_back(e.copy());
      } else if (last_versions_.at({in, e.key}) == e.version) { // Saves reads.
        if (auto found = rows_->get(in, e.key); found && found->version == e.version)
          result.push_back({std::string{e.key}, std::move(found), e.space});
      }
    }
    return result;
  }

private:
  const row_view* rows_;
  std::map<std::pair<slot_space, std::string_view>, std::uint64_t> last_versions_;
};

/// Finds the applied records behind the cursor that change the slots, about one page of them.
/// Returns none if they are not in memory any more.
std::optional<exported_changes>
find_changes(const replica_state& s, const slot_export& x) {
  auto result = exported_changes{{}, x.from.after};
  auto bytes = std::uint64_t{0};
  for (; result.until < s.applied; result.until = result.until.next()) {
    const auto* found = s.log.find(result.until.next());
    if (found == nullptr)
      return std::nullopt;
    const auto write = write_in(**found);
    if (!write || !x.slots.contains(write->in) || write->effects.empty())
      continue;
    for (const auto& e : write->effects)
      bytes += page_bytes_of(e);
    result.more = !result.records.empty() && bytes > x.bytes_max;
    if (result.more)
      break;
    result.records.push_back(*found);
  }
  return result;
}

/// Whether a page of these changes needs the stored rows.
bool has_patches(const exported_changes& x) {
  auto result = false;
  for (const auto& each : x.records)
    for_each_change(
      *each, [&result](slot, const effect_view& e) { result = result || e.patch; });
  return result;
}

/// @param rows have at least these changes; may be null unless there are patches
slot_reply export_changes(
  const slot_export& x, const exported_changes& found, const row_view* rows) {
  const auto patched = patched_rows{found, rows};
  auto page = export_page{x};
  for (const auto& each : found.records) {
    const auto write = write_in(*each).value();
    auto effects = patched.whole_effects_of(write);
    if (effects.empty())
      continue;
    if (!page.has_room_for(page_bytes_of(effects))) {
      page.reply.next.after = before(each->at.seq);
      return std::move(page.reply);
    }
    std::ranges::move(effects, std::back_inserter(page.effects_of(write.in)));
  }
  page.reply.next.after = found.until;
  page.reply.more = found.more;
  return std::move(page.reply);
}

// Closed connections have no client. So the last page lists them, and is not older than any
// page before it.
slot_reply export_clients(const replica_state& s, const slot_export& x) {
  auto page = export_page{x};
  auto& data = page.reply.page.data;
  s.dedup.export_clients(x.slots, x.from.client, [&](moved_client client) {
    page.reply.next.client = client.id;
    if (!page.has_room_for(page_bytes_of(client)))
      return false;
    data.clients.push_back(std::move(client));
    return true;
  });
  if (!page.reply.more)
    data.closed = s.dedup.export_closed();
  page.reply.next.after = s.applying;
  return std::move(page.reply);
}

slot_reply export_stored_rows(const slot_export& x, const row_view& rows) {
  auto page = export_page{x};
  auto from = std::max(x.from.row, row_place{x.slots.first, {}});
  for (; from.in.slot <= x.slots.last && !page.reply.more;
       from = {space_after(from.in), {}})
    rows.scan(from.in, from.key, [&](std::string_view key, const row& value) {
      auto copy = effect{std::string{key}, value, from.in.space};
      if (page.has_room_for(page_bytes_of(copy)))
        page.effects_of(from.in.slot).push_back(std::move(copy));
      else
        page.reply.next.row = {from.in, std::move(copy.key)};
      return !page.reply.more;
    });
  const auto claimed = span_of(page.reply, x.slots, x.from.row);
  if (rows.census(claimed) != census_of(page.reply.page.data, claimed.version_end))
    return {.status = slot_status::incomplete};
  return std::move(page.reply);
}

/// For how many election timeouts records are kept for a mover that has stopped asking.
constexpr auto export_timeout = 10;

void reply_to(turn& t, ticket to, const slot_reply& x) {
  t.out.answers.push_back(
    {to, answer_status::ok, encode(x), t.s.log.position_of(t.s.applied), {}});
}

void keep_changes(turn& t, lsn after) {
  t.s.master->exporting = {after, t.now + export_timeout * t.s.timing().election_timeout};
}

void read_for_move(turn& t, move_request&& request) {
  t.out.cold_reads.push_back(
    {nullptr, t.s.log.position_of(t.s.applied), std::nullopt,
     std::make_shared<const move_request>(std::move(request))});
}

void take_census(turn& t, move_request&& request) {
  if (!t.s.slots.is_moving(std::get<slot_census>(request.what).rows.from.in.slot))
    return reply_to(t, request.from, {.status = slot_status::refused});
  read_for_move(t, std::move(request));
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
    // Frozen slots take no writes, so no later write can hide a change that the move has missed.
    if (
      x.from.after < t.s.applied
      && (buggify<"moves: changes leave the memory before their export">()
          || (t.s.slots.is_moving(x.slots.first)
              && buggify<"moves: the last changes leave the memory after a freeze">())))
      t.s.log.evict(t.s.applied, 0);
    request.changes = find_changes(t.s, x);
    if (!request.changes) {
      mark<"moves: the changes have left the memory">();
      return reply_to(t, request.from, {.status = slot_status::overtaken});
    }
    if (!has_patches(*request.changes))
      return reply_to(t, request.from, export_changes(x, *request.changes, nullptr));
    mark<"moves: exported changes have patches">();
  }
  read_for_move(t, std::move(request));
}

void confirm_step(turn& t, ticket to, const slot_range& slots) {
  reply_to(
    t, to,
    {.next = {.after = t.s.applied},
     .more = t.s.slots.last.step == move_step::receive, // See `offers_census`.
     .version_max = t.s.slots.version_max(slots, t.s.applied)});
}

/// Returns `slots` as it will be when the pending steps are applied.
slot_ownership slots_of_log(const replica_state& s) {
  auto result = s.slots;
  if (s.master->moving)
    result.apply(*s.master->moving->what);
  for (const auto& x : s.master->later_pages)
    result.apply(*x.what);
  return result;
}

/// Whether `x` is the page that follows the pending ones, and there is room for it.
bool is_next_page(const replica_state& s, const slot_request& x) {
  const auto* page = std::get_if<slot_move_record>(&x);
  return page != nullptr && page->step == move_step::receive
         && s.master->moving->step().step == move_step::receive
         && s.master->later_pages.size() + 1 < move_pages_max
         && slots_of_log(s).judge(*page) == slot_ownership::verdict::next;
}

void append_step(turn& t, ticket from, slot_move_record&& x) {
  auto& m = *t.s.master;
  auto appended = pending_step{from, append_own(t, std::move(x))};
  if (m.moving) {
    mark<"moves: a page follows one that is not applied">();
    m.later_pages.push_back(std::move(appended));
  } else {
    m.moving = std::move(appended);
  }
}

void take_step(turn& t, ticket from, slot_move_record&& x) {
  switch (slots_of_log(t.s).judge(x)) {
    case slot_ownership::verdict::refused:
      mark<"moves: a step of a former mover is refused">();
      return reply_to(t, from, {.status = slot_status::refused});
    case slot_ownership::verdict::repeated:
      mark<"moves: a step is repeated">();
      return confirm_step(t, from, x.slots);
    case slot_ownership::verdict::next:
      if (
        x.step == move_step::receive
        && std::max(t.s.disk, level_of_majority(t)) != disk_level::ample)
        return refuse(t, from, answer_status::disk_full);
      if (last_whole_record(t.s) < t.s.log.end().seq)
        return refuse(t, from, answer_status::busy);
      if (x.step == move_step::freeze)
        mark<"moves: slots are frozen">();
      forget_locks(*t.s.master, x.slots);
      forget_loads(*t.s.master, x.slots);
      append_step(t, from, std::move(x));
  }
}

/// Returns why the master cannot handle a request of the mover now; `ok` when it can.
answer_status obstacle_to_move(const turn& t, const slot_request& x) {
  if (!t.s.master)
    return answer_status::not_master;
  if (!is_fresh(t.s, t.now))
    return answer_status::no_quorum;
  // `slots` must have all steps of the log, except for earlier pages.
  const auto& m = *t.s.master;
  const auto must_wait = m.moving && !is_next_page(t.s, x);
  return t.s.applied < m.start || must_wait || m.handover ? answer_status::busy
                                                          : answer_status::ok;
}

} // namespace

void on_move_request(turn& t, move_request&& request) {
  if (const auto why = obstacle_to_move(t, request.what); why != answer_status::ok)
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
  if (std::holds_alternative<slot_census>(request.what))
    return take_census(t, std::move(request));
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
  while (m.moving && m.moving->what->at.seq <= t.s.applied) {
    if (const auto* dropped = dropped_by(*m.moving->what))
      m.rows.forget(*dropped);
    confirm_step(t, m.moving->from, m.moving->step().slots);
    m.moving.reset();
    if (!m.later_pages.empty()) {
      m.moving = std::move(m.later_pages.front());
      m.later_pages.pop_front();
    }
  }
}

void evict_records(turn& t) {
  auto unneeded = t.s.applied;
  if (t.s.master && t.now < t.s.master->exporting.until)
    unneeded = std::min(unneeded, t.s.master->exporting.after);
  if (buggify<"storage: applied records leave the memory at once">())
    t.s.log.evict(t.s.applied, 0);
  t.s.log.evict(unneeded, t.s.self.tail_bytes);
  t.s.log.evict(t.s.applied, std::max(t.s.self.tail_bytes, t.s.self.move_tail_bytes));
  if (t.s.master)
    for (const auto& [id, p] : t.s.master->peers)
      unneeded = std::min(unneeded, p.match);
  t.s.log.evict(unneeded, t.s.self.spare_tail_bytes);
}

answer
export_rows(const move_request& request, const position& at, const row_view& rows) {
  if (const auto* wanted = std::get_if<slot_census>(&request.what)) {
    const auto reply = slot_reply{.version_max = rows.census(wanted->rows).digest};
    return {request.from, answer_status::ok, encode(reply), at, {}};
  }
  const auto& x = std::get<slot_export>(request.what);
  const auto page = request.changes ? export_changes(x, *request.changes, &rows)
                                    : export_stored_rows(x, rows);
  return {request.from, answer_status::ok, encode(page), at, {}};
}

} // namespace troupe::storage
