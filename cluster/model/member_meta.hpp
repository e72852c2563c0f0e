/// The metadata that a node gossips about itself in `member::meta`: zone, roles and features.
#pragma once

#include "actors/base/error.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::cluster {

/// What a node is used for.
enum class node_role : std::uint8_t {
  data = 1,       ///< Holds replicas of the shards with user data.
  management = 2, ///< Holds replicas of the catalog (the metadata shard).
  access = 3,     ///< Serves Redis, HTTP and SQL clients.
};

[[nodiscard]] std::string_view to_string(node_role x);

[[nodiscard]] std::vector<node_role> all_node_roles();

/// Parses the name of a role in the configuration. Fails with ec::invalid_config.
[[nodiscard]] error read_value(std::string_view text, node_role& result);

struct member_meta {
  bool inject = false; ///< The node accepts injected faults.
  std::string zone;    ///< Machines that can fail together. Empty: none was configured.
  std::vector<node_role> roles = all_node_roles();
  bool compares_clocks = false; ///< Answers clock comparisons. Old releases do not.
  /// The port for Redis Cluster clients. 0: the normal Redis port. None: a release without RESP3.
  std::optional<std::uint16_t> resp_cluster_port{};
  /// The open Redis ports by their sets of databases, "" being the common set. Each is "host:port",
  /// or ":port" on the host of `node_endpoints::resp`. Release 0.3 names none.
  std::map<std::string, std::string> resp_ports{};
  bool checks_order = false;   ///< Its masters check the order of requests. From 0.5 on.
  bool knows_replies = false;  ///< Reads messages with a reply or a tag. From 0.5 on.
  bool reports_health = false; ///< Answers questions about its health. From 0.5 on.

  [[nodiscard]] bool has(node_role x) const;

  friend bool operator==(const member_meta&, const member_meta&) = default;
};

/// The text is a list of words: "inject zone=a roles=data,access". Defaults are omitted,
/// because earlier versions know "inject" alone.
[[nodiscard]] std::string encode(const member_meta& x);

/// Parses the result of `encode`. Ignores unknown words, which later releases may add.
[[nodiscard]] member_meta decode_member_meta(std::string_view text);

} // namespace troupe::cluster
