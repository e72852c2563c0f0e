/// The sessions that troupe itself defines: hashes, written by its session manager for Tomcat
/// and by its HTTP port. docs/redis/sessions.md has the fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::troupe_session {

/// Exists as long as the session does.
inline constexpr auto times_field = std::string_view{":times"};

/// The user whom Tomcat itself has logged in.
inline constexpr auto user_field = std::string_view{":user"};

/// Differs after each write.
inline constexpr auto version_field = std::string_view{":version"};

/// The field of an attribute. Other fields begin with one colon.
[[nodiscard]] inline std::string field_of(std::string_view attribute) {
  return (attribute.starts_with(':') ? ":" : "") + std::string{attribute};
}

/// The name of the attribute in a field; none if the field has no attribute.
[[nodiscard]] inline std::optional<std::string_view>
attribute_in(std::string_view field) {
  if (!field.starts_with(':'))
    return field;
  return field.starts_with("::") ? std::optional{field.substr(1)} : std::nullopt;
}

struct times {
  std::uint64_t created_ms = 0; ///< Since 1970.
  std::int64_t idle_s = 0;      ///< How long it may be idle. Not positive: for ever.

  /// How long to keep the session after a request. Servers renew that only after a tenth of
  /// the idle time, so it is a tenth longer. 0: for ever.
  [[nodiscard]] std::uint64_t life_ms() const {
    return idle_s > 0 ? static_cast<std::uint64_t>(idle_s) * 1'100 : 0;
  }
};

/// Reads the value of `times_field`.
[[nodiscard]] std::optional<times> parse_times(const std::optional<std::string>& text);
[[nodiscard]] std::string to_text(const times& x);

} // namespace troupe::router::troupe_session
