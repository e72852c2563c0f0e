/// Limits the size and nesting depth of untrusted JSON and TOML, in one pass before parsing.
///
/// The parser libraries take quadratic time for deep nesting, or overflow the stack. The syntax is
/// not checked here. tests/tidy/layering.py forbids calls of the parsers that bypass this check.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <limits>
#include <string_view>

namespace troupe {

struct text_limits {
  std::size_t bytes_max = std::size_t{256} << 20;
  std::size_t depth_max = 100;
  /// The most values in a JSON text. Protobuf takes some microseconds for each value of a `Struct`.
  std::size_t values_max = std::numeric_limits<std::size_t>::max();
};

/// Checks JSON against the limits `most`. Fails with ec::invalid_argument, naming the exceeded one.
[[nodiscard]] error check_json(std::string_view text, const text_limits& most = {});

/// Checks TOML likewise. Each part of a dotted key is a level. Sets `line` to the failing line.
[[nodiscard]] error
check_toml(std::string_view text, std::size_t& line, const text_limits& most = {});

/// Returns `text` if it passes `check_json`, otherwise an empty text, which parsers reject.
[[nodiscard]] std::string_view gated_json(std::string_view text);

} // namespace troupe
