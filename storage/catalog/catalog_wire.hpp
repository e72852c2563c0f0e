/// Encodes the commands and replies of the catalog (the cluster's metadata store, shard 0), and
/// builds requests. Decoding fails with ec::malformed. Format: docs/internals/formats/catalog.md.
#pragma once

#include "storage/catalog/catalog.hpp"
#include "storage/model/data.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::storage {

[[nodiscard]] command encode(const catalog_command& x);
[[nodiscard]] expected<catalog_command> decode_catalog_command(const command& x);

[[nodiscard]] std::string encode(const catalog_reply& x);
[[nodiscard]] expected<catalog_reply> decode_catalog_reply(std::string_view bytes);

/// Returns a put or delete as `data_request::what`, to send to `catalog_slot`. `request`
/// deduplicates retries; the sender has the answers to all its requests below `answered_below`. The
/// answer's log position is the entry's new version. The answer to a retry has no position.
[[nodiscard]] data_write write_of(
  const catalog_command& x, const request_id& request, std::uint64_t answered_below);

/// Returns a get, list or history as `data_request::what`, to send to `catalog_slot`.
[[nodiscard]] data_read
read_of(const catalog_command& x, read_level level = read_level::lease);

} // namespace troupe::storage
