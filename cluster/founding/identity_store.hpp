/// Stores a node's id, name, incarnation (count of starts) and charter (cluster founding record).
/// The identity is kept in two files at the root of the node's disk, with a checksum. They are
/// replaced atomically. docs/internals/formats/node.md describes the format. All functions block.
#pragma once

#include "actors/base/disk.hpp"
#include "actors/base/ids.hpp"
#include "actors/base/random.hpp"
#include "cluster/founding/founding.hpp"

#include <optional>
#include <string>

namespace troupe::cluster {

struct stored_identity {
  node_id id;
  node_name name;
  troupe::incarnation incarnation;
  std::optional<charter> agreed; ///< None until the node has joined a cluster.
};

/// Reads the identity of the node, or creates one on an empty disk, and increments the
/// incarnation. The new incarnation is durable when the function returns.
///
/// Fails with ec::foreign_cluster or ec::already_exists if the disk belongs to a cluster
/// or node with another name, with ec::corrupt if a file is damaged, and with ec::system.
[[nodiscard]] expected<stored_identity> begin_incarnation(
  disk& disk, const node_name& name, const std::string& cluster_name,
  random_source& random);

/// Fails as `begin_incarnation` if the disk belongs to a cluster or node with another name.
/// Changes nothing. A disk without a readable identity passes.
[[nodiscard]] error
check_owner(disk& disk, const node_name& name, const std::string& cluster_name);

/// Returns the stored charter, or none if the node has not joined a cluster yet. Fails
/// with ec::corrupt if the file is damaged, and with ec::system.
[[nodiscard]] expected<std::optional<charter>> read_charter(disk& disk);

/// Returns the name of the node's cluster, and changes nothing. Fails without a valid identity.
[[nodiscard]] expected<std::string> read_cluster_name(disk& disk);

/// Stores the charter durably. A node can never change its charter: if another one is
/// stored already, this fails with ec::foreign_cluster.
[[nodiscard]] error store_charter(disk& disk, const charter& x);

/// Returns the node's link (node-to-node) address that `store_address` has stored; empty if there
/// is none, or if the file is damaged.
[[nodiscard]] std::string read_address(disk& disk);

/// Stores the link address durably, so that a node on a copied directory can detect the original.
[[nodiscard]] error store_address(disk& disk, const std::string& address);

/// This file marks a data directory as a stale copy, whose replicas must not be trusted.
inline constexpr auto old_copy_name = "OLD_COPY";

/// Creates the file `old_copy_name`, durably.
[[nodiscard]] error mark_old_copy(disk& disk);

} // namespace troupe::cluster
