#include "router/sql/moves/mover.hpp"

#include "actors/base/containers.hpp"
#include "actors/base/noncopyable.hpp"
#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/marks.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;

// One mover's work on one move, until the move ends or a step fails.
//
// The map decides: a move has happened when the map names the target. Three rules keep one
// side whole, whoever dies or wakes up late:
//
// - The source is fenced only while the schema is held, or after the decision.
// - A mover changes the map only between a read of it and a check of its claim. Its successor
//   takes the claim and then raises the map's version, so that no such change can follow.
// - A mover checks its claim after it has taken a server, and never connects again. Its
//   successor takes the server, which ends that connection.

/// Calls throw `known_failure`: ec::in_use if another mover has claimed the move,
/// ec::cancelled if somebody has cancelled it, and ec::invalid_argument if it is impossible.
class move_attempt : public noncopyable {
public:
  /// Claims the move.
  move_attempt(
    sql::world& world, const move_config& config, const move_servers_maker& make,
    std::uint64_t id);

  /// Takes the move to its end.
  void run();

  /// Ends the pause that an earlier attempt may have left, and then stores why it has failed.
  void recover(const error& why);

private:
  [[nodiscard]] bool settle();
  void begin();
  void transfer();
  void approach();
  void with_pause(const std::function<bool()>& step);
  [[nodiscard]] bool try_pause(duration timeout, const std::function<bool()>& step);
  void finish();
  void give_up();

  void check_in();
  void check_jobs(const sharding_map& map) const;
  void check_claim(const schema_move& stored) const;
  void confirm();
  void enter(schema_move::phase next);
  void save();
  sharding_map change_map(const std::function<void(sharding_map&)>& change);

  sql::world& world_;
  move_config config_;
  schema_move move_;
  std::unique_ptr<move_servers> servers_;
  std::optional<std::uint64_t> jobs_begun_; // None: the schema's database is not sharded.
  bool is_transferring_ = false;            // It can be cancelled, and jobs disturb it.
  std::optional<time_point> held_since_;
  time_point saved_at_;
};

using move_phase = schema_move::phase;

constexpr auto progress_interval = duration{1s};
constexpr auto nodes_deadline = duration{10s};
constexpr auto failure_characters_max = std::size_t{600};

// Between pauses that have failed, statements run for at least as long as they have waited.
constexpr auto pause_rest_max = duration{30s};
constexpr auto pauses_max = 20;

// The attempt fails if its rounds have not become shorter for so long.
constexpr auto approach_deadline = duration{10min};

const sharded_database*
database_with(const sharding_map& map, const std::string& schema) {
  const auto* home = map.find(schema);
  return home != nullptr ? home : map.find(map.database_of(schema));
}

move_attempt::move_attempt(
  sql::world& world, const move_config& config, const move_servers_maker& make,
  std::uint64_t id)
    : world_{world}, config_{config}, move_{change_move(
                                        world, id, [](schema_move& x) { ++x.claim; })},
      servers_{make(move_, [this] { check_in(); })}, saved_at_{world.now()} {}

void move_attempt::run() {
  if (move_.has_ended())
    return;
  if (settle())
    return finish();
  if (move_.is_cancelled || move_.is_refused)
    return give_up();
  begin();
  transfer();
  finish();
}

void move_attempt::recover(const error& why) {
  if (move_.has_ended())
    return;
  const auto is_decided = settle();
  move_.now_in = is_decided ? move_phase::cleaning : move_phase::waiting;
  if (!is_decided && why == ec::invalid_argument)
    move_.is_refused = true;
  if (why == ec::invalid_argument || (why != ec::cancelled && !move_.is_refused))
    move_.failure = shown_line(sentence_of(why), failure_characters_max);
  save();
  if (move_.has_begun && !is_decided)
    servers_->take_source(); // A long query may go on there, and block DDL.
}

// -- steps

