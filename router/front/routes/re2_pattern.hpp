/// A regular expression in the syntax of RE2, which needs linear time for any input.
#pragma once

#include "actors/base/error.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace re2 {
class RE2;
} // namespace re2

namespace troupe::router {

class text_pattern {
public:
  /// Fails with ec::invalid_config, naming the mistake.
  [[nodiscard]] static expected<text_pattern> compile(std::string_view expression);

  /// Whether the pattern matches a part of `text`. Use `^` and `$` for the whole.
  [[nodiscard]] bool matches(std::string_view text) const;

  /// Returns `replacement` with \1 to \9 replaced by what the parentheses match in `text`.
  /// @pre the pattern matches, and `check` has accepted the replacement.
  [[nodiscard]] std::string
  expand(std::string_view text, std::string_view replacement) const;

  /// Fails with ec::invalid_config if `replacement` refers to parentheses that are missing.
  [[nodiscard]] error check(std::string_view replacement) const;

private:
  explicit text_pattern(std::shared_ptr<const re2::RE2> compiled)
      : compiled_{std::move(compiled)} {}

  std::shared_ptr<const re2::RE2> compiled_;
};

} // namespace troupe::router
