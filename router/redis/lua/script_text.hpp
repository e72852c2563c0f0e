/// Computes the SHA-1 name of a Redis script, and parses its shebang line. Needs no Lua.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace troupe::router::redis {

inline constexpr auto script_bytes_max = std::size_t{1} << 20;
inline constexpr auto script_digest_size = std::size_t{40};

/// SHA-1, in lower-case hexadecimal digits.
[[nodiscard]] std::string script_digest(std::string_view text);

/// What a first line such as `#!lua flags=no-writes` says.
struct script_header {
  std::string failure{}; ///< Redis's error, or "".
  /// The script from the end of the shebang line on, so that lines keep their numbers.
  std::string_view body{};
  bool has_shebang = false;
  bool is_read_only = false; ///< `no-writes`
  bool allows_oom = false;   ///< `allow-oom`
};

/// Parses the shebang line, if any. Sets `failure` also for more than `script_bytes_max` bytes.
[[nodiscard]] script_header read_script_header(std::string_view text);

} // namespace troupe::router::redis