/// Returns whether the map names the target. Otherwise the source serves the schema now.
bool move_attempt::settle() {
  if (move_.now_in == move_phase::cleaning)
    return true;
  if (!move_.has_begun)
    return false;
  const auto map = change_map([](sharding_map& x) { ++x.version; });
  if (map.group_of(move_.schema) == move_.to)
    return true;
  if (map.held.contains(move_.schema)) {
    servers_->take_source();
    confirm();
    servers_->unfence();
    change_map([this](sharding_map& x) { x.held.erase(move_.schema); });
  }
  return false;
}

void move_attempt::begin() {
  ++move_.attempts;
  move_.rows = move_.bytes = move_.behind_bytes = 0;
  save();
  require_new_nodes(world_);
  const auto before = current_map(world_);
  if (const auto* database = database_with(before, move_.schema))
    jobs_begun_ = database->jobs_begun;
  check_jobs(before);
  is_transferring_ = true;
  servers_->take_source();
  servers_->take_target();
  confirm();
  servers_->check(before);
  move_.has_begun = true;
  enter(move_phase::copying);
  // A port refuses a database that two groups have, unless the map names one of them.
  const auto map = change_map([this](sharding_map& x) {
    x.groups.try_emplace(move_.schema, move_.from);
    check_jobs(x);
  });
  await_nodes(world_, map.version, nodes_deadline);
  servers_->prepare(map);
}

void move_attempt::transfer() {
  const auto timeout = config_.move_pause_max / 4;
  const auto take_snapshot = [this, timeout] {
    const auto step = [this, timeout] { return servers_->take_snapshot(timeout); };
    if (servers_->snapshot_stops_writes())
      with_pause(step);
    else if (!step())
      fail_task(ec::busy, "the source has given no snapshot");
  };
  take_snapshot();
  servers_->copy();
  enter(move_phase::following);
  approach();
  enter(move_phase::comparing);
  take_snapshot();
  servers_->compare();
  servers_->get_ready(current_map(world_));
  enter(move_phase::switching);
  with_pause([this, timeout] {
    if (!servers_->fence(timeout))
      return false;
    servers_->drain();
    change_map([this](sharding_map& x) {
      check_in(); // The longer the fence stands, the likelier is a stray table.
      check_jobs(x);
      x.groups[move_.schema] = move_.to;
      x.version += version_leap;
      x.held.erase(move_.schema);
    });
    is_transferring_ = false;
    return true;
  });
}

/// Follows the source until little is left for a pause.
void move_attempt::approach() {
  auto shortest = duration::max();
  for (auto gained_at = world_.now(); world_.now() - gained_at < approach_deadline;
       check_in()) {
    const auto began = world_.now();
    servers_->catch_up();
    const auto round = world_.now() - began;
    if (round <= config_.move_pause_max / 8)
      return;
    if (round < shortest) {
      shortest = round;
      gained_at = world_.now();
    }
  }
  fail_task(ec::busy, "the target, or a slave of it, does not keep up with the writes");
}

/// Repeats `step`, each time in a pause of its own, until it returns true.
void move_attempt::with_pause(const std::function<bool()>& step) {
  auto rest = duration{0};
  for (auto i = 0; i < pauses_max; ++i) {
    if (move_.now_in == move_phase::switching)
      approach();
    // The later the fence, the later a successor of this mover can lift it.
    if (try_pause(config_.move_pause_max / (i < 3 ? 4 : 2), step))
      return;
    save();
    rest = std::max(std::min(rest * 3 / 2, pause_rest_max), move_.pause);
    for (const auto until = world_.now() + rest; world_.now() < until; check_in())
      world_.sleep(100ms);
  }
  fail_task(ec::busy, move_.failure);
}

