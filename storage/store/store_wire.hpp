/// Converts the values of a store's own rows to Protobuf and back.
/// docs/internals/formats/store.md describes them. Decoding fails with `ec::corrupt`,
/// because the store was valid when it was written.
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

/// What a store notes with each batch. The row also has the version of the format.
struct applied_row {
  position at;
  std::size_t epoch_count = 0; ///< So many epochs are in their own row.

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

[[nodiscard]] std::string encode_client(const client_row& x);
[[nodiscard]] expected<client_row> decode_client(std::string_view bytes);

[[nodiscard]] std::string encode_limits(const reply_limits& x);
[[nodiscard]] expected<reply_limits> decode_limits(std::string_view bytes);

[[nodiscard]] std::string encode_node(const node_row& x);
[[nodiscard]] expected<node_row> decode_node(std::string_view bytes);

} // namespace troupe::storage
