/// Checks in a simulation that the master of a shard attends to each of its stored jobs and timers.
/// Work that a bug strands is often woken by a later write or change of master, so a check at the
/// end of a run misses it. The watch keeps its own account of the rows that the actor was told about
/// and of the answers that it awaits, and asserts after each event that these fit the actor's plans.
/// Real nodes have no watch. Create it with `std::make_shared`, for one mastership.
#pragma once

#include "router/actors/jobs/shard_jobs.hpp"
#include "router/actors/timers/timer_watch.hpp"
#include "router/data/row_tools.hpp"
#include "storage/shards/outbox_actor.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace troupe::jobs {

class shard_watch : public std::enable_shared_from_this<shard_watch> {
public:
  /// @param answered Is called when the actor has handled an answer from `rows()`.
  shard_watch(
    std::uint64_t mastership, router::row_tools rows, std::function<void()> answered);

  /// The actor reads and writes the shard's jobs and timers with these.
  [[nodiscard]] const router::row_tools& rows() const { return watched_; }

  void page_begins(const storage::outbox_place& from);
  void page_ends(const storage::outbox_page* page); ///< Null: the read has failed.
  void found(const std::vector<storage::outbox_row>& rows);
  void keep_only(const std::vector<storage::slot_range>& slots);

  /// Asserts that the write `x` may follow `before`.
  static void check_write(const job& before, const shard_jobs::write& x, moment at);

  void request_begins(const shard_jobs::request& x);
  void request_ends(const std::string& name, const job_run& run, request_result how);

  struct plans {
    const shard_jobs& jobs;
    const router::timer_queue& timers;
    std::optional<time_point> next_page_at; ///< After a read that has failed.
    time_point next_tick_at;
  };

  /// Call it at the end of each event that concerns the shard.
  void check(const plans& of, moment at);

private:
  struct stored_job {
    std::uint64_t version = 0;
    bool needs_master = false; // False also if the master reads the row by itself.
  };

  void read(router::data_read_request x, router::rows_answered done);
  void write(router::data_write_request x, router::rows_answered done);
  void fetch_ends(const std::string& name, const expected<router::data_reply>& reply);

  using note = std::function<void(const expected<router::data_reply>&)>;
  [[nodiscard]] router::rows_answered noting(note first, router::rows_answered done);

  std::uint64_t mastership_;
  router::row_tools rows_;
  router::row_tools watched_;
  std::function<void()> answered_;
  router::timer_watch timers_;
  std::map<std::string, stored_job> stored_;
  shard_jobs::unanswered unanswered_;
  std::set<std::pair<std::string, wall_point>> runs_in_doubt_;
  std::optional<storage::outbox_place> unread_ = storage::outbox_place{};
  bool awaits_page_ = false;
  std::size_t unchecked_events_ = 0;
};

} // namespace troupe::jobs
