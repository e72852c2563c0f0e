#include "apps/ledger/audit.hpp"

#include "actors/base/containers.hpp"

#include <algorithm>
#include <cstddef>
#include <set>

#include <fmt/format.h>

namespace troupe::ledger {

namespace {

// The first one may have begun before the faults ended.
constexpr auto late_runs_min = 2;

/// Returns a violation, which begins with the feature that brings the entry.
std::string complaint(const Entry& x, std::string_view what) {
  const auto* feature = x.way() <= Entry::KEYED_CALL ? "entities"
                        : x.way() == Entry::TIMER    ? "timers"
                        : x.way() == Entry::DESK_JOB || x.way() >= Entry::JOB
                          ? "jobs"
                          : "messages";
  return fmt::format(
    "{}: entry {} ({} for {}) {}", feature, x.id(), Entry::Way_Name(x.way()), x.book(),
    what);
}

std::string stale_answer(const std::string& book, std::uint64_t lacked) {
  return fmt::format(
    "entities: an answer of {} lacks entry {}, which an earlier answer has shown", book,
    lacked);
}

std::string doubled_run(const Volume& archive) {
  auto runs = std::set<std::pair<std::uint64_t, std::string>>{};
  for (const auto& x : archive.runs())
    if (!runs.emplace(x.id(), x.job_run()).second)
      return fmt::format(
        "jobs: the run {} of entry {} has counted twice", x.job_run(), x.id());
  return {};
}

} // namespace

bool may_be_dead_letter(const Entry& x) {
  return x.way() == Entry::MESSAGE && x.trouble() == Entry::REFUSES
         && !x.has_on_failure();
}

// -- while the clients run

const Entry& audit::add(Entry x) {
  add_records(sent_.emplace_back(std::move(x)), 0);
  return sent_.back();
}

void audit::add_records(const Entry& x, std::uint64_t cause) {
  records_.emplace(x.id(), record{&x, cause});
  if (x.has_on_failure())
    add_records(x.on_failure(), cause);
  for (const auto& each : x.sends())
    add_records(each, x.id());
}

Place audit::newest(const std::string& book) const {
  return find_or(newest_, book, Place{});
}

std::string audit::entered(const Entry& x, const Place& before, const Place& at) {
  if (at.id() != x.id())
    return complaint(x, fmt::format("has got the reply to entry {}", at.id()));
  const auto why = found(x.book(), at);
  return why.empty() ? saw(x.book(), before, at) : why;
}

std::string audit::read(const Entry& asked, const Place& before, const Volume& x) {
  const auto& book = asked.book();
  if (!x.flaw().empty())
    return fmt::format("entities: in {}, {}", book, x.flaw());
  const auto kept = std::min(x.ids_size(), kept_row_count);
  if (
    asked.reads_row()
    && !std::equal(
      x.ids().end() - kept, x.ids().end(), x.row_ids().begin(), x.row_ids().end()))
    return fmt::format("entities: the rows of {} do not match its state", book);
  for (auto number = 1; number <= x.ids_size(); ++number)
    if (auto why = found(book, place_in(x, number)); !why.empty())
      return why;
  for (const auto& each : x.erased()) {
    if (!each.flaw().empty())
      return fmt::format("entities: in {}, {}", each.erased_book(), each.flaw());
    for (auto number = 1; number <= each.ids_size(); ++number)
      if (auto why = found(each.erased_book(), place_in(each, number)); !why.empty())
        return why;
  }
  return book == archive_name ? doubled_run(x)
                              : saw(book, before, place_in(x, x.ids_size()));
}

std::string audit::refused(const Entry& x) {
  auto& known = records_.at(x.id());
  known.is_refused = true;
  return known.must_count ? complaint(x, "is refused, but has counted") : "";
}

std::string audit::found(const std::string& book, const Place& at) {
  auto& known = records_.at(at.id());
  const auto& x = *known.what;
  if (known.at.id() != 0)
    return known.at.first_id() == at.first_id() && known.at.number() == at.number()
             ? ""
             : complaint(x, "has run twice");
  known.at = at;
  known.must_count = true;
  has_seen_event_ = has_seen_event_ || x.way() == Entry::EVENT;
  if (book != x.book())
    return complaint(x, "is in " + book);
  if (known.is_refused || (x.trouble() != Entry::NONE && x.trouble_until_ms() == 0))
    return complaint(x, "has failed, but has counted");
  const auto [other, is_new]
    = ids_by_place_.try_emplace({at.first_id(), at.number()}, at.id());
  return is_new ? "" : complaint(x, fmt::format("has replaced entry {}", other->second));
}

std::string audit::saw(const std::string& book, const Place& before, const Place& end) {
  if (end.first_id() == before.first_id() && end.number() < before.number())
    return stale_answer(book, before.id());
  if (end.first_id() != before.first_id() && before.id() != 0)
    // The order of volumes is not known yet.
    sights_.push_back({book, before.id(), end.id(), seen_.now()});
  auto& last = newest_[book];
  if (
    end.id() != 0 && (end.first_id() != last.first_id() || end.number() > last.number()))
    last = end;
  return {};
}

// -- at the end

/// Replays each book, to find out which entries must be in the books, and in which order.
class audit::judgement {
public:
  judgement(const audit& of, const final_state& state) : of_{of}, state_{state} {
    for (const auto& x : state.books.at(archive_name).erased())
      append(x.erased_book(), x);
    for (const auto& [book, x] : state.books)
      append(book, x);
    for (const auto& [id, x] : of.records_)
      judge_presence(x);
    for (const auto& x : of.sights_)
      judge_sight(x);
    for (const auto& [book, entries] : histories_) {
      replay_messages(entries);
      replay_timers(book, entries);
      replay_jobs(entries);
    }
  }

