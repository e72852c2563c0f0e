/// What INFO says about databases. The port gets it from the part that knows them.
#pragma once

#include "router/redis/commands/port_feature.hpp"
#include "router/redis/values/database_statistics.hpp"

#include <cstdint>
#include <functional>
#include <vector>

namespace troupe::router::redis {

struct database_report {
  std::uint32_t number = 0; ///< As SELECT names it.
  database_terms terms{};
  database_size size{};
  key_counts counts{};
};

/// The databases of one set, ascending by number.
using keyspace_report = std::vector<database_report>;

/// Thread-safe; no function blocks.
class keyspace_source {
public:
  keyspace_source() = default;
  keyspace_source(const keyspace_source&) = delete;
  keyspace_source& operator=(const keyspace_source&) = delete;
  virtual ~keyspace_source() = default;

  /// Calls `done` once, on any thread, within about a second. It gets the last known numbers of
  /// nodes and shards that do not answer.
  virtual void
  report(const port_client& client, std::function<void(keyspace_report)> done)
    = 0;

  /// Lets the counts of later reports to such clients begin at 0. Then calls `done`, as above.
  virtual void reset_counts(const port_client& client, std::function<void()> done) = 0;
};

} // namespace troupe::router::redis
