#include "storage/replica/slave_reads.hpp"

#include "actors/base/marks.hpp"
#include "storage/model/row_scan.hpp"
#include "storage/replica/following.hpp"
#include "storage/replica/slot_moves.hpp"
#include "storage/replica/writes.hpp"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

namespace troupe::storage {

namespace {

/// How many beats a read waits for a slave that is behind. Within one, the slave hears what
/// is committed.
constexpr auto timeout_beats = 3;

/// Rows that a read may get before other requests get their turn.
constexpr auto rows_at_once_max = std::size_t{1'000};

/// The rows of the store, for one read on the thread of the replica. It shows rows as absent
/// that are not in memory.
class applied_rows final : public row_view {
public:
  /// All reads of an event share `budget`.
  applied_rows(const replica_state& s, time_budget& budget)
      : stored_{s.stored}, of_{&s}, budget_{&budget} {}

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override {
    if (lacks_rows_ || count_++ == rows_at_once_max) {
      lacks_rows_ = true;
      return std::nullopt;
    }
    auto found = stored_->try_get(in, key);
    if (buggify<"storage: a slave must read a row from disk">())
      found = {.is_cold = true};
    lacks_rows_ = found.is_cold;
    return std::move(found.value);
  }
  [[nodiscard]] bool lacks_rows() const override { return lacks_rows_; }
  [[nodiscard]] bool has_time(duration ahead) const override {
    if (budget_->allows(ahead, of_->evaluation_budget()))
      return true;
    lacks_rows_ = true;
    return false;
  }
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override {
    stored_->scan(in, from, visit);
  }

private:
  const row_view* stored_;
  const replica_state* of_;
  time_budget* budget_;
  mutable std::size_t count_ = 0;
  mutable bool lacks_rows_ = false;
};

/// Whether the log has another record in place of this one.
/// @pre the log is not shorter.
bool is_replaced(const replica_state& s, const position& seen) {
  const auto epochs = s.log.history().tail_from(seen.seq);
  // The epochs of the oldest records may be unknown. What is that old was committed.
  return !epochs.empty() && epochs.front().first <= seen.seq
         && epochs.front().at != seen.at;
}

enum class readiness : std::uint8_t { ready, early, behind, lost };

/// Returns whether a slave can answer a read now.
readiness
readiness_of(const replica_state& s, slot in, const read_terms& terms, time_point now) {
  if (s.quarantined)
    return readiness::behind;
  const auto is_installing = s.copying && s.copying->installing;
  if (terms.level != read_level::any) {
    if (terms.seen.seq > s.applied)
      return s.copying ? readiness::behind : readiness::early;
    if (is_replaced(s, terms.seen))
      return readiness::lost;
  }
  if (
    terms.level == read_level::slave
    && s.age.as_of() < now - s.timing().without_drift(terms.lag_max))
    return readiness::behind;
  if (!owns(s, in)) // It may not have heard yet that the shard does.
    return readiness::behind;
  return s.applying != s.applied || is_installing ? readiness::early : readiness::ready;
}

/// Returns the reply, or none if a row has expired and somebody can delete it. If nobody can,
/// the row counts as deleted.
std::optional<std::string> read_old_rows(
  const read_request& x, const evaluator* commands, const row_view& rows,
  bool has_master) {
  if (const auto* fetch = std::get_if<row_fetch>(&x.what))
    return fetch_rows(*fetch, x.in, x.keys, rows);
  const auto& what = std::get<command>(x.what);
  auto reply = commands->query(what, x.in, rows, x.wall_ms);
  if (reply || has_master)
    return reply;
  return commands->evaluate(what, x.in, rows, x.wall_ms).reply;
}

/// Returns the master if it was heard within the time for which it may count on this slave.
std::optional<replica_id> present_master(const turn& t) {
  return t.now < t.s.sticky_until ? t.s.known_master : std::nullopt;
}

void answer_from_store(turn& t, read_request&& x) {
  auto cold = cold_read{nullptr, t.s.log.position_of(t.s.applied), present_master(t)};
  const auto rows = applied_rows{t.s, t.of_slave_reads};
  auto reply = read_old_rows(x, t.s.commands, rows, cold.master.has_value());
  if (rows.lacks_rows()) {
    cold.what = std::make_shared<const read_request>(std::move(x));
    t.out.cold_reads.push_back(std::move(cold));
  } else if (reply) {
    t.out.answers.push_back({x.from, answer_status::ok, std::move(*reply), cold.at, {}});
  } else {
    refuse(t, x.from, answer_status::not_master);
  }
}

void finish(turn& t, read_request&& x, readiness how) {
  if (how == readiness::ready)
    answer_from_store(t, std::move(x));
  else
    refuse(
      t, x.from,
      how == readiness::lost ? answer_status::record_lost : answer_status::behind);
}

} // namespace

answer_status refusal_by_master(const replica_state& s, const read_terms& terms) {
  if (terms.level == read_level::any || terms.seen == position{})
    return answer_status::ok;
  if (terms.seen.at > s.at) // There is a later master already.
    return answer_status::behind;
  if (terms.seen.seq > s.log.end().seq || is_replaced(s, terms.seen))
    return answer_status::record_lost;
  return answer_status::ok;
}

void take_slave_read(turn& t, read_request&& request) {
  const auto how = readiness_of(t.s, request.in, request.terms(), t.now);
  if (how != readiness::early) {
    finish(t, std::move(request), how);
    return;
  }
  auto& late = t.s.late;
  if (late.waiting.size() >= t.s.self.waiting_count_max) {
    refuse(t, request.from, answer_status::busy);
    return;
  }
  if (late.waiting.empty())
    late.asked_for = lsn{0};
  if (request.seen.seq > std::max(t.s.commit, late.asked_for)) {
    late.asked_for = request.seen.seq;
    acknowledge(t, true); // Else it would wait for the next Beat.
  }
  const auto until
    = std::min(request.deadline, t.now + timeout_beats * t.s.timing().beat);
  mark<"storage: a read waits for a slave that is behind">();
  late.wake_at = std::min(late.wake_at, until);
  late.waiting.emplace_back(std::move(request), until);
}

void late_reads_may_go(turn& t) {
  auto& late = t.s.late;
  t.s.age.applied_to(t.s.applied);
  const auto is_due = late.looked_at != t.s.applied || t.now >= late.wake_at || t.s.master
                      || t.s.quarantined;
  if (late.waiting.empty() || !is_due)
    return;
  late.looked_at = t.s.applied;
  late.wake_at = time_point::max();
  for (auto& [x, until] : std::exchange(late.waiting, {})) {
    if (t.s.master) {
      on_request(t, std::move(x));
      continue;
    }
    auto how = readiness_of(t.s, x.in, x.terms(), t.now);
    if (how == readiness::early && t.now < until) {
      late.wake_at = std::min(late.wake_at, until);
      late.waiting.emplace_back(std::move(x), until);
      continue;
    }
    finish(t, std::move(x), how);
  }
}

std::optional<duration> age_of_rows(const replica_state& s, time_point now) {
  if (s.master || s.quarantined || s.age.as_of() == time_point::min())
    return std::nullopt;
  return now - s.age.as_of();
}

std::optional<direct_reply> read_here(
  const replica_state& s, slot in, const read_terms& terms, const row_query& query,
  time_point now) {
  if (
    s.master || !is_for_slaves(terms.level)
    || readiness_of(s, in, terms, now) != readiness::ready)
    return std::nullopt;
  auto budget = time_budget{&s.time_since};
  const auto rows = applied_rows{s, budget};
  auto reply = query(rows);
  if (!reply || rows.lacks_rows())
    return std::nullopt;
  return direct_reply{std::move(*reply), s.log.position_of(s.applied)};
}

answer read_as_of(const cold_read& x, const evaluator* commands, const row_view& rows) {
  if (x.scan)
    return {x.scan_of, answer_status::ok, encode(read_page(*x.scan, rows)), x.at, {}};
  if (x.exported)
    return export_rows(*x.exported, x.at, rows);
  auto reply = read_old_rows(*x.what, commands, rows, x.master.has_value());
  if (reply)
    return {x.what->from, answer_status::ok, std::move(*reply), x.at, {}};
  return {x.what->from, answer_status::not_master, {}, {}, x.master};
}

} // namespace troupe::storage
