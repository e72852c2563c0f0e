/// Checksummed blocks for a replica's small files, such as IDENT, REPLICAS and those in lost+found
/// (docs/internals/formats/node-log.md). A block is `[u32 length LE][u32 crc32c][bytes]`. The
/// checksum covers length and bytes.
#pragma once

#include "actors/base/bytes.hpp"
#include "actors/base/disk.hpp"

#include <cstddef>
#include <string>

namespace troupe::storage {

inline constexpr std::size_t block_header_bytes = 8;

/// Returns a block: the header, followed by `bytes`.
[[nodiscard]] byte_buffer seal(byte_view bytes);

/// Checks a block and returns its payload, ignoring later bytes. Fails with `ec::corrupt` if the
/// length or the checksum is wrong.
[[nodiscard]] expected<byte_view> unseal(byte_view block);

/// Returns the bytes in a file of one block. Fails as `read_file` and `unseal` do.
[[nodiscard]] expected<byte_buffer>
read_sealed(disk& files, const std::string& path, std::size_t bytes_max);

} // namespace troupe::storage