bool move_attempt::try_pause(duration timeout, const std::function<bool()>& step) {
  held_since_ = world_.now();
  const auto map = change_map([this](sharding_map& x) {
    check_jobs(x);
    x.held.insert(move_.schema);
  });
  const auto users = try_call([&] { await_nodes(world_, map.version, timeout, true); });
  const auto has_succeeded = !users && step();
  if (is_transferring_)
    change_map([this](sharding_map& x) { x.held.erase(move_.schema); });
  move_.pause = std::max(move_.pause, world_.now() - *held_since_);
  held_since_.reset();
  if (!has_succeeded)
    move_.failure = shown_line(
      "it waits for a moment without long transactions: "
        + (users ? sentence_of(users) : "a connection to the source uses the tables"),
      failure_characters_max);
  return has_succeeded;
}

void move_attempt::finish() {
  move_.behind_bytes = 0;
  enter(move_phase::cleaning);
  servers_->take_source();
  servers_->take_target();
  confirm();
  // A port with an older map repeats a statement whose table is missing, but not one whose
  // routine is. A node that does not answer must not keep the events from running.
  const auto version = current_map(world_).version;
  static_cast<void>(try_call([&] { await_nodes(world_, version, 2s); }));
  // Somebody may have dropped the schema meanwhile, and made a new one at the source.
  auto map = current_map(world_);
  const auto is_back = [&] { return map.group_of(move_.schema) == move_.from; };
  if (!is_back()) {
    servers_->pass_events();
    map = current_map(world_);
  }
  if (!is_back())
    servers_->retire(map);
  move_.ended = world_.wall_time();
  move_.events.clear();
  enter(move_phase::done);
  const auto rest = is_back()
                      ? "has it again, so its old tables stay there as troupe_fence_N"
                      : "keeps the old tables in " + move_.archive();
  world_.tell(
    move_.schema,
    fmt::format("it has moved from {0} to {1}; {0} {2}", move_.from, move_.to, rest));
}

void move_attempt::give_up() {
  if (move_.has_begun) {
    // A frozen mover's snapshot blocks DDL there. A source that is down is no obstacle.
    static_cast<void>(try_call([this] { servers_->take_source(); }));
    servers_->take_target();
    confirm();
    servers_->discard(current_map(world_));
  }
  move_.ended = world_.wall_time();
  enter(move_.is_refused ? move_phase::refused : move_phase::cancelled);
  world_.tell(
    move_.schema, fmt::format(
                    "it stays in {}: {}", move_.from,
                    move_.is_refused ? move_.failure : "its move is cancelled"));
}

// -- the catalog

void move_attempt::check_in() {
  if (held_since_) {
    if (world_.now() - *held_since_ > config_.move_pause_max)
      fail_task(
        ec::deadline_exceeded, "the switch has taken longer than sql.move_pause_max");
  } else if (is_transferring_ && world_.now() - saved_at_ >= progress_interval) {
    save();
    check_jobs(current_map(world_));
  }
}

/// Also checks that the schema is still at the source.
void move_attempt::check_jobs(const sharding_map& map) const {
  const auto group = map.group_of(move_.schema);
  if (!group.empty() && group != move_.from)
    fail_task(ec::invalid_argument, "{} is in {} now", move_.schema, group);
  const auto* database = database_with(map, move_.schema);
  if (
    database == nullptr ? jobs_begun_.has_value()
                        : database->job != 0 || database->jobs_begun != jobs_begun_)
    fail_task(ec::busy, "a job has changed the tables of the database");
}

void move_attempt::check_claim(const schema_move& stored) const {
  if (stored.claim != move_.claim)
    fail_task(ec::in_use, "another mover has taken the move over");
  if (stored.is_cancelled && is_transferring_)
    fail_task(ec::cancelled, "the move is cancelled");
}

void move_attempt::confirm() {
  change_move(world_, move_.id, [this](const schema_move& x) { check_claim(x); });
}

void move_attempt::enter(move_phase next) {
  move_.now_in = next;
  save();
}

void move_attempt::save() {
  change_move(world_, move_.id, [this](schema_move& x) {
    check_claim(x);
    move_.is_cancelled = x.is_cancelled;
    x = move_;
  });
  saved_at_ = world_.now();
}

