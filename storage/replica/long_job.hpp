/// Evaluates a slow command of a client, such as a long script, on a worker thread and a snapshot
/// of the store (the replica's database), so that the replica's thread keeps sending heartbeats.
#pragma once

#include "storage/model/requests.hpp"
#include "storage/replica/time_budget.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

namespace troupe::storage {

/// A caching view of a snapshot, for one evaluation. Its reads may wait for the disk.
class waiting_rows final : public row_view {
public:
  /// An evaluation that has read more bytes is stopped: `has_time` returns false.
  static constexpr auto bytes_max = std::size_t{320} << 20;

  /// The evaluation is stopped early enough for its answer to arrive before `deadline`, or when
  /// `is_wanted` returns false. @pre `stored` and `watch` (the clock) outlive the view.
  waiting_rows(
    const row_view& stored, const stopwatch& watch, time_point deadline,
    std::function<bool()> is_wanted = {});

  [[nodiscard]] std::optional<row>
  get(slot_space in, std::string_view key) const override;
  [[nodiscard]] std::optional<row_ref>
  read(slot_space in, std::string_view key, row_copies& copies) const override;
  [[nodiscard]] bool has_time(duration ahead) const override;
  void
  scan(slot_space in, std::string_view from, const row_visitor& visit) const override;

private:
  [[nodiscard]] const std::optional<row>&
  row_at(slot_space in, std::string_view key) const;

  const row_view* stored_;
  const stopwatch* watch_;
  time_point until_;
  std::function<bool()> is_wanted_;
  mutable std::unordered_map<std::string, std::optional<row>> rows_;
  mutable std::size_t bytes_ = 0;
};

struct long_job {
  client_request what;      ///< A read or write that holds a `command`.
  std::uint32_t format = 0; ///< The shard's data format version.
  time_point deadline;
  bool is_disk_short = false;     ///< Some replica's disk is nearly full.
  std::weak_ptr<const void> lock; ///< Expires when the result is no longer wanted.
};

struct job_result {
  evaluation done;       ///< The changes of rows, and the reply.
  bool is_write = true;  ///< Also for a read that has found an expired row.
  bool adds_data = true; ///< May be wrongly true unless `long_job::is_disk_short`.
};

/// Evaluates the job's command against `stored`, without applying the changes. Thread-safe.
[[nodiscard]] job_result run_long_job(
  const long_job& x, const evaluator& commands, const row_view& stored,
  const stopwatch& watch);

} // namespace troupe::storage
