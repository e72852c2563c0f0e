/// Checks that the shard which serves a slot remembers the requests that were executed there, also
/// if another shard has executed them. A client notices a forgotten request only if a copy of it
/// arrives just then. So this check asks the deduplication table what such a copy would find.
#pragma once

#include "storage/model/dedup.hpp"
#include "storage/model/record_view.hpp"
#include "storage/model/slot_ownership.hpp"
#include "storage/model/store.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace troupe::lab {

class executed_requests_checker {
public:
  /// Checks a batch that a replica applies, and the table that results. Pass every batch of every
  /// replica. Throws `property_violated`.
  void applied(
    shard_id shard, const storage::apply_batch& batch, const storage::dedup_table& table);

  /// Reports the time of day of a node. Rows with replies may expire by any of these clocks.
  void saw_time(std::uint64_t wall_ms) { latest_ms_ = std::max(latest_ms_, wall_ms); }

private:
  struct execution {
    std::string reply;
    std::uint64_t row_expires_ms = 0; // 0 unless the reply has a row of its own.
    bool has_lost_row = false;
  };
  using executions = std::map<storage::request_id, execution>;

  struct known_shard {
    lsn applied;
    storage::slot_ownership slots;
  };

  void note(const storage::write_view& x);
  void note_deleted_replies(const storage::write_view& x);
  void check(const executions& all, const storage::dedup_table& table) const;

  std::map<shard_id, known_shard> shards_;
  // Of the requests that a client has confirmed, only the last one in each slot stays.
  std::map<slot, executions> executed_;
  std::map<storage::client_id, std::uint64_t> answered_below_;
  std::map<std::string, storage::request_id, std::less<>> reply_rows_; // By their keys.
  std::uint64_t latest_ms_ = 0;
};

} // namespace troupe::lab
