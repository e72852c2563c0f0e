/// A regular expression for the load balancer's routes, in RE2, which matches in linear time.
/// A dot also matches a line feed. A text that is not UTF-8 is matched byte by byte.
/// The prefix `pcre_mark` selects PCRE2 instead, whose backtracking a `match_budget` limits.
#pragma once

#include "actors/base/noncopyable.hpp"
#include "router/front/routes/pcre2_pattern.hpp"

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace re2 {
class RE2;
} // namespace re2

namespace troupe::router::front {

/// The prefix that selects PCRE2. No valid RE2 expression begins with it.
inline constexpr auto pcre_mark = std::string_view{"(*PCRE)"};

class text_pattern {
public:
  /// Fails with ec::invalid_config, naming the mistake.
  [[nodiscard]] static expected<text_pattern> compile(std::string_view expression);

  /// Whether the pattern matches a part of `text`. Use `^` and `$` for the whole.
  [[nodiscard]] bool matches(std::string_view text, match_budget& budget) const;

  /// Like `matches`, but also sets `groups` to the match and its first nine capture groups.
  [[nodiscard]] bool capture(
    std::string_view text, std::vector<std::string>& groups, match_budget& budget) const;

  // The same with a fresh budget, for texts that no client chooses. False if the budget runs out.
  [[nodiscard]] bool matches(std::string_view text) const;
  [[nodiscard]] bool
  capture(std::string_view text, std::vector<std::string>& groups) const;

  /// Returns the number of capture groups.
  [[nodiscard]] std::size_t group_count() const;

  /// Returns the numbers of the named capture groups.
  [[nodiscard]] std::map<std::string, std::size_t> group_names() const;

  [[nodiscard]] const std::string& expression() const { return expression_; }

private:
  text_pattern() = default;

  [[nodiscard]] error make_program();
  [[nodiscard]] std::size_t instruction_count() const;
  [[nodiscard]] const re2::RE2& compiled_for(std::string_view text) const;

  std::string expression_;
  std::optional<pcre2_pattern> pcre_; // With it, the next two are null.
  std::shared_ptr<const re2::RE2> for_characters_;
  std::shared_ptr<const re2::RE2> for_bytes_; // Null if the expression needs Unicode.
};

/// A scope guard that collects the patterns that its thread compiles, and limits them to `size_max`
/// instructions. An RE2 expression that still exists anywhere is not compiled again. Beyond the
/// limit, `compile` fails for each new pattern of more than 1,000 instructions. Guards do not nest.
struct pattern_budget : noncopyable {
  explicit pattern_budget(std::size_t most);
  ~pattern_budget();

  std::size_t size_max;
  std::size_t size = 0; ///< The instructions compiled so far.
  std::shared_ptr<std::map<std::string, text_pattern>> patterns
    = std::make_shared<std::map<std::string, text_pattern>>();
};

} // namespace troupe::router::front
