/// The keys of *receipts*: stored replies by which an entity recognises a repeated message
/// (router/entities/receipts.hpp). They are in the space `space::app`.
///
/// Shards know them, because releases up to 0.3 gave receipts a time of day at which they expire.
/// A master does not delete such a row, and adds it to the lists instead.
#pragma once

#include "storage/model/record.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::storage {

inline constexpr auto receipt_list_prefix = std::string_view{"ack/"};

/// The end of the key of a reply: the caller and the number of its call.
inline constexpr auto reply_id_bytes = std::size_t{24};

/// The type of a reply that is no receipt, and expires by the time of day.
inline constexpr auto expiring_reply_type = std::uint8_t{1};

/// The lists of a slot sort by `due_ms`. `first` is the key of the list's first receipt.
[[nodiscard]] std::string receipt_list_key(std::uint64_t due_ms, std::string_view first);

/// Whether a row that expires may be a receipt of an earlier release.
[[nodiscard]] bool is_expiring_receipt(const row_place& at, const row& value);

} // namespace troupe::storage
