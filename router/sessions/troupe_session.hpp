/// troupe's own format of web sessions: a Redis hash with a field for each attribute, and metadata
/// fields. Its Tomcat session manager and its HTTP port write them. See docs/redis/sessions.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace troupe::router::troupe_session {

/// The field with the session's `times`. It exists as long as the session does.
inline constexpr auto times_field = std::string_view{":times"};

/// The user whom Tomcat itself has logged in.
inline constexpr auto user_field = std::string_view{":user"};

/// The field that changes with each write, so that web servers can validate cached copies.
inline constexpr auto version_field = std::string_view{":version"};

/// Returns an attribute's field name. Doubles a leading colon, because one colon marks metadata.
[[nodiscard]] inline std::string field_of(std::string_view attribute) {
  return (attribute.starts_with(':') ? ":" : "") + std::string{attribute};
}

/// The inverse of `field_of`. Returns none for a metadata field.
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

/// Reads the value of `times_field`, "created_ms idle_s". None if it is absent or malformed.
[[nodiscard]] std::optional<times> parse_times(const std::optional<std::string>& text);
[[nodiscard]] std::string to_text(const times& x);

} // namespace troupe::router::troupe_session
