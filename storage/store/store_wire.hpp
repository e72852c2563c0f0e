/// Converts the metadata rows of a *store* (a replica's database) to Protobuf and back: the applied
/// log position, the start of each Raft term (*epoch*), the membership and the owned hash slots
/// (docs/internals/formats/store.md). Decoding fails with `ec::corrupt`: the rows were once valid.
#pragma once

#include "storage/model/dedup.hpp"
#include "storage/model/epoch_history.hpp"
#include "storage/model/record.hpp"
#include "storage/model/slot_ownership.hpp"

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::storage {

/// How far a store has applied the log; written with each batch, together with the format version.
struct applied_row {
  position at;
  std::size_t epoch_count = 0; ///< The number of entries in the row of epochs.

  friend bool operator==(const applied_row&, const applied_row&) = default;
};

[[nodiscard]] std::string encode_applied(const applied_row& x);

/// Fails with `ec::version_mismatch` if this version cannot read the store.
[[nodiscard]] expected<applied_row> decode_applied(std::string_view bytes);

[[nodiscard]] std::string encode_epochs(const std::vector<epoch_start>& x);
[[nodiscard]] expected<std::vector<epoch_start>> decode_epochs(std::string_view bytes);

[[nodiscard]] std::string encode_config(const shard_config& x);
[[nodiscard]] expected<shard_config> decode_config(std::string_view bytes);

[[nodiscard]] std::string encode_slots(const slot_ownership& x);
[[nodiscard]] expected<slot_ownership> decode_slots(std::string_view bytes);

/// The rest stores the table that detects retried writes: each client's kept replies, their size
/// limits, and each node's open connections.
[[nodiscard]] std::string encode_client(const client_row& x);
[[nodiscard]] expected<client_row> decode_client(std::string_view bytes);

[[nodiscard]] std::string encode_limits(const reply_limits& x);
[[nodiscard]] expected<reply_limits> decode_limits(std::string_view bytes);

[[nodiscard]] std::string encode_node(const node_row& x);
[[nodiscard]] expected<node_row> decode_node(std::string_view bytes);

} // namespace troupe::storage
