/// Encodes the rpcs that the coordinator of scheduled backups sends to nodes, and decodes the
/// replies. A *cut* is a consistent snapshot of all shards.
#pragma once

#include "actors/parts/messages.hpp"
#include "router/backups/coordinator.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace troupe::router {

namespace v1 {
class UploadOwnCopies;
} // namespace v1

/// Builds the request to check, for backup attempt `run`, that settings agree and no restore runs.
[[nodiscard]] parts::admin_request check_request(std::uint64_t run, duration deadline);

/// Builds the request for the snapshot with id `cut`, which may stall clients for `pause_max`.
[[nodiscard]] parts::admin_request cut_request_for(
  std::uint64_t cut, const std::vector<shard_id>& shards, duration pause_max,
  duration deadline);
[[nodiscard]] expected<made_cut> cut_of_reply(std::uint64_t cut, std::string_view body);

/// Builds the request that a node upload its snapshots. The receiver decodes it with `order_of`.
[[nodiscard]] parts::admin_request
upload_request(const upload_order& x, duration deadline);
[[nodiscard]] upload_order order_of(const v1::UploadOwnCopies& x);
[[nodiscard]] expected<upload_report> report_of_reply(std::string_view body);

} // namespace troupe::router
