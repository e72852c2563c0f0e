/// A PCRE2 regular expression for the load balancer's routes. Matches bytes, like nginx. Immutable.
/// PCRE2 backtracks, so a client could choose a text that takes hours. A `match_budget` ends that.
#pragma once

#include "actors/base/error.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

struct pcre2_real_code_8;

namespace troupe::router::front {

/// The work that all matches for one request may do. It does not depend on the machine's speed.
struct match_budget {
  /// A step tries one item of an expression, or moves over 16 bytes of the text.
  std::int64_t steps_left = 10'000'000;

  /// A match has given up and returned false. The caller must refuse the request.
  [[nodiscard]] bool is_spent() const { return steps_left < 0; }
};

class pcre2_pattern {
public:
  /// Compiles `expression`. Fails with ec::invalid_config and PCRE2's message, without context.
  [[nodiscard]] static expected<pcre2_pattern> compile(std::string_view expression);

  /// Returns whether a part of `text` matches. Then sets `groups`, unless that is null, to the
  /// match and its first nine capture groups. A group that took no part is empty.
  [[nodiscard]] bool match(
    std::string_view text, std::vector<std::string>* groups, match_budget& budget) const;

  [[nodiscard]] std::size_t group_count() const;
  [[nodiscard]] std::map<std::string, std::size_t> group_names() const;
  [[nodiscard]] std::size_t code_bytes() const; ///< The size of the compiled pattern.

private:
  std::shared_ptr<pcre2_real_code_8> code_;
};

/// Rejects delimiters, as in `~* ^/a` or `/^a/i`. Such expressions compile, but would never match.
[[nodiscard]] error check_no_delimiters(std::string_view expression);

} // namespace troupe::router::front
