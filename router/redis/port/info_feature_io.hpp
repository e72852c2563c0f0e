/// Serves INFO and MEMORY STATS: collects the numbers of the port, the process and the databases.
#pragma once

#include "router/redis/commands/port_feature.hpp"
#include "router/redis/port/port_info_io.hpp"

#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace troupe::router::redis {

class info_feature final : public port_feature {
public:
  /// Both must outlive this object. Without `databases`, INFO shows none.
  info_feature(const resp_shared& shared, keyspace_source* databases);

  [[nodiscard]] bool serves(const command_spec& spec) const override {
    return spec.id == command_id::info || spec.name == "config|resetstat"
           || spec.name == "memory|stats";
  }
  void run(port_task task, task_done done) override;

private:
  struct port_totals {
    std::uint64_t accepted = 0;
    std::uint64_t refused = 0;
    std::uint64_t commands = 0;
    std::uint64_t received_bytes = 0;
    std::uint64_t sent_bytes = 0;
  };

  [[nodiscard]] port_totals totals() const;
  void collect(port_info& info, info_statistics& statistics);
  void reset();

  const resp_shared& shared_;
  keyspace_source* databases_;
  std::string run_id_;

  std::mutex mutex_;
  port_totals at_reset_;

  // Of the last sample. At most one is taken each second, when a client asks.
  std::optional<time_point> sampled_;
  std::uint64_t sampled_commands_ = 0;
  std::uint64_t commands_per_second_ = 0;
  std::uint64_t memory_bytes_ = 0;
};

} // namespace troupe::router::redis
