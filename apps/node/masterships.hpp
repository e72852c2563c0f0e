/// Writes and reads the file `masterships` in a node's data directory. It records of which shards
/// the node was master (Raft leader), in which epochs (Raft terms), and when.
/// It serves to analyse incidents. `troupe chaos` uses it to check that no shard had two
/// masters in one epoch. docs/internals/formats/node.md describes the format.
#pragma once

#include "actors/base/ids.hpp"
#include "actors/base/time.hpp"
#include "apps/node/line_file.hpp"
#include "storage/shards/replica_observer.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace troupe::apps {

/// One period in which a replica on this node was master of its shard. Times count from 1970.
struct mastership {
  shard_id shard;
  epoch at;
  replica_id replica;
  duration begun{};
  std::optional<duration> ended{}; ///< Empty: still master, or the process was killed.

  friend bool operator==(const mastership&, const mastership&) = default;
};

/// Observes the node's replicas, and appends a line when one becomes master or slave. Thread-safe.
/// Writes in the background, so a killed process may lose the last lines.
class mastership_recorder final : public storage::replica_observer {
public:
  /// Above this size the file is renamed to `masterships.old`, and a new one is started.
  static constexpr std::size_t bytes_max = std::size_t{1} << 20U;

  explicit mastership_recorder(const std::string& data_directory);

  void started(const storage::replica&, const storage::opened_replica&) override {}
  void handled(const storage::replica& core, const storage::replica_output& out) override;
  void sending(const storage::replica&, const storage::message&) override {}
  void store_replaced(const storage::replica&, const storage::store&) override {}
  void ended(const storage::replica&) override {}

private:
  void write(const std::string& line);

  line_file file_;
};

/// Reads the file, oldest entry first. Fails with ec::not_found when the file is missing,
/// or with ec::corrupt.
[[nodiscard]] expected<std::vector<mastership>>
read_masterships(const std::string& data_directory);

} // namespace troupe::apps
