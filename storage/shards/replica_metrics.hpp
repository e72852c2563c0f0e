/// The metrics of one Raft replica, labelled with its shard.
#pragma once

#include "actors/base/metrics.hpp"
#include "storage/replica/state.hpp"

namespace troupe::storage {

struct replica_metrics {
  counter& writes;
  counter& reads;
  counter& refusals;      ///< Requests answered with anything but ok.
  histogram& commit_time; ///< From a write's arrival to its answer.
  histogram& read_time;
  counter& log_bytes;      ///< Bytes appended to the log.
  counter& elections;      ///< Elections that this replica has started.
  counter& lost;           ///< Times that records were cut off and kept in lost+found.
  counter& dropped;        ///< Messages dropped: unknown sender, or overload.
  counter& unsent_answers; ///< Dropped because the connection stayed full.
  gauge& at;               ///< The Raft term.
  gauge& role;             ///< 1 follower, 2 candidate, 3 leader.
  gauge& quarantined;      ///< 1 if damage has taken the replica out of service.
  gauge& end;              ///< Index of the log's last record.
  gauge& durable;          ///< Index of the last record on disk.
  gauge& commit;
  gauge& applied;
  gauge& clients; ///< Requests under way.
};

[[nodiscard]] replica_metrics
make_replica_metrics(metrics_registry& registry, shard_id shard);

/// Sets the gauges of `in`, except `clients`, from the state `s`.
void show(const replica_metrics& in, const replica_state& s);

} // namespace troupe::storage
