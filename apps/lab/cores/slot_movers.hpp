/// Simulates moving hash slots between two shards, and the catalog (metadata) that records moves.
/// Two movers (coordinators of a move) take turns at random moments, as when the catalog's master
/// changes. Writes to the catalog may be executed although they are reported as failed. The movers'
/// requests to shards may arrive twice, and seconds late.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/check/slot_checker.hpp"
#include "apps/lab/cores/append_evaluator.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "storage/model/requests.hpp"
#include "storage/replica/replica.hpp"
#include "storage/slots/slot_mover.hpp"
#include "storage/store/memory_store.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

namespace troupe::lab {

/// A second shard, to which slots of the simulated one move. It has a single replica, whose
/// disk is slow but never fails.
class partner_shard {
public:
  static constexpr auto id = shard_id{6};

  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    slot_checker* slots = nullptr;
    std::function<void(const storage::answer&)> answer;
  };

  explicit partner_shard(environment in);

  using event = std::function<storage::replica_output(storage::replica&, time_point)>;
  void handle(const event& what); ///< Runs `what` on the replica, and performs its I/O.

private:
  void soon(event what);

  environment in_;
  append_evaluator commands_;
  storage::memory_store store_;
  storage::replica core_;
  time_point wake_at_ = time_point::max();
};

class slot_movers {
public:
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    shard_id own;     ///< The shard under test. It has all slots at first.
    shard_id partner; ///< The `partner_shard`.
    std::function<void(shard_id to, std::size_t replica, storage::move_request)> ask;
    std::function<std::size_t()> replica_count; ///< Counts the replicas of `own`.
  };

  /// The slot of the clients, and two unused ones. The readers at slaves use the next one.
  static constexpr auto moved_slots = storage::slot_range{slot{40}, slot{42}};

  /// The movers' tickets (request ids) start here. Clients have smaller ones.
  static constexpr auto first_ticket = std::uint64_t{1} << 42;

  explicit slot_movers(environment in);

  /// Requests a move of the clients' slots to the other shard. `random` times a change of movers.
  void change(random_source& random);

  /// The catalog no longer fails.
  void heal() { is_healed_ = true; }

  /// Passes a shard's answer to the mover that asked. Returns false if it is not for a mover.
  bool answered(const storage::answer& x);

  /// The owner of a slot in the catalog's map.
  [[nodiscard]] shard_id owner_of(slot x) const;

  /// Whether no move is under way.
  [[nodiscard]] bool is_idle() const { return !catalog_.plan.move; }

private:
  struct mover {
    storage::slot_mover core;
    std::map<std::uint64_t, storage::slot_mover::question> asking{}; // By request number.
    std::uint64_t request_number = 0;                                // Counts them.
    std::size_t replica = 0; // Believed to be the master of `own`.
  };

  void perform(mover& x, storage::slot_mover::output out);
  void write(mover& x, const storage::slot_mover::plan_write& what);
  void attempt(mover& x, std::uint64_t request_number);
  void tell_all();
  void soon(std::function<void()> what);
  [[nodiscard]] bool fails() { return !is_healed_ && in_.random->chance(0.03); }
  [[nodiscard]] time_point now() const { return in_.events->now(); }

  environment in_;
  storage::slot_entries catalog_;
  std::array<mover, 2> movers_;
  std::size_t active_ = 0;
  /// The mover and the request number of each ticket.
  std::map<storage::ticket, std::pair<mover*, std::uint64_t>> tickets_;
  std::uint64_t last_ticket_ = first_ticket;
  bool is_healed_ = false;
};

} // namespace troupe::lab
