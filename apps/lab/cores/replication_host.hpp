/// A simulated machine with a disk and one replica's core, the replication state machine without
/// I/O. The host performs the I/O that the core asks for. Call `create`, then `start`.
#pragma once

#include "actors/base/random.hpp"
#include "actors/sim/disk.hpp"
#include "apps/lab/check/replication_checker.hpp"
#include "apps/lab/check/slot_checker.hpp"
#include "apps/lab/cores/replication_options.hpp"
#include "apps/lab/plan/event_queue.hpp"
#include "apps/lab/plan/run_trace.hpp"
#include "storage/log/replica_files.hpp"
#include "storage/replica/reader.hpp"
#include "storage/replica/replica.hpp"
#include "storage/store/memory_store.hpp"

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace troupe::lab {

class replication_host {
public:
  enum class crash_kind { process, power };

  /// Connects the host to the simulator. Everything in it outlives the host.
  struct environment {
    event_queue* events = nullptr;
    random_source* random = nullptr;
    replication_checker* checker = nullptr;
    slot_checker* slots = nullptr;
    run_trace* trace = nullptr;
    std::function<void(storage::message)> send;         ///< To another replica.
    std::function<void(const storage::answer&)> answer; ///< To a client.
    /// Called when the process has ended because of its disk.
    std::function<void(replication_host&, crash_kind)> died;
    std::function<void()> after_event; ///< Called after each event of the core.
    std::function<const replication_host&(replica_id)> host_of;
    std::function<void(const std::string&)> count; ///< Increments a named statistic.
  };

  replication_host(
    environment in, storage::identity who, node_id node,
    const replication_options& options);

  /// Creates and syncs the replica's files from a new shard's initial state. If `with` is none, the
  /// replica joins an existing shard.
  void create(std::optional<storage::founding> with);
  void start(); ///< Recovers from the disk. @pre neither `up()` nor `gone()`.

  /// These do nothing while the host is down. After a crash, it stays down until `start`.
  void crash(crash_kind how);
  void pause(duration length);
  /// Makes each sync take `latency` until `until`.
  void slow_disk(duration latency, time_point until);
  /// From now on, some syncs take long.
  void have_hiccups() { hiccups_ = true; }
  /// From now on, the log deletes records that only slaves need.
  void shorten_log() { shortens_log_ = true; }
  /// Makes the key-value store take up to `latency` to apply each batch, until `until`.
  void slow_apply(duration latency, time_point until);
  /// Ends the process, or the power of the machine, in the middle of a change to the
  /// disk, after `changes` other ones.
  void fail_disk_after(std::uint64_t changes, crash_kind how);
  /// Like `fail_disk_after`, but counts from the next time that the log loses records at either
  /// end.
  void fail_disk_after_removal(std::uint64_t changes, crash_kind how);
  /// Ends all faults of disk, store and pause.
  void heal();
  /// Flips a bit of durable data. Returns false when there is none.
  /// @pre it is not up.
  [[nodiscard]] bool flip_a_bit(random_source& random);
  /// Removes the files of the replica, or the log. The node still knows that they existed. Like
  /// `wipe`, but unlike `retire`, requires that the host is down.
  void lose_files();
  void wipe();   ///< Erases the disk. The replica is `gone`, and never returns.
  void retire(); ///< Deletes the replica, because it is no longer a member.

  /// From now on, the clock runs `rate` times as fast as true time.
  void set_clock_rate(double rate);
  void jump_clock(duration by); ///< Sets the clock forward.

  /// Describes an event in the trace. `what` must be a literal.
  struct cause {
    const char* what;
    replica_id from{};        ///< The sender, if the event is a message.
    std::uint64_t detail = 0; ///< A number for the content.
  };
  using event = std::function<storage::replica_output(storage::replica&, time_point)>;
  /// Lets the core handle an event: now, or at the end of a pause. Does nothing when
  /// the host is down.
  void handle(const cause& why, event what);

  /// Answers a read without an event of the core. Returns false if the core must handle it.
  /// @pre it is not paused.
  [[nodiscard]] bool read_now(const storage::read_request& x);

  [[nodiscard]] replica_id id() const { return self_.who.replica; }
  /// The name of the node, such as "n1".
  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::uint64_t crash_count() const { return crash_count_; }
  [[nodiscard]] bool up() const { return core_ != nullptr; }
  [[nodiscard]] bool gone() const { return gone_; }
  /// Whether the replica runs, and is not quarantined (excluded because of damaged files).
  [[nodiscard]] bool healthy() const { return up() && !core_->state().quarantined; }
  [[nodiscard]] const storage::replica_state& state() const { return core_->state(); }
  [[nodiscard]] bool holds_lease() const;
  [[nodiscard]] storage::memory_store& store() { return *stores_.at(store_number_); }
  [[nodiscard]] time_point paused_until() const { return paused_until_; }

private:
  /// The rows of the store. Some of them are not in memory when the core asks.
  class partly_cold_rows final : public storage::row_view {
  public:
    explicit partly_cold_rows(const replication_host& host) : host_{&host} {}
    [[nodiscard]] std::optional<storage::row>
    get(storage::slot_space in, std::string_view key) const override;
    [[nodiscard]] storage::memory_read
    try_get(storage::slot_space in, std::string_view key) const override;
    void scan(
      storage::slot_space in, std::string_view from,
      const storage::row_visitor& visit) const override;

  private:
    const replication_host* host_;
  };

  [[nodiscard]] std::optional<storage::direct_reply>
  read_directly(const storage::read_request& x);
  void boot();
  void set_clock(time_point local, double rate);
  [[nodiscard]] time_point local_now() const;
  [[nodiscard]] time_point true_time_of(time_point local) const;
  /// Runs `what` after `delay`, and not in a pause or after the end of this process.
  void later(duration delay, std::function<void()> what);
  void at(time_point when, std::function<void()> what);
  void note(std::string_view kind, std::string_view payload = {});
  void note(const cause& why);
  [[nodiscard]] duration sync_latency();
  [[nodiscard]] duration apply_latency();
  [[nodiscard]] storage::recovered recover();
  [[nodiscard]] std::vector<storage::record_ptr> records_after(lsn last) const;

  void pump();
  void perform(storage::replica_output out);
  // The functions that return a bool return false if the disk has ended the process.
  [[nodiscard]] bool change_log(const storage::replica_output& out);
  [[nodiscard]] bool cut_log(lsn last);
  [[nodiscard]] bool release_log(lsn last);
  void begin_removal();
  [[nodiscard]] bool sync_log();
  [[nodiscard]] bool begin_sync();
  void finish_sync(std::uint64_t cut, lsn end);
  void perform_loads(std::vector<storage::row_load> asked);
  void perform_read(storage::cold_read asked);
  void perform_job(const std::shared_ptr<const storage::long_job>& job);
  void perform_apply(storage::apply_batch batch);
  void fetch_copy(replica_id from);
  [[nodiscard]] bool install_copy(const storage::checkpoint_install& what);
  void expire_rows();
  void plan_wake(time_point local);
  /// Ends the process when `failure` is an error. Returns whether the process runs.
  [[nodiscard]] bool survives(const error& failure);

  environment in_;
  storage::replica_config self_;
  node_id node_;
  replication_options options_;
  storage::node_log_config log_config_;
  std::string name_;
  std::string payload_; ///< The next line of the trace. A member, to reuse its memory.

  // The clock showed `clock_base_` at the true time `clock_set_`.
  time_point clock_set_;
  time_point clock_base_;
  double clock_rate_ = 1.0;

  sim::memory_disk disk_;
  std::map<storage::store_number, std::shared_ptr<storage::memory_store>> stores_;
  storage::store_number store_number_; ///< Names the store in use.
  partly_cold_rows rows_{*this};
  storage::replica_reader reader_{nullptr};
  std::optional<storage::founding> founding_;
  storage::node_log_ptr log_;
  std::unique_ptr<storage::replica_files> files_;
  std::unique_ptr<storage::replica> core_;
  std::uint64_t life_ = 0; ///< Incremented by every start and every end.
  bool damaged_ = false;   ///< By a fault: the replica may be quarantined.
  bool gone_ = false;      ///< The disk was wiped, so the replica never returns.

  time_point paused_until_;
  bool hiccups_ = false;
  int short_scans_left_ = 1; // Each aborts a move, and most moves should get further.
  bool shortens_log_ = false;
  duration slow_sync_{};
  time_point slow_until_;
  duration slow_apply_{};
  time_point slow_apply_until_;
  crash_kind when_disk_fails_ = crash_kind::process;
  std::optional<std::uint64_t> fail_after_removal_; ///< After this many changes.
  std::uint64_t crash_count_ = 0;

  std::deque<storage::replica_output> held_; ///< Outputs that wait for a hard state.
  bool saving_ = false;
  bool front_saved_ = false;
  bool syncing_ = false;
  bool sync_again_ = false;
  bool owes_sync_ = false; // For records that were allowed to wait.
  std::uint64_t cut_ = 0;
  time_point wake_at_ = time_point::max();
  delay_checker delays_;
};

} // namespace troupe::lab
