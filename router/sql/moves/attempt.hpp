/// One mover's work on one move, until the move ends or a step fails.
///
/// The map decides: a move has happened when the map names the target. Three rules keep one
/// side whole, whoever dies or wakes up late:
///
/// - The source is fenced only while the schema is held, or after the decision.
/// - A mover changes the map only between a read of it and a check of its claim. Its successor
///   takes the claim and then raises the map's version, so that no such change can follow.
/// - A mover checks its claim after it has taken a server, and never connects again. Its
///   successor takes the server, which ends that connection.
#pragma once

#include "actors/base/error.hpp"
#include "actors/base/time.hpp"
#include "router/sql/keeper/world.hpp"
#include "router/sql/moves/config.hpp"
#include "router/sql/moves/move.hpp"
#include "router/sql/moves/servers.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace troupe::sql {

/// Calls throw `known_failure`: ec::in_use if another mover has claimed the move,
/// ec::cancelled if somebody has cancelled it, and ec::invalid_argument if it is impossible.
class move_attempt {
public:
  /// Claims the move.
  move_attempt(
    sql::world& world, const move_config& config, const move_servers_maker& make,
    std::uint64_t id);
  move_attempt(const move_attempt&) = delete;
  move_attempt& operator=(const move_attempt&) = delete;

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
  void check_claim(const sql_move& stored) const;
  void confirm();
  void enter(sql_move::phase next);
  void save();
  sharding_map change_map(const std::function<void(sharding_map&)>& change);

  sql::world& world_;
  move_config config_;
  sql_move move_;
  std::unique_ptr<move_servers> servers_;
  std::optional<std::uint64_t> jobs_begun_; // None: the schema's database is not sharded.
  bool is_transferring_ = false;            // It can be cancelled, and jobs disturb it.
  std::optional<time_point> held_since_;
  time_point saved_at_;
};

} // namespace troupe::sql
