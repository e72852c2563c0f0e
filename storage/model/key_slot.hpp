/// Maps a key to one of 16,384 hash slots, as Redis Cluster does. The slot decides the shard.
/// Source: Redis Cluster specification, "Key distribution model" and "Hash tags".
#pragma once

#include "storage/model/record.hpp"

#include <cstdint>
#include <string_view>

namespace troupe::storage {

/// CRC-16 with polynomial 0x1021 and initial value 0, not reflected (XMODEM).
[[nodiscard]] std::uint16_t crc16(std::string_view bytes);

/// Hashes the tag of the key: the text between the first "{" and the next "}". Without a
/// tag, or if it is empty, hashes the whole key. So keys with the same tag share a slot.
[[nodiscard]] slot key_slot(std::string_view key);

} // namespace troupe::storage
