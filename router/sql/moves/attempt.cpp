#include "router/sql/moves/attempt.hpp"

#include "router/sql/keeper/action.hpp"
#include "router/sql/keeper/marks.hpp"
#include "router/sql/moves/move_wire.hpp"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

namespace troupe::sql {

namespace {

using namespace std::chrono_literals;
using move_phase = sql_move::phase;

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

} // namespace

move_attempt::move_attempt(
  sql::world& world, const move_config& config, const move_servers_maker& make,
  std::uint64_t id)
    : world_{world}, config_{config}, move_{change_move(
                                        world, id, [](sql_move& x) { ++x.claim; })},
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
      sql_throw(ec::busy, "the source has given no snapshot");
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
  sql_throw(ec::busy, "the target, or a slave of it, does not keep up with the writes");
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
  sql_throw(ec::busy, move_.failure);
}

bool move_attempt::try_pause(duration timeout, const std::function<bool()>& step) {
  held_since_ = world_.now();
  const auto map = change_map([this](sharding_map& x) {
    check_jobs(x);
    x.held.insert(move_.schema);
  });
  const auto users
    = sql_attempt([&] { await_nodes(world_, map.version, timeout, true); });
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
  static_cast<void>(sql_attempt([&] { await_nodes(world_, version, 2s); }));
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
    static_cast<void>(sql_attempt([this] { servers_->take_source(); }));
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
      sql_throw(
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
    sql_throw(ec::invalid_argument, "{} is in {} now", move_.schema, group);
  const auto* database = database_with(map, move_.schema);
  if (
    database == nullptr ? jobs_begun_.has_value()
                        : database->job != 0 || database->jobs_begun != jobs_begun_)
    sql_throw(ec::busy, "a job has changed the tables of the database");
}

void move_attempt::check_claim(const sql_move& stored) const {
  if (stored.claim != move_.claim)
    sql_throw(ec::in_use, "another mover has taken the move over");
  if (stored.is_cancelled && is_transferring_)
    sql_throw(ec::cancelled, "the move is cancelled");
}

void move_attempt::confirm() {
  change_move(world_, move_.id, [this](const sql_move& x) { check_claim(x); });
}

void move_attempt::enter(move_phase next) {
  move_.now_in = next;
  save();
}

void move_attempt::save() {
  change_move(world_, move_.id, [this](sql_move& x) {
    check_claim(x);
    move_.is_cancelled = x.is_cancelled;
    x = move_;
  });
  saved_at_ = world_.now();
}

sharding_map move_attempt::change_map(const std::function<void(sharding_map&)>& change) {
  return sql_change_map(world_, [&](sharding_map& x) {
    confirm();
    change(x);
  });
}

} // namespace troupe::sql
