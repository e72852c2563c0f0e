/// What a node tells the others about itself in `member::meta`: its zone, its roles, and
/// whether it accepts injected faults.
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
  data = 1,       ///< Holds replicas of the shards with slots.
  management = 2, ///< Holds replicas of the catalog.
  access = 3,     ///< Serves Redis, HTTP and SQL clients.
};

[[nodiscard]] std::string_view to_string(node_role x);

[[nodiscard]] std::vector<node_role> all_node_roles();

/// For settings. Fails with ec::invalid_config.
[[nodiscard]] error read_value(std::string_view text, node_role& result);

struct member_meta {
  bool inject = false;
  std::string zone; ///< Machines that can fail together. Empty: none was configured.
  std::vector<node_role> roles = all_node_roles();
  bool compares_clocks = false; ///< Earlier versions do not.
  /// For clients of Redis Cluster; 0: the normal one. None: a version without RESP3.
  std::optional<std::uint16_t> resp_cluster_port{};
  /// The open Redis ports by their sets of databases, "" being the common set. Each is "host:port",
  /// or ":port" on the host of `node_endpoints::resp`. Release 0.3 names none.
  std::map<std::string, std::string> resp_ports{};

  [[nodiscard]] bool has(node_role x) const;

  friend bool operator==(const member_meta&, const member_meta&) = default;
};

/// The text is a list of words: "inject zone=a roles=data,access". Defaults are omitted,
/// because earlier versions know "inject" alone.
[[nodiscard]] std::string encode(const member_meta& x);

/// Ignores words of later versions.
[[nodiscard]] member_meta decode_member_meta(std::string_view text);

} // namespace troupe::cluster
