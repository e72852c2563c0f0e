/// Writes and reads a configuration text in the catalog. A large text consists of a head entry and
/// several pieces (pieces.hpp).
///
/// A write puts new pieces under free keys, then replaces the head, and then deletes the pieces
/// that it has seen at its start. A head with pieces expects the version from before its pieces.
/// So a writer whose pieces another one deletes cannot succeed any more, and an interrupted
/// write leaves the former text whole. Runs in the admin actor.
#pragma once

#include "actors/parts/rpc.hpp"
#include "storage/catalog/catalog.hpp"

#include <cstdint>
#include <vector>

namespace troupe::router {

/// `done` gets the new version.
void put_document(
  const parts::rpc_context& in, storage::catalog_put x,
  const parts::receiver<std::uint64_t>& done);

/// Leaves out former versions whose pieces the catalog has forgotten. If the present one lacks
/// a piece, its text says so.
void read_document_history(
  const parts::rpc_context& in, const storage::catalog_history& x,
  const parts::receiver<std::vector<storage::catalog_revision>>& done);

} // namespace troupe::router
