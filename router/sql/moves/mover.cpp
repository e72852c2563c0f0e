#include "router/sql/moves/mover.hpp"

#include "actors/base/containers.hpp"
#include "router/sql/keeper/marks.hpp"
#include "router/sql/moves/attempt.hpp"
#include "router/sql/moves/move_wire.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

constexpr auto move_alert = alert_kind{"sql_move_fails"};
constexpr auto failures_for_alert = 3;
constexpr auto urgent_cleanings_max = 6; // The rests between them outlast a failover.
constexpr auto mover_interval = duration{100ms};

} // namespace

void mover::run() {
  for (;;) {
    const auto moves = all_moves(world_);
    std::erase_if(retries_, [&](const auto& x) {
      const auto is_gone = std::ranges::count(moves, x.first, &sql_move::id) == 0;
      if (is_gone)
        world_.alert(move_alert, x.second.subject, {});
      return is_gone;
    });
    const auto* next = moves.empty() ? nullptr : next_of(moves);
    if (next == nullptr && retries_.empty())
      return;
    if (next == nullptr)
      world_.sleep(mover_interval);
    else if (next->has_ended())
      forget(*next);
    else
      advance(*next);
  }
}

/// A schema that is held comes first, and while it is held no other one begins to move. The
/// same holds for the first tries of a clean-up, for which events wait. Old tables make room
/// before their schema returns.
const sql_move* mover::next_of(const std::vector<sql_move>& moves) {
  const auto find = [&](const auto& is_wanted, bool is_held = false) -> const sql_move* {
    const auto found = std::ranges::find_if(
      moves, [&](const sql_move& x) { return is_wanted(x) && is_rested(x, is_held); });
    return found == moves.end() ? nullptr : &*found;
  };
  const auto is_active = [](const sql_move& x) { return !x.has_ended(); };
  if (std::ranges::any_of(moves, is_active)) {
    const auto map = current_map(world_);
    const auto is_held
      = [&](const sql_move& x) { return is_active(x) && map.held.contains(x.schema); };
    if (std::ranges::any_of(moves, is_held))
      return find(is_held, true);
    const auto is_cleaning = [&](const sql_move& x) {
      return is_active(x) && x.has_begun && map.group_of(x.schema) == x.to
             && find_or(retries_, x.id).failures < urgent_cleanings_max;
    };
    if (std::ranges::any_of(moves, is_cleaning))
      return find(is_cleaning);
  }
  if (const auto* next = find(is_active)) {
    const auto* former = find([next](const sql_move& x) {
      return x.now_in == sql_move::phase::done && x.schema == next->schema
             && x.from == next->to;
    });
    return former != nullptr ? former : next;
  }
  return find([this](const sql_move& x) {
    return x.has_ended() && world_.wall_time() - x.ended >= config_.keep_moved;
  });
}

bool mover::is_rested(const sql_move& x, bool is_held) const {
  const auto found = retries_.find(x.id);
  if (found == retries_.end())
    return true;
  const auto failures = found->second.failures;
  const auto is_urgent
    = is_held || (x.is_cancelled && x.now_in == sql_move::phase::waiting);
  const auto rest = is_held     ? mover_interval
                    : is_urgent ? duration{1s}
                                : duration{500ms} * (1 << std::min(failures - 1, 7));
  return world_.now() - found->second.failed_at >= rest;
}

void mover::advance(const sql_move& x) {
  const auto why = sql_attempt([&] { move_attempt{world_, config_, make_, x.id}.run(); });
  // If this fails too, the next attempt begins with the same steps.
  if (why && why != ec::in_use)
    static_cast<void>(sql_attempt([&] {
      move_attempt{world_, config_, make_, x.id}.recover(why);
    }));
  note(x, why == ec::cancelled ? error{} : why);
}

void mover::forget(const sql_move& x) {
  note(x, sql_attempt([&] {
         auto copy = x;
         if (x.now_in == sql_move::phase::done && world_.groups().contains(x.from)) {
           make_(copy, [] {})->drop_archive();
           world_.tell(x.schema, fmt::format("{} has dropped its old tables", x.from));
         }
         forget_move(world_, x.id);
       }));
}

void mover::note(const sql_move& x, const error& why) {
  if (!why) {
    if (retries_.erase(x.id) > 0)
      world_.alert(move_alert, x.schema, {});
    return;
  }
  auto& entry = retries_[x.id];
  entry = {x.schema, entry.failures + 1, world_.now()};
  const auto text = fmt::format(
    "{} {} {}: {}", x.has_ended() ? "dropping the old tables of" : "the move of",
    x.schema, entry.failures == 1 ? "has failed, and begins again" : "keeps failing",
    sentence_of(why));
  if (entry.failures == 1 && why != ec::invalid_argument)
    world_.tell(entry.subject, text);
  if (entry.failures >= failures_for_alert)
    world_.alert(move_alert, entry.subject, text);
}

void watch_sql_archives(sql::world& world) {
  for (;; world.sleep(20s)) {
    const auto before = all_moves(world);
    auto all = survey_sql_groups(world);
    const auto after = all_moves(world);
    for (auto& [group, info] : all) {
      auto& names = info.databases;
      std::erase_if(names, [&](const std::string& x) {
        return !x.starts_with(archive_prefix)
               || std::ranges::count(before, x, &sql_move::archive) > 0
               || std::ranges::count(after, x, &sql_move::archive) > 0;
      });
      if (info.failure.empty())
        world.alert(
          {"sql_old_tables"}, group,
          names.empty()
            ? ""
            : fmt::format(
              "{} has old tables of moves that this cluster does not know: {}. Remove them at its "
              "master once you have checked the moved databases",
              group, fmt::join(names, ", ")));
    }
  }
}

} // namespace troupe::sql
