/// The fast path of Redis reads: answers them from this node's replicas, without an actor message.
/// It reads a shard's master (leader) from any event loop, a slave only from the slave's own loop.
/// It reads the clocks once, at the first read. So an object serves only commands that have
/// arrived, and whose predecessors were answered, before it was created.
#pragma once

#include "actors/engine/asio_loop.hpp"
#include "router/redis/port/command_batch.hpp"
#include "router/redis/port/local_shards.hpp"
#include "router/redis/port/port_info_io.hpp"

#include <cstdint>
#include <optional>

namespace troupe::router::redis {

class direct_reader final : public near_rows {
public:
  /// @pre all arguments outlive it, and `loop` runs the caller.
  direct_reader(
    const resp_shared& shared, const data_map& map, const local_shards& shards,
    const actors::event_loop& loop)
      : shared_{shared}, map_{map}, shards_{shards}, loop_{loop} {}

  /// Records the latency of its reads, whose replies leave together.
  ~direct_reader();

  /// Finds the local replica for each read in `groups`, and prefetches its row. Call it first.
  void prefetch(std::span<const parsed_commands> groups) override;
  /// Appends the reply to `out`, and returns the log position that it reflects; none if the shard
  /// must be asked. With `seen` (positions that the client has seen), a caught-up slave may answer.
  [[nodiscard]] std::optional<seen_record>
  read(const parsed_command& x, const seen_records* seen, std::string& out) override;

private:
  [[nodiscard]] storage::read_batch& batch();
  [[nodiscard]] std::optional<storage::position>
  read_with(const storage::read_terms& terms, const parsed_command& x, std::string& out);
  [[nodiscard]] std::optional<storage::position> read_at_slave(
    const storage::read_terms& terms, const parsed_command& x, std::string& out) const;

  const resp_shared& shared_;
  const data_map& map_;
  const local_shards& shards_;
  const actors::event_loop& loop_;

  // From the first read on:
  storage::stopwatch watch_;
  std::optional<storage::read_batch> batch_;
  time_point began_;
  std::uint64_t wall_ms_ = 0;
  std::uint64_t read_count_ = 0;
};

} // namespace troupe::router::redis
