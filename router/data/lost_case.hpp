/// One range of lost records while it is examined. Connects the decisions (`lost_replay.hpp`,
/// `lost_witnesses.hpp`) with the files in `lost+found` and with the node's log. All functions
/// block on the disk. Not thread-safe.
#pragma once

#include "router/data/lost_replay.hpp"
#include "router/data/lost_witnesses.hpp"
#include "storage/log/index.hpp"
#include "storage/model/evaluator.hpp"

#include <span>

namespace troupe::router {

class lost_case {
public:
  /// @pre `files` outlives the object.
  lost_case(disk& files, const storage::lost_range& range)
      : files_{&files}, range_{range}, core_{range} {}

  /// Reads the records, and what was proved of them earlier. Call it first.
  [[nodiscard]] error load();

  /// Continues the search of the surviving log of the replica `of`, up to `committed`.
  void search(
    const storage::log_key& of, std::span<const storage::stretch> log, lsn committed);

  /// Settles the records of which the witnesses prove that they were never acknowledged.
  void hear(const storage::replica_status& own, std::span<const loss_witness> witnesses);

  /// Makes durable what has been proved, because log and witnesses do not last. Dismisses the
  /// range if nobody misses any of it, so that no audit reads it again.
  [[nodiscard]] error save();

  /// Returns the command that replays these records. @pre they are `replayable`.
  [[nodiscard]] expected<storage::command>
  command_for(std::span<const lsn> records) const;

  /// Returns the number of records that somebody may miss.
  [[nodiscard]] std::size_t open_count() const;

  [[nodiscard]] const storage::lost_range& range() const { return range_; }
  [[nodiscard]] lost_replay& core() { return core_; }

private:
  disk* files_;
  storage::lost_range range_;
  lost_replay core_;
  storage::lost_fates saved_;
};

} // namespace troupe::router
