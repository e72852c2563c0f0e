/// The database keys of *receipts*: stored replies by which an entity (a persistent actor) detects
/// a retried call (router/actors/outbox/receipts.hpp). *Receipt lists* are rows that name receipts for a
/// later clean-up. Both are in the key namespace `space::app`.
/// Storage must know these keys because releases up to 0.3 gave receipts an expiry time. A shard's
/// leader does not delete such a row when it expires, but adds it to a list.
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::storage {

inline constexpr auto receipt_list_prefix = std::string_view{"ack/"};

/// The length of the id that ends a stored reply's key: the caller and the number of its call.
inline constexpr auto reply_id_bytes = std::size_t{24};

/// `row::type` of a stored reply that is not a receipt, and expires normally.
inline constexpr auto expiring_reply_type = std::uint8_t{1};

/// Returns a list's key, which sorts by its due time. `first` is the key of its first receipt.
[[nodiscard]] std::string receipt_list_key(std::uint64_t due_ms, std::string_view first);

/// Whether a row that expires may be a receipt of an earlier release.
[[nodiscard]] bool is_expiring_receipt(const row_place& at, const row& value);

} // namespace troupe::storage
