/// The simulator's fault injector (nemesis): causes planned network, process, disk and clock
/// faults. Call `begin`, run the simulation, then call `heal`.
#pragma once

#include "actors/base/random.hpp"
#include "actors/sim/transport.hpp"
#include "apps/lab/plan/fault_plan.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "apps/lab/world/machine.hpp"
#include "apps/lab/world/mark_faults.hpp"
#include "apps/lab/world/quiet_periods.hpp"
#include "apps/lab/world/replica_watch.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace troupe::lab {

class backup_probe;

class world_nemesis {
public:
  /// Everything in it outlives the nemesis.
  struct environment {
    virtual_engine* engine = nullptr;
    sim::fabric* network = nullptr;
    const std::vector<std::unique_ptr<machine>>* machines = nullptr;
    group_checks* groups = nullptr; ///< Knows the master of each shard.
    run_trace* trace = nullptr;
    std::size_t shard_count = 1;
    std::size_t replica_count = 3;
    std::size_t node_count = 3;
    backup_probe* backups = nullptr; ///< Takes and restores backups.
    mark_faults* marks = nullptr;
  };

  explicit world_nemesis(environment in) : in_{in}, calm_{in.node_count} {}

  /// The faults that seeds draw from by default.
  [[nodiscard]] static fault_kinds kinds();

  /// The other faults that it supports. Among `kinds`, they would change the run of each seed.
  [[nodiscard]] static fault_kinds further_kinds() {
    return {fault_kind::starve, fault_kind::wrong_mtu};
  }

  /// Schedules the faults of `plan`. @pre it supports all of them.
  void begin(const fault_plan& plan);

  /// Causes the fault now, unless all have ended.
  void strike(const planned_fault& what);

  /// Ends all faults, drops the rest of the plan, and starts all nodes.
  void heal();

  /// Causes planned disk damage that only a live master can notice: a rollback, or zeros in place
  /// of the log's end. troupe does not guarantee to survive that together with other faults, so
  /// call this after `heal`, when the cluster works. Returns the time until the damaged node
  /// restarts; 0 if no such fault has struck.
  duration cause_hidden_damage();

  /// Whether a node may have used a wrong wall clock for lack of peers to compare with. That holds
  /// for a single node, and for a node that booted with the wrong clock and either is the only
  /// replica of a shard or may have met only nodes that had just booted, too.
  [[nodiscard]] bool were_clocks_unchecked() const;

  /// The total length of simulated outages. The nodes' clocks include it; the engine's does not.
  [[nodiscard]] const duration& skipped_time() const { return skipped_; }

  /// Causes no more faults, and starts no node.
  void stop() { healed_ = stopped_ = true; }

  /// Call this when a node has ended by itself, with the error `why`, or with none after
  /// a leave. Returns whether a fault was the reason; then the node will be started.
  bool explain_end(machine& of, const error& why);

  /// Call this when node `from` replies to node `to`. May reset their connection to lose the reply.
  void replying(std::size_t from, std::size_t to);

  /// How often each kind of fault occurred.
  [[nodiscard]] const fault_counts& counts() const { return counts_; }
  /// The target of the last fault that struck, or both ends of a `single_link`.
  [[nodiscard]] const std::vector<std::string>& last_targets() const {
    return last_targets_;
  }
  [[nodiscard]] std::uint64_t crash_count() const { return crash_count_; }

  /// For each pair of nodes, the time since which it has had no faults except crashes and pauses.
  [[nodiscard]] const quiet_periods& calm() const { return calm_; }

private:
  /// A fault that begins.
  struct new_fault {
    const planned_fault* what;
    random_source random;
    duration length;
    std::vector<std::string> targets{};
  };
  struct known_kind;
  static const std::vector<known_kind>& table();

  // Each returns whether the fault had an effect.
  bool partition(new_fault& x);
  bool halves(new_fault& x);
  bool ring(new_fault& x);
  bool one_way(new_fault& x);
  bool single_link(new_fault& x);
  bool isolate(new_fault& x);
  bool flap(new_fault& x);
  bool stall(new_fault& x);
  bool delay(new_fault& x);
  bool reset(new_fault& x);
  bool lost_reply(new_fault& x);
  bool kill(new_fault& x);
  bool kill_all(new_fault& x);
  bool restart(new_fault& x);
  bool power_loss(new_fault& x);
  bool blackout(new_fault& x);
  bool restart_loop(new_fault& x);
  bool leave(new_fault& x);
  bool pause(new_fault& x);
  bool slow_disk(new_fault& x);
  bool stall_disk(new_fault& x);
  bool write_crash(new_fault& x);
  bool bit_flip(new_fault& x);
  bool wipe(new_fault& x);
  bool clock_rate(new_fault& x);
  bool wall_jump(new_fault& x);
  bool members(new_fault& x);
  bool move_slots(new_fault& x);
  bool lost_end(new_fault& x);
  bool rollback(new_fault& x);
  bool disk_fills(new_fault& x);
  bool end_actor(new_fault& x);
  bool outage(new_fault& x);
  bool set_back(new_fault& x);
  bool buggify(new_fault& x);
  bool starve(new_fault& x);
  bool wrong_mtu(new_fault& x);

  [[nodiscard]] machine& pick(new_fault& x);
  [[nodiscard]] machine& find_target(new_fault& x);
  /// Calls `strike_link(from, to)` for both directions of each link of `x`.
  void for_links_of(
    const machine& x,
    const std::function<void(const machine&, const machine&)>& strike_link);
  void starve_until(machine& x, duration stopped, duration until);
  [[nodiscard]] machine& other_than(const machine& x, random_source& random);
  [[nodiscard]] std::size_t index_of(const machine& x) const;
  void
  cut_pairs(duration length, const std::function<bool(std::size_t, std::size_t)>& wanted);
  void cut(const machine& from, const machine& to, duration length);
  void disturb(const machine& from, const machine& to, duration length);
  void end(machine& x, crash_kind how, duration back_after);
  void boot_later(machine& x, duration delay);
  [[nodiscard]] bool may_damage(const machine& x) const;
  void hide_damage(new_fault& x, std::function<void()> damage);
  void mend_wall_clock();
  [[nodiscard]] std::vector<machine*> victims_of_outage(new_fault& x) const;
  void skip_time(duration length);
  /// Writes to the catalog (the metadata shard), as an operator's command would. May fail.
  bool write_entry(const std::string& key, std::string value, random_source& random);

  environment in_;
  fault_plan plan_;
  quiet_periods calm_;
  bool healed_ = false;
  bool stopped_ = false;
  std::map<const machine*, duration> away_; // How long nodes that leave stay away.
  duration replies_lost_until_{};
  random_source reply_random_{0};
  machine* damaged_ = nullptr;          // One at most: a majority must keep its disks.
  std::function<void()> hidden_damage_; // Will strike `damaged_`.
  duration hidden_pause_{};
  duration skipped_{};
  std::map<std::size_t, duration> next_actor_end_; // By machine.
  bool is_a_disk_full_ = false;
  machine* wrong_clock_ = nullptr;          // One at most: a majority must know the time.
  std::uint64_t life_with_right_clock_ = 0; // 0: that machine's node was not ready.
  bool were_all_ready_ = true;              // At each jump.
  bool were_clocks_unchecked_ = false;      // During an earlier jump.
  fault_counts counts_;
  std::vector<std::string> last_targets_;
  std::uint64_t crash_count_ = 0;
};

} // namespace troupe::lab
