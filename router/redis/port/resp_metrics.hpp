/// Metrics of the RESP port.
#pragma once

#include "actors/base/metrics.hpp"
#include "router/data/calls.hpp"
#include "router/redis/port/command_stats.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>

namespace troupe::router::redis {

struct resp_metrics {
  explicit resp_metrics(metrics_registry& registry);

  /// @pre `x` is not `done`.
  [[nodiscard]] counter& failures_of(data_status x) const {
    return *failures[static_cast<std::size_t>(x)];
  }

  gauge& connections;
  counter& accepted;
  counter& refused;    ///< Beyond `clients_max`.
  counter& overflows;  ///< Clients that do not read their replies.
  counter& unfinished; ///< Clients that do not finish a command in time.
  counter& received_bytes;
  counter& sent_bytes;
  counter& commands;
  counter& rejected; ///< Protocol errors, unknown and malformed commands.
  counter& redirects;
  counter& cross_slots;
  std::array<counter*, static_cast<std::size_t>(data_status::disk_full) + 1> failures{};
  histogram& read_latency;
  histogram& write_latency;
  gauge& blocked; ///< Connections that wait in BLPOP or the like.
  std::shared_ptr<command_stats> by_command = std::make_shared<command_stats>();
};

/// Durations for a histogram. The commands of a batch have equal ones, which are recorded in one
/// step.
class latency_tally {
public:
  explicit latency_tally(histogram& target) : target_{target} {}

  void add(duration x) {
    if (x != value_)
      publish();
    value_ = x;
    ++count_;
  }

  void publish() {
    if (count_ > 0)
      target_.record(value_, std::exchange(count_, 0));
  }

private:
  histogram& target_;
  duration value_{};
  std::uint64_t count_ = 0;
};

/// What one loop has counted and not yet added to the metrics, which all loops share.
struct resp_tally {
  explicit resp_tally(const resp_metrics& target)
      : metrics{target}, read_latency{target.read_latency},
        write_latency{target.write_latency}, by_command{target.by_command->add_tally()} {}

  /// Call it before replies are sent, so that a client finds its commands counted.
  void publish();

  const resp_metrics& metrics;
  std::uint64_t received_bytes = 0;
  std::uint64_t commands = 0;
  std::uint64_t rejected = 0;
  std::uint64_t redirects = 0;
  latency_tally read_latency;
  latency_tally write_latency;
  command_tally& by_command; ///< Needs no `publish`.
};

} // namespace troupe::router::redis