sharding_map move_attempt::change_map(const std::function<void(sharding_map&)>& change) {
  return update_map(world_, [&](sharding_map& x) {
    confirm();
    change(x);
  });
}

// -- the queue of moves

constexpr auto move_alert = alert_kind{"sql_move_fails"};
constexpr auto failures_for_alert = 3;
constexpr auto urgent_cleanings_max = 6; // The rests between them outlast a failover.
constexpr auto mover_interval = duration{100ms};

} // namespace

void mover::run() {
  for (;;) {
    const auto moves = all_moves(world_);
    std::erase_if(retries_, [&](const auto& x) {
      const auto is_gone = std::ranges::count(moves, x.first, &schema_move::id) == 0;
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
const schema_move* mover::next_of(const std::vector<schema_move>& moves) {
  const auto find
    = [&](const auto& is_wanted, bool is_held = false) -> const schema_move* {
    const auto found = std::ranges::find_if(
      moves, [&](const schema_move& x) { return is_wanted(x) && is_rested(x, is_held); });
    return found == moves.end() ? nullptr : &*found;
  };
  const auto is_active = [](const schema_move& x) { return !x.has_ended(); };
  if (std::ranges::any_of(moves, is_active)) {
    const auto map = current_map(world_);
    const auto is_held
      = [&](const schema_move& x) { return is_active(x) && map.held.contains(x.schema); };
    if (std::ranges::any_of(moves, is_held))
      return find(is_held, true);
    const auto is_cleaning = [&](const schema_move& x) {
      return is_active(x) && x.has_begun && map.group_of(x.schema) == x.to
             && find_or(retries_, x.id).failures < urgent_cleanings_max;
    };
    if (std::ranges::any_of(moves, is_cleaning))
      return find(is_cleaning);
  }
  if (const auto* next = find(is_active)) {
    const auto* former = find([next](const schema_move& x) {
      return x.now_in == schema_move::phase::done && x.schema == next->schema
             && x.from == next->to;
    });
    return former != nullptr ? former : next;
  }
  return find([this](const schema_move& x) {
    return x.has_ended() && world_.wall_time() - x.ended >= config_.keep_moved;
  });
}

bool mover::is_rested(const schema_move& x, bool is_held) const {
  const auto* found = find_or_null(retries_, x.id);
  if (found == nullptr)
    return true;
  const auto failures = found->failures;
  const auto is_urgent
    = is_held || (x.is_cancelled && x.now_in == schema_move::phase::waiting);
  const auto rest = is_held     ? mover_interval
                    : is_urgent ? duration{1s}
                                : duration{500ms} * (1 << std::min(failures - 1, 7));
  return world_.now() - found->failed_at >= rest;
}

void mover::advance(const schema_move& x) {
  const auto why = try_call([&] { move_attempt{world_, config_, make_, x.id}.run(); });
  // If this fails too, the next attempt begins with the same steps.
  if (why && why != ec::in_use)
    static_cast<void>(try_call([&] {
      move_attempt{world_, config_, make_, x.id}.recover(why);
    }));
  note(x, why == ec::cancelled ? error{} : why);
}

void mover::forget(const schema_move& x) {
  note(x, try_call([&] {
         auto copy = x;
         if (x.now_in == schema_move::phase::done && world_.groups().contains(x.from)) {
           make_(copy, [] {})->drop_archive();
           world_.tell(x.schema, fmt::format("{} has dropped its old tables", x.from));
         }
         forget_move(world_, x.id);
       }));
}

void mover::note(const schema_move& x, const error& why) {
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

void watch_archives(sql::world& world) {
  for (;; world.sleep(20s)) {
    const auto before = all_moves(world);
    auto all = survey_groups(world);
    const auto after = all_moves(world);
    for (auto& [group, info] : all) {
      auto& names = info.databases;
      std::erase_if(names, [&](const std::string& x) {
        return !x.starts_with(archive_prefix)
               || std::ranges::count(before, x, &schema_move::archive) > 0
               || std::ranges::count(after, x, &schema_move::archive) > 0;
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
