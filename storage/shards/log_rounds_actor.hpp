/// The state of the log writer (`log_writer_actor.hpp`), for its own sources.
#pragma once

#include "storage/shards/log_io.hpp"
#include "storage/shards/log_round.hpp"
#include "storage/shards/log_writer_actor.hpp"
#include "storage/shards/round_pacer.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <caf/actor_cast.hpp>

namespace troupe::storage {

struct log_writer_metrics {
  explicit log_writer_metrics(metrics_registry& registry)
      : rounds{registry.make_counter(
        "troupe_storage_log_rounds_total",
        "Rounds of the log writer. Each writes the records of all shards with one sync.")},
        syncs{
          registry.make_counter("troupe_storage_log_syncs_total", "Syncs of the log.")},
        sync_time{registry.make_histogram(
          "troupe_storage_log_sync_seconds",
          "Time until a round's records were durable.")} {}

  counter& rounds;
  counter& syncs;
  histogram& sync_time;
};

class log_rounds {
public:
  using pointer = log_writer_actor::stateful_pointer<log_writer_state>;

  log_rounds(pointer self, log_writer_environment in, const log_writer_config& config)
      : self_{self}, in_{std::move(in)}, config_{config}, metrics_{*in_.context->metrics},
        worker_{spawn_worker(log_waiter::worker)}, reader_{
                                                     spawn_worker(log_waiter::reader)} {}
  log_rounds(const log_rounds&) = delete;
  log_rounds& operator=(const log_rounds&) = delete;
  ~log_rounds();

  void start();

  void on(serve_log& x);
  void on(log_job& x);
  void on(const create_here& x);
  void on(const forget_replica& x);
  void on(const remove_here& x);
  void on(const list_records& x);
  void on(const check_record& x);
  void on(const segments_done& x);
  void on(const log_work_done& x);
  void begin_round();
  void tick();

private:
  using work = std::function<error()>;
  using sequel = std::function<void(const error&)>;

  // Who has the log.
  [[nodiscard]] log_worker_actor spawn_worker(log_waiter who);
  void choose_io();
  void when_free(std::function<void()> errand);
  void lend(work what, sequel then);
  void go_on();

  // Rounds.
  void plan_round();
  void send_round();
  void read_beside_round(log_task& x);
  void sync();
  void written(const error& result);
  void synced(const error& why);
  void answer();
  void report_damage();
  void mark_if_due();
  void state_all();

  /// Ends the actor if `why` is an error.
  void settle(const error& why);
  [[nodiscard]] std::shared_ptr<served_log> find(shard_id shard) const;
  [[nodiscard]] time_point now() const { return in_.context->clock->now(); }
  [[nodiscard]] log_work_listener listener() const {
    return caf::actor_cast<log_work_listener>(self_);
  }

  pointer self_;
  log_writer_environment in_;
  log_writer_config config_;
  log_writer_metrics metrics_;
  log_worker_actor worker_;
  log_worker_actor reader_;
  std::shared_ptr<log_io> io_; // Null off the loops: the worker makes all writes.
  std::map<shard_id, std::shared_ptr<served_log>> logs_;

  bool is_busy_ = false; // The worker has the log, or a write is under way.
  std::deque<std::function<void()>> errands_; // They wait for the log.
  std::vector<log_task> waiting_;
  bool wants_round_ = false; // Also without a job.
  bool is_round_sent_ = false;
  bool awaits_idle_ = false; // A message will end the wait of the next round.
  std::uint64_t round_count_ = 0;
  round_pacer pacer_{config_.round_wait_max};
  bool is_in_round_ = false;
  std::shared_ptr<log_round> round_ = std::make_shared<log_round>();
  std::optional<time_point> sync_began_;

  std::uint64_t marked_ = 0;
  time_point mark_at_ = time_point::min();
  std::shared_ptr<std::atomic<bool>> is_marking_ = std::make_shared<std::atomic<bool>>();

  bool armed_ = false; // The timer runs.
  bool idle_ = true;   // There was no round since the last tick.
};

} // namespace troupe::storage
