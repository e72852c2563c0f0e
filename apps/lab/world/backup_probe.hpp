/// Simulation check: takes a backup during faults, rolls the catalog (the cluster's metadata) back
/// to the backup, and restores the backup when the run is over.
///
/// Nodes answer the requests of `troupe backup` and `troupe restore`. During the backup, the probe
/// writes a chain of rows to all shards, each after the previous one is acknowledged. So a cut (a
/// consistent snapshot of all shards) must contain a prefix of the chain, without a gap.
#pragma once

#include "actors/base/random.hpp"
#include "apps/backup/verify.hpp"
#include "apps/lab/world/machine.hpp"
#include "router/backups/entry_restore.hpp"
#include "router/data/data_client_actor.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

namespace troupe::lab {

class backup_probe {
public:
  struct environment : probe_environment {
    const storage::memory_copies* copies = nullptr; ///< The nodes' snapshots.
    std::size_t shard_count = 1;
  };

  backup_probe(environment in, random_source random);

  /// Takes the backup unless there is one, and restores its catalog after `pause`. @pre `idle()`.
  void set_back(duration pause);

  /// Restores the backup, if there is one, while a node is killed. This undoes acknowledged
  /// writes, so all other checks must be over. @pre `idle()`.
  void restore();

  void stop() { stopped_ = true; }
  /// Whether the steps of `set_back` and `restore`, which run in the background, have ended.
  [[nodiscard]] bool idle() const { return steps_.empty(); }
  [[nodiscard]] bool has_restored() const { return has_restored_; }

private:
  using outcome = std::function<void(bool has_succeeded)>;
  using step = std::function<void(const outcome&)>; // Is repeated until it succeeds.

  struct cut {
    std::map<shard_id, std::shared_ptr<const storage::memory_store>> shards;
    apps::backup::slot_sources sources;

    [[nodiscard]] const storage::row_view& rows_of(slot in) const;
    [[nodiscard]] router::backup_entries entries() const;
    /// Counts the chain's rows in this cut: those before the first gap, and all.
    [[nodiscard]] std::pair<std::size_t, std::size_t> chain() const;
  };

  void then(step x);
  void run_step();

  template <class Query>
  void ask_node(
    const machine& whom, const Query& x, const outcome& done,
    const std::function<void(typename Query::Reply&)>& answered = {});
  void write(router::data_write_request x, const outcome& done);
  void put_entries(storage::catalog_put x);
  void extend_chain();
  void take_cut(cut& to, const outcome& done);
  void back_up(const outcome& done);
  void restore_rows(const outcome& done);
  void judge_restore();

  environment in_;
  random_source random_;
  std::deque<step> steps_;
  cut backup_;
  cut present_;
  std::size_t chain_length_ = 0; // Acknowledged.
  std::uint64_t restore_number_ = 0;
  bool has_restored_ = false;
  bool stopped_ = false;
};

} // namespace troupe::lab
