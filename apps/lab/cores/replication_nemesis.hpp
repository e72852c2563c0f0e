/// The fault injector (Jepsen's "nemesis") in the simulation of one shard's replicas, each on its
/// own host. Each planned fault draws its target, strength and length from its seed when it begins.
#pragma once

#include "actors/base/random.hpp"
#include "apps/lab/cores/replication_host.hpp"
#include "apps/lab/cores/replication_network.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "apps/lab/plan/fault_plan.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <vector>

namespace troupe::lab {

class replication_nemesis {
public:
  struct environment {
    event_queue* events = nullptr;
    replication_network* network = nullptr;
    const std::vector<std::unique_ptr<replication_host>>* hosts = nullptr;
    std::function<void(fault_kind)> struck; ///< Called when a fault takes effect.
    std::function<void(random_source&)> change_members; ///< Adds or removes replicas.
    std::function<void(random_source&)> move_slots;     ///< Moves keys to another shard.
    bool leases = false; ///< Clocks must stay within the drift that leases allow.
  };

  /// The faults that it supports.
  [[nodiscard]] static fault_kinds kinds();

  /// Whether a fault of this kind lasts for the whole fault phase if it is planned for time zero.
  [[nodiscard]] static bool may_last(fault_kind kind);

  /// Whether the fault destroys data of a replica.
  [[nodiscard]] static bool is_damage(fault_kind kind);

  explicit replication_nemesis(environment in) : in_{std::move(in)} {}

  /// Schedules the faults of `plan` on the event queue.
  void begin(const fault_plan& plan);

  /// Ends all disturbances, and drops the rest of the plan.
  void stop();

  /// Call this after each event, because some faults wait for a new master.
  void after_event();

  /// Call this when a planned failure in the middle of a write has ended `host`.
  void died(replication_host& host, replication_host::crash_kind how);

  /// Starts `host` again after `delay`, if it is down then.
  void restart_later(replication_host& host, duration delay);

private:
  /// A fault that begins.
  struct new_fault {
    const planned_fault& what;
    random_source& random;

    /// The planned length, or a random one. None when it lasts until `stop`.
    [[nodiscard]] std::optional<duration> length(duration low, duration high) const;
  };
  struct known_kind;
  static const std::vector<known_kind>& table();

  void strike(const planned_fault& fault);
  [[nodiscard]] replication_host& victim(const new_fault& x) const;
  [[nodiscard]] replication_host* some_master() const;
  /// Runs `what` after `delay`, while faults are on.
  void later(duration delay, std::function<void()> what);
  void struck(const new_fault& x) { in_.struck(x.what.kind); }

  // Messages.
  void disturb(const new_fault& x, disturbance what);
  void lose(const new_fault& x);
  void duplicate(const new_fault& x);
  void delay(const new_fault& x);
  void reorder(const new_fault& x);
  void late_votes(const new_fault& x);
  void ship_unasked(const new_fault& x);
  void ship_some(random_source& random);

  // Links.
  void cut(const link_set& links, duration length);
  [[nodiscard]] link_set around(const replication_host& host, bool one_way) const;
  [[nodiscard]] link_set some_links(random_source& random, bool one_way) const;
  void cut_some(const new_fault& x, bool one_way);
  [[nodiscard]] bool cut_off_a_master(const new_fault& x, bool one_way);
  void partition(const new_fault& x) { cut_some(x, false); }
  void one_way(const new_fault& x) { cut_some(x, true); }
  void single_link(const new_fault& x);
  void flap(const new_fault& x);
  void swizzle(const new_fault& x);

  // Processes.
  void crash_one(const new_fault& x, replication_host::crash_kind how);
  void kill(const new_fault& x) { crash_one(x, replication_host::crash_kind::process); }
  void power_loss(const new_fault& x) {
    crash_one(x, replication_host::crash_kind::power);
  }
  void die_inside_a_write(const new_fault& x, replication_host::crash_kind how);
  void write_crash(const new_fault& x) {
    die_inside_a_write(x, replication_host::crash_kind::process);
  }
  void torn_tail(const new_fault& x) {
    die_inside_a_write(x, replication_host::crash_kind::power);
  }
  void blackout(const new_fault& x);
  void restart_loop(const new_fault& x);
  void pause(const new_fault& x);

  // Disks, clocks, load.
  void slow_disk(const new_fault& x);
  void stall_disk(const new_fault& x);
  void bit_flip(const new_fault& x);
  void lost_files(const new_fault& x);
  void wipe(const new_fault& x);
  void clock_rate(const new_fault& x);
  void clock_jump(const new_fault& x);
  void slow_apply(const new_fault& x);
  void short_log(const new_fault& x);
  void members(const new_fault& x);
  void move_slots(const new_fault& x);

  // Masters.
  void
  suspect_master(random_source& random, const replication_host& except, duration within);
  void transfer(const new_fault& x);
  void hint(const new_fault& x);
  void coup(const new_fault& x);
  void depose(replication_host& master);
  void usurp(const new_fault& x);
  void hear_again(const new_fault& x);

  environment in_;
  bool on_ = true;

  // In a coup, new masters are deposed until `coups_until_`.
  std::optional<random_source> coup_random_;
  time_point coups_until_;
  epoch newest_mastership_; ///< The last one that the coup has seen.
};

} // namespace troupe::lab
