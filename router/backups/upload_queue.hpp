/// Decides which *copies* (local snapshots of shards) a node uploads for a scheduled backup, one at
/// a time. The node that coordinates the backup repeats its `upload_order` to learn the outcome.
/// Orders may be lost, late or duplicated. A node gives an order up for a later one, or when the
/// coordinator has been silent for `order_lease`. Each copy is removed once it is no longer needed.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "storage/repository/backup_list.hpp"

#include <chrono>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace troupe::router {

inline constexpr auto order_lease = duration{std::chrono::seconds{30}};

struct order_number {
  std::uint64_t run = 0;     ///< Identifies a backup run; later runs are higher.
  std::uint32_t attempt = 0; ///< Counts the run's cuts (cluster snapshots), from 1.

  friend auto operator<=>(const order_number&, const order_number&) = default;
};

struct upload_order {
  order_number number{};
  std::uint64_t cut = 0; ///< Identifies the cut that made the copies.
  storage::backup_run backup{};
  std::vector<shard_id> shards{};     ///< Those whose copies this node has.
  std::vector<shard_id> all_shards{}; ///< All shards of the cut.
  bool is_withdrawn = false;          ///< The coordinator cancels the order.
};

struct upload_report {
  bool has_ended = false;
  std::vector<std::string> stored{}; ///< Each uploaded shard, serialized; at the end.
  std::string failure{};             ///< Empty: none.
  bool needs_new_cut = false;        ///< A retry with a new cut may succeed.
  bool is_copy_damaged = false;      ///< Local; not sent to the coordinator.
};

class upload_queue {
public:
  struct copy {
    shard_id shard;
    std::uint64_t cut = 0;

    friend auto operator<=>(const copy&, const copy&) = default;
  };

  /// What the caller must do, in this order.
  struct output {
    bool cancels = false; ///< Stop the upload that is under way.
    std::vector<copy> remove{};
    std::vector<copy> keep{};            ///< Renew these copies, which otherwise expire.
    std::optional<upload_order> start{}; ///< Upload its first shard, and call `ended`.
    upload_report report{};              ///< The answer to `ordered`.
  };

  /// Handles a new, repeated or withdrawn order, and reports its progress.
  [[nodiscard]] output ordered(const upload_order& x, time_point now);

  /// A run has begun, so earlier ones are over.
  [[nodiscard]] output run_began(std::uint64_t run);

  /// Reports that the upload of the copy `of` has ended. `result` covers only that shard.
  [[nodiscard]] output ended(const copy& of, upload_report result);

  [[nodiscard]] output tick(time_point now); ///< Call it at `wake_at()`.
  [[nodiscard]] time_point wake_at() const;

private:
  void give_up(output& out);
  void remove_waiting_copies(output& out);

  order_number latest_;
  std::optional<upload_order> order_; // Its `shards` are those that are not stored yet.
  upload_report report_;
  time_point ordered_at_;
  time_point kept_at_;
};

} // namespace troupe::router