  std::string violation; ///< The first one.

private:
  using history = std::vector<const Entry*>;

  void demand(bool holds, const Entry& x, std::string_view otherwise) {
    if (!holds && violation.empty())
      violation = complaint(x, otherwise);
  }

  [[nodiscard]] bool has(const Entry& x) const { return positions_.contains(x.id()); }

  void demand_outcome(const Entry& x) {
    demand(has(x) || (x.has_on_failure() && has(x.on_failure())), x, "has not run");
  }

  void append(const std::string& book, const Volume& volume) {
    auto& to = histories_[book];
    for (const auto id : volume.ids()) {
      const auto& x = *of_.records_.at(id).what;
      demand(positions_.emplace(id, to.size()).second, x, "is in its book twice");
      const auto is_archived
        = !volume.erased_book().empty() && id == *volume.ids().rbegin();
      demand(x.erases() == is_archived, x, "has not erased its book");
      to.push_back(&x);
    }
  }

  void judge_presence(const record& known) {
    const auto& x = *known.what;
    // A stored call expires by the wall clock.
    if (known.is_stored && !of_.seen_.has_had_wrong_clock())
      demand(has(x), x, "was stored, but has not run");
    if (!has(x))
      return demand(!known.must_count, x, "was acknowledged, but is not in its book");
    if (known.cause != 0)
      demand(positions_.contains(known.cause), x, "has run, but its sender has not");
    if (x.has_on_failure())
      demand(!has(x.on_failure()), x, "has run, and so has its failure method");
    if (x.way() == Entry::KEYED_CALL)
      demand(known.may_count, x, "has counted, although each attempt was refused");
  }

  /// Whether the erasure of the entry at `position` had run when the answer came.
  [[nodiscard]] bool is_erased(const sight& x, std::size_t position) const {
    const auto& entries = histories_.at(x.book);
    const auto erasure = std::find_if(
      entries.begin() + static_cast<std::ptrdiff_t>(position), entries.end(),
      [](const Entry* each) { return each->erases(); });
    return erasure != entries.end() && of_.seen_.first_run((*erasure)->id()) <= x.at;
  }

  void judge_sight(const sight& x) {
    if (!violation.empty()) // Entries may be missing.
      return;
    const auto before = positions_.at(x.before);
    if (x.id == 0 ? !is_erased(x, before) : positions_.at(x.id) < before)
      violation = stale_answer(x.book, x.before);
  }

  void replay_messages(const history& senders) {
    auto last_positions = std::map<std::pair<Entry::Way, std::string>, std::size_t>{};
    for (const auto* sender : senders)
      for (const auto& x : sender->sends())
        if (x.way() == Entry::TO_DESK) {
          demand(of_.seen_.has_run(x.id()), x, "has not run");
        } else if (may_be_dead_letter(x)) {
          demand(has(x) || !state_.needs_dead_letters, x, "is lost as a dead letter");
        } else if (
          (x.way() == Entry::MESSAGE || x.way() == Entry::EVENT) && !x.may_be_dropped()) {
          demand_outcome(x);
          if (const auto* at = find_or_null(positions_, x.id()))
            demand(
              std::exchange(last_positions[{x.way(), x.book()}], *at) <= *at, x,
              "has overtaken an earlier message");
        }
  }

  void replay_timers(const std::string& book, const history& entries) {
    const auto name_of = [](const Entry& x) {
      return x.name().empty() ? std::to_string(x.id()) : x.name();
    };
    auto waiting = std::map<std::string, const Entry*>{};
    for (const auto* x : entries) {
      if (
        x->way() == Entry::TIMER
        && of_.records_.at(of_.records_.at(x->id()).cause).what->book() == book) {
        const auto ended = waiting.extract(name_of(*x));
        demand(
          !ended.empty() && ended.mapped() == x, *x,
          "has run, although it was cancelled");
      }
      for (const auto& each : x->sends())
        if (each.way() == Entry::CANCEL)
          waiting.erase(each.name());
        else if (each.way() == Entry::TIMER)
          waiting[name_of(each)] = &each;
      if (x->erases())
        waiting.clear();
    }
    // Timers for other books are left, and so are refused ones.
    for (const auto& [name, x] : waiting)
      if (x->delay_ms() != endless_delay.count())
        demand_outcome(*x);
  }

  // A run may begin after its job was changed, so only the last change is certain.
  void replay_jobs(const history& entries) {
    auto last_changes = std::map<std::string, const Entry*>{};
    for (const auto* sender : entries)
      for (const auto& x : sender->sends())
        if (x.way() >= Entry::JOB)
          if (const auto* former = std::exchange(last_changes[x.name()], &x))
            demand(
              !of_.seen_.still_ticks(former->id()), *former,
              "goes on, although it was removed or replaced");
    for (const auto& [name, x] : last_changes)
      if (x->way() == Entry::JOB)
        demand_outcome(*x);
      else if (x->way() == Entry::RECURRING_JOB)
        demand(late_run_count(*x) >= late_runs_min, *x, "does not go on");
  }

  [[nodiscard]] std::ptrdiff_t late_run_count(const Entry& of) const {
    const auto& runs = state_.books.at(archive_name).runs();
    return std::count_if(runs.begin(), runs.end(), [&](const v1::Run& x) {
      return x.id() == of.id() && x.is_after_faults();
    });
  }

  const audit& of_;
  const final_state& state_;
  std::map<std::string, history> histories_; // Erased volumes come first.
  std::map<std::uint64_t, std::size_t> positions_;
};

std::string audit::judge(const final_state& x) const {
  return judgement{*this, x}.violation;
}

} // namespace troupe::ledger
