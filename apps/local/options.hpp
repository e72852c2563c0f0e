/// The flags of `troupe up`, which starts a cluster on this machine, and the options that it saves.
#pragma once

#include "actors/base/containers.hpp"
#include "storage/model/shard_config.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::apps {

/// Options of a cluster on this machine. The first `up` sets them. Later calls can only
/// add nodes, replace the program and allow injected faults.
struct cluster_options {
  std::uint32_t node_count = 0;
  std::uint16_t base_port = 7400; ///< All ports of the nodes are offsets from this.
  std::uint32_t shard_count = 4;

  /// Copies of each shard. The first `replica_count` nodes create the cluster.
  std::uint32_t replica_count = 0;

  std::string program; ///< Absolute path of the program that the nodes run.

  /// When a write is acknowledged.
  storage::ack_mode ack = storage::ack_mode::quorum;

  /// Whether nodes that are started from now on accept injected faults.
  bool allow_inject = false;

  std::string key_file{}; ///< Absolute path of the nodes' shared secret, or empty.
  std::map<std::string, std::string> programs{}; ///< Exceptions from `program`, by node.

  [[nodiscard]] const std::string& program_of(const std::string& node) const {
    const auto* found = find_or_null(programs, node);
    return found == nullptr ? program : *found;
  }

  friend bool operator==(const cluster_options&, const cluster_options&) = default;
};

/// The flags of one `troupe up`. Missing ones come from the saved `cluster_options`, or defaults.
struct up_request {
  std::string directory; ///< Holds the cluster's saved options, data and logs.
  std::optional<std::uint32_t> node_count;
  std::optional<std::uint16_t> base_port;
  std::optional<std::uint32_t> shard_count;
  std::optional<std::uint32_t> replica_count;
  std::optional<storage::ack_mode> ack;
  std::optional<std::string> program;
  bool allow_inject = false;
  std::string key_file{};
  std::chrono::milliseconds timeout{60'000}; ///< For the wait until all nodes are ready.
  bool rolling = false; ///< Replace the program of running nodes, one after the other.
  /// With `rolling`: only on these nodes. Empty: on all.
  std::vector<std::string> only{};
  /// With `rolling`: services that the new program need not provide.
  std::vector<std::string> removes{};
  /// With `rolling`: how long each replaced node is watched for errors.
  std::chrono::milliseconds watch{10'000};
  /// For started nodes: `types.allow_change`, which permits incompatible changes of stored types.
  std::vector<std::string> allow_change{};
};

/// With more nodes, the ranges of node-to-node, Redis and HTTP ports would overlap.
inline constexpr std::uint32_t node_count_max = 100;

/// The options of the first call. `program` is used when the request names none. Fails
/// with ec::invalid_argument when --nodes is missing or a value is out of range.
[[nodiscard]] expected<cluster_options>
first_options(const up_request& request, const std::string& program);

/// The options of a later call. Fails with ec::invalid_argument when the request asks for
/// fewer nodes than the cluster has, or changes an option that cannot change.
[[nodiscard]] expected<cluster_options>
later_options(const up_request& request, const cluster_options& remembered);

/// The contents of cluster.json. Fails with ec::invalid_argument when the program's path
/// is not UTF-8.
[[nodiscard]] expected<std::string> print_options(const cluster_options& options);

/// Parses the output of `print_options`. Fails with ec::corrupt, or with
/// ec::version_mismatch when the format is unknown.
[[nodiscard]] expected<cluster_options> parse_options(std::string_view text);

/// Makes this process, and the nodes that it starts, authenticate only with `options.key_file`.
void use_keys(const cluster_options& options);

} // namespace troupe::apps
