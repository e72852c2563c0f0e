/// Scripts as entries of the catalog. docs/redis/scripts.md describes them.
#pragma once

#include "storage/catalog/catalog.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::router::redis {

/// The digest of a script follows.
inline constexpr auto script_entry_prefix = std::string_view{"redis-scripts/"};

/// Each SCRIPT FLUSH writes this entry. Scripts with a lower version do not count. Its name sorts
/// before theirs, because a restore of a backup writes entries in that order.
inline constexpr auto script_flush_entry = std::string_view{"redis-scripts/-flushed"};

// The catalog is small, and its other entries must always have room.
inline constexpr auto script_entry_bytes_max = std::size_t{48} << 10;
inline constexpr auto stored_script_bytes_max = std::size_t{400} << 10;
inline constexpr auto stored_script_count_max = std::size_t{1'000};

/// The first byte of an entry.
enum class script_source : char { eval = 'e', load = 'l' };

/// The source, and the text in the format of zlib.
[[nodiscard]] std::string pack_script(std::string_view text, script_source from);

/// Returns none if the value is damaged.
[[nodiscard]] std::optional<std::string> unpack_script(std::string_view value);

[[nodiscard]] bool is_loaded_script(std::string_view value);

/// Returns the keys to delete, so that `added` fits: the scripts from before a flush, then the
/// oldest of EVAL, then the oldest of SCRIPT LOAD. None if a script of EVAL needs the place of one
/// of SCRIPT LOAD.
/// @param stored all entries with `script_entry_prefix`
[[nodiscard]] std::optional<std::vector<std::string>> scripts_to_delete(
  std::vector<storage::catalog_entry> stored, const storage::catalog_entry& added);

} // namespace troupe::router::redis
