/// A keyed hash: an attacker who lacks the key cannot find collisions.
///
/// For hash tables whose keys clients choose: with a plain checksum, clients could choose keys that
/// all fall into one bucket, and make each access slow.
/// Source: Aumasson, Bernstein, "SipHash: a fast short-input PRF", 2012. This is SipHash-2-4.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace troupe {

using sip_key = std::array<std::uint64_t, 2>;

[[nodiscard]] std::uint64_t sip_hash(const sip_key& key, std::string_view text);

/// SipHash-1-3, which takes half the time. For tables in memory, whose hashes nobody sees.
[[nodiscard]] std::uint64_t sip_hash_1_3(const sip_key& key, std::string_view text);

} // namespace troupe
