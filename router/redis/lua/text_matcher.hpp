/// Matches the patterns of Lua 5.1, with a limit on steps and on recursion.
///
/// Lua's own matcher has neither: a pattern such as `(.-)(.-)(.-)(.-)x` runs for hours in one
/// instruction. Source: Lua 5.1 Reference Manual, section 5.4.1.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace troupe::router::redis {

class text_matcher {
public:
  enum class capture_kind : std::uint8_t { open, text, position };

  struct capture {
    capture_kind kind;
    std::size_t begin;
    std::size_t end;
  };

  /// @param pattern ends at its first zero byte. A leading `^` has no meaning here.
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): captures are set before their use.
  text_matcher(std::string_view text, std::string_view pattern)
      : text_{text}, pattern_{pattern.substr(0, pattern.find('\0'))} {}

  /// Returns the end of the match that begins at `begin`. None if there is no match, if the pattern
  /// is wrong, or if `steps()` exceeds `steps_max`.
  [[nodiscard]] std::optional<std::size_t>
  match_at(std::size_t begin, std::uint64_t steps_max);

  // Of the last `match_at`:
  [[nodiscard]] std::span<const capture> captures() const {
    return {captures_.data(), capture_count_};
  }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  /// What is wrong with the pattern, in the words of Lua; or null.
  [[nodiscard]] const char* trouble() const { return failure_; }

private:
  static constexpr auto no_match = std::string_view::npos;

  // These take a position in the text and one in the pattern, and return one in the text.
  [[nodiscard]] std::size_t descend(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t match_items(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t open_capture(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t close_capture(std::size_t at, std::size_t item);
  [[nodiscard]] std::size_t longest(std::size_t at, std::size_t item, std::size_t end);
  [[nodiscard]] std::size_t shortest(std::size_t at, std::size_t item, std::size_t end);

  // These also move `item` behind what they have matched.
  [[nodiscard]] std::size_t balanced(std::size_t at, std::size_t& item);
  [[nodiscard]] std::size_t frontier(std::size_t at, std::size_t& item);
  [[nodiscard]] std::size_t repeated(std::size_t at, std::size_t& item);

  /// Returns the end of the character class that begins at `item`.
  [[nodiscard]] std::size_t end_of_class(std::size_t item);
  [[nodiscard]] bool accepts(std::size_t at, std::size_t item, std::size_t end);
  [[nodiscard]] bool set_has(char x, std::size_t item, std::size_t end);

  [[nodiscard]] char symbol(std::size_t item) const {
    return item < pattern_.size() ? pattern_[item] : '\0';
  }
  [[nodiscard]] bool has_failed() const {
    return failure_ != nullptr || steps_ > steps_max_;
  }
  [[nodiscard]] std::size_t refuse(const char* why) {
    failure_ = why;
    return no_match;
  }

  std::string_view text_;
  std::string_view pattern_;
  std::array<capture, 32> captures_;
  std::size_t capture_count_ = 0;
  std::uint64_t steps_ = 0;
  std::uint64_t steps_max_ = 0;
  int depth_ = 0;
  const char* failure_ = nullptr;
};

} // namespace troupe::router::redis
