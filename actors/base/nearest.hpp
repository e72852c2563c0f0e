/// Finds the known word that is most similar to a mistyped one, for "did you mean" hints.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace troupe {

/// Returns the number of insertions, deletions and substitutions that turn `a` into `b`
/// (Levenshtein distance). Cost: O(a.size() * b.size()).
[[nodiscard]] std::size_t edit_distance(std::string_view a, std::string_view b);

/// Returns the word that is most similar to `text`, or an empty string if none is similar
/// enough. The allowed distance is half of the length for texts of up to 3 letters, and a
/// third of it, but at least 2, for longer ones.
[[nodiscard]] std::string
nearest(std::string_view text, std::span<const std::string> words);

} // namespace troupe
