/// Simulation check: restores a backup as `troupe restore` does, while a machine loses power.
///
/// With *trouble*, clients write meanwhile, masters fail, parts are repeated, and the restore may
/// supersede another one or follow an abandoned one. Requests of both also arrive late. Then:
///
/// - a closed shard takes no write of a client, and none of the earlier restore;
/// - before the shards open, their rows are those of the backup (`fault_of_restore`);
/// - afterwards all shards are open and take writes, which no late request of a restore undoes.
#pragma once

#include "apps/lab/world/backup_client.hpp"
#include "apps/lab/world/restore_trouble.hpp"
#include "apps/lab/world/step_queue.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace troupe::router::v1 {
class RestoreEnd;
class RestorePart;
} // namespace troupe::router::v1

namespace troupe::lab {

class restore_probe {
public:
  /// The references outlive it. `backup` must be taken when the steps of `restore` begin.
  restore_probe(
    backup_client& client, step_queue& steps, const cluster_cut& backup,
    std::optional<restore_trouble> trouble)
      : client_{&client}, steps_{&steps}, backup_{&backup}, trouble_{std::move(trouble)} {
  }

  [[nodiscard]] bool has_trouble() const { return trouble_.has_value(); }

  /// Adds steps that write the rows that the backup must have for the checks.
  void prepare_backup();

  /// Adds the steps of the restore. `judge` may look at `opened`.
  void restore(const std::function<void()>& judge);

  /// The cut that was taken when the restore had ended.
  [[nodiscard]] const cluster_cut& opened() const { return opened_; }

private:
  /// Makes one attempt, with the outcome of the request.
  using attempt = std::function<void(const request_outcome&)>;

  // These add steps.
  void write_everywhere(const storage::conditional_write& what);
  void change_hashes(const std::vector<std::string>& command);
  void cut(cluster_cut& to);
  void maybe_strike(double probability);
  void must_refuse(std::string what, attempt x);
  void
  must_refuse_parts(const std::string& what, const std::uint64_t& of, double pulse_ratio);
  void abandon_during_move();
  void begin_and_give_up();
  void write_repeatedly();
  void send_superseded_requests();
  void send_requests_after_end();

  void begin(const step_outcome& done);
  [[nodiscard]] router::v1::RestoreEnd end_of(std::uint64_t number) const;
  void lose_power();
  void intrude();
  /// Returns the changes for the slots whose number leaves `rest` when divided by `count`.
  [[nodiscard]] router::v1::RestorePart
  part_of(std::size_t rest, std::size_t count) const;
  [[nodiscard]] slot any_first_slot();
  void judge_open(const cluster_cut& x) const;
  void violated(const std::string& what) const;

  backup_client* client_;
  step_queue* steps_;
  const cluster_cut* backup_;
  std::optional<restore_trouble> trouble_;
  cluster_cut closed_;  // Before the rows are written.
  cluster_cut written_; // Before the shards open.
  cluster_cut opened_;
  std::uint64_t request_id_ = 0;
  std::uint64_t answered_id_ = 0;
  std::uint64_t number_ = 0;
  std::uint64_t superseded_ = 0;
  bool is_closed_ = false; // From the answer to the beginning until the end is sent.
  bool has_intruders_ = false;
};

} // namespace troupe::lab
