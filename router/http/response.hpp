/// Writes the status line, the header fields and the chunks of an HTTP/1.1 message.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace troupe::router {

/// Returns the phrase for a status: "Not Found". Empty if the status is not known.
[[nodiscard]] std::string_view reason_of(unsigned status);

/// Whether a response can have a body, unless it is one to HEAD.
[[nodiscard]] constexpr bool status_has_body(unsigned status) {
  return status >= 200 && status != 204 && status != 304;
}

/// Appends "HTTP/1.1 404 Not Found" and the end of the line. An empty `reason` means `reason_of`.
void append_status_line(
  unsigned status, std::string& result, std::string_view reason = {});

/// Appends a field and the end of the line.
void append_field(std::string_view name, std::string_view value, std::string& result);
void append_field(std::string_view name, std::uint64_t value, std::string& result);

/// Appends `payload` as one chunk of the chunked transfer encoding.
/// @pre `payload` is not empty.
void append_chunk(std::string_view payload, std::string& result);

inline constexpr std::string_view last_chunk = "0\r\n\r\n";

// `lines` holds header fields, each as `Name: value` and CRLF. Request handlers pass fields on in
// this form in every version of HTTP, because a proxy can then copy many at once.

/// Calls `visit(name, value)` for each line. Values have no blanks around them.
template <class Visit>
void for_each_field(std::string_view lines, const Visit& visit) {
  while (!lines.empty()) {
    const auto line = lines.substr(0, lines.find('\r'));
    lines.remove_prefix(std::min(line.size() + 2, lines.size()));
    const auto name = line.substr(0, line.find(':'));
    auto value = line.substr(std::min(name.size() + 1, line.size()));
    value.remove_prefix(std::min(value.find_first_not_of(" \t"), value.size()));
    visit(name, value.substr(0, value.find_last_not_of(" \t") + 1));
  }
}

} // namespace troupe::router
